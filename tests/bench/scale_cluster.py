"""The cluster of scale.py: nodes on loopback whose data outlives a run, and what their processes use."""
import json
import os
import re
import statistics
import subprocess
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from pathlib import Path
from profile import EVENTS, Profile
from typing import Any

from clusters import GREY_CONFIG, GREY_TLS, NODES, BenchError, GreyCluster, cpu_seconds

SLOWEST_STEP_S = 4 * 3600
Figures = dict[str, Any]


def progress(text: str) -> None:
    print(f"{time.strftime('%T')} {text}", file=sys.stderr, flush=True)


def proc_field(pid: int, file: str, name: str) -> int:
    """0 once the process has ended."""
    try:
        found = re.search(rf"^{name}:\s*(\d+)", Path(f"/proc/{pid}/{file}").read_text(), re.M)
    except OSError:
        return 0
    return int(found[1]) if found else 0


def disk_bytes_written(folder: Path) -> int:
    """By anyone, to the device that holds `folder`. 0 if it is no block device."""
    os.sync()
    device = folder.stat().st_dev
    counters = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")
    return int(counters.read_text().split()[6]) * 512 if counters.exists() else 0


def tcp_segments_sent() -> int:
    """By all processes of the machine."""
    names, values = (line.split() for line in Path("/proc/net/snmp").read_text().splitlines() if line[:4] == "Tcp:")
    return int(values[names.index("OutSegs")])


def run_measured(command: list[str]) -> Figures:
    """Runs a tool to its end. The peak memory includes the processes that it waits for."""
    began = time.monotonic()
    process = subprocess.Popen(command, stdout=subprocess.DEVNULL)
    _, process.returncode, usage = os.wait4(process.pid, 0)
    if process.returncode != 0:
        raise BenchError(f"{' '.join(command)} failed")
    return {"seconds": time.monotonic() - began, "peak_mib": usage.ru_maxrss / 1024}


class ScaleCluster(GreyCluster):
    def __init__(self, folder: Path, build_dir: str, engine: str, keys: int, tls: Path | None = None,
                 slot: int = 0) -> None:
        """Clusters in different slots use different ports."""
        self.client_base = GreyCluster.client_base + 10 * slot
        super().__init__(str(folder), build_dir, tls and str(tls), engine)
        self.engine, self.keys = engine, keys
        self.grey_bench = os.path.join(build_dir, "bin", "grey_bench")
        self.token = ""  # of the load generator
        self.issuer = ""  # whose JWTs the nodes accept

    def configure(self, memory: str, loops: int = 1, block_cache: str | None = None, shards: int = 32) -> None:
        """Writes the files of three nodes and a spare one."""
        for node in (*NODES, 4):
            api, raft, gossip, metrics = self.ports(node)
            text = GREY_CONFIG.format(node=node, data=self.data(node), api=api, raft=raft, gossip=gossip,
                                      metrics=metrics, peers=self.peer_ports(), engine=self.engine,
                                      plugins=self.plugins).replace("shards: 32", f"shards: {shards}")
            if block_cache and self.engine == "rocksdb":
                text += f"  options: {{rocksdb: {{block_cache: {block_cache}}}}}\n"
            elif self.issuer:
                text += f"  authenticator: [jwt]\n  options: {{jwt: {{issuer: '{self.issuer}', audience: grey}}}}\n"
            text += f"runtime: {{memory: {memory}, loops: {loops}}}\n"
            Path(self.config_file(node)).write_text(text + (GREY_TLS.format(tls=self.tls) if self.tls else ""))

    def config_file(self, node: int) -> str:
        return self._config(node)

    def call(self, path: str, body: object = None, token: str = "") -> Any:
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"http://{self.endpoints()[0]}{path}", data,
                                         {"Content-Type": "application/json"})
        if token:
            request.add_header("Authorization", f"Bearer {token}")
        with urllib.request.urlopen(request, timeout=60) as response:
            return json.load(response)

    def ctl(self, *words: str) -> list[str]:
        return [self.greyctl, "--endpoint", f"http://{self.endpoints()[0]}", *words]

    def wait_for(self, what: str, holds: Callable[[], bool]) -> float:
        """Returns the seconds that it took."""
        began = time.monotonic()
        while True:
            self.check_alive()
            try:
                if holds():
                    return time.monotonic() - began
            except (urllib.error.URLError, ConnectionError):
                pass
            if time.monotonic() - began > SLOWEST_STEP_S:
                raise BenchError(f"gave up waiting for {what}")
            time.sleep(0.1)

    def wait_healthy(self) -> float:
        return self.wait_for("a healthy cluster", lambda: self.call("/v1/cluster/status")["state"] == "healthy")

    def wait_idle(self) -> None:
        """Until compactions have ended."""
        def idle() -> bool:
            before = self.usage()["cpu_s"]
            time.sleep(2)
            return self.usage()["cpu_s"] - before < 0.1

        self.wait_for("the nodes to be idle", idle)

    def usage(self) -> dict[str, float]:
        """Sums over the nodes since their start. Sockets count in neither read_bytes nor written_bytes."""
        def total(file: str, name: str) -> float:
            return sum(proc_field(pid, file, name) for pid in self.pids())

        threads = [(pid, f"task/{thread}/status") for pid in self.pids() for thread in os.listdir(f"/proc/{pid}/task")]
        return {"cpu_s": sum(map(cpu_seconds, self.pids())), "read_bytes": total("io", "rchar"),
                "disk_read_bytes": total("io", "read_bytes"), "written_bytes": total("io", "wchar"),
                "segments": tcp_segments_sent(),
                "wakeups": sum(proc_field(*thread, "voluntary_ctxt_switches") for thread in threads)}

    def anonymous_mib(self) -> float:
        """Of the largest node. Mapped files are page cache, which runtime.memory does not cover."""
        return max(proc_field(pid, "status", "RssAnon") for pid in self.pids()) / 1024

    def bench_command(self, operation: str, *arguments: object) -> list[str]:
        running = ",".join(address for node, address in zip(NODES, self.endpoints()) if node in self.processes)
        return [self.grey_bench, "--endpoints", running, "--json", "--ascending", "--op", operation,
                "--keys", str(self.keys), "--value-size", "64", "--connections", "256", *map(str, arguments),
                *(["--tls"] if self.tls else [])]

    def bench(self, operation: str, *arguments: object, warmup: float = 0) -> Figures:
        """One run of grey_bench, and what the nodes used per request after the warm-up."""
        command = self.bench_command(operation, "--warmup", warmup, *arguments)
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                              env={**os.environ, "GREY_TOKEN": self.token}) as client:
            try:
                time.sleep(warmup)
                before = self.usage()
                output, errors = client.communicate()
            finally:
                client.kill()
        result = json.loads(output) if client.returncode == 0 else {"ops": 0}
        if result["ops"] == 0:
            raise BenchError(f"grey_bench failed: {errors.strip()}")
        each = {name: (value - before[name]) / result["ops"] for name, value in self.usage().items()}
        return {"per_s": result["ops_per_s"], "p99_ms": result["p99_us"] / 1000, "errors": result["errors"],
                "cpu_us": each["cpu_s"] * 1e6, "client_us": result["client_cpu_us_per_op"],
                "read_kb": each["read_bytes"] / 1000, "disk_kb": each["disk_read_bytes"] / 1000,
                "wakeups": each["wakeups"], "segments": each["segments"], "anonymous_mib": self.anonymous_mib()}

    def count_calls(self, operation: str) -> Figures:
        """System calls and syncs per request, if perf is available. Counting slows the nodes down."""
        profile = Profile(self.pids())
        try:
            time.sleep(0.5)  # perf attaches
            requests = self.bench(operation, "--seconds", 3)["per_s"] * 3
        finally:
            totals = profile.stop(1)
        return {name.replace(" ", "_"): totals[name] / requests for name in EVENTS.values() if name in totals}


def alternate(clusters: dict[str, ScaleCluster], operation: str, rounds: int,
              prepare: Callable[[str], None] = lambda name: None) -> dict[str, Figures]:
    """Medians of short runs that take turns, because the speed of a shared machine drifts."""
    runs: dict[str, list[Figures]] = {name: [] for name in clusters}
    for _ in range(rounds):
        for name, cluster in clusters.items():
            prepare(name)
            runs[name].append(cluster.bench(operation, "--seconds", 2, warmup=4 if cluster.tls else 0.5))
    return {name: {**{key: statistics.median(run[key] for run in results) for key in results[0]},
                   "errors": sum(run["errors"] for run in results)} for name, results in runs.items()}
