"""Clients that write, hold leases and take a lock during faults, and record what must have happened.

Every write uses a session and is retried until it has a result, so the record is exact.
"""
from __future__ import annotations

import collections
import contextlib
import dataclasses
import json
import os
import random
import threading
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

from harness import Answer, Client, Node, Unanswered, quote

PREFIX = "watched/"  # apart from the keys that lost_history_test.py watches
LOCK_PREFIX = "lock/{journal}/"
REQUEST_TIMEOUT_S = 2  # a client then retries through another node
TEMPORARY_STATUSES = (429, 503, 504)


class Change(NamedTuple):
    type: str
    value: str | None = None
    revision: int | None = None  # None: the client was not told


@dataclasses.dataclass
class Lease:
    id: str
    ttl_s: int
    renewed_at: float  # when the last successful grant or keep-alive was sent
    missing_at: float | None = None  # when a response first reported its end
    keys: list[str] = dataclasses.field(default_factory=list)


class Aborted(Exception):
    """The test has failed, so the client stops retrying."""


class Shared:
    """What the clients share with each other and the test."""

    def __init__(self, nodes: list[Node]) -> None:
        self.nodes = list(nodes)
        self.changes: dict[str, list[Change]] = collections.defaultdict(list)  # a key has one writer
        self.leases: list[Lease] = []
        self.fenced_writes: list[int] = []  # the tokens of the acknowledged ones
        self.stopping = threading.Event()
        self.aborted = threading.Event()
        self._outage = (0.0, float("inf"))  # the total of earlier ones, and the start of the current one

    def uptime(self) -> float:
        """A clock that stops during outage(). A lease's time cannot pass faster."""
        now = time.monotonic()
        total, start = self._outage
        return min(now, start) - total

    @contextlib.contextmanager
    def outage(self) -> Iterator[None]:
        """No node may run during the block."""
        total, start = self._outage = (self._outage[0], time.monotonic())
        yield
        self._outage = (total + time.monotonic() - start, float("inf"))


class RetryingClient:
    """A thread that repeats step(), and moves to another node after a failure."""

    def __init__(self, shared: Shared, name: str) -> None:
        self.shared = shared
        self.name = name
        self.steps = 0
        self.last_failure: object = None
        self.error: Exception | None = None
        self.thread = threading.Thread(target=self._run, name=name, daemon=True)
        self._id, self._serial = os.urandom(16).hex(), 0
        self._sent_at = 0.0
        self._http: Client = random.choice(shared.nodes).client(REQUEST_TIMEOUT_S)

    def step(self) -> None:
        raise NotImplementedError

    def call(self, method: str, target: str, expected: tuple[int, ...], body: str | None = None,
             headers: dict[str, str] | None = None) -> Answer:
        while not self.shared.aborted.is_set():
            try:
                self._sent_at = self.shared.uptime()
                response = self._http.request(method, target, body, headers)
                if response.status not in TEMPORARY_STATUSES:
                    assert response.status in expected, f"{method} {target} {body}: {response}"
                    return response
                self.last_failure = response
            except Unanswered as failure:
                self.last_failure = failure
            self._http.close()
            self._http = random.choice(list(self.shared.nodes)).client(REQUEST_TIMEOUT_S)
            time.sleep(0.05)
        raise Aborted()

    def write(self, method: str, target: str, expected: tuple[int, ...], body: str | None = None) -> Answer:
        self._serial += 1
        return self.call(method, target, expected, body, {"Grey-Client-Id": self._id, "Grey-Serial": str(self._serial)})

    def transact(self, body: dict[str, Any]) -> bool:
        return self.write("POST", "/v1/txn", (200,), json.dumps({"on_error": "abort", **body})).json()["succeeded"]

    def grant(self, ttl_s: int) -> Lease:
        lease_id = self.call("POST", f"/v1/leases?ttl={ttl_s}s", (201,)).json()["lease"]
        lease = Lease(lease_id, ttl_s, self._sent_at)
        self.shared.leases.append(lease)
        return lease

    def keep_alive(self, lease: Lease) -> bool:
        if self.call("POST", f"/v1/leases/{lease.id}", (200, 404)).status == 404:
            lease.missing_at = lease.missing_at or self.shared.uptime()
            return False
        assert lease.missing_at is None, f"{lease} is alive after its end"
        lease.renewed_at = self._sent_at
        return True

    def attach(self, lease: Lease, key: str) -> Change | None:
        """Returns None if the lease has ended."""
        response = self.write("PUT", f"/v1/kv/{quote(key)}?lease={lease.id}", (200, 412), lease.id)
        if response.status == 412:
            lease.missing_at = lease.missing_at or self.shared.uptime()
            return None
        lease.keys.append(key)
        return Change("put", lease.id, revision_of(response) if response.etag else None)  # a repeat has no ETag

    def _run(self) -> None:
        try:
            while not self.shared.stopping.is_set():
                self.step()
                self.steps += 1
        except Exception as error:
            self.error = error
        finally:
            self._http.close()


def revision_of(response: Answer) -> int:
    return int(response.etag.strip('"'))


class Writer(RetryingClient):
    """Puts and deletes its own keys, one per shard, singly and in cross-shard transactions."""

    def __init__(self, shared: Shared, name: str, tags: list[str]) -> None:
        super().__init__(shared, name)
        self.keys = [f"{PREFIX}{name}/{{{tag}}}" for tag in tags]

    def put(self, key: str, value: str) -> None:
        revision = revision_of(self.write("PUT", f"/v1/kv/{quote(key)}", (200,), value))
        self.shared.changes[key].append(Change("put", value, revision))

    def step(self) -> None:
        key, other = random.sample(self.keys, 2)
        changes, value, choice = self.shared.changes, str(self.steps), random.random()
        if choice < 0.2 and changes[key] and changes[key][-1].type == "put":
            self.write("DELETE", f"/v1/kv/{quote(key)}", (204,))
            changes[key].append(Change("delete"))
        elif choice < 0.5:
            assert self.transact({"then": [{"put": {"key": each, "value": value}} for each in (key, other)]})
            for each in (key, other):
                changes[each].append(Change("put", value))
        else:
            self.put(key, value)
        time.sleep(0.01)

    def finish(self) -> None:
        """After the thread has ended: a last change to each key, so that a watcher knows when it has everything."""
        for key in self.keys:
            self.put(key, "last")
        self._http.close()


class LeaseClient(RetryingClient):
    def __init__(self, shared: Shared, name: str, tags: list[str], ttl_s: int) -> None:
        super().__init__(shared, name)
        self._tags, self._ttl_s = tags, ttl_s

    def new_lease(self) -> Lease:
        """Its keys are in three shards, and each expires in the end."""
        lease = self.grant(self._ttl_s)
        for tag in random.sample(self._tags, 3):
            key = f"{PREFIX}leased/{lease.id}/{{{tag}}}"
            if put := self.attach(lease, key):
                self.shared.changes[key] += [put, Change("expired")]
        return lease


class Abandoner(LeaseClient):
    def step(self) -> None:
        self.new_lease()
        time.sleep(0.2)


class Keeper(LeaseClient):
    """Keeps four leases alive. On an overloaded machine one can lapse legitimately, and is then replaced."""

    def __init__(self, shared: Shared, name: str, tags: list[str], ttl_s: int) -> None:
        super().__init__(shared, name, tags, ttl_s)
        self.held: list[Lease] = []

    def step(self) -> None:
        self.held = [lease for lease in self.held if self.keep_alive(lease)]
        if len(self.held) < 4:
            self.held.append(self.new_lease())
        time.sleep(0.2)


class LockHolder(RetryingClient):
    """Appends its fencing token to journals. Every other time, it pauses until a successor has written.

    It appends to `unfenced` without checking the lock, which shows what the fence prevents.
    """

    def __init__(self, shared: Shared, name: str, journals: list[str], unfenced: str) -> None:
        super().__init__(shared, name)
        self.rejected_after_pause = 0
        self._journals, self._unfenced = journals, unfenced

    def step(self) -> None:
        lease = self.grant(1)
        key = LOCK_PREFIX + lease.id
        token = self._acquire(lease, key) if self.attach(lease, key) else None
        if not token:
            return
        if not all(self._append(key, token) and self.keep_alive(lease) for _ in range(3)):
            return
        if self.steps % 2 == 0:
            self.write("DELETE", f"/v1/kv/{quote(key)}", (204, 404))
            return
        while max(self.shared.fenced_writes) == token:
            if self.shared.stopping.wait(0.02):
                return
        assert not self._append(key, token), f"token {token} wrote after its successor"
        self.rejected_after_pause += 1

    def _acquire(self, lease: Lease, key: str) -> int | None:
        """Returns the fencing token."""
        while self.keep_alive(lease) and not self.shared.stopping.is_set():
            contenders = self.call("GET", f"/v1/kv?prefix={quote(LOCK_PREFIX)}", (200,)).json()["items"]
            token, first = min(((int(item["revision"]), item["key"]) for item in contenders), default=(0, ""))
            if first == key:
                return token
            time.sleep(0.05)
        return None

    def _append(self, key: str, token: int) -> bool:
        def appends(keys: list[str]) -> list[dict[str, Any]]:
            return [{"append": {"key": each, "value": f"{token} "}} for each in keys]

        succeeded = self.transact({"if": [{"key": key, "revision": str(token)}], "then": appends(self._journals)})
        self.transact({"then": appends([self._unfenced])})
        if succeeded:
            self.shared.fenced_writes.append(token)
        return succeeded
