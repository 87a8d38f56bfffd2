#!/usr/bin/env python3
"""Clusters of real processes on the libraft example. Needs tests/cluster in PYTHONPATH."""
import pathlib
import re
import shutil

from access_fixture import AccessNode
from assembled_node_test import offline
from bank_fixture import Bank, HttpTeller, Snapshot
from bank_test import read_bank
from harness import PATIENCE_S, ClusterTest, Node, Settings, Unanswered, main, report, shard_tags, wait_until
from members_test import greyctl, members_of
from watch_follower import Follower, current_token
from workload import InsertLoad, RegisterLoad, check_kept, replica_differences

SHARDS = 4
REFUSAL = "the libraft plugin does not support membership changes"


def log_of(node, shard):
    return pathlib.Path(node.data_dir, "libraft", f"{shard + 1}.log")


def when_served(read, *arguments):
    """Repeats a read that an election or a snapshot interrupts. Its result is never a reason to repeat it."""
    failures = []

    def attempt():
        try:
            return [read(*arguments)]
        except (AssertionError, Unanswered) as error:
            if isinstance(error, AssertionError) and not re.search("<50[34] |does not answer a read", str(error)):
                raise
            failures.append(error)
            return None

    return wait_until(attempt, PATIENCE_S, lambda: failures[-1], 0.5)[0]


class Libraft(ClusterTest):
    def configure(self, count=3, options="", election_timeout="1s"):
        cluster = self.make_cluster(0, {"shards: 32": f"shards: {SHARDS}",
                                        "election_timeout: 1000ms": f"election_timeout: {election_timeout}",
                                        "consensus:": "consensus:\n  engine: libraft"})
        shutil.copyfile(f"{Settings.build_dir}/sdk/examples/consensus_libraft.so", f"{cluster.directory}/libraft.so")
        cluster.more = f"\nplugins:\n  path: [{cluster.directory}]\n  {options}\n"
        cluster.admin = None  # access control is off
        cluster.nodes = [AccessNode(cluster, index) for index in range(count)]
        for node in cluster.nodes:
            node.write_config()
        return cluster

    def start(self, *arguments, **named):
        cluster = self.configure(*arguments, **named).start()
        cluster.wait_healthy()
        return cluster

    def expect(self, status, text, node, *arguments):
        actual, output = greyctl(node, *arguments, limit_s=PATIENCE_S)
        self.assertEqual(actual, status, output)
        self.assertIn(text, " ".join(output.split()))

    def eventually(self, node, *arguments):
        """For commands that are refused during an election."""
        results = []

        def attempt():
            results.append(greyctl(node, *arguments))
            return results[-1][0] == 0

        wait_until(attempt, PATIENCE_S, lambda: f"{arguments}: {results[-1]}", 0.5)

    def fill(self, node, prefix, size=10):
        written = {f"{prefix}/{{{tag}}}{number}": "v" * size for tag in shard_tags(2 * SHARDS) for number in range(4)}
        for key, value in written.items():
            target = "/v1/kv/" + key.replace("{", "%7B").replace("}", "%7D")
            self.assertEqual(node.served(None, "PUT", target, value.encode()).status, 200)
        return written

    def wait_equal(self, cluster):
        cluster.wait_healthy()
        wait_until(lambda: not when_served(replica_differences, cluster.nodes), PATIENCE_S,
                   lambda: replica_differences(cluster.nodes), 0.5)
        # A node forwards stale reads if its replica is behind, so they alone prove too little.
        self.eventually(cluster.nodes[0], "cluster", "verify")

    def test_puts_transactions_and_watches_through_killed_leaders(self):
        cluster = self.start()
        nodes = cluster.nodes
        loaded = {plugin["name"] for plugin in nodes[0].document("/v1/plugins")["plugins"]}
        self.assertEqual(loaded & {"raft", "libraft"}, {"libraft"})
        inserts = InsertLoad(nodes, "inserts", pace_s=0.1, shards=SHARDS)
        registers = RegisterLoad(nodes, [f"register-{number}" for number in range(4)], clients=6, pace_s=0.05)
        bank = Bank(nodes, max_pause_s=0.2)
        bank.tellers = [teller for teller in bank.tellers if isinstance(teller, HttpTeller)]
        auditor = bank.auditors[0]
        bank.clients = [*bank.tellers, auditor]  # the others need the Redis API
        self.eventually(nodes[0], "cluster", "finalize")
        watch = {"prefix": "bank/", "since": current_token(nodes[0], prefix="bank/")}
        watchers = [Follower(f"watch on {node.id}", [node], watch) for node in nodes]
        watchers.append(Follower("roaming watch", nodes, watch, hop_after=20))
        for watcher in watchers:
            self.addCleanup(watcher.stop)

        def progress(phase):
            before = list(inserts.acknowledged)
            bank.wait_for_progress(3, phase)
            wait_until(lambda: all(now > then + 1 for now, then in zip(inserts.acknowledged, before)), PATIENCE_S,
                       f"puts to every shard {phase}")

        with inserts, registers, bank:
            progress("at the start")
            for find_leader in (lambda: cluster.shard_leaders(nodes[0])[0],
                                lambda: nodes[0].document("/v1/cluster/status")["leader"]):
                leader = cluster.node_named(wait_until(find_leader, PATIENCE_S, "a leader"))
                leader.kill()
                progress(f"without {leader.id}")
                leader.start()
                cluster.wait_healthy()
                progress(f"after the restart of {leader.id}")

        for node in nodes:
            node.kill()
        self.wait_equal(cluster.start())
        self.assertEqual(when_served(check_kept, inserts.expected(), nodes, inserts.prefix), [])
        when_served(registers.read_everywhere, nodes)
        self.assertIsNone(registers.check())
        finals = [Snapshot(node.id, read_bank(node), bank.acknowledged()) for node in nodes]
        for snapshot in auditor.snapshots + finals:
            bank.check(snapshot)
        for watcher in watchers:
            self.check_watch(watcher, bank)
        report(f"{inserts.total()} puts, {registers.count()} register calls, "
               f"{sum(bank.acknowledged().values())} transfers, {watchers[0].received} events per watch")

    def check_watch(self, watcher, bank):
        """Each transfer raises its teller's counter, which shows any lost, repeated or reordered event."""
        final = bank.expected_state(bank.acknowledged())
        wait_until(lambda: watcher.error or {key: int(item[0]) for key, item in watcher.mirror().items()} == final,
                   PATIENCE_S, lambda: f"{watcher.name} catches up: {watcher.last_failure!r}")
        self.assertIsNone(watcher.error)
        for counter, count in bank.acknowledged().items():
            self.assertEqual([int(event.value) for event in watcher.events[counter]], list(range(count + 1)))

    def test_a_node_catches_up_after_compaction_and_a_split(self):
        cluster = self.start(options="options: {libraft: {log_size: 16KiB}}")
        node, _, late = cluster.nodes
        self.eventually(node, "cluster", "finalize")
        late.kill()
        written = self.fill(node, "data", 50_000)
        self.eventually(node, "cluster", "split", "0")
        late.start()
        self.wait_equal(cluster)
        wait_until(lambda: "installed a snapshot" in late.log(), PATIENCE_S, late.log)
        self.assertEqual(when_served(check_kept, written, [late], "data", "stale"), [])
        wait_until(lambda: all("was removed from this node" in each.log() for each in cluster.nodes), PATIENCE_S,
                   "the deletion of the old shard", 0.5)

        self.assertEqual(late.stop(), 0)
        shutil.rmtree(f"{late.data_dir}/rocksdb")
        late.start()
        self.wait_equal(cluster)

    def test_a_rolled_back_follower_stops(self):
        cluster = self.start(election_timeout="3s")  # at least one group has to keep its leader
        self.fill(cluster.nodes[0], "before")
        leaders = cluster.shard_leaders(cluster.nodes[0])
        follower = min(cluster.nodes, key=lambda each: leaders.count(each.id))
        old = f"{cluster.directory}/old"
        follower.kill()
        shutil.copytree(follower.data_dir, old, ignore=shutil.ignore_patterns("*.sock"))
        follower.start()
        written = self.fill(follower, "data")
        self.wait_equal(cluster)
        follower.kill()
        shutil.rmtree(follower.data_dir)
        shutil.move(old, follower.data_dir)
        follower.start()
        wait_until(lambda: "the log was rolled back" in follower.log(), PATIENCE_S, follower.log)
        wait_until(lambda: all(each.state() == "degraded" for each in cluster.nodes), PATIENCE_S, "a degraded state")
        self.assertEqual(when_served(check_kept, written, cluster.nodes, "data"), [])

    def test_membership_changes_are_refused(self):
        cluster = self.start(4)
        node = cluster.nodes[0]
        self.expect(1, REFUSAL, node, "cluster", "remove-member", "node-4")
        for index, command in enumerate((["add-member"], ["replace-member", "node-3"]), 4):
            other = Node(cluster, index)
            other.write_config()
            self.addCleanup(other.start().kill)
            self.expect(1, REFUSAL, node, "cluster", *command, f"{other.host}:{other.raft_port}")
        cluster.wait_healthy()
        self.assertEqual([members_of(node)[each.id]["state"] for each in cluster.nodes], ["active"] * 4)
        self.fill(node, "after")
        self.expect(1, REFUSAL, node, "cluster", "set", "replication_factor=4", "--yes")
        self.expect(1, REFUSAL, node, "cluster", "remove-member", "node-4", "--force")

    def test_corruption_and_a_lost_quorum_need_a_backup(self):
        cluster = self.start()
        node, second, third = cluster.nodes
        written = self.fill(node, "data")
        self.eventually(node, "cluster", "finalize")
        self.assertIn("unknown: disk_latency", greyctl(node, "doctor")[1])

        self.wait_equal(cluster)
        self.assertEqual(third.stop(), 0)
        content = bytearray(log_of(third, 0).read_bytes())
        content[-1] ^= 1
        log_of(third, 0).write_bytes(content)
        log_of(third, 1).unlink()
        for command in ("fsck", "repair"):
            self.assertIn("the log was not checked", offline(third, command)[1])
        third.start()
        wait_until(lambda: third.log().count("the libraft plugin cannot repair") >= 2, PATIENCE_S, third.log)
        backup = f"{cluster.directory}/backup.snap"
        self.eventually(node, "snapshot", "create", "--output", backup)

        second.kill()
        third.kill()
        self.expect(1, "the consensus plugin does not support recovery", node,
                    "recover", "plan", "--lost", "node-2,node-3", "--output", f"{cluster.directory}/plan")
        restored = self.configure()
        for each in restored.nodes:
            status, output = offline(each, "snapshot", "restore", "--input", backup)
            self.assertEqual(status, 0, output)
        restored.start().wait_healthy()
        self.fill(restored.nodes[0], "after")
        self.assertEqual(when_served(check_kept, written, restored.nodes, "data"), [])


if __name__ == "__main__":
    main()
