// Time, backoff and cancellation.
import { setTimeout } from "node:timers/promises";

/** Monotonic, in milliseconds. */
export function now(): number {
  return performance.now();
}

export async function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  await setTimeout(Math.max(ms, 0), undefined, { signal }).catch(() => signal?.throwIfAborted());
}

/** Returns a source of exponentially growing pauses with jitter. */
export function backoff(longestMs = 1000): () => number {
  let pause = 10;
  return () => {
    pause = Math.min(2 * pause, longestMs);
    return (pause * (1 + Math.random())) / 2;
  };
}

/** Runs `work` until it ends, one of `signals` aborts, or the deadline passes. */
export async function until(
  deadline: number,
  signals: (AbortSignal | undefined)[],
  work: (signal: AbortSignal) => Promise<unknown>,
): Promise<void> {
  const controller = new AbortController();
  const abort = () => controller.abort();
  const timer = globalThis.setTimeout(abort, Math.min(Math.max(deadline - now(), 0), 2 ** 31 - 1));
  for (const signal of signals) signal?.addEventListener("abort", abort);
  try {
    if (!signals.some((signal) => signal?.aborted)) await work(controller.signal);
  } catch (error) {
    if (!controller.signal.aborted) throw error;
  } finally {
    clearTimeout(timer);
    for (const signal of signals) signal?.removeEventListener("abort", abort);
  }
}

/** Limits the number of tasks that run at a time. The others wait in order. */
export class Slots {
  readonly #waiting = new Set<() => void>();

  constructor(private free: number) {}

  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.free > 0) this.free--;
    else await new Promise<void>((resolve) => this.#waiting.add(resolve));
    try {
      return await task();
    } finally {
      const [next] = this.#waiting;
      if (this.#waiting.delete(next)) next();
      else this.free++;
    }
  }
}
