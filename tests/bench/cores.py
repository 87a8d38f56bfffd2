#!/usr/bin/env python3
"""Measures how a node's work divides among event loops and grows with shards; see README.md.

  cores.py                                              this build
  cores.py --baseline build/bde5898d/build/package      in alternating runs with an earlier build
"""
import argparse
import re
import signal
import statistics
import sys
import tempfile
import time
import urllib.request
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path

from clusters import NODES, BenchError
from scale_cluster import Figures, ScaleCluster, progress

KEYS = 50_000
MEMORY = "2GiB"
Clusters = dict[str, ScaleCluster]
Rows = Iterator[tuple[str, Figures]]


def thread_ns(pid: int) -> Counter[str]:
    return Counter({task.name: int((task / "schedstat").read_text().split()[0])
                    for task in Path(f"/proc/{pid}/task").iterdir()})


def syncs(cluster: ScaleCluster) -> float:
    total = 0.0
    for node in NODES:
        with urllib.request.urlopen(f"http://127.0.0.1:{cluster.ports(node)[3]}/metrics", timeout=10) as response:
            counts = re.findall(r"^grey_raft_log_sync_seconds_count\S* (\S+)", response.read().decode(), re.M)
        total += sum(map(float, counts))
    return total


def listing_costs(cluster: ScaleCluster) -> Figures:
    def cpu_ms(paths: list[str]) -> float:
        before = sum(thread_ns(pid).total() for pid in cluster.pids())
        for path in paths:
            cluster.call(path)
        return (sum(thread_ns(pid).total() for pid in cluster.pids()) - before) / len(paths) / 1e6

    return {"page_ms": cpu_ms([f"/v1/kv?start=bench/k{500 * number:013}&limit=100" for number in range(80)]),
            "count_ms": cpu_ms(["/v1/kv?prefix=bench/&count_only=true&timeout=30s"] * 5)}


class Benchmark:
    def __init__(self, options: argparse.Namespace, stack: ExitStack) -> None:
        self._options = options
        self._stack = stack
        self._slots = iter(range(10))
        self._builds = {"this build": options.build_dir} | ({"baseline": options.baseline} if options.baseline else {})

    def _start(self, build: Path, loops: int, shards: int, data: Path, slot: int) -> ScaleCluster:
        cluster = ScaleCluster(data, str(build.resolve()), "rocksdb", KEYS, slot=slot)
        cluster.grey_bench = str(self._options.build_dir / "bin/grey_bench")
        cluster.configure(MEMORY, loops, shards=shards)
        self._stack.callback(cluster.stop)
        cluster.start()
        cluster.wait_healthy()
        return cluster

    def _loaded(self, build: Path, loops: int, shards: int, created_by: Path | None = None) -> ScaleCluster:
        """`created_by` writes the data with one loop, and so with one lane."""
        data = Path(self._stack.enter_context(tempfile.TemporaryDirectory(dir=self._options.work_dir)))
        slot = next(self._slots)
        cluster = self._start(created_by or build, 1 if created_by else loops, shards, data, slot)
        cluster.bench("load", "--connections", 48, "--pipeline", 32)
        if not created_by:
            return cluster
        cluster.stop()
        cluster = self._start(build, loops, shards, data, slot)
        time.sleep(5)  # preferred leaders return
        return cluster

    def _alternate(self, title: str, clusters: Clusters, measure: Callable[[ScaleCluster], Figures]) -> Rows:
        rounds = [{name: measure(cluster) for name, cluster in clusters.items()} for _ in range(self._options.rounds)]
        for name in clusters:
            figures = {key: [each[name][key] for each in rounds] for key in rounds[0][name]}
            yield f"{title}, {name}", {key: sum(values) if key == "errors" else statistics.median(values)
                                       for key, values in figures.items()}

    def _load(self, operation: str, clusters: Clusters) -> Rows:
        def measure(cluster: ScaleCluster) -> Figures:
            syncs_before, before = syncs(cluster), [thread_ns(pid) for pid in cluster.pids()]
            result = cluster.bench(operation, "--seconds", self._options.seconds)
            used = [thread_ns(pid) - earlier for pid, earlier in zip(cluster.pids(), before)]
            return {**{key: result[key] for key in ("per_s", "cpu_us", "wakeups", "errors")},
                    "syncs": (syncs(cluster) - syncs_before) / (result["per_s"] * self._options.seconds),
                    "busiest_percent": max(100 * max(node.values()) / node.total() for node in used)}

        return self._alternate(operation, clusters, measure)

    def threads(self) -> Rows:
        clusters = {name: self._loaded(build, 16, 64) for name, build in self._builds.items()}
        if self._options.baseline:
            clusters["upgraded from one lane"] = self._loaded(self._options.build_dir, 16, 64, self._options.baseline)
        for operation in "mixed", "put":
            yield from self._load(operation, clusters)

    def loops(self) -> Rows:
        return self._load("put", {f"{name}, loops: {loops}": self._loaded(build, loops, 32)
                                  for name, build in self._builds.items() for loops in (1, 4)})

    def shards(self) -> Rows:
        clusters = {f"{name}, {shards} shards": self._loaded(build, 1, shards)
                    for name, build in self._builds.items() for shards in (32, 256)}
        yield from self._load("get", clusters)
        yield from self._alternate("listing", clusters, listing_costs)


PHASES = {"threads": Benchmark.threads, "loops": Benchmark.loops, "shards": Benchmark.shards}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("phases", nargs="*", metavar="PHASE", help=f"{', '.join(PHASES)} (default: all)")
    parser.add_argument("--build-dir", type=Path, default=Path(__file__).resolve().parents[2] / "build/release")
    parser.add_argument("--baseline", type=Path, help="the build directory of another version")
    parser.add_argument("--work-dir", default="/var/tmp", help="on a real disk (default: /var/tmp)")
    parser.add_argument("--seconds", type=float, default=3, help="of each run (default: 3)")
    parser.add_argument("--rounds", type=int, default=3, help="runs of each cluster (default: 3)")
    options = parser.parse_args()
    if unknown := set(options.phases) - set(PHASES):
        parser.error(f"unknown phase {unknown.pop()}; choose from {', '.join(PHASES)}")
    if options.rounds < 1 or options.seconds <= 0:
        parser.error("--rounds and --seconds must be positive")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        for phase in options.phases or PHASES:
            progress(phase)
            with ExitStack() as stack:
                for row, figures in PHASES[phase](Benchmark(options, stack)):
                    print(f"{row}: {', '.join(f'{key} {value:,.2f}' for key, value in figures.items())}", flush=True)
    except (BenchError, OSError) as error:
        print(f"cores.py: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
