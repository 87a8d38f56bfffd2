"""Locks and elections, by the protocol that greyctl uses (docs/coordination.md#the-lock-protocol)."""
from __future__ import annotations

import math
import threading
from concurrent import futures
from contextlib import closing, suppress

from . import keys
from .api import Api
from .attempt import FIRST_ATTEMPT_TIMEOUT
from .data import Data, Duration, Item, Ttl, wait_seconds
from .errors import ConditionFailed, Error, LockBusy, LockLost, Unavailable
from .lease import LeaseKeeper
from .outage import Outage
from .scope import Cancelled, Scope, backoff, current_scope, now, spawn
from .stream import Stream
from .txn import If

CLEANUP_WAIT = 1.0  # after that, a failed contender leaves the queue in the background


def lock_prefix(name: str) -> str:
    if not name or set(name) & set("{}/"):
        raise ValueError(f"a lock's name must not be empty or contain braces or slashes: {name!r}")
    return f"lock/{{{name}}}/"


def read_queue(api: Api, name: str, timeout: float | None = None) -> list[Item]:
    """The keys of the contenders, holder first."""
    tickets = keys.Scan(api, lock_prefix(name), timeout=timeout)
    return sorted(tickets, key=lambda ticket: (ticket.revision, ticket.key))


def wait_until_changed(api: Api, ticket: Item) -> None:
    """Polls while no watch can be opened: a waiter that misses its turn blocks the whole queue."""
    scope = current_scope()
    stream = Stream(api, {"key": ticket.key}, True, scope)
    for pause in backoff():
        lines = stream.read_connection(None, FIRST_ATTEMPT_TIMEOUT)
        with suppress(Error), closing(lines):
            exists = False
            for line in lines:
                if any(event.type != "put" or event.revision != ticket.revision for event in line.events):
                    return
                exists = exists or bool(line.events)
                if line.is_synced and not exists:
                    return
        scope.sleep(pause)
        with suppress(Unavailable):
            if keys.get(api, ticket.key) != ticket:
                return


def wait_for_turn(api: Api, name: str, keeper: LeaseKeeper, deadline: float) -> Item | None:
    """Returns the contender's key once it holds the lock, or None if its key or lease is gone."""
    own_key, caller, holder = lock_prefix(name) + keeper.id, current_scope(), None
    while not keeper.end_reason():
        try:
            queue = read_queue(api, name)
            place = next((index for index, ticket in enumerate(queue) if ticket.key == own_key), None)
            if place is None:
                return None
            if place == 0:
                if keeper.make_strict():
                    return queue[0]
                keeper.renew(caller)
                continue
        except Unavailable:
            if holder is None or now() >= deadline:
                raise
            caller.sleep(1)  # a waiter keeps its place through an outage
            continue
        holder, predecessor = queue[0], queue[place - 1]
        if now() >= deadline:
            raise LockBusy(f"lock {name!r} is held by {holder.value.decode(errors='replace')!r}")
        waiting = Scope()
        timer = threading.Timer(min(deadline - now(), threading.TIMEOUT_MAX), waiting.cancel)
        timer.daemon = True
        if deadline < math.inf:
            timer.start()
        try:
            with suppress(Cancelled), caller.on_cancel(waiting.cancel), keeper.scope.on_cancel(waiting.cancel):
                waiting.open(lambda: waiting.run(lambda: wait_until_changed(api, predecessor)))
        finally:
            timer.cancel()
    return None


def acquire(api: Api, name: str, value: Data, ttl: Ttl, wait: Duration | None, outage: Outage) -> Lock:
    scope = Scope(now() + wait_seconds(wait))
    with current_scope().on_cancel(scope.cancel):
        return scope.run(lambda: contend(api, name, value, ttl, scope.deadline, outage))


def contend(api: Api, name: str, value: Data, ttl: Ttl, deadline: float, outage: Outage) -> Lock:
    prefix = lock_prefix(name)
    while True:
        keeper, ticket = LeaseKeeper(api, ttl, outage, prefix), None
        try:
            with suppress(ConditionFailed):  # the lease has ended, which the queue shows
                keys.put(api, prefix + keeper.id, value, {"lease": keeper.id}, if_revision=0)
            if ticket := wait_for_turn(api, name, keeper, deadline):
                return Lock(api, name, keeper, ticket)
        finally:
            if not ticket:
                futures.wait([spawn(keeper.close)], CLEANUP_WAIT)


class Lock:
    """A lock that is held. Leaving its `with` block releases it, and raises LockLost if it was lost."""

    def __init__(self, api: Api, name: str, keeper: LeaseKeeper, ticket: Item) -> None:
        self._keeper = keeper
        self._is_released = False
        self.name = name
        self.key = ticket.key
        self.fencing_token = ticket.revision  # rises with each holder
        self.guard = If.revision(ticket.key, ticket.revision)  # holds only while the lock is held
        spawn(lambda: self._monitor(api, ticket))

    @property
    def lost(self) -> bool:
        """Becomes true a third of the TTL before the lease can expire, or when the key is deleted."""
        return bool(self._keeper.end_reason())

    @property
    def outage(self) -> Error | None:
        """Why the last renewal failed, if it did. The lock is held until `lost` is true."""
        return self._keeper.outage.error

    def check(self) -> None:
        """Raises LockLost unless the lock is held."""
        if reason := self._keeper.end_reason():
            raise LockLost(f"lock {self.name!r} is no longer held: {reason}")

    def wait_lost(self, timeout: Duration | None = None) -> bool:
        """Waits until `lost` is true or the timeout passes, and returns `lost`."""
        return self._keeper.wait_ended(timeout)

    def release(self) -> None:
        self._is_released = True
        self._keeper.close()

    def _monitor(self, api: Api, ticket: Item) -> None:
        try:
            self._keeper.scope.run(lambda: wait_until_changed(api, ticket))
            self._keeper.end("its key has expired, or was deleted or overwritten")
        except Exception as error:
            self._keeper.end(f"its key cannot be read: {error}")

    def __enter__(self) -> Lock:
        return self

    def __exit__(self, error_type: object, *_: object) -> None:
        try:
            if error_type is None and not self._is_released:
                self.check()
        finally:
            self.release()
