// Batches. They have no session, so only operations that certainly had no effect are retried.
import { type Api, type CallOptions, FIRST_ATTEMPT_MS } from "./api.js";
import { decodeField, type Fields } from "./data.js";
import { errorFor, GreyError, Unavailable, UnknownOutcome } from "./errors.js";
import { Itinerary } from "./failover.js";
import { backoff, now, sleep } from "./timing.js";
import type { Request, Response } from "./transport.js";
import type { Op, OpResult } from "./txn.js";

const WRITE_ATTEMPT_MS = 10_000; // a write that times out cannot be sent again

type Outcome = OpResult | GreyError | undefined;
type ResultFields = Fields & { error?: { code: string; message: string; retryable?: boolean } };

/** Some operations of a batch failed. */
export class BatchFailed extends GreyError {
  /** The result or the error of each operation. */
  results: Outcome[] = [];
}

function encode(op: Op): { key: string; document: object } {
  const [[kind, { keep_ttl: keepTtl, ...fields }]] = Object.entries(op.operation);
  if (!["get", "put", "delete"].includes(kind) || keepTtl) {
    throw new TypeError(
      "a batch takes only get, delete, and put without keepTtl; use a transaction",
    );
  }
  return { key: fields.key_base64, document: { [kind]: fields } };
}

function decode(result: ResultFields): Outcome {
  if (!result.error) {
    return { revision: Number(result.revision ?? 0), value: decodeField(result, "value") };
  }
  const { message, code, retryable } = result.error;
  if (code === "not_found") return undefined;
  if (code === "unknown_outcome") return new UnknownOutcome(message, code);
  return retryable ? new Unavailable(message, code) : errorFor(message, code, 0);
}

function post(api: Api, ops: object[], limits: CallOptions): Promise<Response> {
  const isWrite = ops.some((op) => !("get" in op));
  const request: Request = {
    method: "POST",
    path: "/v1/batch",
    headers: { "Content-Type": "application/json" },
    body: Buffer.from(JSON.stringify({ ops })),
    isWrite,
    resend: "never",
  };
  return api.call(request, { ...limits, attemptMs: isWrite ? WRITE_ATTEMPT_MS : FIRST_ATTEMPT_MS });
}

function checkOutcomes(outcomes: Outcome[]): asserts outcomes is (OpResult | undefined)[] {
  const errors = outcomes.filter((each) => each instanceof GreyError);
  if (errors.length === 0) return;
  const [first] = errors;
  const summary = `${errors.length} of ${outcomes.length} operations failed`;
  const detail = `operation ${outcomes.indexOf(first)}: ${first.message}`;
  throw Object.assign(new BatchFailed(`${summary}; ${detail}`, first.code), { results: outcomes });
}

export async function runBatch(
  api: Api,
  ops: Op[],
  { signal, timeoutMs }: CallOptions,
): Promise<(OpResult | undefined)[]> {
  if (!Array.isArray(ops) || !ops.every((op) => op?.operation)) {
    throw new TypeError("a batch must be an array of Op");
  }
  const [deadline, nextPause] = [now() + (timeoutMs ?? api.timeoutMs), backoff()];
  const outcomes: Outcome[] = [];
  const itinerary = new Itinerary(api.router);
  let pending = ops.map((op, index) => ({ ...encode(op), index }));
  while (pending.length > 0) {
    let response: Response;
    try {
      const documents = pending.map((op) => op.document);
      response = await post(api, documents, { signal, timeoutMs, itinerary, defersVerdict: true });
    } catch (error) {
      if (!(error instanceof GreyError) || outcomes.length === 0) throw error;
      for (const { index } of pending) outcomes[index] = error;
      break;
    }
    const results = response.json<{ results: ResultFields[] }>().results.map(decode);
    const troubled = results.filter(
      (each) => each instanceof Unavailable || each instanceof UnknownOutcome,
    );
    if (troubled.length === 0) itinerary.served(response.route);
    else itinerary.doubt(response.route, true);
    if (troubled.length < results.length) response.route.pool.health.served();
    // Operations on one key run in order, so none is retried after a later one has run.
    const lastRun = new Map<string, number>();
    for (const [place, { key, index }] of pending.entries()) {
      outcomes[index] = results[place];
      if (!(results[place] instanceof Unavailable)) lastRun.set(key, index);
    }
    pending = pending.filter(({ key, index }) => index > (lastRun.get(key) ?? -1));
    const pause = nextPause();
    timeoutMs = deadline - now() - pause;
    if (pending.length === 0 || timeoutMs <= 0) break;
    await sleep(pause, signal);
  }
  itinerary.gaveUp();
  checkOutcomes(outcomes);
  return outcomes;
}
