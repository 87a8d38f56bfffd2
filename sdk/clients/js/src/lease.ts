// Leases that are kept alive in the background.
import { type Api, type CallOptions, FIRST_ATTEMPT_MS } from "./api.js";
import { ttlText } from "./data.js";
import { GreyError, ignore, LockLost, NotFound, Unavailable } from "./errors.js";
import { Itinerary } from "./failover.js";
import { keyPath } from "./keys.js";
import type { Outage } from "./outage.js";
import { now, sleep } from "./timing.js";

/** Its keys are deleted when it is closed, or one TTL after this process stops renewing it. */
export interface Lease {
  readonly id: string;
  /** True once the lease is known to have ended. Renewals continue during an outage. */
  readonly lost: boolean;
  /** Aborts when `lost` becomes true. */
  readonly signal: AbortSignal;
  /** Why the last renewal failed, if it did. */
  readonly outage?: GreyError;
  /** Revokes the lease. If that fails, the lease expires. */
  close(): Promise<void>;
}

export class LeaseKeeper implements Lease {
  readonly #ended = new AbortController();
  readonly signal: AbortSignal = this.#ended.signal;
  #isStrict = false;
  #deadlineTimer?: NodeJS.Timeout;
  #closing?: Promise<void>;

  /** @param renewedAt when the last successful request was sent */
  private constructor(
    private readonly api: Api,
    readonly id: string,
    private readonly ttlMs: number,
    private renewedAt: number,
    private readonly connection: Outage,
    private readonly lockPrefix?: string,
  ) {}

  static async grant(
    api: Api,
    ttlMs: number,
    outage: Outage,
    lockPrefix?: string,
    limits?: CallOptions,
  ): Promise<LeaseKeeper> {
    const query = { ttl: ttlText(ttlMs), ...(lockPrefix && { key: lockPrefix }) };
    const sentAt = now();
    // A session would tie the grant to one shard. A duplicate has no keys and expires.
    const response = await api.call({ method: "POST", path: "/v1/leases", query }, limits);
    const { lease } = response.json<{ lease: string }>();
    const keeper = new LeaseKeeper(api, lease, ttlMs, sentAt, outage, lockPrefix);
    outage.set(undefined); // a lock's waiter may have lost an earlier lease
    api.adopt(keeper);
    keeper.#keepAlive().catch((error) => keeper.end(String(error)));
    return keeper;
  }

  get outage(): GreyError | undefined {
    return this.connection.error;
  }

  /** Reads the clock, so it is right even just after the event loop was blocked. */
  get lost(): boolean {
    if (this.#isStrict && this.#msToDeadline() <= 0) {
      this.end("no keep-alive succeeded for two thirds of the TTL");
    }
    return this.signal.aborted;
  }

  end(reason: string): void {
    clearTimeout(this.#deadlineTimer);
    this.#ended.abort(
      this.lockPrefix
        ? new LockLost(`${this.lockPrefix}${this.id} no longer holds the lock: ${reason}`)
        : new GreyError(`lease ${this.id} has ended: ${reason}`),
    );
  }

  /** From now on, end before the cluster can expire the lease. False if a renewal is overdue. */
  makeStrict(): boolean {
    this.#isStrict = !this.lost && now() < this.renewedAt + this.ttlMs / 2;
    if (this.#isStrict) this.#watchDeadline();
    return this.#isStrict;
  }

  async renew(limits: CallOptions): Promise<void> {
    // Short attempts get past a node that hangs while there is still time.
    const attemptMs = Math.min(Math.max(this.ttlMs / 8, 250), FIRST_ATTEMPT_MS);
    const request = { method: "POST", path: `/v1/leases/${this.id}`, isUrgent: true };
    const options = { ...limits, attemptMs };
    const response = await this.api.call(request, options).catch(ignore(NotFound));
    if (!response) this.end("the lease has expired or was revoked");
    else if (!this.lost) this.renewedAt = Math.max(this.renewedAt, response.sentAt);
  }

  close(): Promise<void> {
    this.end("it was released");
    return (this.#closing ??= this.#revoke().finally(() => this.api.disown(this)));
  }

  #msToDeadline(): number {
    return this.renewedAt + (this.ttlMs * 2) / 3 - now();
  }

  #watchDeadline(): void {
    if (this.lost) return;
    this.#deadlineTimer = setTimeout(() => this.#watchDeadline(), Math.ceil(this.#msToDeadline()));
  }

  async #keepAlive(): Promise<void> {
    const { signal, ttlMs } = this;
    let [triedAt, retryAt] = [-Infinity, -Infinity];
    const itinerary = new Itinerary(this.api.router, this.connection.set);
    while (!this.lost) {
      // One attempt is made just before the lock or lease would be lost, despite Retry-After.
      const lastChance = this.renewedAt + ttlMs * ((this.lockPrefix ? 2 / 3 : 1) - 1 / 12);
      const allowedAt = triedAt < lastChance ? Math.min(retryAt, lastChance) : retryAt;
      const dueInMs = Math.max(this.renewedAt + ttlMs / 3, allowedAt) - now();
      if (dueInMs > 0) {
        await sleep(Math.min(dueInMs, 1000), signal);
        continue;
      }
      [triedAt, retryAt] = [now(), -Infinity];
      try {
        await this.renew({
          signal,
          itinerary,
          timeoutMs: triedAt < lastChance ? lastChance - triedAt : ttlMs,
        });
        if (!this.lost) this.connection.set(undefined);
      } catch (error) {
        if (error instanceof GreyError && !this.lost) this.connection.set(error);
        if (now() > this.renewedAt + ttlMs && !(error instanceof Unavailable)) throw error;
        const askedMs = error instanceof GreyError ? error.retryAfterMs : 0;
        retryAt = now() + Math.max(askedMs, Math.min(ttlMs / 8, 1000));
      }
    }
  }

  async #revoke(): Promise<void> {
    const remainingMs = Math.max(this.renewedAt + this.ttlMs - now(), FIRST_ATTEMPT_MS);
    const deadline = now() + Math.min(this.api.timeoutMs, remainingMs);
    // Deleting a lock's key first is faster, and also removes a key that was overwritten.
    const keys = this.lockPrefix ? [keyPath(this.lockPrefix + this.id)] : [];
    for (const path of [...keys, `/v1/leases/${this.id}`]) {
      const request = { method: "DELETE", path, isUrgent: true };
      await this.api.call(request, { timeoutMs: deadline - now() }).catch(ignore(GreyError));
    }
  }
}
