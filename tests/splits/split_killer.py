"""Kills nodes with SIGKILL in each step of a split."""
from __future__ import annotations

import collections
import random
import time
from collections.abc import Callable
from typing import Any

from split_cluster import STEP_LIMIT_S, SplitCluster
from harness import PATIENCE_S, wait_until

# As the job reports them. `deleting` follows the commit, and the nodes delete the parent just after `done`.
# TIMED needs no report: it aims at the switch by the duration of an earlier copy.
TIMED = "about to switch"
AFTER_COPY = ("catching_up", "draining", "sealed", "deleting", "done")
STEPS = ("starting", "measuring", "copying", TIMED, *AFTER_COPY)
BRIEF_STEPS = ("measuring", TIMED, "catching_up", "draining", "sealed")  # often missed, so taken whenever seen
MAX_DELAY_S = 0.005  # varies the moment within a step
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
        self._copy_began: dict[int, float] = {}
        self._copy_s = 0.0  # of the latest split in this job that no kill has disturbed

    def split_all(self, shard_bytes: int) -> None:
        cluster = self._cluster
        is_slowed = self._lacks("copying") or self._lacks(TIMED)
        rate = max(2 * shard_bytes, LEAST_COPY_RATE) if is_slowed else "default"
        cluster.greyctl("cluster", "set", f"snapshot_rate={rate}")
        self._read_placements()
        self._copy_s = 0.0
        number, deadline = cluster.start_split("all"), time.monotonic() + STEP_LIMIT_S
        while not (job := cluster.job(number))["done"]:
            assert time.monotonic() < deadline, f"the job does not end: {job}"
            self._consider({each["shard"]: each["step"] for each in job.get("split", {}).get("shards", [])})
            time.sleep(0.01 if any(map(self._lacks, STEPS)) else 0.3)
        self._consider(dict.fromkeys(self._steps, "done"))
        cluster.greyctl("cluster", "set", "snapshot_rate=default")

    def _lacks(self, step: str) -> bool:
        return self.kills[step] < self._kills_per_step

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
        for shard, step in {**self._time_copies(begun), **begun}.items():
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

    def _time_copies(self, begun: dict[int, str]) -> dict[int, str]:
        """Returns TIMED for the shards whose copy should be ending now."""
        now = time.monotonic()
        for shard, step in begun.items():
            if step == "copying":
                self._copy_began[shard] = now
            elif step in AFTER_COPY and shard in self._copy_began:
                self._copy_s = (now - self._copy_began.pop(shard)) * random.uniform(0.7, 1)
        return {shard: TIMED for shard, began in self._copy_began.items() if 0 < self._copy_s <= now - began}

    def _kill(self, shard: int, step: str) -> None:
        cluster, placement = self._cluster, self._placements[shard]
        leader = placement["leader"]
        name = random.choice([leader, leader, leader, *(replica["node"] for replica in placement["replicas"])])
        node = cluster.node_named(name)
        time.sleep(random.uniform(0, MAX_DELAY_S))
        node.kill()
        self.kills[step] += 1
        self._log(f"killed {name}, {'the leader' if name == leader else 'a follower'} of shard {shard}: {step}")
        # The restart comes before or after the others have elected new leaders.
        time.sleep(random.choice((0, 0, 2.5)))
        node.start()
        wait_until(node.has_started, PATIENCE_S, f"{name} starts")
        self._has_paused = True
        self._copy_began.clear()
