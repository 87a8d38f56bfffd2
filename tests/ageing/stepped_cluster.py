"""A cluster with all three APIs whose clocks a test can advance, and what its nodes consume."""
import contextlib
import os
import sys
import time
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "etcd"))

from etcd_fixture import PATIENCE_S, EtcdCluster, Settings, harness  # noqa: E402
from access_fixture import AccessNode  # noqa: E402

__all__ = ["PATIENCE_S", "AccessNode", "Settings", "harness"]
MIB = 1 << 20


class SteppedMachines(harness.Loopback):
    """Starts each node with stepped_clock.cc."""

    step_file = Path()

    def command(self, index: int, command: list[str]) -> list[str]:
        return ["env", f"LD_LIBRARY_PATH={Settings.build_dir}/tests/ageing", "LD_PRELOAD=libstepped_clock.so",
                f"GREY_CLOCK_STEP_FILE={self.step_file}", *command]


class SteppedCluster(EtcdCluster):
    """`memory`: runtime.memory, or None for the default."""

    def __init__(self, count: int, shards: int, memory: str | None = None, **named: Any) -> None:
        super().__init__(count, shards, network=SteppedMachines(), **named)
        self.ahead_s = 0
        self.network.step_file = Path(self.directory, "clock")
        self.network.step_file.touch()
        if memory:
            self.more = f"runtime: {{loops: 2, memory: {memory}}}\n"
            for node in self.nodes:
                node.write_config()

    def advance(self, seconds: int) -> None:
        """Steps the clocks of all nodes at once."""
        self.ahead_s += seconds
        os.truncate(self.network.step_file, self.ahead_s)

    def now_ms(self) -> int:
        return int(1000 * (time.time() + self.ahead_s))


def series_of(node: AccessNode) -> list[str]:
    return [line.rpartition(" ")[0] for line in node.metrics().splitlines() if not line.startswith("#")]


def figure_of(node: AccessNode, file: str, name: str) -> int:
    return int(Path(f"/proc/{node.process.pid}/{file}").read_text().split(f"{name}:")[1].split()[0])


def usage_of(node: AccessNode) -> dict[str, float]:
    """The disk reserve has a fixed size that would hide growth, so it does not count."""
    blocks = []
    for path in Path(node.data_dir).rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            if path.is_file() and "reserve" not in path.name.lower():
                blocks.append(path.stat().st_blocks)
    return {"heap MiB": figure_of(node, "status", "RssAnon") / 1024,
            "descriptors": len(os.listdir(f"/proc/{node.process.pid}/fd")),
            "files": len(blocks),
            "disk MiB": 512 * sum(blocks) / MIB,
            "series": len(series_of(node))}


def written_bytes(node: AccessNode) -> int:
    """The first misses mapped files, and the second is 0 on some file systems."""
    return max(figure_of(node, "io", "wchar"), figure_of(node, "io", "\nwrite_bytes"))
