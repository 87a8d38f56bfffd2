// Transactions: their conditions, operations and results.
import type { Api, Limits } from "./api.js";
import {
  checkOptions,
  type Data,
  decodeField,
  encodeField,
  type Expiry,
  expiry,
  type Fields,
  ttlText,
} from "./data.js";
import { ResultUnavailable } from "./errors.js";
import { checkedRevision } from "./keys.js";

function checkedInteger(number: number): number {
  if (typeof number !== "number") {
    throw new TypeError(`an amount or bound must be a number, not of type ${typeof number}`);
  }
  if (Number.isSafeInteger(number)) return number;
  throw new RangeError(`${number} is not a safe integer`);
}

function keyAndValue(key: Data, value: Data): object {
  return { ...encodeField("key", key), ...encodeField("value", value) };
}

/** A condition of a transaction. */
export class If {
  private constructor(readonly condition: object) {}

  static exists(key: Data): If {
    return new If({ ...encodeField("key", key), exists: true });
  }

  static missing(key: Data): If {
    return new If({ ...encodeField("key", key), exists: false });
  }

  /** Revision 0 means that the key does not exist. */
  static revision(key: Data, revision: number): If {
    if (checkedRevision(revision) === 0) return If.missing(key);
    return new If({ ...encodeField("key", key), revision: String(revision) });
  }

  static value(key: Data, value: Data): If {
    return new If(keyAndValue(key, value));
  }

  /** The value is an integer of at least `bound`. A missing key counts as 0. */
  static atLeast(key: Data, bound: number): If {
    return new If({ ...encodeField("key", key), at_least: checkedInteger(bound) });
  }

  static atMost(key: Data, bound: number): If {
    return new If({ ...encodeField("key", key), at_most: checkedInteger(bound) });
  }
}

/** An operation of a transaction or a batch. */
export class Op {
  private constructor(readonly operation: object) {}

  static get(key: Data): Op {
    return new Op({ get: encodeField("key", key) });
  }

  /** With `keepTtl`, an existing key keeps its TTL or lease. */
  static put(key: Data, value: Data, options: Expiry & { keepTtl?: boolean } = {}): Op {
    checkOptions(options, "ttlMs", "lease", "keepTtl");
    const put = { ...keyAndValue(key, value), ...expiry(options), keep_ttl: options.keepTtl };
    return new Op({ put });
  }

  static delete(key: Data): Op {
    return new Op({ delete: encodeField("key", key) });
  }

  /** Adds to a 64-bit integer. `ttlMs` applies only if the key is created. */
  static add(key: Data, by: number, options: { ttlMs?: number } = {}): Op {
    checkOptions(options, "ttlMs");
    const add = { ...encodeField("key", key), by: checkedInteger(by), ...expiry(options) };
    return new Op({ add });
  }

  static append(key: Data, value: Data, options: { ttlMs?: number } = {}): Op {
    checkOptions(options, "ttlMs");
    return new Op({ append: { ...keyAndValue(key, value), ...expiry(options) } });
  }

  /** Sets the TTL, or removes it. */
  static touch(key: Data, ttlMs: number | null): Op {
    const ttl = ttlMs === null ? null : ttlText(ttlMs);
    return new Op({ touch: { ...encodeField("key", key), ttl } });
  }
}

export interface OpResult {
  revision: number;
  /** Of a get or an add. */
  value?: Buffer;
}

type ResultFields = Fields & { error?: { code: string; message: string } };

export class TxnResult {
  readonly #results?: ResultFields[];

  /** @param succeeded whether the conditions held */
  constructor(
    readonly succeeded: boolean,
    results?: ResultFields[],
  ) {
    this.#results = results;
  }

  /**
   * The result of an operation in the branch that ran, or undefined if its key did not exist.
   * Throws ResultUnavailable if the result was lost with the response to an earlier attempt.
   */
  result(index: number): OpResult | undefined {
    if (!this.#results) {
      throw new ResultUnavailable(
        "the transaction was applied once, but its response was lost and the cluster did not " +
          "keep its results; read the keys instead of repeating it",
      );
    }
    const result = this.#results.at(index);
    if (!result) throw new RangeError(`the branch that ran has no operation ${index}`);
    const { error, revision } = result;
    if (!error) return { revision: Number(revision), value: decodeField(result, "value") };
    if (error.code === "not_found") return undefined;
    throw new ResultUnavailable(error.message, error.code);
  }
}

// By shape, so that the objects of another copy of this package work too.
function checkList(name: string, items: unknown, field: "condition" | "operation"): void {
  if (Array.isArray(items) && items.every((item) => item?.[field])) return;
  const kind = field === "condition" ? "If" : "Op";
  throw new TypeError(`in txn(when, then, otherwise), '${name}' must be an array of ${kind}`);
}

export async function runTxn(
  api: Api,
  when: If[],
  then: Op[],
  otherwise: Op[],
  limits: Limits,
): Promise<TxnResult> {
  checkList("when", when, "condition");
  checkList("then", then, "operation");
  checkList("otherwise", otherwise, "operation");
  const document = {
    on_error: "abort",
    if: when.map((each) => each.condition),
    then: then.map((each) => each.operation),
    else: otherwise.map((each) => each.operation),
  };
  const request = {
    method: "POST",
    path: "/v1/txn",
    headers: { "Content-Type": "application/json" },
    body: Buffer.from(JSON.stringify(document)),
    isWrite: [...document.then, ...document.else].some((operation) => !("get" in operation)),
  };
  const response = await api.call(request, limits);
  const { succeeded, results } = response.json<{ succeeded: boolean; results?: ResultFields[] }>();
  return new TxnResult(succeeded, results);
}
