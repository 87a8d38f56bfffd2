// The limits on requests in flight. Those in trouble have lanes of their own, so that they do not
// delay the others.
import { now, until } from "./timing.js";

const MAX_CONCURRENT_CALLS = 64;
const MAX_OVERDUE = 192;
const OVERDUE_AFTER_MS = 250;

/** Limits the number of tasks that run at a time. The others wait in order. */
export class Lane {
  readonly #waiting = new Set<() => void>();

  constructor(private free = MAX_CONCURRENT_CALLS) {}

  tryAcquire(): boolean {
    if (this.free === 0) return false;
    this.free--;
    return true;
  }

  /** False if the deadline passes or the signal aborts first. Otherwise, call release() later. */
  async acquire(deadline: number, signal?: AbortSignal): Promise<boolean> {
    if (this.tryAcquire()) return true;
    let isGranted = false;
    const wait = (stop?: AbortSignal) =>
      new Promise<void>((resolve) => {
        const grant = () => {
          isGranted = true;
          resolve();
        };
        this.#waiting.add(grant);
        stop?.addEventListener("abort", () => {
          this.#waiting.delete(grant);
          resolve();
        });
      });
    await (signal || deadline < Infinity ? until(deadline, [signal], wait) : wait());
    return isGranted;
  }

  release(): void {
    const [next] = this.#waiting;
    if (this.#waiting.delete(next)) next();
    else this.free++;
  }
}

export class Slots {
  /** First attempts. */
  readonly regular = new Lane();
  /** First attempts that still wait for their response, and early retries. */
  readonly overdue = new Lane(MAX_OVERDUE);
  /** Attempts of calls that were refused repeatedly. */
  readonly refused = new Lane();
  /** Calls that got 429 repeatedly. They keep their slot while they sleep, as backpressure. */
  readonly throttled = new Lane();
  /** Abandoned attempts and probes. */
  readonly background = new Lane();
}

/** The slot of one call. Its waits return false if a deadline passes or the signal aborts first. */
export class Turn {
  /** The time in the throttled lane's queue, if that does not count against the call's timeout. */
  excusedMs = 0;
  #held?: Lane;
  #timer?: NodeJS.Timeout;

  /** @param ownDeadline Infinity if the call has the client's timeout */
  constructor(
    private readonly slots: Slots,
    private readonly ownDeadline: number,
    private readonly signal?: AbortSignal,
  ) {}

  async begin(deadline = this.ownDeadline): Promise<boolean> {
    const { regular, overdue } = this.slots;
    if (!(await this.#take(regular, deadline))) return false;
    this.#timer = setTimeout(() => {
      if (!overdue.tryAcquire()) return;
      regular.release();
      this.#held = overdue;
    }, OVERDUE_AFTER_MS);
    return true;
  }

  /** @param lastStatus of the last refusal */
  async beginAttempt(deadline: number, refusals: number, lastStatus?: number): Promise<boolean> {
    if (this.#held) return true;
    const { overdue, refused, throttled } = this.slots;
    if (refusals <= 1) {
      if (!overdue.tryAcquire()) return this.begin(deadline);
      this.#held = overdue;
      return true;
    }
    if (lastStatus !== 429) return this.#take(refused, deadline);
    const began = now();
    const isGranted = await this.#take(throttled, this.ownDeadline);
    if (this.ownDeadline === Infinity) this.excusedMs += now() - began;
    return isGranted;
  }

  endAttempt(): void {
    if (this.#held !== this.slots.throttled) this.end();
  }

  end(): void {
    clearTimeout(this.#timer);
    this.#held?.release();
    this.#held = undefined;
  }

  async #take(lane: Lane, deadline: number): Promise<boolean> {
    if (await lane.acquire(deadline, this.signal)) this.#held = lane;
    return this.#held === lane;
  }
}
