"""The measurements of watches.py. Each returns its runs by table row."""
import argparse
import contextlib
import json
import os
import pathlib
import re
import socket
import statistics
import subprocess
import threading
import time
import urllib.request
from collections.abc import Iterator
from typing import Any

from clusters import NODES, BenchError, Cluster, EtcdCluster, GreyCluster, cpu_seconds, machine_busy_seconds, rss_mib
from compare import Bench, note

LOAD_PROGRAM = "bench/watch_load"
ETCD_SEPARATE = "etcd, a connection per watcher"
BASELINE, UNWATCHED, WATCHED_AREA, WATCHED_KEYS = "baseline", "no watchers", "watched area", "one watcher of all keys"
PUT_CONNECTIONS = 256
LEASE_HOLDERS = 256
SETTLE_SECONDS = 3
POLL_WATCHERS, POLL_SHARDS = 64, 256
POLL_LOOPS = {"1 loop": 1, "16 loops": 16}

Run = dict[str, Any]
Rows = dict[str, list[Run]]


class NamedGrey(GreyCluster):
    """Each `position` has its own ports, so that clusters can run side by side."""

    def __init__(self, directory: str, build_dir: str, name: str = "grey", position: int = 0) -> None:
        self.name = name
        self.client_base = GreyCluster.client_base + 10 * position
        super().__init__(directory, build_dir)

    def allow_connections(self, count: int) -> None:
        for node in NODES:
            with open(self._config(node), "a", encoding="utf-8") as file:  # the last section is "plugins"
                file.write(f"  options: {json.dumps({'http': {'max_connections': count}})}\n")

    def resize(self, shards: int, loops: int) -> None:
        for node in NODES:
            config = pathlib.Path(self._config(node))
            text = re.sub(r"shards: \d+", f"shards: {shards}", config.read_text(encoding="utf-8"))
            config.write_text(f"runtime:\n  loops: {loops}\n{text}", encoding="utf-8")

    def forwarded(self) -> float:
        """Operations that the first node has sent to leaders on other nodes."""
        with urllib.request.urlopen(f"http://127.0.0.1:{self.ports(NODES[0])[3]}/metrics", timeout=10) as response:
            return sum(float(line.split()[-1]) for line in response if line.startswith(b"grey_kv_forwarded_total"))


class LoadProcess:
    """A running watch_load, which reports after each step."""

    def __init__(self, cluster: Cluster, options: argparse.Namespace, load: str, **flags: object) -> None:
        self._command = [os.path.join(options.build_dir, LOAD_PROGRAM), f"--system={cluster.name}", f"--load={load}",
                         f"--endpoints={','.join(cluster.endpoints())}", f"--value-size={options.value_size}",
                         *(f"--{name.replace('_', '-')}={value}" for name, value in flags.items())]
        self.process = subprocess.Popen(self._command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def report(self) -> Run:
        assert self.process.stdout
        line = self.process.stdout.readline()
        if not line:
            raise BenchError(f"status {self.process.wait()}: {' '.join(self._command)}")
        return json.loads(line)

    def next_step(self, argument: object = "") -> Run:
        print(argument, file=self.process.stdin, flush=True)
        return self.report()

    def __enter__(self) -> "LoadProcess":
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.communicate()


class CpuMeter:
    """CPU seconds of the servers, the load generator and all other processes since its creation."""

    def __init__(self, cluster: Cluster, load: LoadProcess) -> None:
        self._servers, self._client = cluster.pids(), load.process.pid
        self._start = self._sample()

    def _sample(self) -> list[float]:
        return [sum(map(cpu_seconds, self._servers)), cpu_seconds(self._client), machine_busy_seconds(),
                time.monotonic()]

    def per_event(self, events: int) -> Run:
        servers, client, machine, elapsed = (now - then for now, then in zip(self._sample(), self._start))
        return {"server_cpu_us": servers * 1e6 / events, "client_cpu_us": client * 1e6 / events,
                "other_cores": max(0.0, (machine - servers - client) / elapsed)}


@contextlib.contextmanager
def running(*clusters: Cluster) -> Iterator[None]:
    try:
        for cluster in clusters:
            cluster.start()
        time.sleep(SETTLE_SECONDS)  # a new Grey cluster still raises its feature level and balances its leaders
        yield
        for cluster in clusters:
            cluster.check_alive()
    finally:
        for cluster in clusters:
            cluster.stop()
            cluster.remove_data()


def new_clusters(directory: str, options: argparse.Namespace) -> list[Cluster]:
    return [NamedGrey(directory, options.build_dir) if system == "grey" else EtcdCluster(directory)
            for system in options.systems]


def record(rows: Rows, row: str, run: Run) -> None:
    rows.setdefault(row, []).append(run)
    note(f"  {row}: " + ", ".join(f"{name} {value:.6g}" for name, value in run.items()))


def latency(directory: str, options: argparse.Namespace) -> Rows:
    rows: Rows = {}
    clusters = new_clusters(directory, options)
    with running(*clusters):
        for index in range(options.runs):
            for cluster in clusters:
                with LoadProcess(cluster, options, "latency", prefix=f"latency/{index}/", rate=options.rate,
                                 writes=max(1, round(options.rate * options.seconds))) as load:
                    record(rows, cluster.name, load.report())
    return rows


def fan_out(directory: str, options: argparse.Namespace) -> Rows:
    rows: Rows = {}
    clusters = new_clusters(directory, options)
    order = [(cluster.name, cluster) for cluster in clusters] * options.runs
    order += [(ETCD_SEPARATE, cluster) for cluster in clusters if cluster.name == "etcd"]  # slow, so only once
    with running(*clusters):
        for index, (row, cluster) in enumerate(order):
            with LoadProcess(cluster, options, "fan-out", prefix=f"fan-out/{index}/", watchers=options.watchers,
                             writes=options.writes, separate_connections=row == ETCD_SEPARATE) as load:
                load.report()
                meter = CpuMeter(cluster, load)
                run = load.next_step()
                record(rows, row, {**run, **meter.per_event(run["events"])})
    return rows


def idle_cost(cluster: Cluster, seconds: float) -> Run:
    """Of the first node, which has the watchers, and of the other two together."""
    pids = cluster.pids()
    start, before = time.monotonic(), [cpu_seconds(pid) for pid in pids]
    time.sleep(seconds)
    percent = [100 * (cpu_seconds(pid) - old) / (time.monotonic() - start) for pid, old in zip(pids, before)]
    return {"rss_mib": rss_mib(pids[0]), "cpu_percent": percent[0], "peers_cpu_percent": sum(percent[1:])}


def idle(directory: str, options: argparse.Namespace) -> Rows:
    rows: Rows = {}
    for cluster in new_clusters(directory, options):
        if isinstance(cluster, NamedGrey):
            cluster.allow_connections(options.idle_watchers + 1000)
        with running(cluster):
            before = {f"{name}_before": value for name, value in idle_cost(cluster, options.idle_seconds / 4).items()}
            with LoadProcess(cluster, options, "idle", prefix="idle/", watchers=options.idle_watchers) as load:
                opened = load.report()
                time.sleep(SETTLE_SECONDS)
                cost = idle_cost(cluster, options.idle_seconds)
                record(rows, cluster.name, {**opened, **before, **cost, **load.next_step()})
    return rows


def main_leader(cluster: Cluster) -> int:
    """The node that leads the most shards, or etcd's leader."""
    def fetch(endpoint: str, path: str, body: bytes | None = None) -> Any:
        with urllib.request.urlopen(f"http://{endpoint}{path}", body, timeout=10) as response:
            return json.load(response)

    if isinstance(cluster, GreyCluster):
        shards = fetch(cluster.endpoints()[0], "/v1/cluster/replication")["shards"]
        leaders = [int(shard["leader"].removeprefix("node-")) for shard in shards if shard["leader"]]
    else:
        statuses = [fetch(endpoint, "/v3/maintenance/status", b"{}") for endpoint in cluster.endpoints()]
        leaders = [node for node, status in zip(NODES, statuses)
                   if status.get("leader") == status["header"]["member_id"]]
    if not leaders:
        raise BenchError(f"{cluster.name} has no leader")
    return statistics.mode(leaders)


def leases(directory: str, options: argparse.Namespace) -> Rows:
    rows: Rows = {}
    for cluster in new_clusters(directory, options):
        with running(cluster), LoadProcess(cluster, options, "leases", prefix="leases/", leases=options.leases,
                                           ttl=f"{options.ttl}s", writers=LEASE_HOLDERS) as load:
            granted = load.report()
            victim = main_leader(cluster)
            watching = load.next_step((NODES.index(victim) + 1) % len(NODES))
            cluster.kill_node(victim)
            record(rows, cluster.name, {**granted, **watching, **load.report()})
    return rows


@contextlib.contextmanager
def discarding_watcher(cluster: Cluster, prefix: str) -> Iterator[None]:
    """Reads the stream without parsing it, and fails if the server ends it."""
    host, port = cluster.endpoints()[0].split(":")
    with socket.create_connection((host, int(port))) as stream:
        # With HTTP/1.0, the end of the stream closes the connection.
        stream.sendall(f"GET /v1/watch?prefix={prefix} HTTP/1.0\r\n\r\n".encode())
        head = stream.recv(4096)
        if head.split()[1:2] != [b"200"]:
            raise BenchError(f"cannot watch {prefix}: {head!r}")

        def discard() -> None:
            buffer = bytearray(1 << 20)
            with contextlib.suppress(ConnectionResetError):  # data that arrives after shutdown() resets it
                while stream.recv_into(buffer):
                    pass

        reader = threading.Thread(target=discard, daemon=True)
        reader.start()
        yield
        if not reader.is_alive():
            raise BenchError(f"the watch of {prefix} ended during the run")
        stream.shutdown(socket.SHUT_RDWR)
        reader.join()


def polls(directory: str, options: argparse.Namespace) -> Rows:
    rows: Rows = {}
    for row, loops in POLL_LOOPS.items():
        cluster = NamedGrey(directory, options.build_dir)
        cluster.resize(POLL_SHARDS, loops)
        with running(cluster), contextlib.ExitStack() as watchers:
            for _ in range(POLL_WATCHERS):
                watchers.enter_context(discarding_watcher(cluster, "idle/"))
            time.sleep(SETTLE_SECONDS)
            before, start = cluster.forwarded(), time.monotonic()
            cost = idle_cost(cluster, options.idle_seconds)
            record(rows, row, {"polls_per_s": (cluster.forwarded() - before) / (time.monotonic() - start), **cost})
    return rows


def puts(directory: str, options: argparse.Namespace) -> Rows:
    """An area's history outlives its watchers, so each row has its own cluster."""
    builds = {BASELINE: options.baseline} if options.baseline else {}
    builds.update(dict.fromkeys((UNWATCHED, WATCHED_AREA, WATCHED_KEYS), options.build_dir))
    clusters = {row: NamedGrey(directory, build, f"grey-{position}", position)
                for position, (row, build) in enumerate(builds.items())}
    benches = {row: Bench(cluster, [os.path.join(options.build_dir, "bin/grey_bench")], options)
               for row, cluster in clusters.items()}
    rows: Rows = {row: [] for row in clusters}
    with running(*clusters.values()), contextlib.ExitStack() as watchers:
        for bench in benches.values():
            bench.load(connections=PUT_CONNECTIONS)
        watchers.enter_context(discarding_watcher(clusters[WATCHED_AREA], "bench/unwritten"))
        watchers.enter_context(discarding_watcher(clusters[WATCHED_KEYS], "bench/"))
        for index in range(options.put_rounds):
            # Reversing the order spreads the effect of one cluster's compactions on the next.
            for row in list(benches)[::-1 if index % 2 else 1]:
                run = benches[row].measure("put", PUT_CONNECTIONS, index)
                record(rows, row, {"puts_per_s": run["ops_per_s"], "p50_ms": run["p50_us"] / 1e3,
                                   "p99_ms": run["p99_us"] / 1e3, "server_cpu_us": run["server_cpu_us_per_op"],
                                   "errors": run["errors"], "other_cores": run["other_cores"]})
    return rows
