"""Clusters with all three client APIs and a master key file, for the tests beside this file."""
from __future__ import annotations

import contextlib
import hashlib
import json
import re
import secrets
import sys
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

sys.path += [str(Path(__file__).resolve().parents[1] / name) for name in ("cluster", "etcd")]
from access_fixture import PATIENCE_S, AccessCluster, AccessNode  # noqa: E402
from doctor_fixture import run  # noqa: E402
from harness import ClusterTest, Ports, Settings, Unanswered, wait_until  # noqa: E402

OPTIONS = {"raft": {"log_budget": "16MiB", "segment_size": "1MiB"},
           "rocksdb": {"compression": "none"},  # which could hide a marker
           "kv": {"wiped_after": "1s", "bootstrap_wait": "0s"}}


def new_key() -> str:
    return secrets.token_hex(32)


def contents(node: AccessNode) -> Iterator[tuple[str, bytes]]:
    """Each file of the data directory, by relative path."""
    for path in sorted(Path(node.data_dir).rglob("*")):
        with contextlib.suppress(FileNotFoundError, IsADirectoryError):  # a running node deletes files
            yield str(path.relative_to(node.data_dir)), path.read_bytes()


def digests(node: AccessNode) -> dict[str, str]:
    """LOCK is left out, because it holds the id of the last process that opened the directory."""
    return {name: hashlib.sha1(data).hexdigest() for name, data in contents(node) if name != "LOCK"}


def metric(node: AccessNode, name: str) -> float:
    return sum(map(float, re.findall(rf"(?m)^{name}(?:{{.*}})? (\S+)$", node.metrics())))


class EncryptedCluster(AccessCluster):
    """Not started. `written` has the acknowledged writes of write() and writing()."""

    def __init__(self, count: int, encrypted: bool, network: Any = None) -> None:
        self.etcd_ports = [Ports.take() for _ in range(count)]
        self.providers: dict[str, dict[str, Any]] = {}
        self.written: dict[str, str] = {}
        super().__init__(count, 2, OPTIONS, self._configure, network)
        self.key_file = Path(self.directory, "master.key")
        self.key = new_key()
        self.set_keys(self.key)
        for node in self.nodes if encrypted else ():
            self.use_key_file(node)

    def _configure(self, node: AccessNode, sections: dict[str, Any]) -> None:
        sections["plugins"]["api"].append("etcd")
        sections["plugins"]["options"]["etcd"] = {"address": f"{node.host}:{self.etcd_ports[node.index]}"}
        for name, options in self.providers.get(node.id, {}).items():
            sections["security"] = {"encryption": {"key_provider": name}}
            sections["plugins"]["options"][name] = options

    def set_provider(self, node: AccessNode, **provider: dict[str, Any]) -> None:
        """One provider with its options, or none, from the node's next start."""
        self.providers[node.id] = provider
        node.write_config()

    def use_key_file(self, node: AccessNode) -> None:
        self.set_provider(node, file={"path": str(self.key_file)})

    def set_keys(self, *keys: str) -> None:
        self.key_file.touch(0o600)
        self.key_file.write_text("".join(f"{key}\n" for key in keys))

    def add_key(self) -> None:
        """Puts a new master key before the current one."""
        previous, self.key = self.key, new_key()
        self.set_keys(self.key, previous)

    def greyctl(self, *arguments: str, succeeds: bool = True) -> str:
        done = self.running()[0].greyctl(self.admin, *arguments, "--timeout", "30s", succeeds=succeeds)
        return done.stdout if succeeds else done.stdout + done.stderr

    def status(self) -> dict[str, Any]:
        """Waits until every running node is in the report."""
        status: dict[str, Any] = {}

        def is_complete() -> bool:
            status.update(self.administer("GET", "/v1/encryption"))
            return sum(node["state"] != "unknown" for node in status["nodes"]) == len(self.running())

        wait_until(is_complete, PATIENCE_S, lambda: f"a complete status: {status}", 0.1)
        return status

    def reported(self, field: str) -> list[Any]:
        return [node.get(field) for node in sorted(self.status()["nodes"], key=lambda node: node["id"])]

    def wait_key_event(self, operation: str, text: str, count: int = 1) -> None:
        """Waits until the audit log has exactly `count` such key changes."""
        def matches() -> list[Any]:
            return [event for event in self.audit("action")
                    if event["operation"] == f"encryption/keys/{operation}" and text in event["object"]]

        wait_until(lambda: len(matches()) == count, PATIENCE_S, lambda: f"{operation} {text}: {matches()}", 0.1)

    def restart(self, *nodes: AccessNode) -> None:
        """A graceful stop flushes the engine's tables."""
        for node in nodes:
            if node.running():
                assert node.stop() == 0
        for node in nodes:
            node.start()
        self.wait_healthy()

    def write(self, text: str = "value", count: int = 8) -> None:
        for _ in range(count):
            key = f"written/{secrets.token_hex(8)}"
            self.put(key, key + text)
            self.written[key] = key + text

    @contextlib.contextmanager
    def writing(self, text: str = "value") -> Iterator[None]:
        """Writes through all nodes in the background."""
        done = threading.Event()

        def run() -> None:
            while not done.wait(0.03):
                key = f"written/{secrets.token_hex(8)}"
                with contextlib.suppress(Unanswered):
                    if secrets.choice(self.nodes).call(self.admin, "PUT", f"/v1/kv/{key}", key + text).status == 200:
                        self.written[key] = key + text

        with ThreadPoolExecutor(1) as pool:
            writer = pool.submit(run)
            try:
                yield
            finally:
                done.set()
            writer.result()

    def lost_writes(self) -> list[str]:
        page = self.administer("GET", "/v1/kv?prefix=written/&limit=10000")
        assert self.written and "next" not in page
        stored = {item["key"]: item["value"] for item in page["items"]}
        return [key for key, value in self.written.items() if stored.get(key) != value]

    def findings(self) -> dict[str, str]:
        """The severities of doctor's findings about encryption, by id."""
        node = self.running()[0]
        done = run([Settings.greyctl(), "doctor", "-o", "json", "--timeout", "30s"], self.directory,
                   **node.environment(self.admin))
        return {each["id"]: each["severity"] for each in json.loads(done.stdout)["findings"]
                if each["id"].startswith("encryption.")}


class EncryptionTest(ClusterTest):
    cluster: EncryptedCluster
    maxDiff = None

    def create(self, count: int, encrypted: bool = True, network: Any = None) -> EncryptedCluster:
        self.cluster = cluster = EncryptedCluster(count, encrypted, network)
        self.addCleanup(lambda: cluster.close(keep=self._has_failed() or Settings.keep))
        return cluster

    def start(self, count: int, encrypted: bool = True, network: Any = None,
              engine: str = "rocksdb") -> EncryptedCluster:
        cluster = self.create(count, encrypted, network)
        cluster.replace["engine: rocksdb"] = f"engine: {engine}"
        for node in cluster.nodes:
            node.write_config()
        cluster.start().wait_healthy()
        cluster.greyctl("cluster", "finalize")
        return cluster

    def assert_intact(self) -> None:
        self.assertEqual(self.cluster.lost_writes(), [])
        if len(self.cluster.running()) > 1:
            self.cluster.greyctl("cluster", "verify")

    def rewrite(self) -> None:
        self.cluster.greyctl("encryption", "rewrite")
        status = self.cluster.status()
        self.assertEqual(status["state"], "encrypted", status)
        for node in status["nodes"]:
            self.assertEqual((node["plaintext_bytes"], node["old_key_bytes"]), (0, 0), node)
            self.assertGreater(node["active_key_bytes"], 0)
