"""A cluster with small memory budgets that loads, fingerprints and splits many keys."""
from __future__ import annotations

import hashlib
import json
import os
import re
import subprocess
import sys
from typing import Any, NamedTuple

TESTS = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
sys.path += [os.path.join(TESTS, "cluster"), os.path.join(TESTS, "aged")]
from access_fixture import AccessCluster, AccessNode  # noqa: E402
from harness import Settings, wait_until  # noqa: E402

BULK_PREFIX = "bench/"  # grey_bench's
BULK_KEY_BYTES = 20
STEP_LIMIT_S = 1800
MIB = 1 << 20


class Fingerprint(NamedTuple):
    keys: int
    sha256: str


class SplitCluster(AccessCluster):
    """Three nodes, not started."""

    nodes: list[Any]

    def __init__(self, shards: int, engine: str, memory: str = "256MiB", loops: int = 1) -> None:
        # The watch history is divided among the shards, and a long run must still resume from its first token.
        super().__init__(3, shards, options={"raft": {"log_budget": "128MiB", "segment_size": "4MiB"},
                                             "kv": {"watch_history": "1GiB", "watch_retention": "6h"}})
        self.replace["engine: rocksdb"] = f"engine: {engine}"
        self.more = f"\nruntime: {{loops: {loops}, memory: {memory}}}\n"
        for node in self.nodes:
            node.write_config()

    def greyctl(self, *arguments: str, node: AccessNode | None = None) -> str:
        """Must succeed. Unlike AccessNode.greyctl(), it allows the time that millions of keys need."""
        done = subprocess.run([Settings.greyctl(), *arguments], env=(node or self.nodes[0]).environment(),
                              stdin=subprocess.DEVNULL, cwd=self.directory, capture_output=True, text=True,
                              timeout=STEP_LIMIT_S, check=False)
        assert done.returncode == 0, f"greyctl {arguments}: {done.returncode}: {done.stdout}{done.stderr}"
        return done.stdout

    def bench(self, operation: str, **options: object) -> dict[str, Any]:
        """Runs grey_bench against all nodes, and returns its figures."""
        endpoints = ",".join(f"{node.host}:{node.api_port}" for node in self.nodes)
        command = [os.path.join(Settings.build_dir, "bin/grey_bench"), "--json", "--ascending", "--op", operation,
                   "--endpoints", endpoints, *(f"--{name.replace('_', '-')}={each}" for name, each in options.items())]
        done = subprocess.run(command, capture_output=True, text=True, timeout=STEP_LIMIT_S, check=False)
        assert done.returncode == 0, f"{command}: {done.stderr}"
        return dict(json.loads(done.stdout))

    def load(self, keys: int, value_size: int) -> None:
        result = self.bench("load", keys=keys, value_size=value_size, connections=12, pipeline=64, timeout=60)
        assert result["ops_total"] == keys, result

    def fingerprint(self) -> Fingerprint:
        """Of the keys and values that load() wrote."""
        keys, digest = 0, hashlib.sha256()
        with subprocess.Popen([Settings.greyctl(), "kv", "export", BULK_PREFIX, "--timeout", "60s"],
                              env=self.nodes[0].environment(), stdout=subprocess.PIPE) as export:
            assert export.stdout
            while block := export.stdout.read(MIB):
                keys += block.count(b"\n")
                digest.update(block)
        assert export.returncode == 0, "the export failed"
        return Fingerprint(keys, digest.hexdigest())

    def other_values(self) -> dict[str, str]:
        """All keys that load() did not write."""
        with self.nodes[0].client(60) as client:
            items = client.scan_all(end=BULK_PREFIX)[0] + client.scan_all(start=BULK_PREFIX + "~")[0]
        return {item["key"]: item["value"] for item in items}

    def gauge(self, name: str) -> float:
        """The sum over all nodes and labels."""
        values = [re.findall(rf"^{name}(?:\{{.*\}})? (\S+)$", node.metrics(), re.M) for node in self.nodes]
        assert all(values), f"a node lacks {name}"
        return sum(float(value) for each in values for value in each)

    def shard_count(self) -> int:
        return int(self.administer("GET", "/v1/cluster/status")["shards"]["total"])

    def start_split(self, shard: int | str) -> int:
        """Returns the job's number."""
        return int(json.loads(self.greyctl("cluster", "split", str(shard), "--no-wait", "-o", "json"))["job"])

    def job(self, number: int) -> dict[str, Any]:
        """Raises AssertionError if the job has ended without success."""
        # The route for a single job waits for its end.
        job = next(each for each in self.administer("GET", "/v1/cluster/jobs")["jobs"] if each["job"] == number)
        assert not job["done"] or job["phase"] == "done", job
        return job

    def wait_balanced(self) -> list[int]:
        """Returns each node's number of replicas."""
        shares: list[int] = []

        def balanced() -> bool:
            shares[:] = [member["shards"] for member in self.administer("GET", "/v1/cluster/members")["members"]]
            return bool(self.administer("GET", "/v1/cluster/jobs")["balanced"]) and max(shares) - min(shares) <= 1

        wait_until(balanced, STEP_LIMIT_S, lambda: f"balanced placement, not {shares}", 0.3)
        self.wait_healthy()
        return shares
