#!/usr/bin/env python3
"""Damages one file of one node after the other, in a cluster that is written to all the time.

Each round the last writes stand on two of three nodes only, the damaged one among them; then the damaged
one and the third, which lacks them, are alone. Whatever they answer must be right, and neither may crash in a loop.
When all are back, with or without `greyctl repair`, the replicas must be equal and nothing that was
acknowledged may be missing. `greyctl fsck` has to find the damage, unless the node comes back by itself.
The second half of the rounds runs with truncated Raft logs.

  campaign.py --rounds 500            # half an hour or so; prints its seed
  campaign.py --rounds 20 --seed 7
"""
import argparse
import collections
import json
import os
import random
import shutil
import signal
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
from damages import Damager  # noqa: E402
from harness import (Cluster, Settings, Unanswered, add_arguments, set_up, shard_tags,  # noqa: E402
                     tail, wait_until)

SHARDS = 4
KEYS = 24
HEALTHY_S = 60
# A service does not start greyd again after these: a person has to act.
STAYS_DOWN = {65, 78}
OPTIONS = """
runtime: {loops: 2}
plugins:
  options:
    raft: {lanes: 2, log_budget: 16MiB, segment_size: 1MiB, quiesce_after: 500ms}
    %s: {write_buffer: 1MiB}
"""


class Wrong(Exception):
    """What must not happen has happened."""


class Writer:
    """Writes keys and knows which values each may have."""

    def __init__(self, random_source):
        tags = shard_tags(SHARDS)
        self.keys = [f"k{number}/{{{tags[number % SHARDS]}}}" for number in range(KEYS)]
        self.random = random_source
        self.current = {}  # key -> the values that it may have now
        self.ever = collections.defaultdict(set)
        self.number = 0

    def write(self, node, keys, limit_s=60):
        """Until each is acknowledged."""
        deadline = time.monotonic() + limit_s
        with node.client(timeout_s=10) as client:
            for key in keys:
                self.number += 1
                value = f"{self.number} " + "v" * self.random.choice([10, 300, 4000])
                self.ever[key].add(value)
                self.current.setdefault(key, set()).add(value)
                while client.put(key, value).status != 200:
                    if time.monotonic() > deadline:
                        raise Wrong(f"{node.id} takes no writes: {key}")
                    time.sleep(0.05)
                self.current[key] = {value}

    def look(self, node, keys, must_answer=False):
        """What the node answers must be right; it need not answer."""
        with node.client(timeout_s=5) as client:
            for key in keys:
                for query, allowed in (("?timeout=5s" if must_answer else "?timeout=200ms", self.current[key]),
                                       ("?consistency=stale", self.ever[key])):
                    try:
                        answer = client.get(key, query)
                    except Unanswered:
                        if must_answer:
                            raise
                        return
                    stale = "stale" in query
                    missing = answer.status == 404 and not stale
                    if missing or (answer.status == 200 and answer.body.decode() not in allowed):
                        raise Wrong(f"{node.id} answers {key}{query} with {answer}; last was "
                                    f"{[value[:20] for value in self.current[key]]}")
                    if must_answer and not stale and answer.status != 200:
                        raise Wrong(f"{node.id} does not answer {key}{query}: {answer}")


class Campaign:
    def __init__(self, seed, engine):
        self.seed = seed
        self.cluster = Cluster(replace={"shards: 32": f"shards: {SHARDS}",
                                        "engine: rocksdb": f"engine: {engine}",
                                        "election_timeout: .*": "election_timeout: 400ms",
                                        "heartbeat_interval: .*": "heartbeat_interval: 60ms"},
                               more=OPTIONS % engine)
        self.writer = Writer(random.Random(seed))
        self.old = {}  # node -> a copy of its data directory from an earlier round
        self.seen = collections.Counter()
        self.chance = None  # of the round under way

    def begin(self):
        self.cluster.start().wait_healthy(limit_s=HEALTHY_S)
        self.writer.write(self.cluster.nodes[0], self.writer.keys)

    def truncate_logs(self):
        """From now on, neither the engine nor another replica can be rebuilt from a log alone."""
        with self.cluster.nodes[0].client(timeout_s=HEALTHY_S) as client:
            for tag in shard_tags(SHARDS):
                key = f"filler/{{{tag}}}"
                for _ in range(20):
                    client.put_retrying(key, os.urandom(500_000))
                client.put_retrying(key, "x")
        self.cluster.wait_logs_truncated(16)
        print("the logs are truncated", flush=True)

    def greyctl(self, verb, node, *more):
        """(exit status, the document)"""
        done = subprocess.run(
            [Settings.greyctl(), verb, "--data-dir", node.data_dir, "-o", "json", *more],
            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120, check=False)
        try:
            return done.returncode, {"summary": done.stderr, "findings": [], **json.loads(done.stdout)}
        except ValueError:
            return done.returncode, {"summary": done.stdout + done.stderr, "findings": []}

    def keep_old_copy(self, node, number):
        """For later rounds."""
        folder = os.path.join(self.cluster.directory, f"old-{node.id}-{number}")
        shutil.copytree(node.data_dir, folder, ignore=shutil.ignore_patterns("quarantine"))
        return folder

    def round(self, number):
        chance = self.chance = random.Random(f"{self.seed}/{number}")
        order = chance.sample(self.cluster.nodes, 3)
        victim, witness, absent = order
        keys = chance.sample(self.writer.keys, 6)
        absent.stop()
        self.writer.write(witness, keys)
        # What a node wrote in the last 10 ms before it was killed may look, when cut off, as if it had
        # never been finished (docs/formats/raft-log.md, "tail").
        time.sleep(0.1)
        (victim.kill if chance.random() < 0.5 else victim.stop)()
        witness.kill()
        old = self.old.get(victim.id)
        newer = self.keep_old_copy(victim, number) if not old or chance.random() < 0.2 else old
        damage = Damager(chance, victim.data_dir, old).damage()
        if old and newer != old:
            shutil.rmtree(old)
        self.old[victim.id] = newer
        status, document = self.greyctl("fsck", victim)
        repaired_first = chance.random() < 0.5
        story = (f"{number}: {victim.id} {' / '.join(damage)}; fsck {status}, "
                 f"{'repaired first' if repaired_first else 'started as it is'}")
        print(story, flush=True)
        try:
            self.bring_back(victim, witness, absent, keys, status, repaired_first)
        except Exception as error:
            raise Wrong(f"{story}\n  fsck: {json.dumps(document, indent=1)}\n  {error}\n"
                        f"--- {victim.log_file}\n{tail(victim.log_file, 40)}") from error
        self.seen[damage[0], damage[1], "found" if status else "harmless"] += 1

    def repair(self, victim):
        """Often killed on its way and begun again: it takes some 100 ms."""
        if self.chance.random() < 0.4:
            command = [Settings.greyctl(), "repair", "--data-dir", victim.data_dir]
            with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                                  stderr=subprocess.DEVNULL, start_new_session=True) as process:
                time.sleep(self.chance.random() * 0.15)
                os.killpg(process.pid, signal.SIGKILL)
        # What was killed holds the directory until the kernel is done with its last write.
        deadline = time.monotonic() + 60
        while True:
            status, document = self.greyctl("repair", victim)
            if "is in use by" not in document["summary"] or time.monotonic() > deadline:
                break
            time.sleep(0.05)
        if status != 0:
            raise Wrong(f"repair ends with {status}: {document}")

    def bring_back(self, victim, witness, absent, keys, status, repaired_first):
        if repaired_first and status != 0:
            self.repair(victim)
        absent.start()
        victim.start()
        if status != 0 and not repaired_first:
            victim.process.expected_exits.update(STAYS_DOWN)
        self.watch_the_two(victim, absent, keys)
        witness.start()
        if not victim.running():
            ended = victim.wait_exit()
            if ended not in STAYS_DOWN or repaired_first or status == 0:
                raise Wrong(f"the damaged node ended with {ended}")
        if status != 0 and not repaired_first:
            if victim.process:
                victim.stop()
            self.repair(victim)
            victim.start()
        self.cluster.wait_healthy(limit_s=HEALTHY_S)
        self.check_all()
        status, document = self.greyctl("fsck", victim)
        if status != 65:
            raise Wrong(f"fsck of a node that runs ends with {status}: {document}")

    def watch_the_two(self, victim, absent, keys):
        """They are a majority, but what was written last only the damaged one can know."""
        up = wait_until(lambda: victim.has_started() or not victim.running(), 60, "a start")
        wait_until(absent.has_started, 60, "the start of the one that is whole")
        until = time.monotonic() + (1.5 if up else 0)
        while time.monotonic() < until:
            for node in (victim, absent):
                if node.running():
                    self.writer.look(node, keys)
            if not victim.running():
                break
            time.sleep(0.1)

    def check_all(self):
        """Every acknowledged write through every node, and the replicas themselves."""

        def contents(node):
            with node.client(timeout_s=30) as client:
                items, _ = client.scan_all(consistency="stale", limit=1000)
            return [(item["key"], item["revision"], item["value"]) for item in items]

        for node in self.cluster.nodes:
            self.writer.look(node, self.writer.keys, must_answer=True)
        wait_until(lambda: len({tuple(contents(node)) for node in self.cluster.nodes}) == 1, 60,
                   "equal replicas")

    def report(self):
        print(f"\n{'file':20} {'damage':10} {'fsck says':10} rounds")
        for (kind, way, verdict), count in sorted(self.seen.items()):
            print(f"{kind:20} {way:10} {verdict:10} {count}")


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    add_arguments(parser)
    parser.add_argument("--rounds", type=int, default=500)
    parser.add_argument("--first", type=int, default=0, help="number of the first round")
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 32))
    parser.add_argument("--engine", default="rocksdb")
    known = parser.parse_args()
    set_up(known, watchdog_s=60 * known.rounds + 300)
    print(f"seed {known.seed}", flush=True)
    campaign = Campaign(known.seed, known.engine)
    failed = True
    try:
        campaign.begin()
        for number in range(known.first, known.first + known.rounds):
            if number == known.first + known.rounds // 2:
                campaign.truncate_logs()
            campaign.round(number)
        failed = False
    except Wrong as error:
        print(f"WRONG in round {error}", flush=True)
    finally:
        campaign.report()
        campaign.cluster.close(keep=failed or known.keep)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
