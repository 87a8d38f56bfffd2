#!/usr/bin/env python3
"""Measures splits on three local nodes. Exits 1 if a request fails or a goal is missed.

pause:   the slowest put and cross-shard transaction of a splitting shard, and the copy speed
latency: p99 of puts during splits, at a quarter of the peak rate
memory:  the nodes' peak memory while a small and a large shard split
cpu:     the nodes' CPU time for a split, relative to loading the same data

tests/bench/side_by_side.py --baseline compares a cluster that does not split with another build.
"""
from __future__ import annotations

import argparse
import contextlib
import os
import re
import statistics
import sys
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from split_cluster import BULK_KEY_BYTES, MIB, STEP_LIMIT_S, SplitCluster
from access_fixture import AccessNode
from harness import add_arguments, set_up, shard_tags, wait_until

SHARDS = 4
PUT_GOAL_MS, TXN_GOAL_MS, P99_GOAL_MS = 200, 1500, 100
MEMORY_GOAL = 1.25  # the large shard's peak, relative to the small one's
CPU_GOAL = 0.4
Request = tuple[str, str, Any]


@contextlib.contextmanager
def loaded_cluster(options: argparse.Namespace, shards: int, keys: int, memory: str) -> Iterator[SplitCluster]:
    """The nodes are restarted, so that the load leaves nothing in memory."""
    cluster = SplitCluster(shards, options.engine, memory)
    try:
        cluster.start().wait_healthy()
        cluster.load(keys, options.value_size)
        cluster.wait_caught_up()
        for node in cluster.nodes:
            node.stop()
        cluster.start().wait_healthy()
        cluster.wait_balanced()
        yield cluster
    finally:
        cluster.close(keep=options.keep)


def shard_mib(options: argparse.Namespace, keys: int) -> float:
    return float(keys * (BULK_KEY_BYTES + options.value_size) / MIB)


def split(cluster: SplitCluster, shard: int | str) -> float:
    """Returns the job's seconds, from the plan to the parent's deletion."""
    number = cluster.start_split(shard)
    wait_until(lambda: cluster.job(number)["done"], STEP_LIMIT_S, lambda: cluster.job(number), 0.25)
    job = cluster.job(number)
    return float(job["ended_ms"] - job["begun_ms"]) / 1000


def verdict(goal: str, is_met: bool) -> bool:
    print(f"\n{'Met' if is_met else 'MISSED'}: {goal}\n", flush=True)
    return is_met


def slowest_ms(node: AccessNode, request: Request, stopping: threading.Event) -> float:
    """A closed loop, so its slowest request is the longest pause."""
    slowest = 0.0
    with node.client(60) as client:
        while not stopping.wait(0.002):
            began = time.monotonic()
            response = client.request(*request)
            slowest = max(slowest, time.monotonic() - began)
            assert response.status == 200, f"{request} on {node.id}: {response}"
    return slowest * 1000


def probe(cluster: SplitCluster, shard: int, action: Callable[[], object]) -> tuple[float, float]:
    """The slowest put and transaction during action(), through every node and on both halves of the shard."""
    tags = shard_tags(2 * SHARDS)
    puts: list[tuple[AccessNode, Request]] = []
    txns: list[tuple[AccessNode, Request]] = []
    for node in cluster.nodes:
        own = tags[2 * shard + node.index % 2]
        writes = [{"put": {"key": f"txn/{node.id}/{{{tag}}}", "value": "probe"}} for tag in (own, tags[-1])]
        puts.append((node, ("PUT", f"/v1/kv/put/{node.id}/%7B{own}%7D", "probe")))
        # The first key's shard decides a transaction, so the splitting shard gets both roles.
        txns.append((node, ("POST", "/v1/txn", {"on_error": "abort", "then": writes[::-1] if node.index else writes})))
    stopping = threading.Event()
    with ThreadPoolExecutor(len(puts + txns)) as pool:
        probes = [pool.submit(slowest_ms, node, request, stopping) for node, request in puts + txns]
        try:
            action()
        finally:
            stopping.set()
    slowest = [each.result() for each in probes]
    return max(slowest[:len(puts)]), max(slowest[len(puts):])


def measure_pause(options: argparse.Namespace) -> bool:
    size, is_met = shard_mib(options, options.keys), True
    with loaded_cluster(options, SHARDS, SHARDS * options.keys, "512MiB") as cluster:
        print("| Shard MiB | Split s | MiB/s | Slowest put ms | Without a split | Slowest transaction ms "
              "| Without a split |\n" + "|---" * 7 + "|")
        for shard in range(SHARDS - 1):
            seconds: list[float] = []
            calm_put, calm_txn = probe(cluster, shard, lambda: time.sleep(options.seconds))
            put, txn = probe(cluster, shard, lambda: seconds.append(split(cluster, shard)))
            print(f"| {size:.0f} | {seconds[0]:.1f} | {size / seconds[0]:.1f} | {put:.0f} | {calm_put:.0f} "
                  f"| {txn:.0f} | {calm_txn:.0f} |", flush=True)
            is_met &= put <= PUT_GOAL_MS and txn <= TXN_GOAL_MS
            cluster.wait_balanced()
    return verdict(f"puts pause for at most {PUT_GOAL_MS} ms, and transactions for {TXN_GOAL_MS} ms", is_met)


def measure_latency(options: argparse.Namespace) -> bool:
    keys = SHARDS * options.keys
    with loaded_cluster(options, SHARDS, keys, "512MiB") as cluster:
        def puts(**more: object) -> dict[str, Any]:
            return cluster.bench("put", keys=keys, value_size=options.value_size, seconds=options.seconds,
                                 connections=256, **more)

        peak = puts()["ops_per_s"]
        calm = [puts(rate=peak / 4)]
        with ThreadPoolExecutor(1) as pool:
            job = pool.submit(split, cluster, "all")
            splitting = [puts(rate=peak / 4, warmup=0)]
            while not job.done():
                splitting.append(puts(rate=peak / 4, warmup=0))
        print(f"The peak is {peak:,.0f} puts/s. At a quarter of it, {SHARDS} shards of "
              f"{shard_mib(options, options.keys):.0f} MiB split in {job.result():.1f} s.\n")
    print(f"| | Runs of {options.seconds:g} s | Median p99 ms | Worst p99 ms | Slowest ms | Errors |")
    print("|---" * 6 + "|")
    for name, runs in (("Without a split", calm), ("Splitting", splitting)):
        p99s = [run["p99_us"] / 1000 for run in runs]
        print(f"| {name} | {len(runs)} | {statistics.median(p99s):.1f} | {max(p99s):.1f} "
              f"| {max(run['max_us'] for run in runs) / 1000:.0f} | {sum(run['errors'] for run in runs)} |")
    return verdict(f"p99 stays below {P99_GOAL_MS} ms in every run, without errors",
                   all(run["p99_us"] < P99_GOAL_MS * 1000 and not run["errors"] for run in splitting))


def largest_node_mib(cluster: SplitCluster) -> float:
    """Anonymous memory only: LMDB's mapped file is page cache."""
    statuses = (Path(f"/proc/{node.process.pid}/status").read_text() for node in cluster.nodes)
    return max(map(int, re.findall(r"RssAnon:\s*(\d+)", "".join(statuses)))) / 1024


def measure_memory(options: argparse.Namespace) -> bool:
    print("| Shard MiB | Split s | MiB/s | Largest node before, MiB | Peak MiB |\n" + "|---" * 5 + "|")
    peaks = []
    for keys in (options.keys, options.keys * options.factor):
        # The budget is small, so that the small shard already fills the caches.
        with loaded_cluster(options, 1, keys, "64MiB") as cluster, ThreadPoolExecutor(1) as pool:
            peak = before = largest_node_mib(cluster)
            job = pool.submit(split, cluster, 0)
            while not job.done():
                peak = max(peak, largest_node_mib(cluster))
                time.sleep(0.02)
        size, seconds = shard_mib(options, keys), job.result()
        print(f"| {size:.0f} | {seconds:.1f} | {size / seconds:.1f} | {before:.0f} | {peak:.0f} |", flush=True)
        peaks.append(peak)
    return verdict(f"{options.factor} times the data needs at most {MEMORY_GOAL} times the memory",
                   peaks[1] <= MEMORY_GOAL * peaks[0])


def cpu_seconds_when_idle(cluster: SplitCluster) -> float:
    """Of all nodes since their start, once background work such as compactions has ended."""
    readings: list[float] = []

    def is_idle() -> bool:
        stats = (Path(f"/proc/{node.process.pid}/stat").read_text().rsplit(")", 1)[1].split() for node in cluster.nodes)
        readings.append(sum(int(fields[11]) + int(fields[12]) for fields in stats) / os.sysconf("SC_CLK_TCK"))
        return len(readings) > 1 and readings[-1] - readings[-2] < 0.05

    wait_until(is_idle, STEP_LIMIT_S, "idle nodes", 1)
    return readings[-1]


def load_and_split(options: argparse.Namespace, build_dir: str) -> tuple[float, float, float]:
    """The CPU seconds of each, and the split's duration."""
    cluster = SplitCluster(1, options.engine, "1GiB")
    cluster.greyd = str(Path(build_dir, "bin/greyd").resolve())
    try:
        cluster.start().wait_healthy()
        empty = cpu_seconds_when_idle(cluster)
        cluster.load(options.keys, options.value_size)
        loaded = cpu_seconds_when_idle(cluster)
        seconds = split(cluster, 0)
        return loaded - empty, cpu_seconds_when_idle(cluster) - loaded, seconds
    finally:
        cluster.close(keep=options.keep)


def measure_cpu(options: argparse.Namespace) -> bool:
    builds = {"this build": options.build_dir} | ({"baseline": options.baseline} if options.baseline else {})
    rounds = [{name: load_and_split(options, build) for name, build in builds.items()} for _ in range(options.runs)]
    size, ratios = shard_mib(options, options.keys), {}
    print("| Build | Load, CPU ms/MiB | Split, CPU ms/MiB | Ratio | Split MiB/s |\n" + "|---" * 5 + "|")
    for name in builds:
        load_s, split_s, seconds = (statistics.median(each[name][column] for each in rounds) for column in range(3))
        ratios[name] = split_s / load_s
        print(f"| {name} | {load_s * 1000 / size:.0f} | {split_s * 1000 / size:.0f} | {ratios[name]:.2f} "
              f"| {size / seconds:.1f} |")
    return verdict(f"a split needs at most {CPU_GOAL} of the CPU time of the load", ratios["this build"] <= CPU_GOAL)


PARTS = {"pause": measure_pause, "latency": measure_latency, "memory": measure_memory, "cpu": measure_cpu}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add_arguments(parser)
    parser.add_argument("--parts", nargs="+", choices=PARTS, default=list(PARTS))
    parser.add_argument("--engine", choices=("rocksdb", "lmdb"), default="rocksdb")
    parser.add_argument("--keys", type=int, default=250_000, help="per shard (%(default)s)")
    parser.add_argument("--value-size", type=int, default=256, help="in bytes (%(default)s)")
    parser.add_argument("--factor", type=int, default=6, help="size of the large shard, in small ones (%(default)s)")
    parser.add_argument("--seconds", type=float, default=5, help="of one measurement (%(default)s)")
    parser.add_argument("--baseline", help="the build directory of another version, for cpu")
    parser.add_argument("--runs", type=int, default=3, help="of each build in cpu, in turns (%(default)s)")
    options = parser.parse_args()
    if min(options.keys, options.factor, options.runs, options.seconds) <= 0:
        parser.error("--keys, --factor, --runs and --seconds must be positive")
    set_up(options, 6 * 3600)
    results = [PARTS[part](options) for part in options.parts]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
