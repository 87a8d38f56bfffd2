"""A failed attempt moves its own call to the next endpoint.

The other calls follow only if the endpoint is at fault: it has stopped responding, or another has served what it
refused."""
from __future__ import annotations

from collections.abc import Callable

from .errors import Error
from .health import SLOW_RESPONSE
from .pool import Pool, Route
from .scope import now
from .transport import Failure

DROP_INTERVAL = 5.0  # how often calls that run out of time may replace an endpoint's connections


class Router:
    """A client's endpoints, and the one on which new calls start."""

    def __init__(self, pools: list[Pool]) -> None:
        self.pools = pools
        self.preferred = pools[0]

    @property
    def address_count(self) -> int:
        return sum(pool.address_count for pool in self.pools)

    def after(self, pool: Pool) -> Pool:
        return self.pools[(self.pools.index(pool) + 1) % len(self.pools)]

    def abandoned(self, route: Route, body_size: int) -> None:
        """Leaves a node that hangs, even if every caller gives up before an attempt times out."""
        if (verdict := route.pool.health.abandoned(route.sent_at, body_size)) == "hanging":
            self.fail_over(route)
        elif verdict:
            self.prefer_next(route)

    def silent(self, route: Route) -> None:
        """Fails over after an attempt without a response, unless other requests got one meanwhile."""
        if route.pool.health.responded_at <= route.sent_at:
            self.fail_over(route)

    def fail_over(self, failed: Route) -> None:
        failed.pool.drop(failed.sent_at)
        self.prefer_next(failed)

    def prefer_next(self, failed: Route) -> None:
        failed.pool.avoid(failed.address)
        if self.preferred is failed.pool:
            self.preferred = self.after(failed.pool)


class Itinerary:
    """Chooses the endpoints for one request, or for those of one lease, stream or batch, in one thread."""

    def __init__(self, router: Router, on_failure: Callable[[Error], None] = lambda _: None) -> None:
        self._router = router
        self.on_failure = on_failure
        self._reset()

    def _reset(self) -> None:
        self.failures = 0
        self._addresses: dict[str, int] = {}  # the value of `failures` when each last failed
        self._pools: set[Pool] = set()
        self._last = self._router.preferred
        # Failed attempts that may be the fault of the endpoint or of the request, and whether they taint
        # the pool: behind a balancer, the idle connections may lead to the same node.
        self._suspects: list[tuple[Route, bool]] = []

    def next(self) -> Route:
        """An endpoint that has failed gets a new connection, which a balancer may send elsewhere."""
        if (pool := self._router.preferred) in self._pools:
            pool = self._router.after(self._last)
        return Route(pool, is_fresh=pool in self._pools, failed=self._addresses)

    def skip(self, route: Route) -> None:
        """Moves on without blaming the endpoint."""
        self.failures += 1
        self._last, self._addresses[route.address] = route.pool, self.failures
        self._pools.add(route.pool)

    def doubt(self, route: Route, taints_pool: bool) -> None:
        """Moves on, and blames the endpoint if another soon serves the request."""
        self.skip(route)
        self._suspects.append((route, taints_pool))
        if self.failures > self._router.address_count + 1:
            self._suspects.clear()

    def failed(self, route: Route, failure: Failure, was_slow: bool) -> None:
        """Records a transient failure."""
        if failure.was_abandoned:
            self.abandoned(route)
        elif not failure.status and was_slow:
            self._router.silent(route)
            self.doubt(route, True)
        elif not failure.status:
            # One broken connection does not justify replacing the others.
            (self._router.silent if self.failures else self._router.prefer_next)(route)
            self.skip(route)
        elif failure.code == "starting" or (not failure.code and failure.status >= 500):
            self._router.fail_over(route)
            self.skip(route)
        else:
            self.doubt(route, failure.status >= 500)

    def abandoned(self, route: Route) -> None:
        if now() - route.sent_at >= SLOW_RESPONSE:
            self.doubt(route, False)

    def served(self, route: Route, culprit: Route | None = None) -> None:
        """`culprit` replaces the suspects."""
        route.pool.health.served()
        for suspect, taints_pool in [(culprit, True)] if culprit else self._suspects:
            if (suspect.pool, suspect.address) != (route.pool, route.address):
                suspect.pool.avoid(suspect.address)
            if taints_pool:
                suspect.pool.drop(suspect.sent_at)
            if self._router.preferred is suspect.pool:
                self._router.preferred = route.pool
        self._reset()

    def gave_up(self) -> None:
        """Lets calls that have no time for a second endpoint leave a node that serves nothing."""
        for first, taints_pool in self._suspects[:1]:
            if first.pool.health.missed():
                self._router.prefer_next(first)
                if taints_pool:
                    first.pool.drop(now() - DROP_INTERVAL)
