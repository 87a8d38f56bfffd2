// What all requests together have shown about an endpoint.
import { now } from "./timing.js";

/** No shorter silence counts against an endpoint. */
export const SLOW_RESPONSE_MS = 50;
// For how long calls may run out of time on an endpoint that serves none.
const MISS_TOLERANCE_MS = 1000;

export class Health {
  respondedAt = -Infinity;
  #usualMs = 0; // the average response time; 0 until it is known
  #droppedAt = -Infinity;
  #unanswered = 0; // the attempts abandoned since the last response
  #silentSince = 0; // when the first of them was sent
  #missedSince?: number; // the first call that ran out of time since one was served

  /** Takes 0 for a response whose delay says nothing about the endpoint. */
  responded(tookMs: number): void {
    [this.respondedAt, this.#unanswered] = [now(), 0];
    if (tookMs > 0) this.#usualMs = (7 * (this.#usualMs || tookMs) + tookMs) / 8;
  }

  served(): void {
    this.#missedSince = undefined;
  }

  /**
   * Records an attempt whose caller stopped waiting. The endpoint is "silent" if the wait is unusual
   * for it, and "hanging" if that also discredits its idle connections.
   */
  abandoned(sentAt: number, bodySize: number): "silent" | "hanging" | undefined {
    if (this.respondedAt > sentAt) return undefined;
    if (++this.#unanswered === 1) this.#silentSince = sentAt;
    const silenceMs = now() - this.#silentSince - bodySize / 1000; // at 1 MB/s
    if (silenceMs < Math.max(SLOW_RESPONSE_MS, 1.5 * this.#usualMs)) return undefined;
    const isHanging = this.#unanswered > 1 && this.#usualMs > 0 && silenceMs >= 4 * this.#usualMs;
    return isHanging ? "hanging" : "silent";
  }

  /** Records a call that ran out of time, and returns whether to try another endpoint. */
  missed(): boolean {
    this.#missedSince ??= now();
    if (now() - this.#missedSince < MISS_TOLERANCE_MS) return false;
    this.#missedSince = undefined;
    return true;
  }

  /** Whether to drop the connections, which is needless if that was done since `time`. */
  claimDrop(time: number): boolean {
    if (this.#droppedAt > time) return false;
    [this.#droppedAt, this.#unanswered] = [now(), 0];
    return true;
  }
}
