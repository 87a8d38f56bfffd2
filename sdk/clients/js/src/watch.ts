// A stream's events as an iterator.
import type { Api } from "./api.js";
import { checkOptions, checkPositive, type Data, type WatchEvent } from "./data.js";
import type { GreyError } from "./errors.js";
import { Outage, type OutageOptions } from "./outage.js";
import { type Line, type Start, Stream, type Subject } from "./stream.js";

export type WatchOptions = Subject & Start & OutageOptions;

/** An endless stream of events. close(), or leaving a `for await` loop, ends it. */
export class Watch implements AsyncIterableIterator<WatchEvent> {
  readonly #stop = new AbortController();
  #events!: AsyncGenerator<WatchEvent, void>;
  #position: string | null = null;
  #failure?: unknown;

  private constructor(
    private readonly api: Api,
    private readonly connection: Outage,
  ) {}

  /** @internal */
  static async open(api: Api, options: WatchOptions): Promise<Watch> {
    checkOptions(options, "key", "prefix", "initial", "since", "timeoutMs", "onOutage");
    checkPositive("timeoutMs", options.timeoutMs);
    const { key, prefix, initial, since }: { key?: Data; prefix?: Data } & Start = options;
    if (since != null && typeof since !== "string")
      throw new TypeError("the option 'since' must be the position of a watch");
    if (since && initial) throw new TypeError("pass either since or initial");
    const subject = key !== undefined ? { key } : prefix !== undefined ? { prefix } : undefined;
    if (!subject || (key !== undefined && prefix !== undefined)) {
      throw new TypeError("pass either { key } or { prefix }");
    }
    const watch = new Watch(api, new Outage(options.onOutage));
    const lines = new Stream(api, subject, watch.#stop.signal).follow(options, watch.connection);
    const first = (await lines.next()).value;
    watch.#position = (first.events.length > 0 ? since : first.token) ?? null;
    const ahead = first.events.length > 0 ? Promise.resolve(first) : watch.#readAhead(lines);
    watch.#events = watch.#flatten(ahead, lines);
    api.adopt(watch);
    return watch;
  }

  /**
   * Pass it as `since` to continue after the events returned so far. Null during the initial listing.
   * Events that arrived together are all repeated unless the last of them has been returned.
   */
  get position(): string | null {
    return this.#position;
  }

  /** Why the watch is disconnected or more than 6 s behind, if it is. It resumes automatically. */
  get outage(): GreyError | undefined {
    return this.connection.error;
  }

  /** Reads up to the next events without waiting for next(), so that an outage is noticed. */
  #readAhead(lines: AsyncGenerator<Line, never>): Promise<Line> {
    const read = async () => {
      for (;;) {
        const { value: line } = await lines.next();
        if (line.events.length > 0) return line;
        this.#position = line.token ?? this.#position;
      }
    };
    const ahead = read();
    ahead.catch(() => {}); // next() throws it
    return ahead;
  }

  async *#flatten(
    ahead: Promise<Line>,
    lines: AsyncGenerator<Line, never>,
  ): AsyncGenerator<WatchEvent, void> {
    try {
      for (;;) {
        const { events, token } = await ahead;
        yield* events.slice(0, -1);
        this.#position = token ?? this.#position;
        ahead = this.#readAhead(lines);
        yield* events.slice(-1);
      }
    } catch (error) {
      if (!this.#stop.signal.aborted) this.#failure = error;
    } finally {
      this.close();
    }
  }

  async next(): Promise<IteratorResult<WatchEvent, void>> {
    const result = await (this.#stop.signal.aborted ? this.return() : this.#events.next());
    if (result.done && this.#failure) throw this.#failure; // no reader may mistake it for close()
    return result;
  }

  return(): Promise<IteratorResult<WatchEvent, void>> {
    this.close();
    return this.#events.return();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  close(): void {
    this.#stop.abort();
    this.api.disown(this);
  }
}
