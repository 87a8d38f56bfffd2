"""Keeps an etcd keyspace in use while a test restarts nodes."""
from __future__ import annotations

import contextlib
import http.client
import itertools
import random
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from aged_cluster import AgedCluster
from gateway import ALL_KEYS, UNAVAILABLE, Gateway, Object, RpcError
from harness import PATIENCE_S, Node, Ports, report, wait_until

LEASE, LEASE_TTL_S = 1, 3600
LEASED_KEY = "leased"
PUT_KEYS = 20
RESPONSES_PER_WATCH = 200


class AgedEtcdCluster(AgedCluster):
    """Every node serves the keyspace default."""

    def __init__(self, *arguments: Any, **options: Any) -> None:
        self._etcd_ports: dict[str, int] = {}
        super().__init__(*arguments, **options)

    def gateway(self, node: Node) -> Gateway:
        if node.id not in self._etcd_ports:
            self._etcd_ports[node.id] = Ports.take()
        return Gateway(node.host, self._etcd_ports[node.id])

    def config_of(self, node: Node) -> str:
        plugin = f"  api: [http, etcd]\n  options:\n    etcd: {{address: '{node.host}:{self.gateway(node).port}'}}\n"
        return super().config_of(node).replace("  options:\n", plugin)


def revision_of(event: Object) -> int:
    return event["kv"]["mod_revision"]


def items_after(events: list[Object]) -> list[Object]:
    """The keys that these events leave. Each must continue from the previous version of its key."""
    items: dict[bytes, Object] = {}
    for event in events:
        key = event["kv"]["key"]
        previous = items.pop(key, {})
        assert event.get("prev_kv", {}) == previous, f"{event} does not follow {previous}"
        if event.get("type") != "DELETE":
            assert event["kv"]["version"] == previous.get("version", 0) + 1, f"{event} does not follow {previous}"
            items[key] = event["kv"]
    return [items[key] for key in sorted(items)]


@contextlib.contextmanager
def tolerating_outage() -> Iterator[None]:
    try:
        yield
    except (RpcError, OSError, http.client.HTTPException) as error:
        if isinstance(error, RpcError) and error.code != UNAVAILABLE:
            raise
        time.sleep(0.05)


class KeyspaceLoad:
    """Puts, transactions, leases, compactions, and a watch that moves between nodes."""

    def __init__(self, cluster: AgedEtcdCluster) -> None:
        self._clients = [cluster.gateway(node) for node in cluster.nodes]
        self._steps = 0
        self._acknowledged: list[tuple[int, bytes, bytes]] = []  # revision, key and value
        self._events: list[Object] = []
        self._checked = 0  # the revision of the last check
        self._errors: list[Exception] = []
        self._stopping, self._closed = threading.Event(), threading.Event()
        self._writer = threading.Thread(target=self._repeat, args=(self._write, self._stopping), daemon=True)
        self._watcher = threading.Thread(target=self._repeat, args=(self._watch, self._closed), daemon=True)

    def __enter__(self) -> KeyspaceLoad:
        self._checked = self._first = self._call("kv/range", key="-")["header"]["revision"]
        self._grant(LEASE)
        self._put(LEASED_KEY, "held", lease=LEASE)
        self._writer.start()
        self._watcher.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stopping.set()
        self._closed.set()

    def check_progress(self) -> None:
        """The writer advances, and every node has the history that the watch received. Compacts the older history."""
        goal = self._steps + 10
        self._wait(lambda: self._steps >= goal, "progress of the etcd writer")
        previous = self._checked
        self._check_history(self._acknowledged[-1][0])
        if previous > self._first:
            self._call("kv/compaction", revision=previous, repeated="has been compacted")

    def finish(self) -> None:
        """The watch has every acknowledged write, each transaction applied once, and the lease has lasted."""
        self._stopping.set()
        self._wait(lambda: not self._writer.is_alive(), "the etcd writer stops")
        assert self._call("lease/timetolive", ID=LEASE, keys=True).get("keys") == [LEASED_KEY.encode()]
        self._revoke(LEASE)
        self._check_history(self._call("kv/range", key="-")["header"]["revision"])
        written = [(revision_of(each), each["kv"]["key"], each["kv"].get("value")) for each in self._events]
        assert written == sorted(written, key=lambda each: each[0]), "the watch's revisions went back"
        missed = set(self._acknowledged) - set(written)
        assert not missed, f"the watch missed {sorted(missed)}"
        counter, copy = ([(revision, int(value)) for revision, key, value in written if key == name]
                         for name in (b"counter", b"copy"))
        assert counter == copy and [value for _, value in counter] == list(range(1, self._steps + 1)), (counter, copy)
        left = [item for item in items_after(self._events) if "lease" in item]
        assert not left, f"keys have outlived their leases: {left}"
        report(f"etcd: {self._steps} transactions, {len(written)} events")

    def _check_history(self, last: int) -> None:
        self._wait(lambda: self._events and revision_of(self._events[-1]) >= last, f"the etcd watch reaches {last}")
        events = [event for event in list(self._events) if revision_of(event) <= last]
        recent = [event for event in events if revision_of(event) > self._checked]
        for client in self._clients:
            items = self._retry(lambda _: client.items(revision=last))
            assert items == items_after(events), f"port {client.port} at revision {last}: {items}"

            def replay(_: Gateway) -> list[Object]:
                with client.watch(**ALL_KEYS, start_revision=self._checked + 1, prev_kv=True) as stream:
                    return stream.events(len(recent))[:len(recent)]

            assert self._retry(replay) == recent, f"port {client.port} has another history after {self._checked}"
        self._checked = last

    def _write(self) -> None:
        step = self._steps + 1
        self._put(f"put/{step % PUT_KEYS}", str(step))
        # The compare makes a retry harmless. If it fails, an earlier attempt was applied.
        unchanged = {"key": "counter", "target": "VERSION", "version": step - 1}
        puts = [{"request_put": {"key": key, "value": str(step)}} for key in ("counter", "copy")]
        response = self._call("kv/txn", compare=[unchanged], success=puts)
        if response.get("succeeded"):
            self._acknowledged.append((response["header"]["revision"], b"counter", b"%d" % step))
        if step % 5 == 0:
            assert self._retry(lambda client: client.keep_alive(LEASE)) == LEASE_TTL_S, "the lease has lapsed"
            self._grant(LEASE + step)
            self._put("brief", str(step), lease=LEASE + step)
            self._revoke(LEASE + step)
        self._steps = step
        time.sleep(0.02)

    def _watch(self) -> None:
        """Follows one node for a while. A response has whole revisions, so the next node continues after it."""
        first = (revision_of(self._events[-1]) if self._events else self._first) + 1
        with tolerating_outage(), random.choice(self._clients).watch(
                **ALL_KEYS, start_revision=first, prev_kv=True) as stream:
            for _ in range(RESPONSES_PER_WATCH):
                self._events += stream.events(1)

    def _put(self, key: str, value: str, **fields: Any) -> None:
        revision = self._call("kv/put", key=key, value=value, **fields)["header"]["revision"]
        self._acknowledged.append((revision, key.encode(), value.encode()))

    def _grant(self, lease: int) -> None:
        self._call("lease/grant", ID=lease, TTL=LEASE_TTL_S, repeated="already exists")

    def _revoke(self, lease: int) -> None:
        self._call("lease/revoke", ID=lease, repeated="not found")

    def _call(self, path: str, repeated: str | None = None, **fields: Any) -> Object:
        """`repeated` is the error that a retry gets if an earlier attempt was applied."""
        attempts = itertools.count()

        def attempt(client: Gateway) -> Object:
            is_retry = next(attempts) > 0
            try:
                return client.call(path, **fields)
            except RpcError as error:
                if is_retry and repeated and repeated in error.message:
                    return {}
                raise

        return self._retry(attempt)

    def _retry(self, request: Callable[[Gateway], Any]) -> Any:
        def attempt() -> list[Any]:
            with tolerating_outage():
                return [request(random.choice(self._clients))]
            return []

        return wait_until(attempt, PATIENCE_S, "a response from the etcd API")[0]

    def _repeat(self, step: Callable[[], None], until: threading.Event) -> None:
        try:
            while not until.is_set():
                step()
        except Exception as error:
            self._errors.append(error)

    def _wait(self, condition: Callable[[], object], what: str) -> None:
        wait_until(lambda: self._errors or condition(), PATIENCE_S, what)
        if self._errors:
            raise self._errors[0]
