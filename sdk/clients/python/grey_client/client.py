"""The synchronous client."""
from __future__ import annotations

import os
import socket
import time
from collections.abc import Callable, Iterable, Iterator
from typing import overload

from . import keys
from .api import Api
from .batch import run_batch
from .data import Data, Duration, Event, HasId, Item, Ttl, expiry, to_bytes
from .lease import Lease, LeaseKeeper
from .lock import Lock, acquire, read_queue
from .mirror import Mirror
from .outage import OnOutage, Outage
from .scope import now, time_left
from .settings import Endpoints, Settings
from .tls import File
from .txn import If, Op, OpResult, TxnResult, conflict_pauses, run_txn, swap
from .watch import Watch


class Client:
    """A client of one cluster. Threads can share it, and it keeps working after a fork.

    `endpoints` is a list, or a comma-separated string, of [http[s]://]HOST[:PORT]. Each call fails over
    and retries for up to `timeout` seconds, and applies a write at most once. Missing arguments come
    from GREY_ENDPOINTS, GREY_TOKEN, GREY_TOKEN_FILE, GREY_CACERT, GREY_CERT and GREY_KEY."""

    def __init__(self, endpoints: Endpoints | None = None, *, timeout: Duration = 30, token: str | None = None,
                 token_file: File | None = None, ca_file: File | None = None, cert_file: File | None = None,
                 key_file: File | None = None) -> None:
        self._api = Api(Settings(endpoints, token, token_file, ca_file, cert_file, key_file), timeout)

    def get(self, key: Data, *, stale: bool = False, timeout: Duration | None = None) -> Item | None:
        """With `stale`, any replica may respond, even without a quorum, and the item has an `age`."""
        return keys.get(self._api, key, stale, self._api.limit(timeout))

    @overload
    def put(self, key: Data, value: Data, *, ttl: Ttl | None = None, if_revision: int | None = None,
            timeout: Duration | None = None) -> int:
        ...

    @overload
    def put(self, key: Data, value: Data, *, lease: HasId | str, if_revision: int | None = None,
            timeout: Duration | None = None) -> None:
        ...

    def put(self, key: Data, value: Data, *, ttl: Ttl | None = None, lease: HasId | str | None = None,
            if_revision: int | None = None, timeout: Duration | None = None) -> int | None:
        """Returns the new revision, except with a lease, where a retry could not recover it.

        Raises ConditionFailed unless the key has `if_revision`; 0 means that it must not exist."""
        response = keys.put(self._api, key, value, expiry(ttl, lease), if_revision, self._api.limit(timeout))
        return None if lease else response.revision()

    def delete(self, key: Data, *, if_revision: int | None = None, timeout: Duration | None = None) -> bool:
        """Returns whether the key existed."""
        return keys.delete(self._api, key, if_revision, self._api.limit(timeout))

    def delete_prefix(self, prefix: Data, *, timeout: Duration | None = None) -> int:
        """Deletes in steps, each within `timeout`. Returns the number of keys, a lower bound after a retry."""
        return keys.delete_prefix(self._api, prefix, self._api.limit(timeout))

    def batch(self, ops: Iterable[Op], *, timeout: Duration | None = None) -> list[OpResult | None]:
        """Runs independent gets, puts and deletes, not atomically. A missing key's result is None.

        Raises BatchFailed if some operations fail, and UnknownOutcome if the response to writes is lost."""
        return run_batch(self._api, ops, self._api.limit(timeout))

    def scan(self, prefix: Data = "", *, start: Data = "", end: Data = "", reverse: bool = False, stale: bool = False,
             timeout: Duration | None = None) -> Iterator[Item]:
        """Iterates in key order from `start` to before `end`, fetching pages as needed, each within `timeout`."""
        return keys.Scan(self._api, prefix, start, end, reverse, stale, self._api.limit(timeout))

    def incr(self, key: Data, by: int = 1, *, ttl: Ttl | None = None, timeout: Duration | None = None) -> int:
        """Returns the new value. A missing key counts as 0, and gets `ttl`."""
        result = self.txn(then=[Op.add(key, by, ttl=ttl)], timeout=timeout).result(0)
        assert result and result.value
        return int(result.value)

    def txn(self, when: Iterable[If] = (), then: Iterable[Op] = (), otherwise: Iterable[Op] = (), *,
            timeout: Duration | None = None) -> TxnResult:
        """Atomically runs `then` if all conditions hold, and `otherwise` if not.

        If an operation fails, nothing is written and TxnAborted is raised."""
        return run_txn(self._api, when, then, otherwise, self._api.limit(timeout))

    def update(self, key: Data, change: Callable[[bytes | None], Data], *, timeout: Duration | None = None) -> bytes:
        """Stores and returns change(current value), keeping the TTL. After a conflict, calls it again."""
        limit = self._api.limit(timeout)
        pauses, deadline = conflict_pauses(key, limit), None if timeout is None else now() + limit
        while True:
            time.sleep(next(pauses))
            item = self.get(key, timeout=time_left(deadline))
            value = to_bytes(change(item.value if item else None))
            if self.txn(*swap(key, item, value), timeout=time_left(deadline)):
                return value

    def watch(self, key: Data | None = None, *, prefix: Data | None = None, initial: bool = False,
              since: str | None = None, timeout: Duration | None = None, on_outage: OnOutage | None = None) -> Watch:
        """Reports every change after this call or the position `since`. With `initial`, existing keys come first.

        If missed events are no longer stored, the watch raises Compacted. With `initial`, it lists the
        keys again instead, and reports the differences.

        Here and below, another thread calls `on_outage` with the reason when an outage begins, and with None
        when it ends."""
        return Watch(self._api, key, prefix, initial, since, self._api.limit(timeout), Outage(on_outage))

    def mirror(self, prefix: Data, *, on_change: Callable[[Event], object] | None = None,
               max_age: Duration | None = None, timeout: Duration | None = None,
               on_outage: OnOutage | None = None) -> Mirror:
        """Loads the keys under `prefix`, and keeps the copy current.

        The mirror's thread calls `on_change` for each later change, after applying it. While the mirror's
        age exceeds `max_age`, reading it raises Unavailable."""
        return Mirror(self._api, prefix, on_change, max_age, self._api.limit(timeout), Outage(on_outage))

    def lease(self, ttl: Ttl = 15, *, timeout: Duration | None = None, on_outage: OnOutage | None = None) -> Lease:
        """Grants a lease, and renews it until it is closed."""
        return Lease(LeaseKeeper(self._api, ttl, Outage(on_outage), timeout=self._api.limit(timeout)))

    def lock(self, name: str, *, ttl: Ttl = 15, wait: Duration | None = None,
             on_outage: OnOutage | None = None) -> Lock:
        """Waits for the lock, which is not reentrant. Raises LockBusy after `wait` seconds."""
        return self.elect(name, f"{socket.gethostname()}:{os.getpid()}", ttl=ttl, wait=wait, on_outage=on_outage)

    def elect(self, name: str, value: Data, *, ttl: Ttl = 15, wait: Duration | None = None,
              on_outage: OnOutage | None = None) -> Lock:
        """Waits to become the leader. An election is a lock whose holder publishes `value`."""
        return acquire(self._api, name, value, ttl, wait, Outage(on_outage))

    def leader(self, name: str, *, timeout: Duration | None = None) -> Item | None:
        """The key, value and fencing token (as the revision) of the current leader or lock holder."""
        return next(iter(read_queue(self._api, name, self._api.limit(timeout))), None)

    def close(self) -> None:
        """Ends the watches and mirrors, revokes the leases and releases the locks."""
        self._api.close()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
