// Watches that resume after a failure without missing or repeating an event.
import { type Api, FIRST_ATTEMPT_MS } from "./api.js";
import {
  checkOptions,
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
const TOLERANCE_MS = 6000; // how long a connection may be silent, and how far its node may lag

type Subject = { key: Data } | { prefix: Data };

/** With `initial`, the existing keys come first. */
export type WatchOptions = Subject & { initial?: boolean };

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
): AsyncGenerator<Line, void> {
  const response = await api.call(watchRequest({ ...subject, ...position }), { signal, timeoutMs });
  let currentAt = now();
  for await (const text of response.lines(TOLERANCE_MS)) {
    const line: LineFields = JSON.parse(text);
    if (line.error?.code === "compacted") throw new Compacted(line.error.message, line.error.code);
    if (line.error) break; // if the error is permanent, the next connection is refused with it
    const events = (line.events ?? []).map((each) => new WatchEvent(decodeItem(each), each.type));
    yield { events, token: line.token, isSynced: Boolean(line.synced) };
    if (line.initial) currentAt = now();
    if (line.events) continue;
    currentAt = Math.max(currentAt, now() - (line.behind_ms ?? Infinity));
    if (now() - currentAt > TOLERANCE_MS) {
      // The node may be cut off. But if a shard has no quorum, all nodes lag and none opens a new
      // watch, while this one still delivers the events of the other shards.
      api.failOver(response.endpoint);
      if (await canWatch(api, subject, signal)) return;
      currentAt = now();
    }
  }
  signal.throwIfAborted();
  api.failOver(response.endpoint);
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
 * With `onDenied`, a rejected token from a file is reported and retried: the file may be replaced.
 */
export async function* follow(
  api: Api,
  subject: Subject,
  initial: boolean,
  signal: AbortSignal,
  needsListing = false,
  onDenied?: (error: AccessDenied) => void,
): AsyncGenerator<Line, never> {
  const known = new KnownKeys();
  const deadline = now() + api.timeoutMs;
  const start: Record<string, string> = initial ? { initial: "true" } : {};
  let [position, hasStarted, nextPause] = [start, false, backoff()];
  for (;;) {
    const began = now();
    const timeoutMs = hasStarted ? undefined : deadline - began;
    if (position === start) known.beginListing();
    try {
      for await (const line of readConnection(api, subject, position, signal, timeoutMs)) {
        if (line.token) position = { since: line.token };
        hasStarted ||= line.isSynced || !needsListing;
        if (!hasStarted && line.events.length === 0 && now() > deadline) break;
        yield initial ? { ...line, events: known.changes(line) } : line;
      }
    } catch (error) {
      const isRejected = error instanceof AccessDenied && error.status === 401;
      if (error instanceof Compacted && initial) position = start;
      else if (isRejected && onDenied && hasStarted && api.settings.tokenFile) onDenied(error);
      else if (!(error instanceof Unavailable && hasStarted)) throw error;
    }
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

  private constructor(private readonly api: Api) {}

  /** @internal */
  static async open(api: Api, options: WatchOptions): Promise<Watch> {
    checkOptions(options, "key", "prefix", "initial");
    const {
      key,
      prefix,
      initial = false,
    }: { key?: Data; prefix?: Data; initial?: boolean } = options;
    const subject = key !== undefined ? { key } : prefix !== undefined ? { prefix } : undefined;
    if (!subject || (key !== undefined && prefix !== undefined)) {
      throw new TypeError("pass either { key } or { prefix }");
    }
    const watch = new Watch(api);
    const lines = follow(api, subject, initial, watch.#stop.signal);
    watch.#events = watch.#flatten((await lines.next()).value, lines);
    api.adopt(watch);
    return watch;
  }

  async *#flatten(first: Line, lines: AsyncIterable<Line>): AsyncGenerator<WatchEvent, void> {
    try {
      yield* first.events;
      for await (const line of lines) yield* line.events;
    } catch (error) {
      if (!this.#stop.signal.aborted) throw error;
    } finally {
      this.close();
    }
  }

  next(): Promise<IteratorResult<WatchEvent, void>> {
    return this.#stop.signal.aborted ? this.return() : this.#events.next();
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
