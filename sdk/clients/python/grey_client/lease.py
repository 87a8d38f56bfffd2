"""Leases that a thread keeps alive."""
from __future__ import annotations

import math
import threading
from contextlib import suppress

from .api import Api
from .attempt import FIRST_ATTEMPT_TIMEOUT
from .data import Data, Duration, Ttl, duration, ttl_seconds, wait_seconds
from .errors import Error, NotFound, Unavailable
from .failover import Itinerary
from .keys import key_path
from .outage import Outage
from .scope import Cancelled, Scope, current_scope, now, spawn
from .transport import Request

LONGEST_SLEEP = 1.0  # a sleep does not count the time for which the machine is suspended


def grant(api: Api, ttl: float, near_key: Data | None, timeout: float | None) -> str:
    query: dict[str, Data] = {"ttl": duration(ttl), **({"key": near_key} if near_key else {})}
    # A session would tie the grant to one shard. A duplicate has no keys and expires.
    return str(api.call(Request("POST", "/v1/leases", query), timeout=timeout).json()["lease"])


class LeaseKeeper:
    """Renews a lease until it ends. `lock_prefix` is given for the lease of a lock."""

    def __init__(self, api: Api, ttl: Ttl, outage: Outage, lock_prefix: str | None = None,
                 timeout: float | None = None) -> None:
        self._api = api
        self.outage = outage
        self._lock_prefix = lock_prefix
        self._renewed_at = now()  # when the last successful request was sent
        self._is_strict = False
        self._is_revoked = False
        self._mutex = threading.RLock()
        self._closing = threading.Lock()
        self._reason = ""
        self.scope = Scope()  # cancelled when the lease ends
        self.ttl = ttl_seconds(ttl)
        self.id = grant(api, self.ttl, lock_prefix, timeout)
        outage.set(None)  # a lock's waiter may have lost an earlier lease
        api.adopt(self)
        spawn(self._keep_alive)

    def end_reason(self) -> str:
        """Empty until the lease ends. It reads the clock, so it is right even just after a pause."""
        if self.scope.is_inherited:
            return "it belongs to the parent process"
        with self._mutex:
            if now() >= self._deadline():
                self.end("no keep-alive succeeded for two thirds of the TTL")
            return self._reason

    def end(self, reason: str) -> None:
        with self._mutex:
            self._reason = self._reason or reason
            self.scope.cancel()

    def make_strict(self) -> bool:
        """From now on, end before the cluster can expire the lease. False if a renewal is overdue."""
        with self._mutex:
            self._is_strict = not self._reason and now() < self._renewed_at + self.ttl / 2
            return self._is_strict

    def wait_ended(self, timeout: Duration | None) -> bool:
        until, caller, wakeup = now() + wait_seconds(timeout), current_scope(), Scope()
        with suppress(Cancelled), caller.on_cancel(wakeup.cancel), self.scope.on_cancel(wakeup.cancel):
            while not self.end_reason() and now() < until:
                wakeup.sleep(min(until - now(), self._deadline() - now(), LONGEST_SLEEP))
        return bool(self.end_reason())

    def renew(self, scope: Scope, timeout: float | None = None, itinerary: Itinerary | None = None) -> None:
        # Short attempts get past a node that hangs while there is still time.
        attempt_timeout = min(max(self.ttl / 8, 0.25), FIRST_ATTEMPT_TIMEOUT)
        try:
            request = Request("POST", f"/v1/leases/{self.id}")
            response = self._api.call(request, scope, timeout, attempt_timeout, itinerary)
        except NotFound:
            return self.end("its lease has expired or was revoked")
        with self._mutex:
            if not self.end_reason():
                self._renewed_at = max(self._renewed_at, response.sent_at)

    def close(self) -> None:
        """Revokes the lease. If that fails, the lease expires."""
        if self.scope.is_inherited:
            return
        self.end("it was released")
        # Deleting a lock's key first is faster, and also removes a key that was overwritten.
        paths = [key_path(self._lock_prefix + self.id)] if self._lock_prefix else []
        with self._closing:
            if self._is_revoked:
                return
            self._is_revoked = True
            deadline = now() + min(self._api.timeout, max(self._renewed_at + self.ttl - now(), FIRST_ATTEMPT_TIMEOUT))
            for path in (*paths, f"/v1/leases/{self.id}"):
                with suppress(Error):
                    self._api.call(Request("DELETE", path, is_cleanup=True), Scope(), max(deadline - now(), 0.1))

    def _deadline(self) -> float:
        return self._renewed_at + self.ttl * 2 / 3 if self._is_strict else math.inf

    def _keep_alive(self) -> None:
        tried_at = retry_at = -math.inf
        itinerary = Itinerary(self._api.router, self.outage.set)
        with suppress(Cancelled):
            while not self.end_reason():
                # One attempt is made just before the lock or lease would be lost, despite Retry-After.
                last_chance = self._renewed_at + self.ttl * ((2 / 3 if self._lock_prefix else 1) - 1 / 12)
                allowed_at = min(retry_at, last_chance) if tried_at < last_chance else retry_at
                if (due_in := max(self._renewed_at + self.ttl / 3, allowed_at) - now()) > 0:
                    self.scope.sleep(min(due_in, LONGEST_SLEEP))
                    continue
                tried_at, retry_at = now(), -math.inf
                try:
                    self.renew(self.scope, last_chance - tried_at if tried_at < last_chance else self.ttl, itinerary)
                    if not self.end_reason():
                        self.outage.set(None)
                except Error as error:
                    self.outage.set(error)
                    if now() > self._renewed_at + self.ttl and not isinstance(error, Unavailable):
                        self.end(f"its renewal is refused: {error}")
                    retry_at = now() + max(error.retry_after, min(self.ttl / 8, LONGEST_SLEEP))


class Lease:
    """Its keys are deleted when it is closed, or one TTL after this process stops renewing it."""

    def __init__(self, keeper: LeaseKeeper) -> None:
        self._keeper = keeper
        self.id = keeper.id

    @property
    def lost(self) -> bool:
        """True once the lease is known to have ended. Renewals continue during an outage."""
        return bool(self._keeper.end_reason())

    @property
    def outage(self) -> Error | None:
        """Why the last renewal failed, if it did."""
        return self._keeper.outage.error

    def wait_lost(self, timeout: Duration | None = None) -> bool:
        """Waits until `lost` is true or the timeout passes, and returns `lost`."""
        return self._keeper.wait_ended(timeout)

    def close(self) -> None:
        self._keeper.close()

    def __enter__(self) -> Lease:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
