// Watches that resume after a failure without missing or repeating an event.
import { type Api, FIRST_ATTEMPT_MS } from "./api.js";
import {
  checkOptions,
  checkPositive,
  type Data,
  decodeItem,
  duration,
  type Fields,
  Item,
  WatchEvent,
} from "./data.js";
import { AccessDenied, Compacted, GreyError, ignore, Unavailable } from "./errors.js";
import { backoff, now, sleep } from "./timing.js";
import type { Request } from "./transport.js";

const PROGRESS_MS = 2000;
/** How much later than scheduled a progress line may be dated. */
const PROGRESS_SLACK_MS = 200;
/** How long a connection may be silent, and how far its node may lag. */
export const TOLERANCE_MS = 6000;

type Subject = { key: Data } | { prefix: Data };

interface Start {
  /** The existing keys come first. */
  initial?: boolean;
  /** Continues after this `position` of an earlier watch. */
  since?: string | null;
  /** Limits the wait for the watch to start. */
  timeoutMs?: number;
}

export type WatchOptions = Subject & Start;

interface LineFields {
  events?: (Fields & { type: WatchEvent["type"] })[];
  token?: string;
  initial?: boolean;
  synced?: boolean;
  behind_ms?: number | null;
  error?: { code: string; message: string };
}

export interface Line {
  events: WatchEvent[];
  token?: string;
  /** The initial listing is complete. */
  isSynced: boolean;
  /** Every change before this time has been reported. -Infinity if the line does not say. */
  asOf: number;
}

function watchRequest(query: Record<string, Data>): Request {
  const progress = duration(PROGRESS_MS);
  return { method: "GET", path: "/v1/watch", query: { ...query, progress }, isStream: true };
}

async function canWatch(api: Api, subject: Subject, signal: AbortSignal): Promise<boolean> {
  const options = { signal, timeoutMs: FIRST_ATTEMPT_MS };
  const response = await api.call(watchRequest(subject), options).catch(ignore(GreyError));
  for await (const text of response?.lines(TOLERANCE_MS) ?? []) return "token" in JSON.parse(text);
  return false;
}

/** The lines of one connection, until it fails. Throws if none can be opened in time. */
export async function* readConnection(
  api: Api,
  subject: Subject,
  position: Record<string, string>,
  signal: AbortSignal,
  timeoutMs?: number,
  isMirror = false,
): AsyncGenerator<Line, void> {
  const response = await api.call(watchRequest({ ...subject, ...position }), { signal, timeoutMs });
  let [currentAt, writtenAt, datedAt] = [now(), now(), now()];
  let busyMs = 0; // the time that the consumer has taken since datedAt
  for await (const text of response.lines(TOLERANCE_MS)) {
    const line: LineFields = JSON.parse(text);
    if (line.error?.code === "compacted") throw new Compacted(line.error.message, line.error.code);
    if (line.error?.code === "unauthenticated") {
      await api.settings.token.reread();
      return; // the node is healthy, so there is no failover
    }
    if (line.error) break; // if the error is permanent, the next connection is refused with it
    const events = (line.events ?? []).map((each) => new WatchEvent(decodeItem(each), each.type));
    let asOf = -Infinity;
    if (line.initial || !line.events) {
      // After a pause or a slow callback, a line may come from a buffer. Its schedule dates it,
      // and only time spent waiting for the node can make it later than that.
      const waitedMs = now() - datedAt - busyMs;
      const gapMs = line.initial ? waitedMs : PROGRESS_MS + Math.min(waitedMs, PROGRESS_SLACK_MS);
      writtenAt = Math.min(now(), isMirror ? writtenAt + gapMs : Infinity);
      [datedAt, busyMs] = [now(), 0];
    }
    if (!line.events) {
      asOf = writtenAt - (line.behind_ms ?? Infinity);
      if (line.synced) asOf = Math.max(asOf, response.sentAt);
    }
    const { token, synced: isSynced = false } = line;
    const yieldedAt = now();
    yield { events, token, isSynced, asOf: token ? asOf : -Infinity };
    busyMs += now() - yieldedAt;
    if (line.initial) currentAt = now();
    if (line.events) continue;
    currentAt = Math.max(currentAt, asOf);
    if (now() - currentAt > TOLERANCE_MS) {
      // The node may be cut off. But if a shard has no quorum, all nodes lag and none opens a new
      // watch, while this one still delivers the events of the other shards.
      api.failOver(response.route);
      if (await canWatch(api, subject, signal)) return;
      currentAt = now();
    }
  }
  signal.throwIfAborted();
  api.failOver(response.route);
}

/** Reduces a repeated listing to its differences from what was already reported. */
class KnownKeys {
  readonly #revisions = new Map<string, number>();
  #unlisted = new Set<string>();

  beginListing(): void {
    this.#unlisted = new Set(this.#revisions.keys());
  }

  changes(line: Line): WatchEvent[] {
    const events = line.events.filter((event) => this.#apply(event));
    if (!line.isSynced) return events;
    const deletion = (key: string) => new WatchEvent(new Item(key, Buffer.alloc(0), 0), "delete");
    return events.concat([...this.#unlisted].map(deletion).filter((event) => this.#apply(event)));
  }

  #apply({ type, key, revision }: WatchEvent): boolean {
    const wasUnlisted = this.#unlisted.delete(key);
    if (type !== "put") return this.#revisions.delete(key);
    const isKnown = wasUnlisted && this.#revisions.get(key) === revision;
    this.#revisions.set(key, revision);
    return !isKnown;
  }
}

/**
 * The lines of successive connections. The time limit ends with the first line or listing.
 * A mirror passes `onOutage`. For it, a rejected token from a file is retried: the file may change.
 */
export async function* follow(
  api: Api,
  subject: Subject,
  { initial, since, timeoutMs: startWithinMs = api.timeoutMs }: Start,
  signal: AbortSignal,
  onOutage?: (error: GreyError) => void,
): AsyncGenerator<Line, never> {
  const known = new KnownKeys();
  const [deadline, isMirror] = [now() + startWithinMs, Boolean(onOutage)];
  const start: Record<string, string> = initial ? { initial: "true" } : {};
  let [position, hasStarted, nextPause] = [since ? { since } : start, false, backoff()];
  for (;;) {
    const began = now();
    const timeoutMs = hasStarted ? undefined : deadline - began;
    if (position === start) known.beginListing();
    let outage = new Unavailable("the connection has ended, or its node has fallen behind");
    try {
      const lines = readConnection(api, subject, position, signal, timeoutMs, isMirror);
      for await (const line of lines) {
        if (line.token) position = { since: line.token };
        hasStarted ||= line.isSynced || !isMirror;
        if (!hasStarted && line.events.length === 0 && now() > deadline) break;
        yield initial ? { ...line, events: known.changes(line) } : line;
      }
    } catch (error) {
      const isRejected = error instanceof AccessDenied && error.status === 401;
      const awaitsToken = isRejected && isMirror && api.settings.token.file;
      if (error instanceof Compacted && initial) position = start;
      else if (!(hasStarted && (awaitsToken || error instanceof Unavailable))) throw error;
      outage = error as GreyError;
    }
    onOutage?.(outage);
    if (!hasStarted && now() > deadline) {
      throw new Unavailable("every connection ended or stalled before the watch had started");
    }
    if (now() - began > TOLERANCE_MS) nextPause = backoff();
    await sleep(nextPause(), signal);
  }
}

/** An endless stream of events. close(), or leaving a `for await` loop, ends it. */
export class Watch implements AsyncIterableIterator<WatchEvent> {
  readonly #stop = new AbortController();
  #events!: AsyncGenerator<WatchEvent, void>;
  #position: string | null = null;
  #failure?: unknown;

  private constructor(private readonly api: Api) {}

  /** @internal */
  static async open(api: Api, options: WatchOptions): Promise<Watch> {
    checkOptions(options, "key", "prefix", "initial", "since", "timeoutMs");
    checkPositive("timeoutMs", options.timeoutMs);
    const { key, prefix, initial, since }: { key?: Data; prefix?: Data } & Start = options;
    if (since != null && typeof since !== "string")
      throw new TypeError("the option 'since' must be the position of a watch");
    if (since && initial) throw new TypeError("pass either since or initial");
    const subject = key !== undefined ? { key } : prefix !== undefined ? { prefix } : undefined;
    if (!subject || (key !== undefined && prefix !== undefined)) {
      throw new TypeError("pass either { key } or { prefix }");
    }
    const watch = new Watch(api);
    const lines = follow(api, subject, options, watch.#stop.signal);
    const first = (await lines.next()).value;
    watch.#position = (first.events.length > 0 ? since : first.token) ?? null;
    watch.#events = watch.#flatten(first, lines);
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

  *#deliver({ events, token }: Line): Generator<WatchEvent, void> {
    yield* events.slice(0, -1);
    this.#position = token ?? this.#position;
    yield* events.slice(-1);
  }

  async *#flatten(first: Line, lines: AsyncIterable<Line>): AsyncGenerator<WatchEvent, void> {
    try {
      yield* this.#deliver(first);
      for await (const line of lines) yield* this.#deliver(line);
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
