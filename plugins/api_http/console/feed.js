// Polls one document for as long as something watches it, and knows how old its copy is.

import { ApiError, requestJson } from "./api.js";

const TIMEOUT_MS = 6000;
// Each denied request is an entry in the audit log.
const DENIED_REST_MS = 60_000;

/**
 * Makes the requests for one poll. It rejects only with an ApiError.
 * @template Data
 * @typedef {(options: import("./api.js").RequestOptions) => Promise<Data>} Loader
 */

/** @template Data */
export class Feed {
  /**
   * The last successful response, which outlives later failures.
   * @type {Data | null}
   */
  data = null;
  /**
   * The failure of the last request.
   * @type {ApiError | null}
   */
  error = null;
  /** When `data` was requested, by the monotonic clock: the data is at most this old. */
  requestedAt = 0;

  /** @type {Loader<Data>} */
  #load;
  /** @type {Set<{intervalMs: number, listener: () => void}>} */
  #watchers = new Set();
  /** @type {AbortController | null} */
  #request = null;
  #attemptedAt = -Infinity;
  /** A slow response earns an equally long pause, so that polls add little to an overload. */
  #restUntil = -Infinity;
  #repeat = false;
  #timer = 0;

  /** @param {string | Loader<Data>} source A path, or a loader. */
  constructor(source) {
    this.#load = typeof source === "string" ? (options) => requestJson(source, options) : source;
  }

  get ageMs() {
    return performance.now() - this.requestedAt;
  }

  /** Whether `data` can no longer be taken for the present state. */
  get stale() {
    return !this.data || this.error !== null || this.ageMs > this.#intervalMs() + TIMEOUT_MS;
  }

  /**
   * Polls every `intervalMs`, unless responses are slow, and calls `listener` after each attempt, until `signal`.
   * @param {number} intervalMs
   * @param {AbortSignal} signal
   * @param {() => void} listener
   */
  watch(intervalMs, signal, listener) {
    const watcher = { intervalMs, listener };
    this.#watchers.add(watcher);
    document.addEventListener("visibilitychange", () => this.#schedule(), { signal });
    signal.addEventListener("abort", () => {
      this.#watchers.delete(watcher);
      this.#schedule();
    });
    this.#schedule();
  }

  /** Polls now, or right after the request in flight, which may predate a change. */
  refresh() {
    this.#repeat = true;
    this.#schedule();
  }

  /** Forgets everything, including the request in flight. */
  reset() {
    this.#request?.abort();
    this.#request = this.data = this.error = null;
    this.refresh();
  }

  #intervalMs() {
    const intervals = [...this.#watchers].map((watcher) => watcher.intervalMs);
    return intervals.length > 0 ? Math.min(...intervals) : 0;
  }

  #schedule() {
    clearTimeout(this.#timer);
    if (this.#request || this.#watchers.size === 0 || document.hidden) return;
    const dueAt = Math.max(this.#attemptedAt + this.#intervalMs(), this.#restUntil);
    const waitMs = this.#repeat ? 0 : dueAt - performance.now();
    this.#timer = window.setTimeout(() => this.#poll(), Math.max(0, waitMs));
  }

  async #poll() {
    const { signal } = (this.#request = new AbortController());
    this.#repeat = false;
    this.#attemptedAt = performance.now();
    const outcome = await this.#load({ signal, timeoutMs: TIMEOUT_MS }).catch((error) => error);
    if (signal.aborted) return;
    this.error = outcome instanceof ApiError ? outcome : null;
    if (!this.error) {
      this.data = outcome;
      this.requestedAt = this.#attemptedAt;
    }
    this.#restUntil = 2 * performance.now() - this.#attemptedAt;
    if ([401, 403].includes(this.error?.status ?? 0)) this.#restUntil += DENIED_REST_MS;
    this.#request = null;
    this.#schedule();
    for (const { listener } of [...this.#watchers]) listener();
  }
}
