#!/usr/bin/env python3
"""Measures three nodes on this machine with a large data set, several event loops, TLS and tokens.

The data set is loaded once into --data and reused. 100 million keys take about 27 GB, and the phases
"backup" and "add-member" need as much again. "add-member" leaves the cluster with three nodes.

  scale.py --data /var/tmp/100m                                   everything
  scale.py --data /var/tmp/10m --keys 10000000 --memory 256MiB --small-cache 4MiB get restart
  scale.py --data /var/tmp/lmdb --keys 10000000 --engine lmdb
"""
import argparse
import json
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import bulk_load
from clusters import BenchError
from scale_cluster import SLOWEST_STEP_S, Figures, ScaleCluster, alternate, disk_bytes_written, progress, run_measured

sys.path.append(str(Path(__file__).resolve().parents[1] / "add_ons"))
from issuer import Issuer  # noqa: E402

SMALL_KEYS = 100_000
POD_CLAIMS = "x" * 300  # makes a JWT as long as a pod's, about 1,000 bytes
Rows = Iterator[tuple[str, Figures]]


class Benchmark:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.window = ("--seconds", options.seconds)
        self.warmup = options.seconds / 2
        self.cluster = ScaleCluster(options.data, options.build_dir, options.engine, options.keys)

    @contextmanager
    def large(self, block_cache: str | None = None) -> Iterator[ScaleCluster]:
        self.cluster.configure(self.options.memory, block_cache=block_cache)
        try:
            self.cluster.start()
            if Path(self.cluster.data(4)).exists():  # an interrupted run has left it in the cluster
                self.cluster.start_node(4)
                self.remove_fourth_node()
            self.cluster.wait_healthy()
            self.cluster.wait_idle()
            yield self.cluster
        finally:
            self.cluster.stop()

    @contextmanager
    def scratch(self, keys: int, loops: int = 1, tls: bool = False, slot: int = 0) -> Iterator[ScaleCluster]:
        """A cluster that is not started, and whose data is deleted afterwards."""
        with tempfile.TemporaryDirectory(dir=self.options.data) as name:
            folder = Path(name)
            if tls:
                subprocess.run([self.cluster.greyctl, "certs", "create", "--output", folder, "node-1,127.0.0.1"],
                               stdout=subprocess.DEVNULL, check=True)
            cluster = ScaleCluster(folder, self.options.build_dir, self.options.engine, keys, folder if tls else None,
                                   slot)
            cluster.configure(self.options.memory, loops)
            try:
                yield cluster
            finally:
                cluster.stop()

    def load(self) -> Rows:
        """The figures are saved with the data, and show that it is complete."""
        wanted = {"keys": self.options.keys, "engine": self.options.engine}
        record = self.options.data / "loaded.json"
        if not record.exists():
            disk_before = disk_bytes_written(self.options.data)
            with self.large() as cluster:
                figures = bulk_load.load(cluster.endpoints(), self.options.keys)
                figures["anonymous_mib"] = cluster.anonymous_mib()
                cluster.wait_idle()
                used = cluster.usage()
            stored = sum(file.stat().st_size for file in Path(cluster.data(1), cluster.engine).rglob("*"))
            figures = {"per_s": figures["per_s"], "errors": figures["errors"], "stored_gb": stored / 1e9,
                       "written_gb": used["written_bytes"] / 3e9,
                       "disk_gb": (disk_bytes_written(self.options.data) - disk_before) / 3e9,
                       "anonymous_mib": figures["anonymous_mib"]}
            record.write_text(json.dumps({"data": wanted, "figures": figures}))
        saved = json.loads(record.read_text())
        if saved["data"] != wanted:
            raise BenchError(f"{self.options.data} holds {saved['data']}; use another --data")
        yield "load in ascending order, per node", saved["figures"]

    def small(self, stack: ExitStack, slot: int, loops: int = 1, tls: bool = False) -> ScaleCluster:
        cluster = stack.enter_context(self.scratch(SMALL_KEYS, loops, tls, slot))
        cluster.start()
        cluster.bench("load", "--connections", 48, "--pipeline", 8)
        return cluster

    def compare(self, clusters: dict[str, ScaleCluster]) -> Rows:
        for operation in ("get", "put"):
            for name, figures in alternate(clusters, operation, self.options.rounds).items():
                yield f"{operation}, {name}", {**figures, **clusters[name].count_calls(operation)}

    def loops(self) -> Rows:
        with ExitStack() as stack:
            yield from self.compare({f"loops: {count}": self.small(stack, slot, loops=count)
                                     for slot, count in enumerate((1, 4, 7))})

    def tls(self) -> Rows:
        with ExitStack() as stack:
            yield from self.compare({"no TLS": self.small(stack, 0), "TLS": self.small(stack, 1, tls=True)})

    def tokens(self) -> Rows:
        """One cluster in all modes, because two clusters differ by more than the effect."""
        with ExitStack() as stack:
            cluster = stack.enter_context(self.scratch(SMALL_KEYS))
            issuer = Issuer(Path(stack.enter_context(tempfile.TemporaryDirectory())))
            stack.callback(issuer.close)
            cluster.issuer = issuer.url
            cluster.configure(self.options.memory)
            cluster.start()
            cluster.bench("load", "--connections", 48, "--pipeline", 8)
            cluster.call("/v1/access/roles", {"name": "load", "read": [""], "write": [""]})
            admin, load = (cluster.call("/v1/access/tokens", {"name": role, "roles": [role], "ttl": "1d"})["secret"]
                           for role in ("admin", "load"))
            subprocess.run(cluster.ctl("access", "grant", "user:pod", "--role", "load"), stdout=subprocess.DEVNULL,
                           check=True)
            tokens = {"no access control": "", "tokens": load, "JWT": issuer.token("pod", pod=POD_CLAIMS)}

            def switch(name: str) -> None:
                cluster.token = tokens[name]
                cluster.call("/v1/access/enable" if cluster.token else "/v1/access/disable", {}, admin)

            for operation in ("get", "put"):
                modes = dict.fromkeys(tokens, cluster)
                for name, figures in alternate(modes, operation, self.options.rounds, switch).items():
                    yield f"{operation}, {name}", figures

    def get(self) -> Rows:
        with ExitStack() as stack:
            small = self.small(stack, 1)
            for cache in (None, self.options.small_cache) if self.options.engine == "rocksdb" else (None,):
                with self.large(cache) as cluster:
                    name = f"{cache or 'default'} cache"
                    yield f"get after a start, {name}", cluster.bench("get", *self.window)
                    cluster.bench("get", *self.window)
                    clusters = {name: cluster, f"small store beside the {name}": small}
                    for row, figures in alternate(clusters, "get", self.options.rounds).items():
                        yield f"get, {row}", figures

    def mixed(self) -> Rows:
        with self.large() as cluster:
            cluster.bench("get", *self.window)  # fills the cache; a backlog would outlast the warm-up
            for rate in (5000, 10000):
                figures = cluster.bench("mixed", "--rate", rate, *self.window, warmup=self.warmup)
                yield f"90% gets at {rate:,}/s", figures

    def sustained(self) -> Rows:
        with self.large() as cluster:
            cluster.bench("get", *self.window)  # fills the cache
            figures = cluster.bench("mixed", "--rate", self.options.rate, "--seconds", self.options.minutes * 60,
                                    warmup=self.warmup)
            yield f"90% gets at {self.options.rate:,}/s for {self.options.minutes:g} minutes", figures

    def restart(self) -> Rows:
        with self.large() as cluster:
            cluster.bench("mixed", "--rate", 10000, *self.window, warmup=self.warmup)
            began = time.monotonic()
            cluster.kill_node(3)
            cluster.wait_for("the outage", lambda: cluster.call("/v1/cluster/status")["state"] != "healthy")
            cluster.bench("put", "--rate", 1000, "--seconds", 1)
            cluster.start_node(3)
            cluster.wait_healthy()
            yield "kill -9, one second of writes, restart, healthy", {"seconds": time.monotonic() - began}

    def deletes(self) -> Rows:
        def first_key_ms() -> float:
            times = []
            for _ in range(15):
                began = time.monotonic()
                cluster.call("/v1/kv?prefix=q/&limit=1&timeout=30s")
                times.append(time.monotonic() - began)
            return statistics.median(times) * 1000

        with self.large() as cluster:
            figures = {"empty_ms": first_key_ms()}
            for verb in ("put", "delete"):
                fields = {"value": "x" * 100} if verb == "put" else {}
                for first in range(0, min(self.options.keys, 1_000_000), 5000):
                    ops = [{verb: {"key": f"q/{number:09}", **fields}} for number in range(first, first + 5000)]
                    cluster.call("/v1/batch?timeout=30s", {"ops": ops})
            figures["at_once_ms"] = first_key_ms()
            cluster.wait_idle()
            yield "first key of a prefix after its deletion", {**figures, "settled_ms": first_key_ms()}

    def backup(self) -> Rows:
        with self.scratch(self.options.keys) as empty:
            file = Path(empty.folder, "backup")
            with self.large() as cluster:
                figures = run_measured(cluster.backup_command(str(file)))
                figures.update(file_gb=file.stat().st_size / 1e9, anonymous_mib=cluster.anonymous_mib())
            yield "backup", figures
            yield "restore of one node", run_measured(empty.restore_command(1, str(file)))

    def fsck(self) -> Rows:
        self.cluster.configure(self.options.memory)
        yield "fsck of one node", run_measured([self.cluster.greyctl, "fsck", "--config", self.cluster.config_file(1)])

    def add_member(self) -> Rows:
        """The load is measured in windows, and the row has the worst of them."""
        balanced = self.cluster.ctl("cluster", "wait", "--balanced", "--limit", f"{SLOWEST_STEP_S}s")
        with self.large() as cluster:
            cluster.start_node(4)
            began = time.monotonic()
            run_measured(cluster.ctl("cluster", "add-member", f"127.0.0.1:{cluster.ports(4)[1]}"))
            windows: list[Figures] = []
            with subprocess.Popen(balanced, stdout=subprocess.DEVNULL) as waiting:
                try:
                    while not windows or waiting.poll() is None:
                        windows.append(cluster.bench("mixed", "--rate", 2000, "--seconds", 5))
                finally:
                    waiting.kill()
            if waiting.returncode != 0:
                raise BenchError("the fourth node did not get its shards")
            yield "add a fourth node at 2,000/s", {
                "seconds": time.monotonic() - began, "errors": sum(window["errors"] for window in windows),
                **{name: max(window[name] for window in windows) for name in ("p99_ms", "anonymous_mib")}}
            self.remove_fourth_node()

    def remove_fourth_node(self) -> None:
        progress("removing the fourth node")
        self.cluster.wait_healthy()
        if any(member["id"] == "node-4" for member in self.cluster.call("/v1/cluster/members")["members"]):
            run_measured(self.cluster.ctl("cluster", "remove-member", "node-4"))
        self.cluster.kill_node(4)
        shutil.rmtree(self.cluster.data(4), ignore_errors=True)


PHASES: dict[str, Callable[[Benchmark], Rows]] = {
    "get": Benchmark.get, "mixed": Benchmark.mixed, "restart": Benchmark.restart, "deletes": Benchmark.deletes,
    "backup": Benchmark.backup, "fsck": Benchmark.fsck, "add-member": Benchmark.add_member,
    "loops": Benchmark.loops, "tls": Benchmark.tls, "tokens": Benchmark.tokens, "sustained": Benchmark.sustained}


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("phases", nargs="*", metavar="PHASE", help=f"{', '.join(PHASES)} (default: all)")
    parser.add_argument("--data", type=lambda text: Path(text).resolve(), required=True, help="on a real disk")
    parser.add_argument("--keys", type=int, default=100_000_000, help="with 64-byte values (default: 100 million)")
    parser.add_argument("--engine", choices=("rocksdb", "lmdb"), default="rocksdb")
    parser.add_argument("--memory", default="1GiB", help="runtime.memory of each node (default: 1GiB)")
    parser.add_argument("--small-cache", default="43MiB", help="block_cache of the second get row (default: 43MiB)")
    parser.add_argument("--seconds", type=float, default=20, help="of each measurement (default: 20)")
    parser.add_argument("--rate", type=int, default=1700, help="requests per second of sustained (default: 1700)")
    parser.add_argument("--minutes", type=float, default=10, help="of sustained (default: 10)")
    parser.add_argument("--rounds", type=int, default=5, help="of 2 s, where clusters are compared (default: 5)")
    parser.add_argument("--build-dir", type=lambda text: str(Path(text).resolve()),
                        default=str(Path(__file__).resolve().parents[2] / "build/release"))
    parser.add_argument("--json", action="store_true", help="print one JSON object per row")
    options = parser.parse_args()
    if unknown := set(options.phases) - set(PHASES):
        parser.error(f"unknown phase {unknown.pop()}; choose from {', '.join(PHASES)}")
    if not 1 <= options.keys <= 1_000_000_000:
        parser.error("--keys must be from 1 to 1000000000")
    if min(options.rounds, options.seconds, options.rate, options.minutes) <= 0:
        parser.error("--rounds, --seconds, --rate and --minutes must be positive")
    if not Path(options.build_dir, "bin", "grey_bench").exists():
        parser.error(f"no bin/grey_bench in {options.build_dir}; build the release preset or set --build-dir")
    return options


def main() -> int:
    options = parse_arguments()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    phases = {name: PHASES[name] for name in options.phases or PHASES}
    if set(phases) - {"loops", "tls", "tokens"}:
        phases = {"load": Benchmark.load, **phases}
    try:
        benchmark = Benchmark(options)
        for name, phase in phases.items():
            progress(name)
            for row, figures in phase(benchmark):
                text = ", ".join(f"{key} {value:,.{0 if value >= 100 else 2}f}" for key, value in figures.items())
                print(json.dumps({"row": row, **figures}) if options.json else f"{row}: {text}", flush=True)
    except (BenchError, OSError) as error:
        print(f"scale.py: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
