// Time, backoff and cancellation.
import { setTimeout } from "node:timers/promises";

/** Monotonic, in milliseconds. */
export function now(): number {
  return performance.now();
}

export async function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  await setTimeout(Math.max(ms, 0), undefined, { signal }).catch(() => signal?.throwIfAborted());
}

export const TIMEOUT_STEPS = 8;

/**
 * A timeout for I/O; returns the function that cancels it. A blocked event loop can neither send
 * nor read, so a block of any length counts as one step, and sockets are read once more at the end.
 */
export function ioTimeout(ms: number, expire: () => void, keepsAlive = true): () => void {
  let steps = 0;
  let last: NodeJS.Immediate | undefined;
  const timer = setInterval(
    () => {
      if (++steps < TIMEOUT_STEPS) return;
      clearInterval(timer);
      last = setImmediate(expire);
    },
    Math.max(ms / TIMEOUT_STEPS, 1),
  );
  if (!keepsAlive) timer.unref();
  return () => {
    clearInterval(timer);
    clearImmediate(last);
  };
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
