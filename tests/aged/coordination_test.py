#!/usr/bin/env python3
"""Watches, leases and a fenced lock on an aged cluster, through crashes, pauses and membership changes."""
import base64
import os
import random
import sys
import time

sys.path.append(os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "cluster"))
from aged_cluster import AgedCluster, snapshots_installed  # noqa: E402
from coordination_clients import PREFIX, Abandoner, Keeper, LockHolder, Shared, Writer  # noqa: E402
from harness import ClusterTest, Node, Settings, main, on_each, report, shard_tags, wait_until  # noqa: E402
from members_test import greyctl  # noqa: E402
from recover_test import served  # noqa: E402
from watch_follower import PATIENCE_S, Follower, current_token  # noqa: E402

SHARDS = 8
TAGS = shard_tags(SHARDS)
JOURNALS = [f"journal/{{{tag}}}" for tag in TAGS[:2]]
UNFENCED_JOURNAL = "journal/unfenced"
SHORT_TTL_S = 4  # less than the full outage
LONG_TTL_S = 3600
FILLER = base64.b64encode(random.Random(1).randbytes(96 << 10))
FILLER_WRITES = 768  # more than the log keeps for an absent member


class Coordination(ClusterTest):
    def start(self, engine):
        self.cluster = AgedCluster(replace={"engine: rocksdb": f"engine: {engine}", "shards: 32": f"shards: {SHARDS}"})
        self.addCleanup(lambda: self.cluster.close(keep=self._has_failed() or Settings.keep))
        node = self.cluster.start().nodes[0]
        self.shared = shared = Shared(self.cluster.nodes)
        self.writers = [Writer(shared, f"writer-{number}", TAGS) for number in range(3)]
        self.keepers = [Keeper(shared, f"keeper-{ttl_s}", TAGS, ttl_s) for ttl_s in (SHORT_TTL_S, LONG_TTL_S)]
        self.holders = [LockHolder(shared, f"holder-{number}", JOURNALS, UNFENCED_JOURNAL) for number in range(3)]
        self.clients = [*self.writers, *self.keepers, *self.holders, Abandoner(shared, "abandoner", TAGS, 2)]
        self.followers = []
        self.addCleanup(self.abort)

        self.from_start = {"prefix": PREFIX, "since": current_token(node, prefix=PREFIX)}
        key = self.writers[0].keys[0]
        self.follow("steady", self.from_start)
        self.follow("hopping", self.from_start, hop_after=40)
        self.follow("one-key", {"key": key, "since": current_token(node, key=key)}, hop_after=4)
        for client in self.clients:
            client.thread.start()

    def follow(self, name, parameters, hop_after=None, nodes=None):
        self.followers.append(Follower(name, nodes or self.shared.nodes, parameters, hop_after, self.shared.uptime))

    def abort(self):
        self.shared.stopping.set()
        self.shared.aborted.set()
        on_each(self.followers, Follower.stop)

    def wait(self, condition, what):
        """Also fails as soon as a client does."""
        def holds():
            result = condition()
            for client in self.clients + self.followers:
                if client.error:
                    raise AssertionError(f"{client.name} failed: {client.error!r}") from client.error
            return result

        def describe():
            failures = {client.name: client.last_failure for client in self.clients + self.followers}
            return f"{what() if callable(what) else what}; last failures: {failures}"

        wait_until(holds, PATIENCE_S, describe, 0.05)

    def progress(self):
        return {"fenced writes": len(self.shared.fenced_writes),
                **{client.name: client.steps for client in self.clients if client not in self.holders},
                **{follower.name: follower.received for follower in self.followers}}

    def end_phase(self, name):
        """Every client must make progress in the state that the fault has left."""
        self.follow(f"listing-{name}", {"prefix": PREFIX, "initial": "true"}, hop_after=400)
        before = self.progress()

        def stalled():
            return [client for client, count in self.progress().items() if count < before[client] + 3]

        self.wait(lambda: not stalled(), lambda: f"progress of {stalled()} after '{name}'")
        report(f"{name}: {self.followers[0].received} events so far")

    def administer(self, node, *arguments):
        status, output = greyctl(node, *arguments)
        self.assertEqual(status, 0, f"greyctl {arguments}: {output}")

    def transfer(self, source, target):
        """Retries, because a target that lags is refused."""
        command = ("cluster", "transfer-leader", target.id, "--from", source.id, "--shard", "all")
        self.wait(lambda: greyctl(source, *command)[0] == 0, f"a transfer from {source.id} to {target.id}")

    def truncate_logs(self, node):
        def overwrite(tag):
            for _ in range(FILLER_WRITES // SHARDS):
                self.assertEqual(served(node, "put", f"filler/{{{tag}}}", FILLER).status, 200)

        on_each(TAGS, overwrite)

    def crash_and_pause(self):
        first, second, third = self.cluster.nodes
        third.kill()
        self.end_phase("kill")
        self.truncate_logs(first)
        third.start()
        self.cluster.wait_healthy(PATIENCE_S)
        self.wait(lambda: snapshots_installed(third), f"{third.id} is rebuilt from snapshots")
        self.transfer(second, third)
        self.end_phase("transfer")
        first.pause()
        self.end_phase("pause")
        first.resume()
        self.cluster.wait_healthy(PATIENCE_S)
        self.end_phase("resume")
        on_each(self.cluster.nodes, Node.kill)
        with self.shared.outage():
            time.sleep(SHORT_TTL_S + 1)
        self.cluster.start().wait_healthy(PATIENCE_S)
        self.end_phase("kill-all")

    def change_members(self):
        first, second, _ = self.cluster.nodes
        fourth = Node(self.cluster, 3)
        fourth.write_config()
        self.cluster.nodes.append(fourth.start())
        self.administer(first, "cluster", "add-member", f"{fourth.host}:{fourth.raft_port}")
        self.shared.nodes.append(fourth)
        self.wait(lambda: snapshots_installed(fourth) > 1, f"{fourth.id} receives shards as snapshots")
        self.end_phase("add-member")
        self.administer(first, "cluster", "remove-member", second.id)
        self.cluster.nodes.remove(second)
        self.shared.nodes.remove(second)
        second.kill()
        self.cluster.wait_healthy(PATIENCE_S)
        # The history that the new node received in snapshots must now serve watchers.
        self.transfer(first, fourth)
        self.end_phase("remove-member")

    def stop_clients(self):
        self.wait(lambda: any(holder.rejected_after_pause for holder in self.holders), "a paused lock holder resumes")
        self.shared.stopping.set()
        self.wait(lambda: not any(client.thread.is_alive() for client in self.clients), "the clients stop")
        for writer in self.writers:
            writer.finish()

    def contents(self, node, prefix=PREFIX):
        page = served(node, "request", "GET", f"/v1/kv?limit=10000&prefix={prefix}").json()
        return {item["key"]: (item["value"], int(item["revision"])) for item in page["items"]}

    def verify_replicas(self):
        self.cluster.wait_caught_up(PATIENCE_S)
        self.administer(self.cluster.nodes[0], "cluster", "verify")

    def end_leases(self):
        """Only the long leases are left when the others have expired. They are then revoked."""
        node = self.cluster.nodes[0]
        long_leases = [lease for lease in self.shared.leases if lease.ttl_s == LONG_TTL_S]
        self.assertEqual(self.keepers[1].held, long_leases)
        kept = {key for lease in long_leases for key in lease.keys}

        def leased_keys():
            return {*self.contents(node, PREFIX + "leased/"), *self.contents(node, "lock/")}

        self.wait(lambda: leased_keys() <= kept, lambda: f"abandoned keys expire: {leased_keys() - kept}")
        self.assertEqual(leased_keys(), kept)
        self.verify_replicas()
        for lease in long_leases:
            self.shared.leases.remove(lease)
            self.assertIn(served(node, "request", "DELETE", f"/v1/leases/{lease.id}").status, (204, 404))
        self.wait(lambda: not leased_keys(), "the revoked keys are deleted")

    def check_events(self, follower, store):
        expected = {key: changes for key, changes in self.shared.changes.items() if follower.covers(key)}
        final = {key: item for key, item in store.items() if follower.covers(key)}
        self.wait(lambda: follower.mirror() == final,
                  lambda: f"{follower.name} has the store's state of {follower.mirror().items() ^ final.items()}")
        follower.stop()
        self.assertLessEqual(set(follower.events), set(expected))
        for key, changes in expected.items():
            events, where = follower.events[key], f"{follower.name}, {key}"
            if follower.name.startswith("listing"):
                changes = changes[len(changes) - len(events):]
                self.assertFalse(any(event.listed for event in events[1:]), where)
            self.assertEqual([event[:2] for event in events], [change[:2] for change in changes], where)
            for event, change in zip(events, changes):
                self.assertIn(change.revision, (None, event.revision), where)
            revisions = [event.revision for event in events]
            self.assertEqual(revisions, sorted(set(revisions)), where)

    def check_no_early_expiry(self):
        """An end is seen after it happens and a renewal is sent before it counts, so delays cannot fail this."""
        for lease in self.shared.leases:
            seen = [event.received_at for follower in self.followers for key in lease.keys
                    for event in follower.events.get(key, []) if event.type == "expired"]
            for ended_at in filter(None, [lease.missing_at, *seen]):
                self.assertGreaterEqual(ended_at - lease.renewed_at, lease.ttl_s, lease)

    def check_journals(self):
        journals = {key: [int(token) for token in value.split()]
                    for key, (value, _) in self.contents(self.cluster.nodes[0], "journal/").items()}
        for key in JOURNALS:
            self.assertEqual(journals[key], sorted(self.shared.fenced_writes), key)
        self.assertNotEqual(journals[UNFENCED_JOURNAL], sorted(journals[UNFENCED_JOURNAL]))

    def run_faults(self, engine):
        self.start(engine)
        self.end_phase("start")
        self.crash_and_pause()
        self.change_members()
        self.stop_clients()
        self.end_leases()
        store = self.contents(self.cluster.nodes[0])
        for node in self.cluster.nodes:
            self.follow(f"replay-{node.id}", self.from_start, nodes=[node])
        on_each(self.followers, lambda follower: self.check_events(follower, store))
        self.check_no_early_expiry()
        self.check_journals()
        self.verify_replicas()
        self.cluster.check_old_keys(self.cluster.nodes[-1])
        lapsed = sum(lease.ttl_s == SHORT_TTL_S and lease.missing_at is not None for lease in self.shared.leases)
        report(f"{self.followers[0].received} events, {sum(each.connections for each in self.followers)} streams, "
               f"{len(self.shared.leases)} leases ({lapsed} renewed too late), {len(self.shared.fenced_writes)} fenced "
               f"writes, {sum(holder.rejected_after_pause for holder in self.holders)} rejected after a pause")

    def test_rocksdb(self):
        self.run_faults("rocksdb")

    def test_lmdb(self):
        self.run_faults("lmdb")


if __name__ == "__main__":
    main()
