#!/usr/bin/env python3
"""Runs a steady mixed load with frequent backups, and checks that memory, disk use and descriptors level off.

It fails if a 90th percentile in the last third of the run exceeds that of the middle third by more than 10%.
Peaks are not comparable: a rare sample falls into a compaction, which briefly stores the data twice.
"""
import argparse
import contextlib
import os
import pathlib
import random
import statistics
import sys
import time

from mixed_load import MixedLoad, mixed_cluster
from bank_fixture import PATIENCE_S
from harness import Node, add_arguments, set_up

BULK_KEYS = 500
BULK_VALUE_BYTES = 32 << 10
BACKUP_EVERY_S = 15
TOLERANCE = 1.1
RESOURCES = ("anonymous memory (MiB)", "disk (MiB)", "descriptors")


def usage_of(node: Node) -> list[float]:
    """In the order of RESOURCES."""
    process = pathlib.Path(f"/proc/{node.process.pid}")
    memory_kib = int((process / "status").read_text().split("RssAnon:")[1].split()[0])
    blocks = 0
    for path in pathlib.Path(node.data_dir).rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            blocks += path.stat().st_blocks
    return [memory_kib / 1024, blocks / 2048, len(os.listdir(process / "fd"))]


def peaks_of(samples: list[list[float]]) -> list[float]:
    return [max(column) for column in zip(*samples)]


def levels_of(samples: list[list[float]]) -> list[float]:
    """The 90th percentile of each resource."""
    return [statistics.quantiles(column, n=10, method="inclusive")[-1] for column in zip(*samples)]


def sample_under_load(load: MixedLoad, minutes: float) -> list[list[float]]:
    def overwrite(tag: str) -> None:
        for _ in range(10):
            load.call("PUT", f"/v1/kv/bulk/{random.randrange(BULK_KEYS)}", os.urandom(BULK_VALUE_BYTES))

    load.clients.append(overwrite)
    backup = pathlib.Path(load.cluster.directory, "backup")
    samples: list[list[float]] = []
    started = time.monotonic()
    with load.running():
        while (elapsed := (time.monotonic() - started) / 60) < minutes:
            next_backup = time.monotonic() + BACKUP_EVERY_S
            random.choice(load.nodes).greyctl(load.cluster.admin, "snapshot", "create", "--output", str(backup),
                                              "--timeout", "60s")
            backup.unlink()
            load.await_progress()
            samples.append(peaks_of([usage_of(node) for node in load.nodes]))
            print(f"{elapsed:5.1f} min:", *(f"{name} {value:.0f};" for name, value in zip(RESOURCES, samples[-1])),
                  flush=True)
            time.sleep(max(0, next_backup - time.monotonic()))
    return samples


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    add_arguments(parser)
    parser.add_argument("--engine", choices=("rocksdb", "lmdb"), required=True)
    parser.add_argument("--minutes", type=int, default=50, help="default: 50")
    arguments = parser.parse_args()
    if arguments.minutes < 3:
        parser.error("--minutes must be at least 3")
    set_up(arguments, 60 * arguments.minutes + 600)
    cluster = mixed_cluster(arguments.engine)
    failed = True
    try:
        cluster.start().wait_healthy(PATIENCE_S)
        samples = sample_under_load(MixedLoad(cluster, pause_s=1), arguments.minutes)
        third = len(samples) // 3
        levels = list(zip(RESOURCES, levels_of(samples[third:-third]), levels_of(samples[-third:])))
        for name, middle, last in levels:
            print(f"90th percentile of {name}: {middle:.0f} in the middle third, {last:.0f} in the last")
        failed = any(last > middle * TOLERANCE for _, middle, last in levels)
    finally:
        cluster.close(keep=failed or arguments.keep)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
