#!/usr/bin/env python3
"""Measures the CPU time of three nodes per get and put, with and without encryption at rest.

The clusters get the same requests simultaneously, because a machine's speed drifts by more than encryption costs.
The figures include flushes and compactions. In "memory", the data fits in the block cache.
In "disk", that cache is small, and the tables are continually dropped from the page cache.
"""
import argparse
import json
import os
import signal
import sys
import tempfile
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from clusters import NODES, BenchError
from scale_cluster import Figures, ScaleCluster, progress

PHASES = ("memory", "disk")
EVICTION_INTERVAL_S = 0.05


def configure(cluster: ScaleCluster, encrypted: bool, small_cache: str | None = None) -> None:
    options = {"rocksdb": {"block_cache": small_cache}, "kv": {"hot_records": "0B"}} if small_cache else {}
    security = ""
    if encrypted:
        key_file = Path(cluster.folder, "master.key")
        if not key_file.exists():
            key_file.touch(0o600)
            key_file.write_text(os.urandom(32).hex())
        options["file"] = {"path": str(key_file)}
        security = "security: {encryption: {key_provider: file}}\n"
    cluster.configure("1GiB")
    for node in NODES:
        file = Path(cluster.config_file(node))
        file.write_text(file.read_text().replace("plugins:\n", f"plugins:\n  options: {json.dumps(options)}\n")
                        + security)


@contextmanager
def evicting(directory: Path) -> Iterator[None]:
    """Keeps the tables below `directory` out of the page cache."""
    done = threading.Event()

    def evict() -> None:
        while not done.wait(EVICTION_INTERVAL_S):
            for table in directory.glob("*/grey/data-*/rocksdb/*.sst"):
                with suppress(FileNotFoundError), table.open("rb") as file:
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    thread = threading.Thread(target=evict)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()


def cost_per_request(cluster: ScaleCluster, operation: str, requests: int) -> Figures:
    before = cluster.usage()
    # All requests are due within a second, so the client sends exactly these, as fast as it can.
    result = cluster.bench(operation, "--rate", requests, "--seconds", 1, "--timeout", 3600, "--seed", 1)
    if result["errors"]:
        raise BenchError(f"{result['errors']} requests failed")
    cluster.wait_idle()
    return {name: (value - before[name]) / requests for name, value in cluster.usage().items()}


def compare(clusters: dict[str, ScaleCluster], operation: str, phase: str, requests: int) -> None:
    with ThreadPoolExecutor(len(clusters)) as pool:
        runs = {name: pool.submit(cost_per_request, cluster, operation, requests) for name, cluster in clusters.items()}
    for name, run in runs.items():
        cost, change = run.result(), ""
        reference = {"on": "off", "off": "baseline"}.get(name, "")
        if reference in runs:
            change = f" ({cost['cpu_s'] / runs[reference].result()['cpu_s'] - 1:+.1%} against {reference})"
        print(f"{operation}, {phase}, {name}: {cost['cpu_s'] * 1e6:.1f} us of CPU{change}, "
              f"{cost['disk_read_bytes'] / 1000:.2f} kB from disk per request", flush=True)


def measure(options: argparse.Namespace, directory: Path) -> None:
    builds = {"baseline": options.baseline} if options.baseline else {}
    builds.update(off=options.build_dir, on=options.build_dir)
    with ExitStack() as stack:
        clusters = {}
        for slot, (name, build) in enumerate(builds.items()):
            progress(f"loading: {name}")
            clusters[name] = cluster = ScaleCluster(directory / name, build, "rocksdb", options.keys, slot=slot)
            cluster.grey_bench = os.path.join(options.build_dir, "bin", "grey_bench")
            stack.callback(cluster.stop)
            configure(cluster, name == "on")
            cluster.start()
            cluster.bench("load", "--connections", 48, "--pipeline", 8)
        if clusters["on"].call("/v1/encryption")["state"] != "encrypted":
            raise BenchError("the cluster does not report that it is encrypted")
        for phase in options.phases or PHASES:
            progress(phase)
            for name, cluster in clusters.items():
                configure(cluster, name == "on", options.small_cache if phase == "disk" else None)
                cluster.restart()  # also flushes the memtables
                cluster.wait_healthy()
                cluster.wait_idle()
                cluster.bench("get", "--seconds", 2)  # fills the block cache
            with ExitStack() as phase_stack:
                if phase == "disk":
                    phase_stack.enter_context(evicting(directory))
                for operation in ("get", "put"):
                    compare(clusters, operation, phase, options.requests)


def absolute(path: str) -> str:
    return os.path.abspath(path)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("phases", nargs="*", metavar="PHASE", help="memory, disk (default: both)")
    parser.add_argument("--data", type=absolute, default="/var/tmp", help="on a real disk (default: /var/tmp)")
    parser.add_argument("--keys", type=int, default=500_000, help="with 64-byte values (default: 500000)")
    parser.add_argument("--small-cache", default="4MiB", help="block_cache in the disk phase (default: 4MiB)")
    parser.add_argument("--requests", type=int, default=200_000, help="for each figure (default: 200000)")
    parser.add_argument("--build-dir", type=absolute,
                        default=str(Path(__file__).resolve().parents[2] / "build/release"))
    parser.add_argument("--baseline", type=absolute, metavar="BUILD_DIR",
                        help="another build to compare with, without encryption; disk needs 0.4.0 or later")
    options = parser.parse_args()
    if unknown := set(options.phases) - set(PHASES):
        parser.error(f"unknown phase {unknown.pop()}; choose from {', '.join(PHASES)}")
    if min(options.keys, options.requests) <= 0:
        parser.error("--keys and --requests must be positive")
    for build, program in ((options.build_dir, "grey_bench"), (options.baseline, "greyd")):
        if build and not Path(build, "bin", program).exists():
            parser.error(f"no bin/{program} in {build}")
    return options


def main() -> int:
    options = parse_arguments()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        with tempfile.TemporaryDirectory(prefix="grey-encryption-", dir=options.data) as directory:
            measure(options, Path(directory))
    except (BenchError, OSError) as error:
        print(f"encryption.py: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
