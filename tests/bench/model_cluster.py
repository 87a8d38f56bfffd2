"""The cluster of model.py and small_cluster.py, which starts from a backup, and the cost of work on it."""
import os
import resource
import subprocess
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from urllib.request import urlopen

from clusters import NODES, BenchError
from scale_cluster import Figures, ScaleCluster, proc_field

Totals = dict[str, float]


def write_data(build_dir: str, file: Path, *arguments: object) -> None:
    with open(file, "wb") as output:
        subprocess.run([Path(build_dir, "bin/grey_bench_data"), *map(str, arguments)], stdout=output, check=True)
        os.fsync(output.fileno())


def evict(files: list[Path]) -> None:
    """From the page cache."""
    for file in files:
        with suppress(OSError), open(file, "rb") as opened:
            os.posix_fadvise(opened.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


class ModelCluster(ScaleCluster):
    def __init__(self, folder: Path, build_dir: str, keys: int, slot: int = 0) -> None:
        super().__init__(folder, build_dir, "rocksdb", keys, slot=slot)
        self.of_tools: Counter[str] = Counter()

    def configure(self, memory: str, loops: int = 1, block_cache: str | None = None, shards: int = 32) -> None:
        """An emptied node is rebuilt at once, and no verification disturbs the measurements."""
        super().configure(memory, loops, None, shards)
        rocksdb = f"block_cache: {block_cache}" if block_cache else ""
        options = f"  options: {{kv: {{wiped_after: 1s, verify_period: 0s}}, rocksdb: {{{rocksdb}}}}}\n"
        for node in NODES:
            file = Path(self.config_file(node))
            file.write_text(file.read_text().replace("plugins:\n", "plugins:\n" + options))

    @contextmanager
    def counting_tools(self) -> Iterator[None]:
        """Adds the processes that end meanwhile to totals()."""
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        yield
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        self.of_tools["cpu_us"] += round((after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime) * 1e6)
        self.of_tools["read"] += (after.ru_inblock - before.ru_inblock) * 512
        self.of_tools["written"] += (after.ru_oublock - before.ru_oublock) * 512

    def run_tools(self, *commands: list[str]) -> None:
        """At the same time."""
        with self.counting_tools():
            runs = [subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                                     stderr=subprocess.PIPE, text=True) for command in commands]
            errors = [run.communicate()[1] for run in runs]
        for command, run, error in zip(commands, runs, errors):
            if run.returncode != 0:
                raise BenchError(f"{' '.join(command)} failed: {error[-500:]}")

    def administer(self, *words: str) -> None:
        self.run_tools(self.ctl("--timeout", "30s", *words))

    def restore(self, backup: Path) -> None:
        self.run_tools(*(self.restore_command(node, str(backup)) for node in NODES))
        for node in NODES:
            self.start_node(node)
        self.wait_healthy()

    def check_key_count(self, expected: int) -> None:
        output = subprocess.check_output(self.ctl("--timeout", "30s", "kv", "count"), text=True)
        found = int(output.split()[0].replace(",", ""))
        if found != expected:
            raise BenchError(f"the cluster has {found} keys instead of {expected}")

    def metric(self, node: int, name: str) -> float:
        with urlopen(f"http://127.0.0.1:{self.ports(node)[3]}/metrics", timeout=10) as response:
            return sum(float(line.split()[-1]) for line in response if line.startswith(name.encode()))

    def tables(self) -> list[Path]:
        return list(Path(self.folder).glob("data-?/rocksdb/*.sst"))

    def totals(self) -> Totals:
        """CPU time, and bytes read from and written to the device, of the running nodes and the ended tools."""
        return {"cpu_us": self.of_tools["cpu_us"] + self.usage()["cpu_s"] * 1e6,
                "read": self.of_tools["read"] + sum(proc_field(pid, "io", "read_bytes") for pid in self.pids()),
                "written": self.of_tools["written"] + sum(proc_field(pid, "io", "write_bytes") for pid in self.pids())}

    def settle(self) -> None:
        """Waits for the end of flushes and compactions."""
        def is_quiet() -> bool:
            before = self.totals()
            time.sleep(1)
            after = self.totals()
            return after["written"] - before["written"] < 150_000 and after["cpu_us"] - before["cpu_us"] < 75_000

        self.wait_for("the end of compactions", is_quiet)

    def cost(self, work: Callable[[], object], units: float) -> Figures:
        """Per unit, with the compactions that follow the work. The duration is that of the work alone."""
        evict(self.tables())
        before, began = self.totals(), time.monotonic()
        work()
        seconds = time.monotonic() - began
        self.settle()
        return {name: (value - before[name]) / units for name, value in self.totals().items()} | {"seconds": seconds}
