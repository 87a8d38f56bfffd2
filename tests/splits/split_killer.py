"""Kills nodes with SIGKILL in each step of a split."""
from __future__ import annotations

import collections
import random
import time
from collections.abc import Callable
from typing import Any

from split_cluster import STEP_LIMIT_S, SplitCluster
from harness import PATIENCE_S, wait_until

# As the job reports them. `switching` drains and seals, `deleting` follows the commit, and the nodes delete the parent
# just after `done`.
STEPS = ("starting", "measuring", "copying", "switching", "deleting", "done")
BRIEF_STEPS = ("switching", "measuring")  # often missed, so they are taken whenever they are seen
MAX_DELAY_S = 0.02  # varies the moment within a step
LEAST_COPY_RATE = 64 << 10


class SplitKiller:
    """Kills a replica of each shard at most once, because a kill falsifies that shard's reported step.

    A kill counts for the step that was reported last, some milliseconds earlier.
    """

    def __init__(self, cluster: SplitCluster, kills_per_step: int, log: Callable[[str], None]) -> None:
        self.kills: collections.Counter[str] = collections.Counter()
        self._cluster, self._kills_per_step, self._log = cluster, kills_per_step, log
        self._steps: dict[int, str] = {}
        self._aims: dict[int, str | None] = {}  # None: no further kill
        self._placements: dict[int, Any] = {}
        self._has_paused = False

    def split_all(self, shard_bytes: int) -> None:
        cluster = self._cluster
        rate = max(2 * shard_bytes, LEAST_COPY_RATE) if self._lacks("copying") else "default"
        cluster.greyctl("cluster", "set", f"snapshot_rate={rate}")
        self._read_placements()
        number, deadline = cluster.start_split("all"), time.monotonic() + STEP_LIMIT_S
        while not (job := self._current_job(number))["done"]:
            assert time.monotonic() < deadline, f"the job does not end: {job}"
            self._consider({each["shard"]: each["step"] for each in job.get("split", {}).get("shards", [])})
            time.sleep(0.01 if any(map(self._lacks, STEPS)) else 0.3)
        self._consider(dict.fromkeys(self._steps, "done"))
        cluster.greyctl("cluster", "set", "snapshot_rate=default")

    def _lacks(self, step: str) -> bool:
        return self.kills[step] < self._kills_per_step

    def _current_job(self, number: int) -> dict[str, Any]:
        if any(map(self._lacks, BRIEF_STEPS)):  # a dry run collects new reports
            self._cluster.administer("POST", "/v1/cluster/split", {"shard": "all", "dry_run": True})
        return self._cluster.job(number)

    def _read_placements(self) -> None:
        for shard in self._cluster.administer("GET", "/v1/cluster/replication")["shards"]:
            if shard["leader"]:
                self._placements[shard["shard"]] = shard

    def _consider(self, steps: dict[int, str]) -> None:
        """Only a step that has just begun is a reason to kill."""
        begun = {shard: step for shard, step in steps.items() if step not in ("waiting", self._steps.get(shard))}
        self._steps.update(begun)
        if self._has_paused and steps:  # some of these splits may have ended long ago
            begun = {shard: step for shard, step in begun.items() if step != "done"}
            self._has_paused = False
        for shard, step in begun.items():
            if shard not in self._aims:
                self._aims[shard] = min(random.sample(STEPS, len(STEPS)), key=self.kills.__getitem__)
            elif step == "starting":  # its leader is unknown
                continue
            aim = self._aims[shard]
            if aim and step in (aim, *BRIEF_STEPS) and self._lacks(step) and shard in self._placements:
                self._aims[shard] = None
                self._kill(shard, step)
                return
        if "copying" in begun.values():
            self._read_placements()

    def _kill(self, shard: int, step: str) -> None:
        cluster, placement = self._cluster, self._placements[shard]
        leader = placement["leader"]
        name = random.choice([leader, leader, leader, *(replica["node"] for replica in placement["replicas"])])
        node = cluster.node_named(name)
        time.sleep(random.uniform(0, MAX_DELAY_S))
        node.kill()
        self.kills[step] += 1
        self._log(f"killed {name}, {'the leader' if name == leader else 'a follower'} of shard {shard}, in step {step}")
        # The restart comes before or after the others have elected new leaders.
        time.sleep(random.choice((0, 0, 2.5)))
        node.start()
        wait_until(node.has_started, PATIENCE_S, f"{name} starts")
        self._has_paused = True
