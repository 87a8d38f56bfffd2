// Streams of changes, which resume after a failure without missing or repeating an event.
import { type Api, FIRST_ATTEMPT_MS } from "./api.js";
import { type Data, decodeItem, duration, type Fields, Item, WatchEvent } from "./data.js";
import { AccessDenied, Compacted, GreyError, ignore, Unavailable } from "./errors.js";
import { Itinerary } from "./failover.js";
import type { Outage } from "./outage.js";
import type { Route } from "./pool.js";
import { backoff, now, sleep } from "./timing.js";
import type { Request } from "./transport.js";

const PROGRESS_MS = 2000;
/** How much later than scheduled a progress line may be dated. */
const PROGRESS_SLACK_MS = 200;
/** How long a connection may be silent, and how far its node may lag. */
export const TOLERANCE_MS = 6000;

export type Subject = { key: Data } | { prefix: Data };

export interface Start {
  /** The existing keys come first. */
  initial?: boolean;
  /** Continues after this `position` of an earlier watch. */
  since?: string | null;
  /** Limits the wait for the watch to start. */
  timeoutMs?: number;
}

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

/** Dates the lines of one connection. */
class LineClock {
  /** When the node was last known to keep up. */
  currentAt = now();
  /** The time that the consumer has taken since the last dated line. */
  busyMs = 0;
  #writtenAt = now();
  #datedAt = now();

  constructor(
    private readonly requestedAt: number,
    private readonly isMirror: boolean,
  ) {}

  /** Returns the `asOf` of a line that is read now. */
  date(line: LineFields): number {
    if (line.initial || !line.events) {
      // After a pause or a slow callback, a line may come from a buffer. Its schedule dates it,
      // and only time spent waiting for the node can make it later than that.
      const waitedMs = now() - this.#datedAt - this.busyMs;
      const gapMs = line.initial ? waitedMs : PROGRESS_MS + Math.min(waitedMs, PROGRESS_SLACK_MS);
      this.#writtenAt = Math.min(now(), this.isMirror ? this.#writtenAt + gapMs : Infinity);
      [this.#datedAt, this.busyMs] = [now(), 0];
    }
    if (line.initial) this.currentAt = now();
    if (line.events) return -Infinity;
    let asOf = this.#writtenAt - (line.behind_ms ?? Infinity);
    if (line.synced) asOf = Math.max(asOf, this.requestedAt);
    this.currentAt = Math.max(this.currentAt, asOf);
    return line.token ? asOf : -Infinity;
  }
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

/** Follows a key or prefix over successive connections. */
export class Stream {
  readonly #itinerary: Itinerary;
  #outage?: Outage; // set once the stream has started

  /** A mirror passes `onInterrupt`. For it, a rejected token from a file is retried. */
  constructor(
    private readonly api: Api,
    private readonly subject: Subject,
    private readonly signal: AbortSignal,
    private readonly onInterrupt?: (error: GreyError) => void,
  ) {
    this.#itinerary = new Itinerary(api.router, (error) => this.#outage?.set(error));
  }

  /** The lines of one connection, until it fails. Throws if none can be opened in time. */
  async *readConnection(
    position: Record<string, string>,
    timeoutMs?: number,
  ): AsyncGenerator<Line, void> {
    const { api, signal } = this;
    const options = { signal, timeoutMs, itinerary: this.#itinerary };
    const response = await api.call(watchRequest({ ...this.subject, ...position }), options);
    const clock = new LineClock(response.sentAt, Boolean(this.onInterrupt));
    let waitingSince = now();
    for await (const text of response.lines(TOLERANCE_MS)) {
      const line: LineFields = JSON.parse(text);
      const { error, token, synced: isSynced = false } = line;
      waitingSince = now();
      if (error?.code === "compacted") throw new Compacted(error.message, error.code);
      if (error?.code === "unauthenticated") {
        await api.settings.token.reread();
        return; // the node is healthy, so there is no failover
      }
      if (error) break; // if the error is permanent, the next connection is refused with it
      const events = (line.events ?? []).map((each) => new WatchEvent(decodeItem(each), each.type));
      const asOf = clock.date(line);
      const isLagging = !line.events && now() - clock.currentAt > TOLERANCE_MS;
      if (isLagging)
        this.#outage?.set(new Unavailable("the node, a shard or this process has fallen behind"));
      else if (now() - asOf <= TOLERANCE_MS) this.#outage?.set(undefined);
      yield { events, token, isSynced, asOf };
      clock.busyMs += now() - waitingSince;
      // The node may be cut off. But if a shard has no quorum, all nodes lag and none opens a new
      // watch, while this one still delivers the events of the other shards.
      if (isLagging && (await this.#canOpenAnother({ ...response.route, sentAt: now() }))) return;
      if (isLagging || line.initial) clock.currentAt = now();
      waitingSince = now();
    }
    signal.throwIfAborted();
    if (now() - waitingSince >= 0.75 * TOLERANCE_MS) {
      api.router.silent({ ...response.route, sentAt: waitingSince });
    }
    this.#itinerary.skip(response.route);
    this.#outage?.set(new Unavailable("the connection has ended"));
  }

  /** The lines of successive connections. The time limit ends with the first line or listing. */
  async *follow(
    { initial, since, timeoutMs: startWithinMs = this.api.timeoutMs }: Start,
    outage: Outage,
  ): AsyncGenerator<Line, never> {
    const known = new KnownKeys();
    const [deadline, isMirror] = [now() + startWithinMs, Boolean(this.onInterrupt)];
    const start: Record<string, string> = initial ? { initial: "true" } : {};
    let [position, hasStarted, nextPause] = [since ? { since } : start, false, backoff()];
    for (;;) {
      const began = now();
      const timeoutMs = hasStarted ? undefined : deadline - began;
      if (position === start) known.beginListing();
      let reason = new Unavailable("the connection has ended, or its node has fallen behind");
      try {
        for await (const line of this.readConnection(position, timeoutMs)) {
          if (line.token) position = { since: line.token };
          hasStarted ||= line.isSynced || !isMirror;
          if (hasStarted) this.#outage = outage;
          else if (line.events.length === 0 && now() > deadline) break;
          yield initial ? { ...line, events: known.changes(line) } : line;
        }
      } catch (error) {
        const isRejected = error instanceof AccessDenied && error.status === 401;
        const awaitsToken = isRejected && isMirror && this.api.settings.token.file;
        if (error instanceof Compacted && initial) position = start;
        else if (!(hasStarted && (awaitsToken || error instanceof Unavailable))) throw error;
        reason = error as GreyError;
        if (awaitsToken) outage.set(reason);
      }
      this.onInterrupt?.(reason);
      if (!hasStarted && now() > deadline) {
        throw new Unavailable("every connection ended or stalled before the watch had started");
      }
      if (now() - began > TOLERANCE_MS) nextPause = backoff();
      await sleep(nextPause(), this.signal);
    }
  }

  /** Fails over from a lagging node if another one can serve the watch. */
  async #canOpenAnother(lagging: Route): Promise<boolean> {
    const [itinerary, { api, signal }] = [this.#itinerary, this];
    // If no node can, the next check continues with the nodes that this one had no time for.
    if (itinerary.failures === 0) itinerary.skip(lagging);
    const options = { signal, timeoutMs: FIRST_ATTEMPT_MS, itinerary, defersVerdict: true };
    const response = await api.call(watchRequest(this.subject), options).catch(ignore(GreyError));
    if (!response) return false;
    for await (const text of response.lines(TOLERANCE_MS)) {
      if (!("token" in JSON.parse(text))) break;
      itinerary.served(response.route, lagging);
      return true;
    }
    itinerary.skip(response.route);
    return false;
  }
}
