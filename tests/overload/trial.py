"""Runs entries against a cluster, and checks what the nodes did."""
from __future__ import annotations

import contextlib
import dataclasses
import io
import pathlib
import re
import shutil
import socket
import threading
import time
from collections.abc import Iterator
from typing import Any, cast

from entry import SHARDS, Dataset, Entry
from flood import PATIENCE_S, REDIS, Flood, Outcomes, Parts
from verdict import drive, outcome_problems
from writer import Writer
from access_fixture import AccessNode, RedisError
from etcd_fixture import EtcdCluster
from gateway import RpcError
from grpc_client import Connection
from harness import NotInTime, Ports, Settings, Unanswered, wait_until
from resp_client import RespClient, wait_until_finalized

MEMORY = "256MiB"
MAX_PEAK_MIB = 512
IDLE_CLIENT_BYTES = 1 << 20
IDLE_WITHIN_S = 90
PROBES = ("probe", "probe{default}")  # the second is in the shard of the etcd keyspace
TEMPLATE_PLUGIN = "tests/wrong_plugins/template_api.so"  # in the build directory


class SmallClient(threading.Thread):
    """Reads and writes small keys through the bundled APIs and any `template_port`, ten times a second."""

    def __init__(self, node: AccessNode, etcd_port: int, template_port: int | None) -> None:
        super().__init__(daemon=True)
        self.failures: list[str] = []
        self.longest_s = 0.0
        self._node = node
        self._etcd_port = etcd_port
        self._template_port = template_port
        self._ending = threading.Event()

    def run(self) -> None:
        try:
            with (self._node.client(PATIENCE_S) as http, RespClient(self._node.redis_port, PATIENCE_S) as redis,
                  Connection(self._etcd_port) as etcd, self._connect_template() as template):
                while True:
                    start = time.monotonic()
                    for key in PROBES:
                        for name, response in ("PUT", http.put(key, "1")), ("GET", http.get(key)):
                            if response.status not in (200, 404):  # some entries delete all keys
                                self.failures.append(f"{name} {key} {response}")
                        if isinstance(reply := redis("GET", key), RedisError):
                            self.failures.append(f"Redis GET {key} {reply}")
                    for method in "KV/Put", "KV/Range":
                        try:
                            etcd.call(method, key="probe")
                        except RpcError as error:
                            self.failures.append(f"{method} {error}")
                    if template:
                        self._use_template(template)
                    self.longest_s = max(self.longest_s, time.monotonic() - start)
                    if self._ending.wait(0.1):
                        return
        except (Unanswered, OSError) as error:
            self.failures.append(str(error))

    @contextlib.contextmanager
    def _connect_template(self) -> Iterator[io.BufferedRWPair | None]:
        if not self._template_port:
            yield None
            return
        with (socket.create_connection((self._node.host, self._template_port), PATIENCE_S) as connection,
              connection.makefile("rwb") as stream):
            yield stream

    def _use_template(self, stream: io.BufferedRWPair) -> None:
        for request, expected in (b"SET probe 1\n", b"OK\n"), (b"GET probe\n", b"VALUE 1\n"):
            stream.write(request)
            stream.flush()
            if (response := stream.readline()) != expected:
                self.failures.append(f"template {request!r} {response!r}")

    def __enter__(self) -> SmallClient:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._ending.set()
        self.join()


@dataclasses.dataclass
class Result:
    entry: Entry
    connections: int
    outcomes: Outcomes = dataclasses.field(default_factory=Outcomes)
    before_mib: int = 0  # of the first node
    peaks_mib: list[int] = dataclasses.field(default_factory=list)
    new_terms: int = 0
    seconds: float = 0
    small_client_s: float = 0
    released: bool = False  # the closed connections' memory
    problems: list[str] = dataclasses.field(default_factory=list)


def memory_mib(node: AccessNode, field: str) -> int:
    status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    return int(status.split(f"{field}:")[1].split()[0]) >> 10


class OverloadCluster(EtcdCluster):
    """The first node also runs the `api` template."""

    def __init__(self, count: int, shards: int) -> None:
        self.template_port = Ports.take()
        super().__init__(count, shards)

    def _add_plugin(self, node: AccessNode, sections: dict[str, Any]) -> None:
        super()._add_plugin(node, sections)
        sections["plugins"]["options"]["resp"].update(allow_flush=True, notify_keyspace_events="KEA")
        if node is self.nodes[0]:
            directory = pathlib.Path(self.directory, "plugins")
            directory.mkdir(exist_ok=True)
            shutil.copyfile(pathlib.Path(Settings.build_dir, TEMPLATE_PLUGIN), directory / "my_plugin.so")
            sections["plugins"]["path"] = [str(directory)]
            sections["plugins"]["api"].append("my_plugin")
            sections["plugins"]["options"]["my_plugin"] = {"address": f"{node.host}:{self.template_port}"}


class Testbed:
    """Nodes with default limits, started when needed. All clients use the first, which forwards to the others."""

    def __init__(self, node_count: int, loops: int) -> None:
        self._node_count = node_count
        self._loops = loops
        self._cluster: OverloadCluster | None = None
        self._stored: set[Dataset] = set()
        self._has_failed = False  # an entry, on the current cluster

    @property
    def cluster(self) -> OverloadCluster:
        if not self._cluster:
            self._cluster = OverloadCluster(self._node_count, SHARDS)
            self._cluster.more = f"\nruntime: {{memory: {MEMORY}, loops: {self._loops}}}\n"
            for node in self._cluster.nodes:
                node.write_config()
            wait_until_finalized(self._cluster.start())
            self.writer().etcd("KV/Put", key="probe")  # creates the keyspace
        return self._cluster

    @property
    def nodes(self) -> list[AccessNode]:
        return cast(list[AccessNode], self.cluster.nodes)

    @property
    def ports(self) -> dict[str, int]:
        node = self.nodes[0]
        return {"http": node.api_port, "redis": node.redis_port, "etcd": self.cluster.port(node),
                "template": self.cluster.template_port}

    def writer(self) -> Writer:
        return Writer(self.nodes[0], self.ports["etcd"])

    def close(self) -> None:
        cluster, self._cluster = self._cluster, None
        self._stored.clear()
        if cluster:
            cluster.close(keep=Settings.keep or self._has_failed)
        self._has_failed = False

    def leased(self, keys: int) -> str:
        node = self.nodes[0]
        lease = node.served(None, "POST", "/v1/leases?ttl=1h").json()["lease"]
        puts = [{"put": {"key": f"leased/{number}", "value": "", "lease": lease}} for number in range(keys)]
        for first in range(0, keys, 1000):
            response = node.served(None, "POST", "/v1/txn", {"on_error": "abort", "then": puts[first:first + 1000]})
            assert response.status == 200, response
        return lease

    def run(self, entry: Entry, connections: int, seconds: float) -> Result:
        """Many connections are closed after `seconds`, because their responses can add up to 200 GB."""
        result = Result(entry, connections)
        try:
            self._store(entry.needs)
            self._measure(result, seconds if connections > 1 else PATIENCE_S)
        except (AssertionError, Unanswered, OSError, RpcError) as error:
            result.problems.append(f"{type(error).__name__}: {error}")
        result.problems += [f"{node.id} has exited" for node in self.nodes if not node.running()]
        self._has_failed = self._has_failed or bool(result.problems)
        if entry.destroys:
            self._stored -= set(entry.needs)
        if not result.released or max(result.peaks_mib, default=MAX_PEAK_MIB) >= MAX_PEAK_MIB:
            self.close()  # the next entry must not inherit the failure
        return result

    def _measure(self, result: Result, limit_s: float) -> None:
        entry, node = result.entry, self.nodes[0]
        variants = [entry.request(number) for number in range(min(entry.variants, result.connections))]
        pipelines = [variants[number % len(variants)] for number in range(result.connections)]
        wait_until(self._leaders_are_preferred, PATIENCE_S, "every group has its preferred leader", 0.2)
        terms = self._terms()
        log_sizes = [len(each.log()) for each in self.nodes]
        result.before_mib = memory_mib(node, "VmRSS")
        for each in self.nodes:
            pathlib.Path(f"/proc/{each.process.pid}/clear_refs").write_text("5")  # resets VmHWM
        start = time.monotonic()
        template_port = self.ports["template"] if entry.protocol.api == "template" else None
        with SmallClient(node, self.ports["etcd"], template_port) as small_client:
            self._flood(result, pipelines, limit_s)
        try:
            # Requests that were still in the sockets can start after a first low reading.
            wait_until(lambda: all(self._is_idle() for _ in range(3)), IDLE_WITHIN_S,
                       "the requests of closed connections have ended")
            result.released = True
        except NotInTime as error:
            result.problems.append(str(error))
        result.seconds = time.monotonic() - start
        result.small_client_s = small_client.longest_s
        result.peaks_mib = [memory_mib(each, "VmHWM") for each in self.nodes]
        result.new_terms = self._terms() - terms
        result.problems += [f"{each.id} used {peak} MiB" for each, peak in zip(self.nodes, result.peaks_mib)
                            if peak >= MAX_PEAK_MIB]
        if result.new_terms:
            result.problems.append(f"{result.new_terms} new Raft terms{self._disk_stalls(log_sizes)}")
        if failures := small_client.failures:
            result.problems.append(f"{len(failures)} requests of the small client failed: {failures[0]}")
        result.problems += outcome_problems(entry, result.connections, result.outcomes)

    def _flood(self, result: Result, pipelines: list[Parts], limit_s: float) -> None:
        entry = result.entry
        port = self.ports[entry.protocol.api]
        with Flood([entry.protocol.connect(port, parts, entry.depth) for parts in pipelines]) as flood:
            result.outcomes = drive(flood, entry, result.connections, limit_s,
                                    lambda: entry.change and entry.change(self.writer()))
            if entry.then:
                with Flood([REDIS.connect(self.ports["redis"], entry.then(), 1)]) as other:
                    if not (outcomes := other.run(read_delay_s=0)).served:
                        result.problems.append(f"the other client failed: {outcomes}")
            time.sleep(entry.linger_s)

    def _store(self, datasets: tuple[Dataset, ...]) -> None:
        for dataset in set(datasets) - self._stored:
            dataset.store(self.writer())
            self._stored.add(dataset)

    def _disk_stalls(self, log_sizes: list[int]) -> str:
        stalled = [node.id for node, size in zip(self.nodes, log_sizes) if "log writes stalled" in node.log()[size:]]
        return f"; the disk stalled on {', '.join(stalled)}" if stalled else ""

    def _is_idle(self) -> bool:
        time.sleep(0.1)
        values = re.findall(r"^grey_client_memory_bytes\S* (\S+)$", self.nodes[0].metrics(), re.MULTILINE)
        assert values, "the metric grey_client_memory_bytes is missing"
        if sum(map(float, values)) >= IDLE_CLIENT_BYTES:
            return False
        # Counts hold no memory, but fill the queue of listings until their timeout.
        with self.nodes[0].client(PATIENCE_S) as http:
            return http.request("GET", "/v1/kv?prefix=probe&timeout=200ms").status == 200

    def _leaders_are_preferred(self) -> bool:
        """Otherwise a transfer would change a term."""
        shards = self.nodes[0].document("/v1/cluster/replication", PATIENCE_S)["shards"]
        return all(shard["leader"] == self.nodes[shard["shard"] % len(self.nodes)].id for shard in shards) and (
            self.nodes[0].document("/v1/cluster/leader", PATIENCE_S)["leader"] == self.nodes[0].id)

    def _terms(self) -> int:
        """The sum over all groups."""
        def known() -> int | None:
            groups = node.document("/v1/cluster/replication")["shards"] + [node.document("/v1/cluster/leader")]
            return sum(group["term"] for group in groups) if all(group["leader"] for group in groups) else None

        node = self.nodes[0]
        return wait_until(known, PATIENCE_S, "every group has a leader", 0.2)
