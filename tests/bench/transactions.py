#!/usr/bin/env python3
"""Compares two-key transactions on three-node clusters of Grey and etcd, with the method of compare.py."""
import argparse
import copy
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import urllib.request
from typing import Any, NamedTuple

import profile
from clusters import NODES, BenchError, Cluster, EtcdCluster, GreyCluster
from compare import (DISTURBED_CORES, HERE, Bench, build_load_generators, comma_list, median, note, number,
                     require_real_disk)


class Load(NamedTuple):
    label: str
    operation: str
    clients: int
    keys: int | None = None  # None: --keys


PUT = Load("put, 1 client", "put", 1)
LATENCY = Load("transaction, 1 client", "txn", 1)
THROUGHPUT = Load("transaction, 256 clients", "txn", 256)
HOT_KEYS = Load("transaction, 50 clients, 10 keys", "txn", 50, 10)
LOADS = (PUT, LATENCY, THROUGHPUT, HOT_KEYS)
SYSTEMS = ["grey", "etcd"]
MIN_RATE_RATIO = 1.5
MAX_LATENCY_RATIO = 2.5

Run = dict[str, Any]  # a load generator's JSON report
Runs = dict[Load, list[Run]]


def cross_shard_commits(cluster: GreyCluster) -> float:
    total = 0.0
    for node in NODES:
        with urllib.request.urlopen(f"http://127.0.0.1:{cluster.ports(node)[3]}/metrics", timeout=10) as response:
            total += sum(float(line.split()[-1]) for line in response
                         if line.startswith(b"grey_txn_cross_shard_commits_total"))
    return total


def check_cross_shard(cluster: GreyCluster, runs: Runs) -> None:
    """The load generator computes shards itself, so a mistake there would measure single-shard transactions."""
    acknowledged = sum(run["ops_total"] for load in LOADS if load.operation == "txn" for run in runs[load])
    counted = cross_shard_commits(cluster)
    if counted < acknowledged:
        raise BenchError(f"Grey acknowledged {acknowledged} transactions, but only {counted:.0f} crossed shards")


def measure(cluster: Cluster, program: list[str], options: argparse.Namespace) -> Runs:
    runs: Runs = {load: [] for load in LOADS}
    try:
        note(f"{cluster.name}: starting three nodes, loading {options.keys} keys")
        cluster.start()
        Bench(cluster, program, options).load(connections=256)
        # Puts and transactions alternate, so that a change in disk latency affects both. The heavy loads come last.
        order = [(load, index) for index in range(options.runs) for load in (PUT, LATENCY)]
        order += [(load, index) for load in (THROUGHPUT, HOT_KEYS) for index in range(options.runs)]
        for load, index in order:
            load_options = copy.copy(options)
            load_options.keys = load.keys or options.keys
            run = Bench(cluster, program, load_options).measure(load.operation, load.clients, index)
            runs[load].append(run)
            note(f"{cluster.name}: {load.label}, run {index + 1}: {run['ops_per_s']:,.0f}/s, "
                 f"p50 {run['p50_us'] / 1e3:.2f} ms, errors {run['errors']} {run['errors_by_kind'] or ''}")
        if isinstance(cluster, GreyCluster):
            check_cross_shard(cluster, runs)
    finally:
        cluster.stop()
        cluster.remove_data()
    return runs


def commit_range(runs: list[Run]) -> tuple[int, int]:
    return min(run["fewest_commits"] for run in runs), max(run["most_commits"] for run in runs)


def table_row(load: Load, system: str, runs: list[Run]) -> str:
    rates = [run["ops_per_s"] for run in runs]
    other_cores = median(runs, "other_cores")
    cells = [load.label, system, number(median(runs, "ops_per_s")), f"{number(min(rates))}..{number(max(rates))}",
             " / ".join(number(median(runs, field) / 1e3) for field in ("p50_us", "p99_us")),
             number(median(runs, "server_cpu_us_per_op")), number(median(runs, "client_cpu_us_per_op")),
             str(sum(run["errors"] for run in runs)),
             "{:,}..{:,}".format(*commit_range(runs)) if load.clients > 1 else "",
             f"{other_cores:.2f}" + (" (disturbed)" if other_cores > DISTURBED_CORES else "")]
    return "| " + " | ".join(cells) + " |"


def goals(results: dict[str, Runs]) -> list[tuple[str, bool]]:
    """Each goal that the measured systems allow checking, and whether Grey meets it."""
    if "grey" not in results:
        return []
    grey = results["grey"]
    latency = median(grey[LATENCY], "p50_us") / median(grey[PUT], "p50_us")
    fewest, _ = commit_range(grey[HOT_KEYS])
    checked = [(f"One client's p50 is {latency:.2f} times that of a put (goal: at most {MAX_LATENCY_RATIO})",
                latency <= MAX_LATENCY_RATIO),
               (f"On hot keys, the slowest client has {fewest} commits in a run (goal: at least 1)", fewest > 0)]
    if "etcd" in results:
        rate = median(grey[THROUGHPUT], "ops_per_s") / median(results["etcd"][THROUGHPUT], "ops_per_s")
        checked.insert(0, (f"256 clients reach {rate:.2f} times etcd's rate (goal: at least {MIN_RATE_RATIO})",
                           rate >= MIN_RATE_RATIO))
    return checked


def print_report(results: dict[str, Runs], options: argparse.Namespace) -> None:
    print(f"Three nodes each on loopback, one machine with {os.cpu_count()} cores, values of {options.value_size} "
          f"bytes, {options.keys:,} keys; medians of {options.runs} runs of {options.seconds:g} s.\n")
    print("| load | system | ops/s | min..max | p50 / p99 ms | server CPU µs/op | client CPU µs/op | errors "
          "| commits per client | other cores |")
    print("|---" * 10 + "|")
    for load in LOADS:
        for system, runs in results.items():
            print(table_row(load, system, runs[load]))
    print()
    for goal, met in goals(results):
        print(f"{goal}: {'met' if met else 'MISSED'}")
    if options.profile:
        print(profile.report({system: {(load.operation, load.clients): runs[load] for load in LOADS}
                              for system, runs in results.items()}))


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build-dir", default=os.path.join(HERE, "../../build/release"))
    parser.add_argument("--no-build", action="store_true",
                        help="use bin/grey_bench and bench/peer_bench of --build-dir as they are")
    parser.add_argument("--systems", type=comma_list, default=SYSTEMS, help="comma-separated (grey,etcd)")
    parser.add_argument("--seconds", type=float, default=3, help="measured time of a run (3)")
    parser.add_argument("--warmup", type=float, default=0.5, help="time before it (0.5)")
    parser.add_argument("--runs", type=int, default=3, help="runs per table row (3)")
    parser.add_argument("--keys", type=int, default=100000)
    parser.add_argument("--value-size", type=int, default=256)
    parser.add_argument("--work-dir", default="/var/tmp", help="on a real disk (/var/tmp)")
    parser.add_argument("--profile", action="store_true", help="also CPU per thread, system calls and syncs")
    parser.set_defaults(backups=False)  # build_load_generators() reads it
    options = parser.parse_args()
    if not options.systems or not set(options.systems) <= set(SYSTEMS):
        parser.error("--systems takes grey, etcd or both")
    if options.runs < 1 or options.seconds <= 0 or options.warmup < 0:
        parser.error("--runs, --seconds or --warmup is out of range")
    options.build_dir = os.path.realpath(options.build_dir)
    return options


def compare_systems(options: argparse.Namespace) -> None:
    require_real_disk(options.work_dir)
    if not options.no_build:
        build_load_generators(options)
    programs = {"grey": "bin/grey_bench", "etcd": "bench/peer_bench"}
    results: dict[str, Runs] = {}
    directory = tempfile.mkdtemp(prefix="grey-transactions-", dir=options.work_dir)
    try:
        for system in options.systems:
            cluster = GreyCluster(directory, options.build_dir) if system == "grey" else EtcdCluster(directory)
            results[system] = measure(cluster, [os.path.join(options.build_dir, programs[system])], options)
    finally:
        shutil.rmtree(directory, ignore_errors=True)
        if results:
            print_report(results, options)


def main() -> int:
    options = parse_arguments()
    for signal_number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(signal_number, lambda received, _: sys.exit(128 + received))  # stops the servers on the way out
    try:
        compare_systems(options)
    except (BenchError, OSError, subprocess.CalledProcessError) as error:
        note(f"transactions: {error}")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
