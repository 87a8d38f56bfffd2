#!/usr/bin/env python3
"""Measures scripts and pipelines on Grey's Redis port beside Redis, with redis-benchmark as the load."""
import argparse
import contextlib
import csv
import json
import os
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from clusters import NODES, BenchError, Cluster, GreyCluster, RedisCluster, _require_free_port
from compare import HERE, comma_list, note, number, require_real_disk

RATE_LIMITER = """\
local count = redis.call('INCR', KEYS[1])
if count == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end
return {count, redis.call('PTTL', KEYS[1])}"""
WINDOW_MS = 3_600_000  # longer than any run, so that the count never restarts
HOT_KEY = "hot"
SYSTEMS = ["strict", "per_key", "redis"]
MIN_SCRIPT_RATIO = 0.25
COMMAND_LIMIT_S = 120


class Load(NamedTuple):
    operation: str
    clients: int
    pipeline: int = 1

    def label(self) -> str:
        clients = "1 client" if self.clients == 1 else f"{self.clients} clients"
        return f"{self.operation}, {clients}, " + ("one key" if self in HOT_LOADS else f"pipeline {self.pipeline}")


INCR, SCRIPT = HOT_LOADS = (Load("INCR", 50), Load("script", 50))
PIPELINE_LOADS = tuple(Load(operation, clients, pipeline)
                       for operation in ("SET", "GET") for clients in (1, 50) for pipeline in (1, 16))
GROUPS = {"scripts": HOT_LOADS, "pipelines": PIPELINE_LOADS}


class Run(NamedTuple):
    requests: int
    seconds: float
    p50_ms: float
    p99_ms: float


class Row(NamedTuple):
    """Medians over the rounds."""
    ops_per_s: float
    p50_ms: float
    p99_ms: float
    rounds_ops_per_s: list[float]


Results = dict[tuple[Load, str], Row]


class GreyRedisPort(GreyCluster):
    """Each pipeline order has its own ports, so that both clusters can run side by side."""

    def __init__(self, directory: str, build_dir: str, order: str) -> None:
        self.name = order
        self.client_base = GreyCluster.client_base + 10 * SYSTEMS.index(order)
        super().__init__(directory, build_dir)
        for node, address in zip(NODES, self.endpoints()):
            _require_free_port(int(address.split(":")[1]))
            options = {"resp": {"address": address, "pipeline_order": order}}
            with open(self._config(node), "a", encoding="utf-8") as file:  # the last section is "plugins"
                file.write(f"  api: [http, resp]\n  options: {json.dumps(options)}\n")

    def endpoints(self) -> list[str]:
        return [f"127.0.0.1:{self.client_base - 1700 + node}" for node in NODES]


def run_tool(tool: str, endpoint: str, *arguments: object, stdin: str = "") -> str:
    """Both tools exit with a failure after an error reply."""
    host, port = endpoint.split(":")
    done = subprocess.run([tool, "-h", host, "-p", port, *map(str, arguments)], input=stdin, capture_output=True,
                          text=True, timeout=COMMAND_LIMIT_S, check=False)
    if done.returncode != 0:
        raise BenchError(f"{tool} failed on {endpoint}: {(done.stdout + done.stderr)[-500:].strip()}")
    return done.stdout.strip()


def redis_cli(cluster: Cluster, *arguments: object, stdin: str = "") -> str:
    return run_tool("redis-cli", cluster.endpoints()[0], "-e", *arguments, stdin=stdin)


def load_keys(cluster: Cluster, options: argparse.Namespace) -> None:
    value = "x" * options.value_size
    redis_cli(cluster, "--pipe", stdin="".join(
        f"*3\r\n$3\r\nSET\r\n$16\r\nkey:{index:012}\r\n${len(value)}\r\n{value}\r\n" for index in range(options.keys)))


class Measurement:
    """One load on one system, from one redis-benchmark per node.

    redis-benchmark runs for a number of requests, not for a time. Each process's number follows its rate in the
    previous run, so that all of them finish at about the same time."""

    def __init__(self, cluster: Cluster, load: Load, options: argparse.Namespace) -> None:
        self.cluster, self.load, self.options = cluster, load, options
        processes = min(load.clients, len(NODES))
        self.clients = [len(range(index, load.clients, processes)) for index in range(processes)]
        self.rates = [0.0] * processes
        self.runs: list[Run] = []

    def warm_up(self) -> None:
        for fraction in (0, 0.1, 0.3):
            self._run(fraction * self.options.seconds)

    def measure(self) -> None:
        self.runs.append(self._run(self.options.seconds))

    def row(self) -> Row:
        rates = [run.requests / run.seconds for run in self.runs]
        return Row(statistics.median(rates), statistics.median(run.p50_ms for run in self.runs),
                   statistics.median(run.p99_ms for run in self.runs), rates)

    def _run(self, seconds: float) -> Run:
        """The latencies are those of the slowest process."""
        command = self._prepare()
        with ThreadPoolExecutor(len(self.clients)) as pool:
            parts = list(pool.map(lambda index: self._run_process(index, seconds, command), range(len(self.clients))))
        self.rates = [part.requests / part.seconds for part in parts]
        run = Run(sum(part.requests for part in parts), max(part.seconds for part in parts),
                  max(part.p50_ms for part in parts), max(part.p99_ms for part in parts))
        if self.load in HOT_LOADS and (count := redis_cli(self.cluster, "GET", HOT_KEY)) != str(run.requests):
            raise BenchError(f"{self.cluster.name}: {self.load.label()}: counted {count} of {run.requests} requests")
        return run

    def _prepare(self) -> list[object]:
        """Resets the counter, and returns redis-benchmark's arguments for the operation."""
        if self.load not in HOT_LOADS:
            return ["-t", self.load.operation, "-r", self.options.keys, "-d", self.options.value_size]
        redis_cli(self.cluster, "DEL", HOT_KEY)
        if self.load == INCR:
            return ["INCR", HOT_KEY]
        return ["EVALSHA", redis_cli(self.cluster, "SCRIPT", "LOAD", RATE_LIMITER), 1, HOT_KEY, WINDOW_MS]

    def _run_process(self, index: int, seconds: float, command: list[object]) -> Run:
        in_flight = self.clients[index] * self.load.pipeline
        requests = in_flight * max(2, round(self.rates[index] * seconds / in_flight))
        endpoints = self.cluster.endpoints()
        output = run_tool("redis-benchmark", endpoints[index % len(endpoints)], "--csv", "-n", requests,
                          "-c", self.clients[index], "-P", self.load.pipeline, *command)
        report, = csv.DictReader(line for line in output.splitlines() if line.startswith('"'))
        elapsed = max(requests / float(report["rps"]), 0.001)  # its clock counts milliseconds
        return Run(requests, elapsed, float(report["p50_latency_ms"]), float(report["p99_latency_ms"]))


def measure(clusters: list[Cluster], options: argparse.Namespace) -> Results:
    # Without a pipeline the orders do not differ, so the hot key is measured on one of them.
    duplicate = "per_key" if "strict" in options.systems else None
    measurements = [Measurement(cluster, load, options) for group in options.loads for load in GROUPS[group]
                    for cluster in clusters if not (load in HOT_LOADS and cluster.name == duplicate)]
    note("warming up")
    for measurement in measurements:
        measurement.warm_up()
    for index in range(options.runs):
        note(f"round {index + 1} of {options.runs}")
        for measurement in reversed(measurements) if index % 2 else measurements:
            measurement.measure()
    return {(each.load, each.cluster.name): each.row() for each in measurements}


def goals(results: Results) -> list[tuple[str, bool]]:
    """Each goal that the measured rows allow checking, and whether Grey meets it."""
    rates = {load: row.ops_per_s for (load, system), row in results.items() if system == "strict"}
    checked = []
    if SCRIPT in rates:
        ratio = rates[SCRIPT] / rates[INCR]
        checked.append((f"The script reaches {ratio:.2f} times INCR's rate (goal: at least {MIN_SCRIPT_RATIO})",
                        ratio >= MIN_SCRIPT_RATIO))
    for load in rates:
        if load.pipeline > 1 and load.operation == "GET":
            ratio = rates[load] / rates[load._replace(pipeline=1)]
            checked.append((f"{load.label()} in strict order reaches {ratio:.2f} times the rate without a pipeline "
                            "(goal: above 1)", ratio > 1))
    return checked


def print_table(results: Results, options: argparse.Namespace) -> None:
    print(f"Three nodes each on loopback, one machine with {os.cpu_count()} cores, values of {options.value_size} "
          f"bytes, {options.keys:,} keys; medians of {options.runs} runs of about {options.seconds:g} s.\n")
    print("| load | system | ops/s | min..max | p50 / p99 ms |")
    print("|---" * 5 + "|")
    for (load, system), row in results.items():
        print(f"| {load.label()} | {system if system == 'redis' else f'grey, {system}'} | {number(row.ops_per_s)} "
              f"| {number(min(row.rounds_ops_per_s))}..{number(max(row.rounds_ops_per_s))} "
              f"| {number(row.p50_ms)} / {number(row.p99_ms)} |")
    print("\nNo command failed." + (" Every count was exact." if "scripts" in options.loads else ""))
    for goal, met in goals(results):
        print(f"{goal}: {'met' if met else 'MISSED'}")


def print_json(results: Results, options: argparse.Namespace) -> None:
    print(json.dumps({
        "cores": os.cpu_count(), "keys": options.keys, "value_size": options.value_size, "seconds": options.seconds,
        "rows": [{"system": system, **load._asdict(), **row._asdict()} for (load, system), row in results.items()],
        "goals": [{"goal": goal, "met": met} for goal, met in goals(results)]}, indent=2))


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build-dir", default=os.path.join(HERE, "../../build/release"))
    parser.add_argument("--systems", type=comma_list, default=SYSTEMS,
                        help="comma-separated: Grey's pipeline orders, and Redis (strict,per_key,redis)")
    parser.add_argument("--loads", type=comma_list, default=list(GROUPS), help="comma-separated (scripts,pipelines)")
    parser.add_argument("--seconds", type=float, default=1, help="approximate time of a run (1)")
    parser.add_argument("--runs", type=int, default=3, help="runs per table row (3)")
    parser.add_argument("--keys", type=int, default=100000)
    parser.add_argument("--value-size", type=int, default=256)
    parser.add_argument("--work-dir", default="/var/tmp", help="on a real disk (/var/tmp)")
    parser.add_argument("--json", action="store_true", help="print JSON instead of a table")
    options = parser.parse_args()
    for flag, chosen, known in (("--systems", options.systems, SYSTEMS), ("--loads", options.loads, list(GROUPS))):
        if not chosen or not set(chosen) <= set(known):
            parser.error(f"{flag} takes one or more of {', '.join(known)}")
    if min(options.runs, options.keys, options.value_size) < 1 or not 0 < options.seconds <= COMMAND_LIMIT_S / 4:
        parser.error("--runs, --keys, --value-size or --seconds is out of range")
    options.build_dir = os.path.realpath(options.build_dir)
    return options


def compare_systems(options: argparse.Namespace) -> Results:
    require_real_disk(options.work_dir)
    with contextlib.ExitStack() as cleanup:
        directory = tempfile.mkdtemp(prefix="grey-redis-port-", dir=options.work_dir)
        cleanup.callback(shutil.rmtree, directory, ignore_errors=True)
        clusters: list[Cluster] = [
            RedisCluster(directory) if name == "redis" else GreyRedisPort(directory, options.build_dir, name)
            for name in SYSTEMS if name in options.systems]
        for cluster in clusters:
            note(f"{cluster.name}: starting three nodes")
            cleanup.callback(cluster.stop)
            cluster.start()
            if "pipelines" in options.loads:
                load_keys(cluster, options)
        results = measure(clusters, options)
    return results


def main() -> int:
    options = parse_arguments()
    for signal_number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(signal_number, lambda received, _: sys.exit(128 + received))  # stops the servers on the way out
    try:
        results = compare_systems(options)
    except (BenchError, OSError, subprocess.TimeoutExpired) as error:
        note(f"redis_port: {error}")
        return 1
    (print_json if options.json else print_table)(results, options)
    return 0


if __name__ == "__main__":
    sys.exit(main())
