// The retry policy: failover, backoff, and telling "not applied" from "unknown".
import { checkOptions, checkPositive } from "./data.js";
import { errorFor, GreyError, Unavailable, UnknownOutcome } from "./errors.js";
import { Pool, type Route } from "./pool.js";
import { Sessions } from "./sessions.js";
import type { Settings } from "./settings.js";
import { backoff, now, sleep, Slots } from "./timing.js";
import { Failure, type Request, type Response, Transport } from "./transport.js";

export const FIRST_ATTEMPT_MS = 2000;
const SHORTEST_ATTEMPT_MS = 250;
const LONGEST_ATTEMPT_MS = 30_000;
// Past its `deadline`, a call can still get past one node that hangs.
const SHORTEST_CALL_MS = 2500;
const MAX_CONCURRENT_CALLS = 64;
// A rotated token may reach its file a moment after the old one has ended.
const TOKEN_GRACE_MS = 3000;
const TOKEN_POLL_MS = 100;
// An endpoint may lead to other nodes, whose certificates are valid.
const TLS_GRACE_MS = 1000;
const SLOW_RESPONSE_MS = 50;
const TRANSIENT_STATUSES = [0, 408, 429, 500, 502, 503, 504];
// These also settle earlier attempts: the session recorded them, or every attempt gets them.
const CONCLUSIVE_CODES = [
  "not_found",
  "condition_failed",
  "txn_aborted",
  "bad_request",
  "too_large",
  "not_implemented",
];

export interface Limits {
  /** Replaces the client's timeout for this call. */
  timeoutMs?: number;
  /** Cancels the call. A cancelled write may still be applied. */
  signal?: AbortSignal;
}

/** Checks the options of a call, which may have `names` besides the limits. */
export function limitsOf(options: Limits, ...names: string[]): Limits {
  checkOptions(options, ...names, "timeoutMs", "signal");
  checkPositive("timeoutMs", options.timeoutMs);
  return { timeoutMs: options.timeoutMs, signal: options.signal };
}

export interface CallOptions extends Limits {
  attemptMs?: number;
  /** Shortens the client's timeout. Such a call does not queue. */
  deadline?: number;
}

interface Resource {
  close(): void | Promise<void>;
}

function finalError(last: GreyError, mayHaveApplied: boolean, isTransient: boolean): GreyError {
  const { message, code, status } = last;
  if (mayHaveApplied && !CONCLUSIVE_CODES.includes(code)) {
    const text = `the write may or may not have been applied; last error: ${message}`;
    return new UnknownOutcome(text, code, status);
  }
  if (!isTransient) return errorFor(message, code, status);
  return new Unavailable(`no node served the request; last error: ${message}`, code, status);
}

function withToken(request: Request, token?: string): Request {
  if (!token) return request;
  return { ...request, headers: { ...request.headers, Authorization: `Bearer ${token}` } };
}

const closedError = () => new GreyError("the client is closed", "closed");

export class Api {
  readonly #transport: Transport;
  readonly #sessions = new Sessions();
  readonly #slots = new Slots(MAX_CONCURRENT_CALLS);
  readonly #resources = new Set<Resource>();
  readonly #pools: Pool[];
  #preferred: Pool;
  #isClosed = false;

  constructor(
    readonly settings: Settings,
    readonly timeoutMs: number,
  ) {
    if (!(timeoutMs > 0)) throw new RangeError("timeoutMs must be positive");
    this.#transport = new Transport();
    this.#pools = settings.endpoints.map((endpoint) => new Pool(endpoint, settings.tls));
    this.#preferred = this.#pools[0];
  }

  async call(request: Request, options: CallOptions = {}): Promise<Response> {
    if (request.isUrgent || request.isStream || options.deadline) {
      return this.#callInSession(request, options);
    }
    // A call's own timeout includes its wait for a slot.
    const deadline = now() + (options.timeoutMs ?? Infinity);
    if (!(await this.#slots.acquire(deadline, options.signal))) {
      options.signal?.throwIfAborted();
      throw new Unavailable("the call timed out while it waited for this client's other calls");
    }
    try {
      const timeoutMs = options.timeoutMs && deadline - now();
      return await this.#callInSession(request, { ...options, timeoutMs });
    } finally {
      this.#slots.release();
    }
  }

  failOver({ pool, address }: Route): void {
    pool.avoid(address);
    if (this.#preferred !== pool) return;
    this.#preferred = this.#pools[(this.#pools.indexOf(pool) + 1) % this.#pools.length];
  }

  /** Makes close() close the resource too, until it is disowned. */
  adopt(resource: Resource): void {
    if (this.#isClosed) {
      void resource.close();
      throw closedError();
    }
    this.#resources.add(resource);
  }

  disown(resource: Resource): void {
    this.#resources.delete(resource);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#resources].map((resource) => resource.close()));
    this.#transport.close();
    for (const pool of this.#pools) pool.retireConnections();
  }

  async #callInSession(request: Request, options: CallOptions): Promise<Response> {
    const allowedMs = Math.max((options.deadline ?? Infinity) - now(), SHORTEST_CALL_MS);
    const deadline = now() + (options.timeoutMs ?? Math.min(this.timeoutMs, allowedMs));
    if (!request.isWrite || request.resend) return this.#retry(request, deadline, options);
    for (;;) {
      try {
        return await this.#sessions.run((session) => {
          const headers = { ...request.headers, ...session };
          return this.#retry({ ...request, headers }, deadline, options);
        });
      } catch (error) {
        // If no attempt was applied, the write can start again in a new session.
        const hasExpired = error instanceof GreyError && error.code === "session_expired";
        if (!hasExpired || error instanceof UnknownOutcome || now() > deadline) throw error;
      }
    }
  }

  async #retry(request: Request, deadline: number, options: CallOptions): Promise<Response> {
    const { signal, attemptMs = FIRST_ATTEMPT_MS } = options;
    const { token: source } = this.settings;
    const nextPause = backoff(Math.min(1000, attemptMs / 2));
    const rejectedAt = new Map<Pool, number>();
    let mayHaveApplied = false;
    let slowAttempts = 0;
    let refusal: Failure | undefined; // it explains more than a later connection error
    let graceEnd: number | undefined; // set while the token is being rejected
    for (;;) {
      const token = await source.current();
      signal?.throwIfAborted();
      if (this.#isClosedFor(request)) throw finalError(closedError(), mayHaveApplied, false);
      const [route, sentAt] = [{ pool: this.#preferred, address: "" }, now()];
      // Every address gets a short attempt before any gets a longer one.
      const addresses = this.#pools.reduce((sum, pool) => sum + pool.addressCount, 0);
      const wantedMs = attemptMs * 2 ** Math.floor(slowAttempts / addresses);
      const allowedMs = Math.min(wantedMs, deadline - sentAt, LONGEST_ATTEMPT_MS);
      const timeoutMs = Math.max(allowedMs, SHORTEST_ATTEMPT_MS);
      try {
        return await this.#transport.send(route, withToken(request, token), timeoutMs, signal);
      } catch (failure) {
        if (!(failure instanceof Failure)) {
          // A caller whose signal aborts before an attempt ends must not stay with a node that hangs.
          if (now() - sentAt >= SLOW_RESPONSE_MS) this.failOver(route);
          throw failure;
        }
        const { status, code } = failure;
        mayHaveApplied ||= Boolean(request.isWrite) && failure.mayHaveApplied;
        if (now() - sentAt >= 0.75 * timeoutMs) slowAttempts++;
        if (status) refusal = failure;
        let isHopeless = mayHaveApplied && request.resend === "never";
        if (code === "tls" && !refusal) {
          const firstAt = rejectedAt.get(route.pool) ?? now();
          rejectedAt.set(route.pool, firstAt);
          isHopeless ||= now() - firstAt > TLS_GRACE_MS && rejectedAt.size === this.#pools.length;
        }
        const isTransient = TRANSIENT_STATUSES.includes(status) || code === "no_space";
        if ([401, 403].includes(status) && source.file) {
          if (now() < (graceEnd ?? Infinity)) {
            graceEnd ??= Math.min(now() + TOKEN_GRACE_MS, deadline - SHORTEST_ATTEMPT_MS);
            if (await this.#awaitToken(request, token, failure, graceEnd, signal)) continue;
          }
          if (source.problem) failure.message += `; the token file is unusable: ${source.problem}`;
        }
        graceEnd = undefined;
        if (isTransient) this.failOver(route);
        const pause = Math.max(nextPause(), failure.retryAfterMs);
        isHopeless ||= now() + pause >= deadline;
        if (isHopeless || !isTransient) {
          const error = finalError(refusal ?? failure, mayHaveApplied, isTransient);
          error.retryAfterMs = failure.retryAfterMs;
          throw error;
        }
        await sleep(pause, signal);
      }
    }
  }

  /**
   * Whether to repeat a denied request. After a 401, it first waits for another token in the file.
   * An unchanged token gets one more attempt at the end, because the node may not have known it yet.
   */
  async #awaitToken(
    request: Request,
    sent: string | undefined,
    denial: Failure,
    until: number,
    signal?: AbortSignal,
  ): Promise<boolean> {
    const { token } = this.settings;
    if (denial.status === 403) return (await token.reread()) !== sent;
    while ((await token.reread()) === sent && now() < until && !this.#isClosedFor(request)) {
      await sleep(Math.min(TOKEN_POLL_MS, until - now()), signal);
    }
    return true;
  }

  #isClosedFor(request: Request): boolean {
    return this.#isClosed && !request.isUrgent;
  }
}
