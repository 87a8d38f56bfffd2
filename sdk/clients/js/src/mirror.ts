// A local copy of the keys under a prefix.
import type { Api } from "./api.js";
import { checkOptions, checkPositive, type Data, keyText, type WatchEvent } from "./data.js";
import { AccessDenied, GreyError, Unavailable } from "./errors.js";
import { Outage, type OutageOptions } from "./outage.js";
import { now } from "./timing.js";
import { type Line, Stream, TOLERANCE_MS } from "./stream.js";

export interface MirrorOptions extends OutageOptions {
  /** Called, and awaited, for each change after the first listing, once it has been applied. */
  onChange?: (event: WatchEvent) => unknown;
  /** While `ageMs` exceeds this, reading the mirror throws Unavailable. */
  maxAgeMs?: number;
  /** Limits the wait for the first listing. */
  timeoutMs?: number;
}

/**
 * Maps whole keys to values, and keeps the last state during an outage.
 * Once it can no longer follow the cluster, for example after close(), reading it throws.
 */
export class Mirror {
  readonly #values = new Map<string, Buffer>();
  readonly #stop = new AbortController();
  #outage: GreyError | null = null;
  #asOf = -Infinity;
  #asOfDate = -Infinity; // the monotonic clock stops while the machine is suspended

  private constructor(
    private readonly api: Api,
    private readonly connection: Outage,
    private readonly maxAgeMs = Infinity,
  ) {}

  /** @internal */
  static async open(api: Api, prefix: Data, options: MirrorOptions): Promise<Mirror> {
    checkOptions(options, "onChange", "onOutage", "maxAgeMs", "timeoutMs");
    const { onChange, maxAgeMs, timeoutMs } = options;
    checkPositive("maxAgeMs", maxAgeMs);
    checkPositive("timeoutMs", timeoutMs);
    if (onChange && typeof onChange !== "function")
      throw new TypeError("the option 'onChange' must be a function");
    const mirror = new Mirror(api, new Outage(options.onOutage), maxAgeMs);
    const onInterrupt = (error: GreyError) => (mirror.#outage = error);
    const start = { initial: true, timeoutMs };
    const stream = new Stream(api, { prefix }, mirror.#stop.signal, onInterrupt);
    const lines = stream.follow(start, mirror.connection);
    while (!mirror.#apply((await lines.next()).value));
    mirror.#follow(lines, onChange).catch((error) => mirror.#end(error));
    api.adopt(mirror);
    return mirror;
  }

  /** The copy has every change that was made longer ago than this. Up to 5 s on a healthy cluster. */
  get ageMs(): number {
    return Math.max(now() - this.#asOf, Date.now() - this.#asOfDate);
  }

  /** Whether the mirror is disconnected, catching up, closed or more than 6 s behind. */
  get stale(): boolean {
    return this.error !== null;
  }

  /** Why the mirror is stale. */
  get error(): Error | null {
    if (this.#stop.signal.aborted) return this.#stop.signal.reason;
    if (this.#outage || this.ageMs <= TOLERANCE_MS) return this.#outage;
    return new Unavailable("the node, a shard or this process has fallen behind");
  }

  /** Why the mirror is disconnected or more than 6 s behind, if it is. */
  get outage(): GreyError | undefined {
    return this.connection.error;
  }

  /** The error, while the token file's token is rejected. The mirror keeps its state and retries. */
  get denied(): AccessDenied | null {
    return this.#outage instanceof AccessDenied ? this.#outage : null;
  }

  get size(): number {
    return this.#current().size;
  }

  get(key: Data): Buffer | undefined {
    return this.#current().get(keyText(key));
  }

  has(key: Data): boolean {
    return this.#current().has(keyText(key));
  }

  /** Iterates over a snapshot. */
  [Symbol.iterator](): IterableIterator<[string, Buffer]> {
    return this.snapshot().entries();
  }

  /** A copy that does not change. */
  snapshot(): Map<string, Buffer> {
    return new Map(this.#current());
  }

  close(): void {
    this.#end(new GreyError("the mirror is closed"));
  }

  #current(): Map<string, Buffer> {
    this.#stop.signal.throwIfAborted();
    if (this.ageMs <= this.maxAgeMs) return this.#values;
    const message = `the mirror may be ${Math.round(this.ageMs)} ms behind, which exceeds maxAgeMs`;
    throw Object.assign(new Unavailable(message, "stale"), { cause: this.error });
  }

  #end(reason: unknown): void {
    this.#stop.abort(reason);
    this.api.disown(this);
  }

  async #follow(lines: AsyncIterable<Line>, onChange: MirrorOptions["onChange"]): Promise<void> {
    for await (const line of lines) {
      this.#apply(line);
      if (!onChange) continue;
      for (const event of line.events) {
        this.#stop.signal.throwIfAborted();
        try {
          await onChange(event);
        } catch (error) {
          process.emitWarning(`a mirror's onChange failed for '${event.key}': ${error}`);
        }
      }
    }
  }

  /** Returns whether the line completes the listing. */
  #apply(line: Line): boolean {
    if (line.asOf > this.#asOf) {
      this.#asOf = line.asOf;
      this.#asOfDate = Date.now() - (now() - line.asOf);
    }
    if (line.asOf > -Infinity) this.#outage = null;
    this.#outage &&= new Unavailable("the mirror has reconnected and is catching up");
    for (const { type, key, value } of line.events) {
      if (type === "put") this.#values.set(key, value);
      else this.#values.delete(key);
    }
    return line.isSynced;
  }
}
