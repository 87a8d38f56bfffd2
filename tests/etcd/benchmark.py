#!/usr/bin/env python3
"""Compares a keyspace with etcd 3.5, on three nodes each and with the same gRPC client. Needs Go.

  benchmark.py --parts rates list memory disk
  benchmark.py --parts full-list count watches renewals --objects 20000

The second group exits 1 if Grey needs over 1.5 times etcd's CPU time, or a node over twice runtime.memory."""
import argparse
import contextlib
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

import programs
import scale_benchmark as scale
from etcd_fixture import PATIENCE_S, EtcdCluster, Ports, harness, retried
from gateway import Gateway

sys.path.insert(0, str(programs.TREE / "tests/bench"))

from clusters import cpu_seconds, rss_mib  # noqa: E402

KEYS = 100_000
IDLE_KEYSPACES = 10


class System(NamedTuple):
    name: str
    urls: list[str]
    pids: list[int]

    def command(self, mode: str, *numbers: int) -> list[str]:
        return [str(programs.go_client("load")), ",".join(self.urls), mode, *map(str, numbers)]

    def load(self, mode: str, *numbers: int) -> bytes:
        return subprocess.check_output(self.command(mode, *numbers), env={"LANG": "C"})

    def measure(self, mode: str, seconds: int) -> tuple[float, float]:
        """A list's seconds or else the rate, and the servers' CPU seconds per list or request."""
        command = self.command(mode, KEYS, seconds)
        with subprocess.Popen(command, stdout=subprocess.PIPE, env={"LANG": "C"}) as client:
            assert client.stdout
            if mode != "list":
                client.stdout.readline()  # it first lists the keys, which must not count
            before = self.cpu_seconds()
            numbers = [float(word) for word in client.stdout.read().split()]
        cpu_s = self.cpu_seconds() - before
        if client.returncode != 0:
            raise subprocess.CalledProcessError(client.returncode, command)
        return (numbers[0], cpu_s) if mode == "list" else (numbers[0] / numbers[1], cpu_s / numbers[0])

    def cpu_seconds(self) -> float:
        return sum(map(cpu_seconds, self.pids))


@contextlib.contextmanager
def grey(keyspaces: Sequence[str] = (), memory_mib: int = 0,
         build_dir: Path | None = None) -> Iterator[tuple[System, EtcdCluster]]:
    cluster = EtcdCluster(shards=32, keyspaces=keyspaces)
    try:
        if build_dir:
            cluster.greyd = str(build_dir.resolve() / "bin/greyd")
        if memory_mib:
            cluster.more = f"runtime: {{memory: {memory_mib}MiB}}\n"
            for node in cluster.nodes:
                node.write_config()
        cluster.serve()
        yield System("Grey", cluster.urls(), [node.process.pid for node in cluster.nodes]), cluster
    finally:
        cluster.close()


@contextlib.contextmanager
def etcd(directory: Path) -> Iterator[System]:
    ports = [Ports.take() for _ in range(3)]
    urls, peers = ([f"http://127.0.0.1:{port}" for port in each] for each in (ports, [Ports.take() for _ in ports]))
    members = ",".join(f"{port}={peer}" for port, peer in zip(ports, peers))
    processes = [harness.start_process(
        [str(programs.directory_of("etcd") / "etcd"), f"--name={port}", f"--data-dir={directory}/etcd-{port}",
         f"--listen-client-urls={url}", f"--advertise-client-urls={url}", f"--listen-peer-urls={peer}",
         f"--initial-advertise-peer-urls={peer}", f"--initial-cluster={members}",
         f"--quota-backend-bytes={8 << 30}"], subprocess.DEVNULL)
        for port, url, peer in zip(ports, urls, peers)]
    try:
        for port in ports:
            retried(Gateway("127.0.0.1", port).revision)
        yield System("etcd", urls, [process.pid for process in processes])
    finally:
        for process in processes:
            process.kill()
            process.wait()


def measure_speed(options: argparse.Namespace) -> None:
    modes = (["get", "update"] if "rates" in options.parts else []) + (["list"] if "list" in options.parts else [])
    with grey() as (ours, cluster), etcd(Path(cluster.directory)) as theirs, contextlib.ExitStack() as stack:
        systems = [ours, theirs]
        if options.baseline:
            systems.insert(1, stack.enter_context(grey(build_dir=options.baseline))[0]._replace(name="baseline"))
        for system in systems:
            system.load("fill", KEYS)
        for mode in modes:
            results: dict[str, list[tuple[float, float]]] = {system.name: [] for system in systems}
            for system in systems * options.runs:
                results[system.name].append(system.measure(mode, options.seconds))
            for name, runs in results.items():
                value, cpu_s = (statistics.median(column) for column in zip(*runs))
                figure = (f"{value:.2f} s, with {cpu_s:.1f} s" if mode == "list"
                          else f"{value:,.0f} requests/s, each with {cpu_s * 1e6:.1f} µs")
                ratio = statistics.median(own[1] / run[1] for own, run in zip(results[ours.name], runs))
                comparison = "" if name == ours.name else f"; Grey needs {ratio:.2f} of that"
                print(f"{mode}, {name}: {figure} of the servers' CPU{comparison}", flush=True)


def measure_memory() -> None:
    with grey([f"idle-{number}" for number in range(1, IDLE_KEYSPACES)]) as (ours, cluster):
        with contextlib.ExitStack() as stack:
            theirs = [stack.enter_context(etcd(Path(cluster.directory))) for _ in range(IDLE_KEYSPACES)]
            for system in [*theirs, *(ours._replace(urls=cluster.urls(name)) for name in cluster.keyspaces)]:
                system.load("fill", 1000)
            time.sleep(10)
            for name, pids in (("Grey", ours.pids), ("etcd", [pid for system in theirs for pid in system.pids])):
                print(f"{IDLE_KEYSPACES} idle keyspaces, {name}: {sum(map(rss_mib, pids)):,.0f} MiB", flush=True)


def measure_disk(options: argparse.Namespace) -> None:
    """Like Kubernetes, it compacts to the revision of the previous round."""
    with grey() as (ours, cluster):
        client, directory = cluster.gateway(), Path(cluster.nodes[0].data_dir)
        ours.load("fill", KEYS // 10)
        first = client.revision()
        for _ in range(options.rounds):
            previous = client.revision()
            ours.load("update", KEYS // 10, options.seconds)
            client.call("kv/compaction", revision=previous)
            sizes = subprocess.run(["du", "-sm", directory / "raft", directory], capture_output=True, text=True,
                                   timeout=PATIENCE_S, check=False).stdout.split()
            print(f"{client.revision() - first:,} updates: history {cluster.keyspace()['history_bytes'] >> 20} MiB, "
                  f"log {sizes[0]} MiB, engine {sizes[2]} MiB", flush=True)


def is_leader(url: str) -> bool:
    status = Gateway("127.0.0.1", int(url.rsplit(":", 1)[1])).call("maintenance/status")
    return bool(status["leader"] == status["header"]["member_id"])


def measure_scale(options: argparse.Namespace) -> bool:
    """One system at a time, because each needs gigabytes. Returns whether Grey meets the goals."""
    costs, goals = {}, []
    via_leader = options.via == "leader"
    if "Grey" in options.systems:
        with grey(memory_mib=options.memory) as (ours, cluster):
            leader = cluster.leader()
            url = next(url for node, url in zip(cluster.nodes, ours.urls) if (node is leader) == via_leader)
            costs[ours.name] = scale.measure(ours.name, url, ours.pids, options)
            goals += [(f"peak memory of {node.id} over runtime.memory", scale.peak_mib(pid) / options.memory,
                       scale.MAX_MEMORY_RATIO) for node, pid in zip(cluster.nodes, ours.pids)]
    if "etcd" in options.systems:
        with tempfile.TemporaryDirectory(dir=programs.TREE / "build") as directory, etcd(Path(directory)) as theirs:
            url = next(url for url in theirs.urls if is_leader(url) == via_leader)
            costs[theirs.name] = scale.measure(theirs.name, url, theirs.pids, options)
    if len(costs) == 2:
        goals += [(f"{part}, Grey's CPU over etcd's", cpu_s / costs["etcd"][part], scale.MAX_CPU_RATIO)
                  for part, cpu_s in costs["Grey"].items()]
    return sum(not scale.meets_goal(*goal) for goal in goals) == 0


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    harness.add_arguments(parser)
    parts = ["rates", "list", "memory", "disk", *scale.PARTS]
    parser.add_argument("--parts", nargs="+", choices=parts, default=parts)
    parser.add_argument("--baseline", type=Path, help="the build directory of another version, for rates and list")
    parser.add_argument("--runs", type=int, default=3, help="of each system, in turns")
    parser.add_argument("--seconds", type=int, default=4, help="of a run or round")
    parser.add_argument("--rounds", type=int, default=30, help="of churn and compaction")
    scale.add_arguments(parser)
    options = parser.parse_args()
    harness.set_up(options, 3 * 3600)
    if {"rates", "list"} & set(options.parts):
        measure_speed(options)
    if "memory" in options.parts:
        measure_memory()
    if "disk" in options.parts:
        measure_disk(options)
    if set(scale.PARTS) & set(options.parts) and not measure_scale(options):
        sys.exit(1)


if __name__ == "__main__":
    main()
