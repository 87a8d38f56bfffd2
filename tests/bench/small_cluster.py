#!/usr/bin/env python3
"""Runs the deployment guide's Small cluster on this machine: a restore, the 90% mix, an outage and a split.

The load continues from the end of the restore to the end of the split, at the highest of a few rates whose p99
is low enough in a short trial. 100 million keys need 35 GB of disk space and about 45 minutes.
"""
import argparse
import json
import resource
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from pathlib import Path

from clusters import BenchError
from compare import require_real_disk
from model_cluster import ModelCluster, write_data
from scale_cluster import Figures, progress

TRIAL_P99_MS = 50  # half of the goal, because a trial meets no compaction
RATE_SHARES = (1, 0.85, 0.7, 0.55, 0.4, 0.25, 0.1)
Rows = Iterator[tuple[str, Figures]]


class SmallRun:
    def __init__(self, cluster: ModelCluster, options: argparse.Namespace) -> None:
        self.cluster, self.options = cluster, options
        self.rate: int = options.rate
        self.peak_mib = 0.0
        self.has_ended = threading.Event()

    def watch_memory(self) -> None:
        while not self.has_ended.wait(0.5):
            with suppress(ValueError, RuntimeError):  # no node runs, or one is just being started
                self.peak_mib = max(self.peak_mib, self.cluster.anonymous_mib())

    def mix(self, seconds: float) -> Figures:
        figures = self.cluster.bench("mixed", "--rate", self.rate, "--seconds", seconds)
        return {name: figures[name] for name in ("per_s", "p99_ms", "errors", "cpu_us", "disk_kb")}

    def mix_during(self, work: Callable[[], object]) -> Figures:
        """The load runs in windows, and the result has the worst p99 of them."""
        def timed() -> float:
            began = time.monotonic()
            work()
            return time.monotonic() - began

        windows: list[Figures] = []
        with ThreadPoolExecutor(1) as pool:
            duration = pool.submit(timed)
            while not windows or not duration.done():
                windows.append(self.mix(self.options.trial_seconds))
        return {"seconds": duration.result(), "p99_ms": max(window["p99_ms"] for window in windows),
                "errors": sum(window["errors"] for window in windows)}

    def restore(self) -> Figures:
        backup = Path(self.cluster.folder, "backup")
        write_data(self.options.build_dir, backup, "backup", self.options.keys)
        figures = self.cluster.cost(lambda: self.cluster.restore(backup), self.options.keys)
        figures["backup_gb"] = backup.stat().st_size / 1e9
        figures["stored_gb"] = sum(table.stat().st_size for table in self.cluster.tables()) / 3e9
        figures["tool_peak_mib"] = resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss / 1024
        backup.unlink()
        return figures

    def choose_rate(self) -> Rows:
        self.cluster.bench("get", "--seconds", self.options.trial_seconds * 2)  # loads the indexes and filters
        yield "90% gets, saturated", self.cluster.bench("mixed", "--seconds", self.options.trial_seconds)
        for share in RATE_SHARES:
            self.rate = round(self.options.rate * share)
            figures = self.mix(self.options.trial_seconds)
            yield f"trial at {self.rate:,}/s", figures
            if figures["p99_ms"] <= TRIAL_P99_MS and figures["errors"] == 0:
                return

    def outage(self) -> Rows:
        cluster = self.cluster
        cluster.kill_node(3)
        yield "outage of node-3", self.mix(self.options.minutes * 30)
        cluster.start_node(3)
        started = time.monotonic()
        cluster.wait_for("node-3 to be ready", lambda: cluster.is_ready(3))
        ready_s = time.monotonic() - started
        figures = self.mix_during(cluster.wait_healthy)
        yield "its return", figures | {"seconds": ready_s + figures["seconds"], "snapshot_bytes": cluster.metric(
            3, "grey_raft_snapshot_received_bytes_total")}

    def rows(self) -> Rows:
        yield "restore and first start", self.restore()
        yield from self.choose_rate()
        yield f"90% gets at {self.rate:,}/s for {self.options.minutes:g} minutes", self.mix(self.options.minutes * 60)
        yield from self.outage()
        yield "split of 8 shards", self.mix_during(
            lambda: self.cluster.administer("cluster", "split", "--to", "40", "--yes"))
        self.cluster.check_key_count(self.options.keys)
        yield "peak anonymous memory of a node", {"mib": self.peak_mib}


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build-dir", type=lambda text: str(Path(text).resolve()),
                        default=str(Path(__file__).resolve().parents[2] / "build/release"))
    parser.add_argument("--keys", type=int, default=100_000_000, help="default: 100 million")
    parser.add_argument("--memory", default="4GiB", help="runtime.memory of each node (default: 4GiB)")
    parser.add_argument("--rate", type=int, default=10_000, help="the highest to try (default: 10000)")
    parser.add_argument("--minutes", type=float, default=10, help="of the mix; the outage takes half (default: 10)")
    parser.add_argument("--trial-seconds", type=float, default=15, help="default: 15")
    parser.add_argument("--work-dir", default="/var/tmp", help="on a real disk (/var/tmp)")
    options = parser.parse_args()
    if min(options.keys, options.rate, options.minutes, options.trial_seconds) <= 0:
        parser.error("--keys, --rate, --minutes and --trial-seconds must be positive")
    return options


def main() -> int:
    options = parse_arguments()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        require_real_disk(options.work_dir)
        with ExitStack() as stack:
            folder = Path(stack.enter_context(tempfile.TemporaryDirectory(dir=options.work_dir)))
            cluster = ModelCluster(folder, options.build_dir, options.keys)
            cluster.configure(options.memory)
            stack.callback(cluster.stop)
            run = SmallRun(cluster, options)
            stack.callback(run.has_ended.set)
            threading.Thread(target=run.watch_memory).start()
            for row, figures in run.rows():
                progress(row)
                print(json.dumps({"row": row} | {name: round(value, 1) for name, value in figures.items()}), flush=True)
    except (BenchError, OSError, subprocess.CalledProcessError) as error:
        print(f"small_cluster.py: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
