// Locks and elections, by the protocol that greyctl uses (docs/coordination.md#the-lock-protocol).
import { once } from "node:events";

import { type Api, type CallOptions, FIRST_ATTEMPT_MS } from "./api.js";
import { checkOptions, type Data, type Item, toBytes } from "./data.js";
import { ConditionFailed, GreyError, ignore, LockBusy, Unavailable } from "./errors.js";
import { get, scan, writeRequest } from "./keys.js";
import { LeaseKeeper } from "./lease.js";
import { Outage, type OutageOptions } from "./outage.js";
import { backoff, now, sleep, until } from "./timing.js";
import { If } from "./txn.js";
import { Stream } from "./stream.js";

// After that, a failed contender leaves the queue in the background.
const CLEANUP_WAIT_MS = 1000;

export interface LockOptions extends OutageOptions {
  /** Default: 15 s. */
  ttlMs?: number;
  /** Throw LockBusy if another client still holds the lock after this time. Default: no limit. */
  waitMs?: number;
  /** Cancels the wait. */
  signal?: AbortSignal;
}

function lockPrefix(name: string): string {
  if (typeof name === "string" && /^[^{}/]+$/.test(name)) return `lock/{${name}}/`;
  throw new TypeError(`a lock's name must not be empty or contain braces or slashes: '${name}'`);
}

/** The keys of the contenders, holder first. */
export async function readQueue(api: Api, name: string, limits?: CallOptions): Promise<Item[]> {
  const tickets = [];
  for await (const ticket of scan(api, lockPrefix(name), {}, limits)) tickets.push(ticket);
  return tickets.sort((a, b) => a.revision - b.revision); // ties stay in key order
}

/** False if the watch failed before it reported a change. */
async function watchForChange(stream: Stream, { revision }: Item): Promise<boolean> {
  const lines = stream.readConnection({ initial: "true" }, FIRST_ATTEMPT_MS);
  let exists = false;
  for await (const { events, isSynced } of lines) {
    if (events.some((event) => event.type !== "put" || event.revision !== revision)) return true;
    exists ||= events.length > 0;
    if (isSynced && !exists) return true;
  }
  return false;
}

/** Polls while no watch can be opened: a waiter that misses its turn blocks the whole queue. */
async function waitUntilChanged(api: Api, ticket: Item, signal: AbortSignal): Promise<void> {
  const nextPause = backoff();
  const differs = async () =>
    (await get(api, ticket.key, { signal }))?.revision !== ticket.revision;
  const stream = new Stream(api, { key: ticket.key }, signal);
  while (!(await watchForChange(stream, ticket).catch(ignore(GreyError)))) {
    await sleep(nextPause(), signal);
    if (await differs().catch(ignore(Unavailable))) return;
  }
}

/** Returns the contender's key once it holds the lock, or nothing if its key or lease is gone. */
async function waitForTurn(
  api: Api,
  name: string,
  keeper: LeaseKeeper,
  deadline: number,
  signal?: AbortSignal,
): Promise<Item | undefined> {
  let hasWaited = false;
  while (!keeper.lost) {
    try {
      const queue = await readQueue(api, name, { signal, deadline });
      const place = queue.findIndex((ticket) => ticket.key === lockPrefix(name) + keeper.id);
      if (place < 0) return undefined;
      if (place === 0) {
        if (keeper.makeStrict()) return queue[0];
        await keeper.renew({ signal, deadline });
        continue;
      }
      if (now() >= deadline) throw new LockBusy(`lock '${name}' is held by '${queue[0].text}'`);
      hasWaited = true;
      const wait = (stop: AbortSignal) => waitUntilChanged(api, queue[place - 1], stop);
      await until(deadline, [signal, keeper.signal], wait);
    } catch (error) {
      if (!(error instanceof Unavailable && hasWaited && now() < deadline)) throw error;
      await sleep(1000, signal); // a waiter keeps its place through an outage
    }
  }
  return undefined;
}

/** A lock that is held. */
export class Lock {
  readonly #keeper: LeaseKeeper;
  #isReleased = false;
  readonly key: string;
  /** Rises with each holder. */
  readonly fencingToken: number;
  /** A transaction condition that holds only while the lock is held. */
  readonly guard: If;
  /** Aborts with LockLost when `lost` becomes true, unless release() is the cause. */
  readonly signal: AbortSignal;

  private constructor(api: Api, keeper: LeaseKeeper, ticket: Item) {
    this.#keeper = keeper;
    this.key = ticket.key;
    this.fencingToken = ticket.revision;
    this.guard = If.revision(ticket.key, ticket.revision);
    const lost = new AbortController();
    const report = () => this.#isReleased || lost.abort(keeper.signal.reason);
    if (keeper.lost) report();
    else keeper.signal.addEventListener("abort", report);
    this.signal = lost.signal;
    waitUntilChanged(api, ticket, keeper.signal).then(
      () => keeper.end("the key has expired, or was deleted or overwritten"),
      (error) => keeper.end(`the key cannot be read: ${error}`),
    );
  }

  /** @internal */
  static async acquire(api: Api, name: string, value: Data, options: LockOptions): Promise<Lock> {
    checkOptions(options, "ttlMs", "waitMs", "signal", "onOutage");
    const outage = new Outage(options.onOutage);
    const { ttlMs = 15_000, waitMs = Infinity, signal } = options;
    const [prefix, body, deadline] = [lockPrefix(name), toBytes(value), now() + waitMs];
    for (;;) {
      signal?.throwIfAborted();
      const keeper = await LeaseKeeper.grant(api, ttlMs, outage, prefix, { signal, deadline });
      let ticket: Item | undefined;
      try {
        const query = { lease: keeper.id };
        const put = { ...writeRequest("PUT", prefix + keeper.id, 0), query, body };
        // The condition fails if the lease has ended, which the queue shows too.
        await api.call(put, { signal, deadline }).catch(ignore(ConditionFailed));
        ticket = await waitForTurn(api, name, keeper, deadline, signal);
        if (ticket) return new Lock(api, keeper, ticket);
      } finally {
        const leave = (stop: AbortSignal) => Promise.race([keeper.close(), once(stop, "abort")]);
        if (!ticket) await until(now() + CLEANUP_WAIT_MS, [], leave);
      }
    }
  }

  /** @internal */
  async run<T>(work: (held: Lock) => T | Promise<T>): Promise<T> {
    try {
      const result = await work(this);
      if (!this.#isReleased) this.check();
      return result;
    } finally {
      await this.release();
    }
  }

  /** Becomes true a third of the TTL before the lease can expire, or when the key is deleted. */
  get lost(): boolean {
    return this.#keeper.lost;
  }

  /** Why the last renewal failed, if it did. The lock is held until `lost` is true. */
  get outage(): GreyError | undefined {
    return this.#keeper.outage;
  }

  /** Throws LockLost unless the lock is held. */
  check(): void {
    if (this.lost) throw this.#keeper.signal.reason;
  }

  release(): Promise<void> {
    this.#isReleased = true;
    return this.#keeper.close();
  }
}
