"""The parts of benchmark.py that measure the servers' CPU time for requests to a large keyspace."""
import argparse
import statistics
import subprocess
import time
from collections.abc import Sequence
from pathlib import Path

import programs

PARTS = ["full-list", "count", "watches", "renewals"]
MAX_CPU_RATIO = 1.5
MAX_MEMORY_RATIO = 2.0
IDLE_CORES = 0.1
MAX_SETTLING_S = 300


def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = parser.add_argument_group(", ".join(PARTS))
    group.add_argument("--objects", type=int, default=1_000_000, help="of 2 kB each")
    group.add_argument("--watches", type=int, default=10_000, help="of one object each")
    group.add_argument("--changes", type=int, default=20_000, help="that the watches have missed; at least one each")
    group.add_argument("--leases", type=int, default=25_000)
    group.add_argument("--memory", type=int, default=1024, metavar="MIB", help="runtime.memory of Grey's nodes")
    group.add_argument("--via", choices=["leader", "follower"], default="leader",
                       help="the client's node; etcd's renewals cost far more through a follower")
    group.add_argument("--systems", nargs="+", choices=["Grey", "etcd"], default=["Grey", "etcd"])


def cpu_seconds(pids: Sequence[int]) -> float:
    """From the clocks of clock_getcpuclockid(3), because /proc counts in steps of 10 ms."""
    return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids)


def peak_mib(pid: int) -> int:
    return int(Path(f"/proc/{pid}/status").read_text(encoding="ascii").split("VmHWM:")[1].split()[0]) >> 10


def settle(pids: Sequence[int]) -> None:
    """Waits for the background work that earlier requests have caused."""
    for _ in range(MAX_SETTLING_S):
        before = cpu_seconds(pids)
        time.sleep(1)
        if cpu_seconds(pids) - before < IDLE_CORES:
            return
    print(f"the servers are still busy after {MAX_SETTLING_S} s, which the next figure includes", flush=True)


def measure(name: str, url: str, pids: Sequence[int], options: argparse.Namespace) -> dict[str, float]:
    """Fills the keyspace. Returns the median CPU seconds of each selected part."""
    program = programs.go_client("scale")

    def client(*arguments: object) -> str:
        return subprocess.check_output([str(program), url, *map(str, arguments)], env={"LANG": "C"}, text=True).strip()

    def run(part: str) -> tuple[float, float]:
        # Each run follows a write, so that none repeats a cached result.
        changes = max(options.changes, options.watches) if part == "watches" else 1
        revision = client("update", options.objects, changes)
        arguments = {"full-list": ("list", options.objects), "count": ("count", options.objects),
                     "watches": ("watch", options.objects, options.watches, revision),
                     "renewals": ("renew", options.leases)}[part]
        settle(pids)
        before, started = cpu_seconds(pids), time.monotonic()
        client(*arguments)
        return cpu_seconds(pids) - before, time.monotonic() - started

    print(f"{name}: storing {options.objects:,} objects", flush=True)
    client("fill", options.objects)
    results = {}
    for part in (part for part in PARTS if part in options.parts):
        if part == "renewals":
            client("grant", options.leases)
        cpu_s, elapsed_s = zip(*(run(part) for _ in range(options.runs)))
        results[part] = statistics.median(cpu_s)
        print(f"{part}, {name}: {results[part]:.3f} s of the servers' CPU ({min(cpu_s):.3f} to {max(cpu_s):.3f}), "
              f"in {statistics.median(elapsed_s):.2f} s; peak memory so far: "
              f"{', '.join(f'{peak_mib(pid):,}' for pid in pids)} MiB", flush=True)
    return results


def meets_goal(what: str, ratio: float, limit: float) -> bool:
    print(f"{what}: {ratio:.2f}, which {'meets' if ratio <= limit else 'MISSES'} the goal of {limit}", flush=True)
    return ratio <= limit
