// The retry policy: failover, backoff, and telling "not applied" from "unknown".
import { errorFor, GreyError, Unavailable, UnknownOutcome } from "./errors.js";
import { Sessions } from "./sessions.js";
import type { Endpoint, Settings } from "./settings.js";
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

export interface CallOptions {
  signal?: AbortSignal;
  timeoutMs?: number;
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

const closedError = () => new GreyError("the client is closed", "closed");

export class Api {
  readonly #transport: Transport;
  readonly #sessions = new Sessions();
  readonly #slots = new Slots(MAX_CONCURRENT_CALLS);
  readonly #resources = new Set<Resource>();
  #preferred: Endpoint;
  #isClosed = false;

  constructor(
    readonly settings: Settings,
    readonly timeoutMs: number,
  ) {
    if (!(timeoutMs > 0)) throw new RangeError("timeoutMs must be positive");
    this.#transport = new Transport(settings);
    this.#preferred = settings.endpoints[0];
  }

  call(request: Request, options: CallOptions = {}): Promise<Response> {
    const run = () => this.#callInSession(request, options);
    return request.isUrgent || request.isStream || options.deadline ? run() : this.#slots.run(run);
  }

  failOver(failed: Endpoint): void {
    const { endpoints } = this.settings;
    if (this.#preferred !== failed) return;
    this.#preferred = endpoints[(endpoints.indexOf(failed) + 1) % endpoints.length];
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
  }

  async #callInSession(request: Request, options: CallOptions): Promise<Response> {
    const allowedMs = Math.max((options.deadline ?? Infinity) - now(), SHORTEST_CALL_MS);
    const deadline = now() + (options.timeoutMs ?? Math.min(this.timeoutMs, allowedMs));
    if (!request.isWrite) return this.#retry(request, deadline, options);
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
    const { endpoints, tokenFile } = this.settings;
    const began = now();
    const nextPause = backoff(Math.min(1000, attemptMs / 2));
    const rejecting = new Set<Endpoint>();
    let mayHaveApplied = false;
    let slowAttempts = 0;
    let refusal: Failure | undefined; // it explains more than a later connection error
    for (;;) {
      signal?.throwIfAborted();
      if (this.#isClosed && !request.isUrgent) {
        throw finalError(closedError(), mayHaveApplied, false);
      }
      const [endpoint, sentAt] = [this.#preferred, now()];
      // Every endpoint gets a short attempt before any gets a longer one.
      const wantedMs = attemptMs * 2 ** Math.floor(slowAttempts / endpoints.length);
      const allowedMs = Math.min(wantedMs, deadline - sentAt, LONGEST_ATTEMPT_MS);
      const timeoutMs = Math.max(allowedMs, SHORTEST_ATTEMPT_MS);
      try {
        return await this.#transport.send(endpoint, request, timeoutMs, signal);
      } catch (failure) {
        if (!(failure instanceof Failure)) throw failure;
        const { status, code } = failure;
        mayHaveApplied ||= Boolean(request.isWrite) && failure.mayHaveApplied;
        if (now() - sentAt >= 0.75 * timeoutMs) slowAttempts++;
        if (status) refusal = failure;
        if (code === "tls") rejecting.add(endpoint);
        const isTransient = TRANSIENT_STATUSES.includes(status) || code === "no_space";
        const awaitsToken = status === 401 && tokenFile && now() - began < TOKEN_GRACE_MS;
        if (isTransient) this.failOver(endpoint);
        const pause = Math.max(nextPause(), failure.retryAfterMs);
        const isHopeless = rejecting.size === endpoints.length || now() + pause >= deadline;
        if (isHopeless || !(isTransient || awaitsToken)) {
          const error = finalError(refusal ?? failure, mayHaveApplied, isTransient);
          error.retryAfterMs = failure.retryAfterMs;
          throw error;
        }
        await sleep(pause, signal);
      }
    }
  }
}
