#!/usr/bin/env python3
"""Measures greyctl backup on three local nodes, with a repository in a directory.

For each --keys: time and peak memory of a single backup, of an agent's base, of fetch and of verify.
Then the put rate with and without continuous backup, in alternating runs.
"""
import argparse
import json
import os
import shutil
import statistics
import subprocess
import time
from pathlib import Path

from backup_fixture import Agent, isolated_environment
from harness import Cluster, Settings, add_arguments, set_up, wait_until

LIMIT_S = 6 * 3600


def peak_mib(pid: int) -> float:
    """Unlike rusage, this excludes the Python process that was forked. 0 once the process has ended."""
    lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    return sum(int(line.split()[1]) for line in lines if line.startswith("VmHWM:")) / 1024


class Benchmark:
    def __init__(self, cluster: Cluster, options: argparse.Namespace) -> None:
        self.options = options
        self.directory = Path(cluster.directory)
        self.repository = str(self.directory / "repository")
        self.environment = isolated_environment(self.directory)
        self.environment["GREY_ENDPOINTS"] = ",".join(f"http://127.0.0.1:{node.api_port}" for node in cluster.nodes)

    def greyctl(self, *arguments: str) -> str:
        return subprocess.run([Settings.greyctl(), *arguments], env=self.environment, stdout=subprocess.PIPE,
                              text=True, check=True).stdout

    def load(self, numbers: range) -> None:
        with subprocess.Popen([Settings.greyctl(), "kv", "import", "-"], env=self.environment, text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as process:
            assert process.stdin
            for number in numbers:
                value = os.urandom(self.options.size // 2).hex()
                process.stdin.write(f'{{"key":"app/{number:012d}","value":"{value}"}}\n')
        assert process.returncode == 0

    def measure(self, keys: int, label: str, *arguments: str) -> None:
        begin, peak = time.monotonic(), 0.0
        with subprocess.Popen([Settings.greyctl(), "backup", *arguments], env=self.environment,
                              stdout=subprocess.DEVNULL) as process:
            while process.poll() is None:
                peak = max(peak, peak_mib(process.pid))
                time.sleep(0.01)
        assert process.returncode == 0
        print(f"| {keys:,} | {label} | {time.monotonic() - begin:.1f} | {peak:.0f} |", flush=True)

    def start_agent(self) -> Agent:
        agent = Agent(["--to", self.repository, "--continuous", "--interval", self.options.interval],
                      self.environment, self.directory / "agent.log")
        wait_until(lambda: agent.events("backup") or agent.process.poll() is not None, LIMIT_S, agent.output)
        assert agent.process.poll() is None, agent.output()
        return agent

    def retire(self, agent: Agent) -> None:
        assert agent.stop() == 0 and not agent.events("chain_ended"), agent.output()
        self.greyctl("backup", "run", "--to", self.repository, "--retire")
        shutil.rmtree(self.repository)

    def measure_size(self, keys: int) -> None:
        fetch = ("fetch", "--from", self.repository, "--output", str(self.directory / "fetched.snap"))
        self.measure(keys, "single backup", "run", "--to", self.repository)
        self.measure(keys, "fetch of it", *fetch)
        shutil.rmtree(self.repository)
        begin = time.monotonic()
        agent = self.start_agent()
        seconds = time.monotonic() - begin
        self.load(range(0, keys, 4))
        loaded_ms = time.time() * 1000
        self.load(range(1))
        wait_until(lambda: any(each["taken_at_ms"] > loaded_ms for each in agent.events("point")), LIMIT_S,
                   agent.output)
        print(f"| {keys:,} | agent: base (memory includes increments) | {seconds:.1f} | "
              f"{peak_mib(agent.process.pid):.0f} |", flush=True)
        self.measure(keys, "fetch after a quarter of the keys changed", *fetch)
        self.measure(keys, "verify", "verify", "--from", self.repository)
        self.retire(agent)

    def put_rate(self) -> float:
        output = self.greyctl("bench", "put", "--duration", self.options.duration, "-o", "json")
        return float(json.loads(output)["results"][0]["ops_per_s"])

    def compare_puts(self) -> None:
        rates: dict[bool, list[float]] = {False: [], True: []}
        for number in range(2 * self.options.rounds):
            continuous = number % 4 in (1, 2)
            agent = self.start_agent() if continuous else None
            rates[continuous].append(self.put_rate())
            if agent:
                self.retire(agent)
        without, with_backup = (statistics.median(rates[each]) for each in (False, True))
        print(f"Puts per second without continuous backup: {rates[False]}, with it: {rates[True]}")
        print(f"The medians differ by {100 * (with_backup / without - 1):+.1f}%\n", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    add_arguments(parser)
    parser.add_argument("--keys", type=int, nargs="+", default=[1_000_000, 10_000_000])
    parser.add_argument("--size", type=int, default=100, help="bytes per value")
    parser.add_argument("--rounds", type=int, default=3, help="pairs of put runs; 0 skips them")
    parser.add_argument("--duration", default="30s", help="of a put run")
    parser.add_argument("--interval", default="10s", help="between restore points")
    options = parser.parse_args()
    set_up(options, LIMIT_S)
    cluster = Cluster().start()
    try:
        cluster.wait_healthy()
        benchmark = Benchmark(cluster, options)
        if options.rounds:
            benchmark.compare_puts()
        print("| Keys | Step | Seconds | Peak MiB |\n|---|---|---|---|")
        sizes = sorted(options.keys)
        for loaded, keys in zip([0, *sizes], sizes):
            benchmark.load(range(loaded, keys))
            benchmark.measure_size(keys)
    finally:
        cluster.close(keep=options.keep)


if __name__ == "__main__":
    main()
