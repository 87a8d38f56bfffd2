#!/usr/bin/env python3
"""Offers a three-node cluster three times its peak rate, and measures throughput, recovery and a side client."""
import argparse
import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import Any

from clusters import BenchError, GreyCluster
from compare import HERE, comma_list, note, require_real_disk

OPERATIONS = ["get", "put", "list", "txn"]
PEAK_SHAPES = ((64, 1), (256, 1), (256, 16))  # connections, pipeline
OVERLOAD = 3
WARMUP_S = 1
CLIENT_TIMEOUT_S = 15  # longer than the node's, so that the node decides what fails
SIDE_RATE = 100
RECOVERY_LOAD = 0.5  # of the peak rate
RECOVERY_WINDOW_S = 0.5
RECOVERY_LIMIT_S = 20

MIN_SHARE = 0.8
MAX_RECOVERY_S = 2
MAX_P99_MS = 100

Report = dict[str, Any]


class Loads:
    """Runs grey_bench against all nodes."""

    def __init__(self, cluster: GreyCluster, options: argparse.Namespace) -> None:
        self._cluster = cluster
        self._command = [options.grey_bench, "--endpoints", ",".join(cluster.endpoints()), "--json",
                         f"--keys={options.keys}", f"--timeout={CLIENT_TIMEOUT_S}"]

    @contextlib.contextmanager
    def start(self, operation: str, *flags: str, **values: float) -> Iterator[Report]:
        """Leaving the block waits for the load to end, and fills in the report."""
        command = [*self._command, "--op", operation, *flags, *(f"--{name}={value}" for name, value in values.items())]
        report: Report = {}
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
            try:
                yield report
                output, errors = process.communicate()
            finally:
                process.kill()
        self._cluster.check_alive()
        if not output:
            raise BenchError(f"status {process.returncode}: {' '.join(command)}\n{errors}")
        report.update(json.loads(output))

    def run(self, operation: str, **values: float) -> Report:
        with self.start(operation, **values) as report:
            return report


def find_peak(loads: Loads, operation: str, seconds: float) -> Report:
    runs = [loads.run(operation, connections=connections, pipeline=pipeline, seconds=seconds, warmup=WARMUP_S)
            for connections, pipeline in PEAK_SHAPES]
    peak = max(runs, key=lambda run: run["ops_per_s"])
    if not peak["ops"]:
        raise BenchError(f"no {operation} succeeded: {peak['errors_by_kind']}")
    return peak


def normal_window(loads: Loads, peak: Report) -> Report:
    return loads.run(peak["op"], rate=RECOVERY_LOAD * peak["ops_per_s"], connections=peak["connections"],
                     pipeline=peak["pipeline"], seconds=RECOVERY_WINDOW_S, warmup=0)


def time_to_recover(loads: Loads, peak: Report, before: Report, flood_end: float) -> float | None:
    """Seconds until the start of the first window in which a normal load is served as it was `before`."""
    time.sleep(max(0, flood_end - time.monotonic()))
    while (elapsed := time.monotonic() - flood_end) < RECOVERY_LIMIT_S:
        window = normal_window(loads, peak)
        if window["ops"] and not window["errors"] and window["p99_us"] < max(1000 * MAX_P99_MS, 2 * before["p99_us"]):
            return elapsed
    return None


def measure(loads: Loads, operation: str, options: argparse.Namespace) -> Report:
    peak = find_peak(loads, operation, options.peak_seconds)
    note(f"{operation}: peak {peak['ops_per_s']:,.0f}/s; offering {OVERLOAD} times that")
    before = sorted((normal_window(loads, peak) for _ in range(3)), key=lambda window: window["p99_us"])[1]
    with (loads.start(operation, "--no-drain", rate=OVERLOAD * peak["ops_per_s"], connections=options.connections,
                      pipeline=options.pipeline, seconds=options.seconds, warmup=WARMUP_S) as flood,
          loads.start("mixed", rate=SIDE_RATE, connections=30, seconds=options.seconds, warmup=WARMUP_S) as side):
        recovery_s = time_to_recover(loads, peak, before, time.monotonic() + WARMUP_S + options.seconds)
    share = flood["ops_per_s"] / peak["ops_per_s"]
    goals = {"share": share >= MIN_SHARE, "recovery": recovery_s is not None and recovery_s <= MAX_RECOVERY_S,
             "side errors": side["errors"] == 0, "side p99": side["p99_us"] < 1000 * MAX_P99_MS}
    return {"share": share, "recovery_s": recovery_s, "missed": [goal for goal, met in goals.items() if not met],
            "peak": peak, "before": before, "flood": flood, "side": side}


def print_table(results: dict[str, Report]) -> None:
    print(f"| load | peak/s | completed/s | share (goal {MIN_SHARE:.0%}) | flood's errors "
          f"| recovery s (goal {MAX_RECOVERY_S}) | side errors (goal 0) | side p99 ms (goal {MAX_P99_MS}) | missed |")
    print("|---" * 9 + "|")
    for operation, result in results.items():
        flood, side, recovery_s = result["flood"], result["side"], result["recovery_s"]
        cells = [operation, f"{result['peak']['ops_per_s']:,.0f}", f"{flood['ops_per_s']:,.0f}",
                 f"{result['share']:.0%}",
                 ", ".join(f"{count:,} {kind}" for kind, count in flood["errors_by_kind"].items()),
                 f"over {RECOVERY_LIMIT_S}" if recovery_s is None else f"{recovery_s:.1f}", str(side["errors"]),
                 f"{side['p99_us'] / 1000:.1f}", ", ".join(result["missed"])]
        print("| " + " | ".join(cells) + " |")


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build-dir", default=os.path.join(HERE, "../../build/release"))
    parser.add_argument("--grey-bench", help="the load generator (bin/grey_bench of --build-dir)")
    parser.add_argument("--loads", type=comma_list, default=OPERATIONS, help="comma-separated (get,put,list,txn)")
    parser.add_argument("--seconds", type=float, default=20, help="measured time of a flood (20)")
    parser.add_argument("--peak-seconds", type=float, default=4, help="measured time of each closed-loop run (4)")
    parser.add_argument("--connections", type=int, default=512, help="of a flood (512)")
    parser.add_argument("--pipeline", type=int, default=32, help="requests in flight on each of them (32)")
    parser.add_argument("--keys", type=int, default=100000)
    parser.add_argument("--work-dir", default="/var/tmp", help="on a real disk (/var/tmp)")
    parser.add_argument("--json", metavar="FILE", help="also write all figures to this file")
    options = parser.parse_args()
    if not options.loads or not set(options.loads) <= set(OPERATIONS):
        parser.error(f"--loads takes any of {','.join(OPERATIONS)}")
    options.build_dir = os.path.realpath(options.build_dir)
    options.grey_bench = options.grey_bench or os.path.join(options.build_dir, "bin/grey_bench")
    return options


def run(options: argparse.Namespace) -> None:
    require_real_disk(options.work_dir)
    results: dict[str, Report] = {}
    for operation in options.loads:
        # A new cluster for each load, so that none pays for the compactions of another.
        directory = tempfile.mkdtemp(prefix="grey-overload-", dir=options.work_dir)
        cluster = GreyCluster(directory, options.build_dir)
        try:
            cluster.start()
            loads = Loads(cluster, options)
            if loads.run("load", connections=256)["ops_total"] < options.keys:
                raise BenchError("cannot load the keys")
            results[operation] = measure(loads, operation, options)
        finally:
            cluster.stop()
            shutil.rmtree(directory, ignore_errors=True)
    print_table(results)
    if options.json:
        with open(options.json, "w", encoding="utf-8") as file:
            json.dump(results, file, indent=1)


def main() -> int:
    options = parse_arguments()
    for signal_number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(signal_number, lambda received, _: sys.exit(128 + received))  # stops the servers on the way out
    try:
        run(options)
    except (BenchError, OSError) as error:
        note(f"overload: {error}")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
