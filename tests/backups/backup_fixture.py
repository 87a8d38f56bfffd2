"""A cluster and greyctl backup, for the tests beside this file."""
import datetime
import json
import os
import signal
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "cluster"))
from harness import PATIENCE_S, ClusterTest, Settings, start_process, wait_until  # noqa: E402

ONE_NODE = {"shards: 32": "shards: 4", "replication_factor: 3": "replication_factor: 1",
            "write_quorum: 2": "write_quorum: 1", "read_quorum: 2": "read_quorum: 1"}
NO_WAIT = "\nplugins: {options: {kv: {bootstrap_wait: 0s}}}\n"
PIECE_BYTES = 8 << 20
Done = subprocess.CompletedProcess[str]


def isolated_environment(home: Path) -> dict[str, str]:
    """Has none of the caller's AWS or proxy settings, and an S3 endpoint on loopback that refuses connections."""
    inherited = {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}
    return {**inherited, "PATH": f"{Settings.build_dir}/bin:{os.environ['PATH']}", "HOME": str(home),
            "AWS_ENDPOINT_URL": "http://127.0.0.1:1"}


def files_below(directory: Path) -> list[Path]:
    return sorted(path for path in directory.rglob("*") if path.is_file())


def rfc3339(time_ms: int) -> str:
    zone = datetime.timezone(datetime.timedelta(hours=2))
    return (datetime.datetime.fromtimestamp(0, zone) + datetime.timedelta(milliseconds=time_ms)).isoformat()


def flip_bit(path: Path) -> None:
    data = bytearray(path.read_bytes())
    data[-1] ^= 1
    path.write_bytes(data)


class Agent:
    """A running `greyctl backup run -o json`."""

    def __init__(self, arguments: Sequence[object], environment: dict[str, str], log: Path) -> None:
        self.log = log
        with open(log, "wb") as file:
            self.process = start_process([Settings.greyctl(), "backup", "run", "-o", "json", *map(str, arguments)],
                                         file, environment)

    def output(self) -> str:
        return self.log.read_text()

    def events(self, name: str) -> list[Any]:
        lines = self.output().split("\n")[:-1]
        return [event for event in (json.loads(line) for line in lines if line.startswith("{"))
                if event.get("event") == name]

    def wait_for(self, name: str, count: int = 1) -> None:
        wait_until(lambda: len(self.events(name)) >= count, PATIENCE_S,
                   lambda: f"{count} {name} events in:\n{self.output()[-2000:]}")

    def wait_for_text(self, text: str) -> None:
        wait_until(lambda: text in self.output(), PATIENCE_S, lambda: f"{text!r} in:\n{self.output()[-2000:]}")

    def pause(self) -> None:
        self.process.send_signal(signal.SIGSTOP)

    def resume(self) -> None:
        self.process.send_signal(signal.SIGCONT)

    def stop(self) -> int:
        self.process.terminate()
        return self.process.wait(PATIENCE_S)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait(PATIENCE_S)


class BackupTest(ClusterTest):
    """Each test has its own cluster, because a cluster has few chains. Data is below app/."""

    NODES = 1

    def setUp(self) -> None:
        replace = ONE_NODE if self.NODES == 1 else {"shards: 32": "shards: 4"}
        self.cluster = self.make_cluster(self.NODES, replace=replace, more=NO_WAIT).start()
        self.cluster.wait_healthy()
        self.node = self.cluster.nodes[0]
        self.client = self.enterContext(self.node.client(PATIENCE_S))
        self.directory = Path(self.cluster.directory)
        self.repository = self.directory / "repository"
        self.output = self.directory / "fetched.snap"
        self.environment = isolated_environment(self.directory)
        self.environment["GREY_ENDPOINTS"] = f"http://127.0.0.1:{self.node.api_port}"
        self.agents = 0

    def greyctl(self, *arguments: object, status: int | None = 0, **variables: str) -> Done:
        done = subprocess.run([Settings.greyctl(), *map(str, arguments)], env={**self.environment, **variables},
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300, check=False,
                              cwd=self.directory)
        if status is not None:
            self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done

    def back_up(self, *flags: object, **named: Any) -> Done:
        return self.greyctl("backup", "run", "--to", self.repository, *flags, **named)

    def read(self, verb: str, *flags: object, **named: Any) -> Done:
        return self.greyctl("backup", verb, "--from", self.repository, *flags, **named)

    def fetch(self, *flags: object, **named: Any) -> Done:
        return self.read("fetch", "--output", self.output, *flags, **named)

    def restore(self, *flags: object, **named: Any) -> Any:
        return json.loads(self.read("restore", "--prefix", "app/", "-o", "json", *flags, **named).stdout)

    def backups(self, *flags: object) -> Any:
        return json.loads(self.read("list", "-o", "json", *flags).stdout)["backups"]

    def start_agent(self, *flags: object) -> Agent:
        self.agents += 1
        agent = Agent(["--to", self.repository, *flags], self.environment, self.directory / f"agent-{self.agents}.log")
        self.addCleanup(agent.kill)
        return agent

    def put(self, key: str, value: str | bytes = "x") -> None:
        self.assertEqual(self.client.put(f"app/{key}", value).status, 200)

    def put_large(self, total_bytes: int) -> None:
        for number in range(total_bytes // 500_000 + 1):
            self.put(f"large/{number}", os.urandom(500_000))

    def differences(self) -> int:
        """How many keys the fetched file and the cluster disagree on."""
        counts = json.loads(self.greyctl("kv", "import", self.output, "--prefix", "app/", "--replace", "--dry-run",
                                         "-o", "json").stdout)
        return counts["added"] + counts["changed"] + counts["deleted"]

    def wait_until_stored(self, *flags: object) -> None:
        """Until the newest restore point equals the cluster."""
        wait_until(lambda: self.fetch(*flags, status=None).returncode == 0 and self.differences() == 0, PATIENCE_S,
                   lambda: f"a current restore point: {self.fetch(*flags, status=None)}", interval_s=0.2)

    def expire_locks(self) -> None:
        """Saves waiting for the TTL of a killed agent."""
        for item in self.client.scan_all(prefix="lock/")[0]:
            self.client.delete(item["key"])

    def reports(self) -> Any:
        return self.node.document("/v1/cluster/backups")["backups"]
