#!/usr/bin/env python3
"""Measures this build, an earlier build and etcd in alternating runs; see README.md."""
import argparse
import copy
import signal
import statistics
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from clusters import NODES, BenchError, Cluster, EtcdCluster
from compare import Bench, build_load_generators, comma_list, median, note, number, require_real_disk
from scale_cluster import ScaleCluster

# Operation, connections, and keys if they are not --keys. Gets come first, while all stores are fresh.
LOADS: dict[str, tuple[str, int, int | None]] = {
    "get-1": ("get", 1, None), "get-256": ("get", 256, None), "put-1": ("put", 1, None), "put-256": ("put", 256, None),
    "txn-1": ("txn", 1, None), "txn-256": ("txn", 256, None), "txn-hot": ("txn", 50, 10),
    "txn-warm": ("txn", 50, 100)}
Systems = dict[str, tuple[Cluster, list[str]]]  # with their load generators


def start_systems(options: argparse.Namespace, stack: ExitStack) -> Systems:
    programs = {"grey": [f"{options.build_dir}/bin/grey_bench"],
                "etcd": [f"{options.build_dir}/bench/peer_bench", "--system", "etcd"]}
    if not options.no_build:
        build_load_generators(options)
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory(dir=options.work_dir)))
    builds = {"this build": options.build_dir} | ({"baseline": options.baseline} if options.baseline else {})
    systems: Systems = {
        name: (ScaleCluster(folder / str(slot), str(Path(build).resolve()), "rocksdb", options.keys, slot=slot),
               programs["grey"]) for slot, (name, build) in enumerate(builds.items())}
    for setting in options.shared_commits:
        slot = len(systems)
        variant = ScaleCluster(folder / str(slot), options.build_dir, "rocksdb", options.keys, slot=slot)
        for node in NODES:
            with open(variant.config_file(node), "a", encoding="utf-8") as config:
                config.write(f"  options: {{kv: {{shared_commits: {setting}}}}}\n")
        systems[setting] = (variant, programs["grey"])
    if "etcd" in options.systems:
        systems["etcd"] = (EtcdCluster(str(folder)), programs["etcd"])
    for name, (cluster, program) in systems.items():
        note(f"{name}: starting three nodes, loading {options.keys} keys")
        stack.callback(cluster.stop)
        cluster.start()
        Bench(cluster, program, options).load(connections=256)
    return systems


def measure(load: str, systems: Systems, options: argparse.Namespace) -> None:
    operation, connections, keys = LOADS[load]
    options = copy.copy(options)
    options.keys = keys or options.keys
    results: dict[str, list[dict[str, Any]]] = {name: [] for name in systems}
    for run in range(options.runs):
        for name, (cluster, program) in systems.items():
            results[name].append(Bench(cluster, program, options).measure(operation, connections, run))
    for name, runs in results.items():
        rates = [run["ops_per_s"] for run in runs]
        ratio = statistics.median(ours["server_cpu_us_per_op"] / run["server_cpu_us_per_op"]
                                  for ours, run in zip(results["this build"], runs))
        cells = [load, name, number(median(runs, "ops_per_s")), f"{number(min(rates))}..{number(max(rates))}",
                 *(number(median(runs, field) / 1e3) for field in ("p50_us", "p99_us")),
                 number(median(runs, "server_cpu_us_per_op")), str(sum(run["errors"] for run in runs)),
                 f"{median(runs, 'other_cores'):.2f}", f"{ratio:.2f}"]
        print(f"| {' | '.join(cells)} |", flush=True)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build-dir", default=str(Path(__file__).resolve().parents[2] / "build/release"))
    parser.add_argument("--baseline", help="the build directory of another version")
    parser.add_argument("--shared-commits", nargs="+", default=[], choices=["any_home", "none"],
                        help="add a cluster of this build for each of these values of shared_commits")
    parser.add_argument("--no-etcd", dest="systems", action="store_const", const=["grey"], default=["grey", "etcd"])
    parser.add_argument("--no-build", action="store_true", help="use the load generators that are in --build-dir")
    parser.add_argument("--loads", type=comma_list, default=list(LOADS), help=f"comma-separated ({','.join(LOADS)})")
    parser.add_argument("--seconds", type=float, default=2, help="measured time of a run (2)")
    parser.add_argument("--runs", type=int, default=3, help="of each system and load (3)")
    parser.add_argument("--keys", type=int, default=100_000)
    parser.add_argument("--work-dir", default="/var/tmp", help="on a real disk (/var/tmp)")
    parser.set_defaults(value_size=256, warmup=0.5, profile=False, backups=False)
    options = parser.parse_args()
    if not set(options.loads) <= set(LOADS):
        parser.error(f"--loads takes any of {','.join(LOADS)}")
    if min(options.runs, options.seconds, options.keys) <= 0:
        parser.error("--runs, --seconds and --keys must be positive")
    return options


def main() -> int:
    options = parse_arguments()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        require_real_disk(options.work_dir)
        with ExitStack() as stack:
            systems = start_systems(options, stack)
            print("| load | system | requests/s | min..max | p50 ms | p99 ms | server CPU µs | errors | other cores "
                  "| this build's CPU over it |")
            print("|---" * 10 + "|")
            for load in options.loads:
                measure(load, systems, options)
    except (BenchError, OSError) as error:
        note(f"side_by_side.py: {error}")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
