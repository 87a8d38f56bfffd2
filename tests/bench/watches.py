#!/usr/bin/env python3
"""Measures watches and leases on three-node clusters of Grey and etcd, and their cost for plain puts."""
import argparse
import json
import os
import resource
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Callable
from typing import NamedTuple

import watch_parts
from clusters import BenchError
from compare import DISTURBED_CORES, HERE, comma_list, median, note, number, require_real_disk
from watch_parts import BASELINE, LOAD_PROGRAM, UNWATCHED, Rows, Run

SYSTEMS = ["grey", "etcd"]
MIN_FAN_OUT_RATIO = 2
MAX_IDLE_MIB = 200
MAX_IDLE_PERCENT = 2
MAX_POLL_RATIO = 1.2
MIN_PUT_RATIO = 0.97  # identical builds differ by about this much

Goals = list[tuple[str, bool]]


class Part(NamedTuple):
    measure: Callable[[str, argparse.Namespace], Rows]
    goals: Callable[[Rows], Goals]
    title: str  # formatted with the options
    columns: dict[str, str]  # headings by field; the table shows the range of the first


def latency_goals(rows: Rows) -> Goals:
    if not {"grey", "etcd"} <= set(rows):
        return []
    ratio = median(rows["grey"], "p99_ms") / median(rows["etcd"], "p99_ms")
    return [(f"p99 from write to event is {ratio:.2f} times etcd's (goal: at most 1)", ratio <= 1)]


def fan_out_goals(rows: Rows) -> Goals:
    if not {"grey", "etcd"} <= set(rows):
        return []
    rates = {row: median(runs, "events_per_s") for row, runs in rows.items()}
    ratio = rates.pop("grey") / max(rates.values())
    return [(f"Fan-out is {ratio:.2f} times etcd's better rate (goal: at least {MIN_FAN_OUT_RATIO})",
             ratio >= MIN_FAN_OUT_RATIO)]


def idle_goals(rows: Rows) -> Goals:
    return [(f"The node with {run['watchers']:,} idle watchers uses {run[field]:.1f}{unit} (goal: under {limit})",
             run[field] < limit)
            for run in rows.get("grey", [])
            for field, unit, limit in (("rss_mib", " MiB", MAX_IDLE_MIB),
                                       ("cpu_percent", "% of a core", MAX_IDLE_PERCENT))]


def poll_goals(rows: Rows) -> Goals:
    few, many = watch_parts.POLL_LOOPS
    ratio = median(rows[many], "polls_per_s") / median(rows[few], "polls_per_s")
    return [(f"{many} poll {ratio:.2f} times as often as {few} (goal: at most {MAX_POLL_RATIO})",
             ratio <= MAX_POLL_RATIO)]


def lease_goals(rows: Rows) -> Goals:
    return [(f"{run['keys']:,} of {run['leases']:,} leased keys survive, {run['early']} leases expire early and "
             f"{run['abandoned_expired']} of {run['abandoned']} abandoned ones expire (goal: all, none, all)",
             (run["keys"], run["lost"], run["early"], run["abandoned_expired"])
             == (run["leases"], 0, 0, run["abandoned"]))
            for run in rows.get("grey", [])]


def put_goals(rows: Rows) -> Goals:
    if BASELINE not in rows:
        return []
    ratio = median(rows[UNWATCHED], "puts_per_s") / median(rows[BASELINE], "puts_per_s")
    return [(f"Puts without watchers reach {ratio:.2f} times the baseline's rate (goal: at least {MIN_PUT_RATIO})",
             ratio >= MIN_PUT_RATIO)]


PARTS = {
    "latency": Part(watch_parts.latency, latency_goals, "Write to event on another node, at {rate} writes/s", {
        "p99_ms": "event p99 ms", "p50_ms": "event p50 ms", "put_p99_ms": "put p99 ms", "put_p50_ms": "put p50 ms"}),
    "fan-out": Part(watch_parts.fan_out, fan_out_goals, "{writes:,} writes to {watchers:,} watchers of one prefix", {
        "events_per_s": "events/s", "writes_per_s": "writes/s", "server_cpu_us": "server CPU µs/event",
        "client_cpu_us": "client CPU µs/event", "other_cores": "other cores"}),
    "idle": Part(watch_parts.idle, idle_goals, "{idle_watchers:,} idle watchers on one node", {
        "rss_mib": "RSS MiB", "rss_mib_before": "without watchers", "cpu_percent": "% of a core",
        "cpu_percent_before": "without watchers", "peers_cpu_percent": "other nodes, % of a core",
        "peers_cpu_percent_before": "without watchers"}),
    "polls": Part(watch_parts.polls, poll_goals,
                  f"{watch_parts.POLL_WATCHERS} idle watchers of {watch_parts.POLL_SHARDS} shards on one node", {
                      "polls_per_s": "forwarded polls/s", "cpu_percent": "% of a core",
                      "peers_cpu_percent": "other nodes, % of a core"}),
    "leases": Part(watch_parts.leases, lease_goals, "{leases:,} leases with a TTL of {ttl} s through kill -9", {
        "keys": "keys left", "lost": "leases lost", "early": "expired early", "abandoned_expired": "abandoned, expired",
        "grants_per_s": "grants with put/s", "keep_alives_per_s": "keep-alives/s",
        "longest_gap_s": "longest time between renewals, s", "retries": "retries"}),
    "puts": Part(watch_parts.puts, put_goals, f"Puts from {watch_parts.PUT_CONNECTIONS} connections", {
        "puts_per_s": "puts/s", "p50_ms": "p50 ms", "p99_ms": "p99 ms", "server_cpu_us": "server CPU µs/put",
        "errors": "errors", "other_cores": "other cores"}),
}


def cell(runs: list[Run], field: str, with_range: bool) -> str:
    values = [run[field] for run in runs]
    if field == "errors":
        return f"{sum(values):,}"
    middle = median(runs, field)
    text = f"{middle:,}" if isinstance(middle, int) else number(middle)
    if with_range and len(values) > 1:
        text += f" ({number(min(values))}..{number(max(values))})"
    return text + (" (disturbed)" if field == "other_cores" and middle > DISTURBED_CORES else "")


def goals(results: dict[str, Rows]) -> Goals:
    return [goal for name, rows in results.items() for goal in PARTS[name].goals(rows)]


def print_tables(results: dict[str, Rows], options: argparse.Namespace) -> None:
    print(f"Three nodes each on loopback, one machine with {os.cpu_count()} cores, values of {options.value_size} "
          "bytes; medians (and ranges) of the runs. Grey is used through HTTP, etcd through gRPC.\n")
    for name, rows in results.items():
        part = PARTS[name]
        print(f"{part.title.format(**vars(options))}:\n")
        print("| | " + " | ".join(part.columns.values()) + " |\n" + "|---" * (len(part.columns) + 1) + "|")
        for row, runs in rows.items():
            cells = [cell(runs, field, index == 0) for index, field in enumerate(part.columns)]
            print(f"| {row} | " + " | ".join(cells) + " |")
        print()
    for goal, met in goals(results):
        print(f"{goal}: {'met' if met else 'MISSED'}")


def print_json(results: dict[str, Rows], options: argparse.Namespace) -> None:
    print(json.dumps({"cores": os.cpu_count(), "options": vars(options), "parts": results,
                      "goals": [{"goal": goal, "met": met} for goal, met in goals(results)]}, indent=2))


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build-dir", default=os.path.join(HERE, "../../build/release"))
    parser.add_argument("--baseline", help="a directory with bin/ and lib/ of an earlier build, to compare puts with")
    parser.add_argument("--no-build", action="store_true",
                        help=f"use bin/grey_bench and {LOAD_PROGRAM} of --build-dir as they are")
    parser.add_argument("--parts", type=comma_list, default=list(PARTS), help=f"comma-separated ({','.join(PARTS)})")
    parser.add_argument("--systems", type=comma_list, default=SYSTEMS, help="comma-separated (grey,etcd)")
    parser.add_argument("--work-dir", default="/var/tmp", help="on a real disk (/var/tmp)")
    parser.add_argument("--json", action="store_true", help="print JSON instead of tables")
    sizes = [parser.add_argument(flag, type=kind, default=default, help=f"{text} ({default})")
             for flag, kind, default, text in (
                 ("--runs", int, 3, "latency, fan-out: runs per row"),
                 ("--seconds", float, 2.5, "latency, puts: measured time of a run"),
                 ("--value-size", int, 256, "bytes"),
                 ("--rate", int, 500, "latency: writes per second"),
                 ("--watchers", int, 1000, "fan-out: watchers"),
                 ("--writes", int, 1500, "fan-out: writes per run"),
                 ("--idle-watchers", int, 10000, "idle: watchers"),
                 ("--idle-seconds", float, 10, "idle, polls: measured time"),
                 ("--leases", int, 100000, "leases: how many are kept alive"),
                 ("--ttl", int, 45, "leases: TTL in seconds"),
                 ("--put-rounds", int, 4, "puts: runs per row"),
                 ("--keys", int, 20000, "puts: keys"))]
    options = parser.parse_args()
    for size in sizes:
        if getattr(options, size.dest) <= 0:
            parser.error(f"{size.option_strings[0]} must be positive")
    if not options.systems or not set(options.systems) <= set(SYSTEMS):
        parser.error("--systems takes grey, etcd or both")
    if not options.parts or not set(options.parts) <= set(PARTS):
        parser.error(f"--parts takes any of {', '.join(PARTS)}")
    options.systems = [system for system in SYSTEMS if system in options.systems]
    options.build_dir = os.path.realpath(options.build_dir)
    options.baseline = options.baseline and os.path.realpath(options.baseline)
    for build in (options.build_dir, options.baseline):
        if build and not os.path.exists(os.path.join(build, "bin/greyd")):
            parser.error(f"{build}/bin/greyd does not exist")
    options.warmup, options.profile = 0.5, False  # compare.Bench reads them
    return options


def build_load_generators(options: argparse.Namespace) -> None:
    if "puts" in options.parts:
        subprocess.run(["cmake", "--build", options.build_dir, "--target", "grey_bench"], stdout=sys.stderr, check=True)
    if set(options.parts) <= {"puts", "polls"}:
        return
    if not shutil.which("go"):
        raise BenchError("go is missing (Debian: golang-go golang-etcd-server-dev etcd-server)")
    subprocess.run(["go", "build", "-o", os.path.join(options.build_dir, LOAD_PROGRAM), "."], check=True,
                   cwd=os.path.join(HERE, "watch_load"),
                   env={**os.environ, "GO111MODULE": "off", "GOPATH": "/usr/share/gocode",
                        "GOCACHE": os.path.join(options.build_dir, "bench/gocache")})


def run_parts(options: argparse.Namespace) -> None:
    require_real_disk(options.work_dir)
    if not options.no_build:
        build_load_generators(options)
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))  # a connection per watcher
    results: dict[str, Rows] = {}
    directory = tempfile.mkdtemp(prefix="grey-watches-", dir=options.work_dir)
    try:
        for name in options.parts:
            note(PARTS[name].title.format(**vars(options)))
            results[name] = PARTS[name].measure(directory, options)
    finally:
        shutil.rmtree(directory, ignore_errors=True)
        if results:
            (print_json if options.json else print_tables)(results, options)


def main() -> int:
    options = parse_arguments()
    for signal_number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(signal_number, lambda received, _: sys.exit(128 + received))  # stops the servers on the way out
    try:
        run_parts(options)
    except (BenchError, OSError, subprocess.CalledProcessError) as error:
        note(f"watches: {error}")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
