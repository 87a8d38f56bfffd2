// Large request bodies, which time out on silence.
import type { ClientRequest } from "node:http";

import type { Health } from "./health.js";
import { now, TIMEOUT_STEPS } from "./timing.js";

const SLOWEST_BYTES_PER_MS = 8.192;
export const LARGE_BODY = 16 << 10;
const CHUNK = 64 << 10;
// A blocked writer wakes up when the kernel has sent at most this much.
const LARGEST_WRITE_GAP = 2 << 20;
// A node waits this long for a whole request.
const LONGEST_UPLOAD_MS = 30_000;

export class Upload {
  #accepted = 0;
  #isConfirmed = false; // 100 Continue has arrived

  constructor(private readonly body: Buffer) {}

  /** Does not wait for 100 Continue. */
  send(outgoing: ClientRequest): void {
    outgoing.setHeader("Content-Length", this.body.length);
    outgoing.setHeader("Expect", "100-continue");
    outgoing.once("continue", () => (this.#isConfirmed = true));
    this.#write(outgoing);
  }

  /** Writes in pieces, because a single write would show no progress. */
  #write(outgoing: ClientRequest): void {
    const piece = this.body.subarray(this.#accepted, this.#accepted + CHUNK);
    if (piece.length === 0) return void outgoing.end();
    outgoing.write(piece, (error) => {
      this.#accepted += piece.length;
      if (!error && !outgoing.destroyed) this.#write(outgoing);
    });
  }

  /**
   * Calls `expire` after `timeoutMs` without progress, or at the deadline; returns the function that
   * cancels that. Megabytes can drain from buffers unseen, so for a while the node's responses to
   * other requests, or to probes, count as progress. They say nothing about this connection, so
   * they count only after 100 Continue has arrived on it.
   */
  watch(
    timeoutMs: number,
    deadline: number,
    health: Health,
    probe: () => void,
    expire: () => void,
  ): () => void {
    let [accepted, acceptedAt, checkedAt, quiet, steps] = [0, now(), now(), 0, 0];
    let isConfirmed = false;
    let last: NodeJS.Immediate | undefined;
    const timer = setInterval(() => {
      const mayBeHidden = now() - acceptedAt + timeoutMs < this.#hiddenProgressMs();
      if (accepted !== this.#accepted) [accepted, acceptedAt, quiet] = [this.#accepted, now(), 0];
      else if (isConfirmed !== this.#isConfirmed) [isConfirmed, quiet] = [true, 0];
      else if (isConfirmed && health.respondedAt > checkedAt && mayBeHidden) quiet = 0;
      else if (++quiet === 2 && isConfirmed) probe();
      checkedAt = now();
      const isLate = ++steps >= TIMEOUT_STEPS && now() > deadline;
      if (quiet < TIMEOUT_STEPS && !isLate) return;
      clearInterval(timer);
      last = setImmediate(expire);
    }, timeoutMs / TIMEOUT_STEPS);
    return () => {
      clearInterval(timer);
      clearImmediate(last);
    };
  }

  /** For how long buffers can hide the progress of an upload that a node would still accept. */
  #hiddenProgressMs(): number {
    const size = this.body.length;
    const share = this.#accepted < size ? Math.min(LARGEST_WRITE_GAP / size, 1) : 1;
    return Math.min(size / SLOWEST_BYTES_PER_MS, LONGEST_UPLOAD_MS * share);
  }
}
