import { hostname } from "node:os";

import { Api, type Limits, limitsOf } from "./api.js";
import { runBatch } from "./batch.js";
import {
  checkOptions,
  type Data,
  type Expiry,
  expiry,
  type Item,
  keyText,
  toBytes,
} from "./data.js";
import { ConditionFailed, ignore, NotFound, ResultUnavailable } from "./errors.js";
import {
  deletePrefix,
  get,
  type ReadOptions,
  scan,
  type ScanOptions,
  writeRequest,
} from "./keys.js";
import { type Lease, LeaseKeeper } from "./lease.js";
import { Lock, type LockOptions, readQueue } from "./lock.js";
import { Mirror, type MirrorOptions } from "./mirror.js";
import { Outage, type OutageOptions } from "./outage.js";
import { type Credentials, type Endpoints, Settings } from "./settings.js";
import { backoff, now, sleep } from "./timing.js";
import { If, Op, type OpResult, runTxn, type TxnResult } from "./txn.js";
import { Watch, type WatchOptions } from "./watch.js";

export interface Options extends Credentials {
  /** How long each call fails over and retries. Default: 30 s. */
  timeoutMs?: number;
}

export interface PutOptions extends Expiry, Limits {
  /** Throw ConditionFailed unless the key has this revision; 0 means that it must not exist. */
  ifRevision?: number;
}

/**
 * A client of one cluster. It applies each write at most once. Up to 64 calls run at a time,
 * not counting those that are delayed or retry.
 *
 * Missing arguments come from GREY_ENDPOINTS, GREY_TOKEN, GREY_TOKEN_FILE, GREY_CACERT, GREY_CERT
 * and GREY_KEY.
 */
export class Client {
  readonly #api: Api;

  /** @param endpoints a list, or a comma-separated string, of [http[s]://]HOST[:PORT] */
  constructor(endpoints?: Endpoints, options: Options = {}) {
    checkOptions(options, "timeoutMs", "token", "tokenFile", "caFile", "certFile", "keyFile");
    this.#api = new Api(new Settings(endpoints, options), options.timeoutMs ?? 30_000);
  }

  async get(key: Data, options: ReadOptions | number = {}): Promise<Item | undefined> {
    if (typeof options === "number") options = {}; // the index of keys.map(client.get, client)
    return get(this.#api, key, limitsOf(options, "stale"), options.stale);
  }

  /** Returns the new revision, except with a lease, where a retry could not recover it. */
  put(key: Data, value: Data, options?: PutOptions & { lease?: undefined }): Promise<number>;
  put(key: Data, value: Data, options: PutOptions): Promise<void>;
  async put(key: Data, value: Data, options: PutOptions = {}): Promise<number | void> {
    const limits = limitsOf(options, "ttlMs", "lease", "ifRevision");
    const request = writeRequest("PUT", key, options.ifRevision);
    const [query, body] = [expiry(options), toBytes(value)];
    const response = await this.#api.call({ ...request, query, body }, limits);
    return options.lease ? undefined : response.revision();
  }

  /** Returns whether the key existed. */
  async delete(key: Data, options: Limits & { ifRevision?: number } = {}): Promise<boolean> {
    const limits = limitsOf(options, "ifRevision");
    const request = writeRequest("DELETE", key, options.ifRevision);
    return Boolean(await this.#api.call(request, limits).catch(ignore(NotFound)));
  }

  /** Deletes in steps, each within the timeout. The count is a lower bound after a retry. */
  async deletePrefix(prefix: Data, options: Limits = {}): Promise<number> {
    return deletePrefix(this.#api, prefix, limitsOf(options));
  }

  /**
   * Runs independent gets, puts and deletes, not atomically. A missing key's result is undefined.
   * Throws BatchFailed if some operations fail, and UnknownOutcome if the response to writes is lost.
   */
  async batch(ops: Op[], options: Limits = {}): Promise<(OpResult | undefined)[]> {
    return runBatch(this.#api, ops, limitsOf(options));
  }

  /** Iterates in key order, fetching pages as needed, each within the timeout. */
  scan(prefix: Data = "", options: ScanOptions = {}): AsyncGenerator<Item, void> {
    const limits = limitsOf(options, "start", "end", "reverse", "stale");
    return scan(this.#api, prefix, options, limits);
  }

  /** Returns the new value. A missing key counts as 0, and gets `ttlMs`. */
  async incr(key: Data, by = 1, options: Limits & { ttlMs?: number } = {}): Promise<number> {
    const limits = limitsOf(options, "ttlMs");
    const add = Op.add(key, by, { ttlMs: options.ttlMs });
    const sum = (await this.txn([], [add], [], limits)).result(0)?.value?.toString();
    if (Number.isSafeInteger(Number(sum))) return Number(sum);
    throw new ResultUnavailable(`the increment was applied, but ${sum} is not a safe integer`);
  }

  /**
   * Atomically runs `then` if all conditions hold, and `otherwise` if not.
   * If an operation fails, nothing is written and TxnAborted is thrown.
   */
  async txn(
    when: If[],
    then: Op[],
    otherwise: Op[] = [],
    options: Limits = {},
  ): Promise<TxnResult> {
    return runTxn(this.#api, when, then, otherwise, limitsOf(options));
  }

  /** Stores and returns change(current value), keeping the TTL. After a conflict, calls it again. */
  async update(
    key: Data,
    change: (value?: Buffer) => Data | Promise<Data>,
    options: Limits = {},
  ): Promise<Buffer> {
    const { timeoutMs, signal } = limitsOf(options);
    const [deadline, nextPause] = [now() + (timeoutMs ?? this.#api.timeoutMs), backoff(250)];
    const limits = () => ({ signal, timeoutMs: timeoutMs && Math.max(deadline - now(), 1) });
    for (;;) {
      const item = await this.get(key, limits());
      const value = toBytes(await change(item?.value));
      const isUnchanged = If.revision(key, item?.revision ?? 0);
      const put = Op.put(key, value, { keepTtl: true });
      const { succeeded } = await this.txn([isUnchanged], [put], [], limits());
      if (succeeded) return value;
      if (now() >= deadline) {
        const message = `other clients kept changing '${keyText(key)}'; nothing was written`;
        throw new ConditionFailed(message);
      }
      await sleep(nextPause(), signal);
    }
  }

  /**
   * Reports every change after the promise resolves. If missed events are no longer stored, the
   * watch throws Compacted. With `initial`, it lists the keys again and reports the differences.
   */
  watch(options: WatchOptions): Promise<Watch> {
    return Watch.open(this.#api, options);
  }

  /** Loads the keys under `prefix`, and keeps the copy current. */
  mirror(prefix: Data, options: MirrorOptions = {}): Promise<Mirror> {
    return Mirror.open(this.#api, prefix, options);
  }

  /** Grants a lease, and renews it until it is closed. */
  async lease(options: Limits & OutageOptions & { ttlMs?: number } = {}): Promise<Lease> {
    const limits = limitsOf(options, "ttlMs", "onOutage");
    const outage = new Outage(options.onOutage);
    return LeaseKeeper.grant(this.#api, options.ttlMs ?? 15_000, outage, undefined, limits);
  }

  /** Waits for the lock, which is not reentrant. */
  lock(name: string, options: LockOptions = {}): Promise<Lock> {
    return this.elect(name, `${hostname()}:${process.pid}`, options);
  }

  /** Runs `work` under the lock and releases it. Throws LockLost if it was lost meanwhile. */
  async withLock<T>(
    name: string,
    work: (held: Lock) => T | Promise<T>,
    options: LockOptions = {},
  ): Promise<T> {
    return (await this.lock(name, options)).run(work);
  }

  /** Waits to become the leader. An election is a lock whose holder publishes `value`. */
  elect(name: string, value: Data, options: LockOptions = {}): Promise<Lock> {
    return Lock.acquire(this.#api, name, value, options);
  }

  /** The key, value and fencing token (as the revision) of the current leader or lock holder. */
  async leader(name: string, options: Limits = {}): Promise<Item | undefined> {
    return (await readQueue(this.#api, name, limitsOf(options))).at(0);
  }

  /** Ends the watches and mirrors, revokes the leases and releases the locks. */
  close(): Promise<void> {
    return this.#api.close();
  }
}
