// A failed attempt moves its own call to the next endpoint. The other calls follow only if the
// endpoint is at fault: it has stopped responding, or another has served what it refused.
import type { GreyError } from "./errors.js";
import { SLOW_RESPONSE_MS } from "./health.js";
import type { Pool, Route } from "./pool.js";
import { now } from "./timing.js";
import type { Failure } from "./transport.js";

// How often calls that run out of time may replace an endpoint's connections.
const DROP_INTERVAL_MS = 5000;

/** A client's endpoints, and the one on which new calls start. */
export class Router {
  preferred: Pool;

  constructor(readonly pools: Pool[]) {
    this.preferred = pools[0];
  }

  get addressCount(): number {
    return this.pools.reduce((sum, pool) => sum + pool.addressCount, 0);
  }

  after(pool: Pool): Pool {
    return this.pools[(this.pools.indexOf(pool) + 1) % this.pools.length];
  }

  /** Leaves a node that hangs, even if every caller gives up before an attempt times out. */
  abandoned(route: Route, bodySize: number): void {
    const verdict = route.pool.health.abandoned(route.sentAt, bodySize);
    if (verdict === "hanging") this.failOver(route);
    else if (verdict) this.preferNext(route);
  }

  /** Fails over after an attempt without a response, unless other requests got one meanwhile. */
  silent(route: Route): void {
    if (route.pool.health.respondedAt <= route.sentAt) this.failOver(route);
  }

  failOver(route: Route): void {
    route.pool.drop(route.sentAt);
    this.preferNext(route);
  }

  preferNext({ pool, address }: Route): void {
    pool.avoid(address);
    if (this.preferred === pool) this.preferred = this.after(pool);
  }
}

/** A failed attempt that may be the fault of the endpoint or of the request. */
interface Suspect {
  route: Route;
  /** Behind a balancer, the idle connections may lead to the same node. */
  taintsPool: boolean;
}

/** Chooses the endpoints for one request, or for those of one lease, stream or batch. */
export class Itinerary {
  // Since the last success:
  failures = 0;
  /** The value of `failures` when each address last failed. */
  readonly addresses = new Map<string, number>();
  readonly #pools = new Set<Pool>();
  #last?: Pool;
  #suspects: Suspect[] = [];

  constructor(
    private readonly router: Router,
    readonly onFailure?: (error: GreyError) => void,
  ) {}

  /** An endpoint that has failed gets a new connection, which a balancer may send elsewhere. */
  next(): Route {
    let pool = this.router.preferred;
    if (this.#last && this.#pools.has(pool)) pool = this.router.after(this.#last);
    return { pool, address: "", isFresh: this.#pools.has(pool), sentAt: now() };
  }

  /** Moves on without blaming the endpoint. */
  skip({ pool, address }: Route): void {
    this.#pools.add((this.#last = pool));
    this.addresses.set(address, ++this.failures);
  }

  /** Moves on, and blames the endpoint if another soon serves the request. */
  doubt(route: Route, taintsPool: boolean): void {
    this.skip(route);
    this.#suspects.push({ route, taintsPool });
    if (this.failures > this.router.addressCount + 1) this.#suspects = [];
  }

  /** Records a transient failure. */
  failed(route: Route, { status, code, wasAbandoned, wasSlow }: Failure): void {
    if (wasAbandoned) return this.abandoned(route);
    if (status === 0) {
      // One broken connection does not justify replacing the others.
      if (!wasSlow && this.failures === 0) this.router.preferNext(route);
      else this.router.silent(route);
      return wasSlow ? this.doubt(route, true) : this.skip(route);
    }
    if (code !== "starting" && (code || status < 500)) return this.doubt(route, status >= 500);
    this.router.failOver(route);
    this.skip(route);
  }

  abandoned(route: Route): void {
    if (now() - route.sentAt >= SLOW_RESPONSE_MS) this.doubt(route, false);
  }

  /** `culprit` replaces the suspects. */
  served({ pool, address }: Route, culprit?: Route): void {
    pool.health.served();
    const suspects = culprit ? [{ route: culprit, taintsPool: true }] : this.#suspects;
    for (const { route, taintsPool } of suspects) {
      if (route.pool !== pool || route.address !== address) route.pool.avoid(route.address);
      if (taintsPool) route.pool.drop(route.sentAt);
      if (this.router.preferred === route.pool) this.router.preferred = pool;
    }
    [this.failures, this.#suspects] = [0, []];
    this.#pools.clear();
    this.addresses.clear();
  }

  /** Lets calls that have no time for a second endpoint leave a node that serves nothing. */
  gaveUp(): void {
    const first = this.#suspects.at(0);
    if (!first?.route.pool.health.missed()) return;
    this.router.preferNext(first.route);
    if (first.taintsPool) first.route.pool.drop(now() - DROP_INTERVAL_MS);
  }
}
