// The retry policy: failover, backoff, and telling "not applied" from "unknown".
import { FIRST_ATTEMPT_MS, type Timeouts, Transport } from "./attempt.js";
import { checkOptions, checkPositive } from "./data.js";
import { errorFor, GreyError, Unavailable, UnknownOutcome } from "./errors.js";
import { Itinerary, Router } from "./failover.js";
import { Pool } from "./pool.js";
import { Sessions } from "./sessions.js";
import type { Settings } from "./settings.js";
import { Slots, Turn } from "./slots.js";
import { backoff, now, sleep } from "./timing.js";
import { Failure, type Request, type Response } from "./transport.js";

export { FIRST_ATTEMPT_MS };
const SHORTEST_ATTEMPT_MS = 250;
const LONGEST_ATTEMPT_MS = 30_000;
// Past its `deadline`, a call can still get past one node that hangs.
const SHORTEST_CALL_MS = 2500;
// A rotated token may reach its file a moment after the old one has ended.
const TOKEN_GRACE_MS = 3000;
const TOKEN_POLL_MS = 100;
// An endpoint may lead to other nodes, whose certificates are valid.
const TLS_GRACE_MS = 1000;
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
  /** Continues that of earlier requests. */
  itinerary?: Itinerary;
  /** The caller tells the itinerary whether a 2xx response has served it. */
  defersVerdict?: boolean;
}

/** The state of one call. */
interface Call extends CallOptions {
  itinerary: Itinerary;
  /** Absent if the call does not queue. */
  turn?: Turn;
}

interface Resource {
  close(): void | Promise<void>;
}

function finalError(last: GreyError, mayHaveApplied: boolean, isRetryable: boolean): GreyError {
  const { message, code, status } = last;
  if (mayHaveApplied && !CONCLUSIVE_CODES.includes(code)) {
    const text = `the write may or may not have been applied; last error: ${message}`;
    return new UnknownOutcome(text, code, status);
  }
  if (!isRetryable) return errorFor(message, code, status);
  return new Unavailable(`no node served the request; last error: ${message}`, code, status);
}

function withToken(request: Request, token?: string): Request {
  if (!token) return request;
  return { ...request, headers: { ...request.headers, Authorization: `Bearer ${token}` } };
}

const isTransient = ({ status, code }: Failure) =>
  TRANSIENT_STATUSES.includes(status) || code === "no_space";
const queueError = () =>
  new Unavailable("the call timed out while it waited for this client's other calls");
const closedError = () => new GreyError("the client is closed", "closed");

export class Api {
  readonly #transport: Transport;
  readonly #sessions = new Sessions();
  readonly #slots = new Slots();
  readonly #resources = new Set<Resource>();
  readonly router: Router;
  #isClosed = false;

  constructor(
    readonly settings: Settings,
    readonly timeoutMs: number,
  ) {
    if (!(timeoutMs > 0)) throw new RangeError("timeoutMs must be positive");
    this.router = new Router(settings.endpoints.map((each) => new Pool(each, settings.tls)));
    this.#transport = new Transport(this.router, this.#slots.background);
  }

  async call(request: Request, options: CallOptions = {}): Promise<Response> {
    const call = { ...options, itinerary: options.itinerary ?? new Itinerary(this.router) };
    if (request.isUrgent || request.isStream || options.deadline) {
      return this.#callInSession(request, call);
    }
    // A call's own timeout includes its wait for a slot.
    const deadline = now() + (options.timeoutMs ?? Infinity);
    const turn = new Turn(this.#slots, deadline, options.signal);
    if (!(await turn.begin())) {
      options.signal?.throwIfAborted();
      throw queueError();
    }
    try {
      const timeoutMs = options.timeoutMs && deadline - now();
      return await this.#callInSession(request, { ...call, timeoutMs, turn });
    } finally {
      turn.end();
    }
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
    for (const pool of this.router.pools) pool.retireConnections();
  }

  async #callInSession(request: Request, options: Call): Promise<Response> {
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
        const isLate = now() > deadline + (options.turn?.excusedMs ?? 0);
        if (!hasExpired || error instanceof UnknownOutcome || isLate) throw error;
      }
    }
  }

  /** Makes one attempt, and records it in the itinerary. Throws if the signal aborts. */
  async #try(request: Request, timeouts: Timeouts, call: Call): Promise<Response | Failure> {
    const { itinerary, signal } = call;
    const route = itinerary.next();
    // A node that is cut off serves stale reads too.
    const provesHealth = !request.query?.consistency;
    try {
      const { addresses } = itinerary;
      const response = await this.#transport.send(route, request, timeouts, addresses, signal);
      if (provesHealth && !call.defersVerdict) itinerary.served(route);
      return response;
    } catch (failure) {
      if (!(failure instanceof Failure)) {
        itinerary.abandoned(route);
        itinerary.gaveUp();
        throw failure;
      }
      failure.pool = route.pool;
      failure.wasSlow = now() - route.sentAt >= 0.75 * timeouts.timeoutMs;
      if (isTransient(failure)) itinerary.failed(route, failure);
      else if (provesHealth) itinerary.served(route);
      return failure;
    } finally {
      call.turn?.endAttempt();
    }
  }

  /** Every address gets a short attempt before any gets a longer one. */
  #timeouts(deadline: number, slowAttempts: number, attemptMs: number): Timeouts {
    const rounds = Math.floor(slowAttempts / this.router.addressCount);
    const wantedMs = Math.min(attemptMs * 2 ** rounds, LONGEST_ATTEMPT_MS);
    const timeoutMs = Math.max(Math.min(wantedMs, deadline - now()), SHORTEST_ATTEMPT_MS);
    return { timeoutMs, patienceMs: Math.max(wantedMs, FIRST_ATTEMPT_MS), deadline };
  }

  async #retry(request: Request, firstDeadline: number, call: Call): Promise<Response> {
    const { signal, itinerary, turn, attemptMs = FIRST_ATTEMPT_MS } = call;
    const { token: source } = this.settings;
    const deadline = () => firstDeadline + (turn?.excusedMs ?? 0);
    const nextPause = backoff(Math.min(1000, attemptMs / 2));
    const rejectedAt = new Map<Pool | undefined, number>();
    let [mayHaveApplied, slowAttempts, refusals] = [false, 0, 0];
    let refusal: Failure | undefined; // it explains more than a later connection error
    let graceEnd: number | undefined; // set while the token is being rejected
    for (;;) {
      const hasSlot = !turn || (await turn.beginAttempt(deadline(), refusals, refusal?.status));
      const token = await source.current();
      signal?.throwIfAborted();
      if (this.#isClosedFor(request)) throw finalError(closedError(), mayHaveApplied, false);
      if (!hasSlot) throw finalError(refusal ?? queueError(), mayHaveApplied, true);
      const timeouts = this.#timeouts(deadline(), slowAttempts, attemptMs);
      const failure = await this.#try(withToken(request, token), timeouts, call);
      if (!(failure instanceof Failure)) {
        return Object.assign(failure, { mayBeRepeat: mayHaveApplied });
      }
      const { status, code } = failure;
      mayHaveApplied ||= Boolean(request.isWrite) && failure.mayHaveApplied;
      if (failure.wasSlow) slowAttempts++;
      if (status) [refusal, refusals] = [failure, refusals + 1];
      let isHopeless = mayHaveApplied && request.resend === "never";
      if (code === "tls" && !refusal) {
        const firstAt = rejectedAt.get(failure.pool) ?? now();
        rejectedAt.set(failure.pool, firstAt);
        const isEverywhere = rejectedAt.size === this.router.pools.length;
        isHopeless ||= now() - firstAt > TLS_GRACE_MS && isEverywhere;
      }
      if ([401, 403].includes(status) && source.file) {
        if (now() < (graceEnd ?? Infinity)) {
          graceEnd ??= Math.min(now() + TOKEN_GRACE_MS, deadline() - SHORTEST_ATTEMPT_MS);
          if (await this.#awaitToken(request, token, failure, graceEnd, signal)) continue;
        }
        if (source.problem) failure.message += `; the token file is unusable: ${source.problem}`;
      }
      graceEnd = undefined;
      const error = finalError(refusal ?? failure, mayHaveApplied, isTransient(failure));
      error.retryAfterMs = failure.retryAfterMs;
      if (!isTransient(failure)) throw error;
      if (!signal?.aborted) itinerary.onFailure?.(error);
      const pause = Math.max(nextPause(), failure.retryAfterMs);
      try {
        if (isHopeless || now() + pause >= deadline()) throw error;
        await sleep(pause, signal);
      } catch (reason) {
        itinerary.gaveUp();
        throw reason;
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
