#!/usr/bin/env python3
"""A scaled model of the deployment guide's Medium cluster; see README.md.

Three nodes hold 5 million keys and have runtime.memory: 64MiB, which is the ratio of a billion keys on five
16 GB machines. With --baseline, a second cluster runs another build, and the two take turns.
"""
import argparse
import json
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
from collections import defaultdict
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

from clusters import BenchError
from compare import number, require_real_disk
from model_cluster import ModelCluster, evict, write_data
from scale_cluster import Figures, progress

MEMORY = "64MiB"
LARGE_CACHE = "3MiB"  # a seventh of the default, as with ten billion keys on seven such machines
HOT_KEYS = 2000
COLUMNS = ("cpu_us", "read", "written", "seconds", "errors")
Rounds = Iterator[tuple[str, Figures]]


class Model:
    """Each round is a step of rounds(), so that the caller can alternate between two models."""

    def __init__(self, cluster: ModelCluster, folder: Path, options: argparse.Namespace) -> None:
        self.cluster, self.folder, self.options = cluster, folder, options
        self.keys: int = options.keys
        cluster.grey_bench = f"{options.build_dir}/bin/grey_bench"
        cluster.configure(MEMORY)

    def load(self, operation: str, *flags: object, from_disk: bool = True) -> Figures:
        if from_disk:
            evict(self.cluster.tables())
        figures = self.cluster.bench(operation, "--seconds", self.options.seconds, *flags)
        return {"cpu_us": figures["cpu_us"], "read": figures["disk_kb"] * 1000, "errors": figures["errors"]}

    def restart(self, block_cache: str | None) -> None:
        self.cluster.stop()
        self.cluster.configure(MEMORY, block_cache=block_cache)
        self.cluster.start()
        self.cluster.wait_healthy()
        self.cluster.settle()

    def requests(self) -> Rounds:
        """Imports of random overwrites alternate with the requests, which thus meet several shapes of the tree."""
        cluster, count, file = self.cluster, self.keys // 25, self.folder / "import.jsonl"
        for seed in range(self.options.rounds):
            write_data(self.options.build_dir, file, "jsonl", self.keys, count, seed)
            yield "import", cluster.cost(lambda: cluster.administer("kv", "import", str(file)), count)
            self.load("get")  # fills the block cache
            yield "get", self.load("get")
            yield "missing get", self.load("get", "--missing")
            yield "90% gets", self.load("mixed")
            yield "conditional put", self.load("put", "--conditional")
        for _ in range(self.options.rounds):
            yield "put", self.load("put")
        cluster.settle()

    def cached_gets(self) -> Rounds:
        hot = ("--keys", min(HOT_KEYS, self.keys))
        self.load("get", *hot)
        for _ in range(self.options.rounds):
            yield "cached get", self.load("get", *hot, from_disk=False)
        for _ in range(self.options.rounds):
            subprocess.run(["cat", *self.cluster.tables()], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                           check=False)  # a compaction may delete one
            yield "get from the page cache", self.load("get", from_disk=False)

    def large_gets(self) -> Rounds:
        self.restart(LARGE_CACHE)
        for name, flags in ("get", ()), ("missing get", ("--missing",)):
            self.load("get", *flags)
            for _ in range(self.options.rounds):
                yield f"{name}, Large's cache", self.load("get", *flags)
        self.restart(None)

    def rebuild(self) -> Figures:
        cluster = self.cluster
        cluster.kill_node(3)
        shutil.rmtree(cluster.data(3))
        Path(cluster.data(3)).mkdir(mode=0o750)

        def work() -> None:
            cluster.start_node(3)
            cluster.wait_for("a snapshot", lambda: cluster.metric(3, "grey_raft_snapshot_received_bytes_total") > 0)
            cluster.wait_healthy()

        return cluster.cost(work, self.keys)

    def operations(self) -> Rounds:
        cluster = self.cluster
        yield "rebuild of one node", self.rebuild()
        yield "split", cluster.cost(lambda: cluster.administer("cluster", "split", "--to", "40", "--yes"),
                                    self.keys / 4)
        digits = len(str(self.keys // 50)) - 1
        for first_digit in "012":
            prefix = "bench/k" + first_digit.zfill(13 - digits)
            command = cluster.ctl("--timeout", "30s", "kv", "del", "--prefix", prefix, "--yes")
            yield "prefix delete", cluster.cost(lambda: cluster.run_tools(command), 10 ** digits)  # noqa: B023
        cluster.check_key_count(self.keys - 3 * 10 ** digits)

    def rounds(self) -> Rounds:
        yield "restore", self.cluster.cost(lambda: self.cluster.restore(self.folder / "backup"), self.keys)
        yield from self.requests()
        yield from self.cached_gets()
        yield from self.large_gets()
        yield from self.operations()


def summarize(work: str, rounds: list[Figures]) -> Figures:
    """An import has the mean, because compactions follow only some of its rounds."""
    def combine(name: str) -> float:
        values: list[float] = [each[name] for each in rounds]
        if name == "errors":
            return sum(values)
        return statistics.mean(values) if work == "import" else statistics.median(values)

    return {name: combine(name) for name in rounds[0]}


def measure(options: argparse.Namespace) -> dict[str, dict[str, Figures]]:
    """By work and build."""
    builds = {"this build": options.build_dir} | ({"baseline": options.baseline} if options.baseline else {})
    results: dict[str, dict[str, list[Figures]]] = defaultdict(lambda: defaultdict(list))
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(dir=options.work_dir)))
        write_data(options.build_dir, folder / "backup", "backup", options.keys)
        models = []
        for slot, build_dir in enumerate(builds.values()):
            cluster = ModelCluster(folder / str(slot), str(Path(build_dir).resolve()), options.keys, slot)
            stack.callback(cluster.stop)
            models.append(Model(cluster, folder, options))
        for turn in zip(*(model.rounds() for model in models), strict=True):
            for build, (work, figures) in zip(builds, turn):
                results[work][build].append(figures)
                progress(f"{work}, {build}: {figures['cpu_us']:.3g} µs")
    return {work: {build: summarize(work, rounds) for build, rounds in by_build.items()}
            for work, by_build in results.items()}


def print_table(results: dict[str, dict[str, Figures]]) -> None:
    print("| work | build | CPU µs | bytes read | bytes written | seconds | errors |\n" + "|---" * 7 + "|")
    for work, by_build in results.items():
        for build, figures in by_build.items():
            cells = (number(figures[name]) if name in figures else "" for name in COLUMNS)
            print(f"| {work} | {build} | {' | '.join(cells)} |")


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build-dir", type=lambda text: str(Path(text).resolve()),
                        default=str(Path(__file__).resolve().parents[2] / "build/release"))
    parser.add_argument("--baseline", help="the build directory of another version")
    parser.add_argument("--keys", type=int, default=5_000_000, help="at least 1,000 (default: 5 million)")
    parser.add_argument("--rounds", type=int, default=5, help="of each kind of request (default: 5)")
    parser.add_argument("--seconds", type=float, default=1.5, help="of a round (default: 1.5)")
    parser.add_argument("--work-dir", default="/var/tmp", help="on a real disk, with 4 GB for each build (/var/tmp)")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    if options.keys < 1000 or min(options.rounds, options.seconds) <= 0:
        parser.error("--keys must be at least 1000, and --rounds and --seconds must be positive")
    return options


def main() -> int:
    options = parse_arguments()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        require_real_disk(options.work_dir)
        results = measure(options)
    except (BenchError, OSError, subprocess.CalledProcessError) as error:
        print(f"model.py: {error}", file=sys.stderr)
        return 1
    if options.json:
        print(json.dumps(results))
    else:
        print_table(results)
    return 0


if __name__ == "__main__":
    sys.exit(main())
