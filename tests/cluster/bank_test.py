#!/usr/bin/env python3
"""Cross-shard transactions on real processes: the bank test under faults, the feature level and access control."""
import base64
import collections
import concurrent.futures
import contextlib
import os
import random
import subprocess
import threading

from access_fixture import AccessCluster, AccessTest, Redis, error_code
from backup_test import FEWER_SHARDS, ONE_COPY, restore
from bank_fixture import ACCOUNTS, PATIENCE_S, PREFIX, Bank, Snapshot
from harness import SOURCE_DIR, Settings, main, quick, on_each, report, shard_of, shard_tags, wait_until
from members_test import greyctl

SHARDS = 8
LOG_BUDGET_MIB = 16
FILLER = base64.b64encode(random.Random(1).randbytes(96 << 10))
STEPS_PER_PHASE = 8
BACKUPS_DURING_FAULT = 2


def metric(node, name):
    values = [float(line.split()[-1]) for line in node.metrics().splitlines() if line.startswith(name)]
    assert values, f"{node.id} does not export {name}"
    return sum(values)


def put(key, value="1"):
    return {"put": {"key": key, "value": value}}


def read_bank(node):
    response = node.served(None, "GET", f"/v1/kv?prefix={PREFIX}")
    assert response.status == 200, response
    return {item["key"]: int(item["value"]) for item in response.json()["items"]}


class BankCluster(AccessCluster):
    """RocksDB, two or three event loops per node, and the smallest log budget."""

    def __init__(self):
        super().__init__(3, SHARDS, {"raft": {"log_budget": f"{LOG_BUDGET_MIB}MiB", "segment_size": "1MiB"}})

    def config_of(self, node):
        self.more = f"\nruntime: {{loops: {2 + node.index % 2}}}\n"
        return super().config_of(node)

    def truncate_logs(self):
        """Writes twice the log budget. It overwrites one key per shard, so backups and snapshots stay small."""
        def overwrite(tag):
            for _ in range((2 * LOG_BUDGET_MIB << 20) // len(FILLER) // SHARDS):
                self.put(f"filler/%7B{tag}%7D", FILLER)

        on_each(shard_tags(SHARDS), overwrite)
        self.wait_logs_truncated(LOG_BUDGET_MIB)


@quick
class BankTest(AccessTest):
    def setUp(self):
        self.cluster = BankCluster()
        self.addCleanup(lambda: self.cluster.close(keep=self._has_failed() or Settings.keep))
        self.cluster.start().wait_healthy(PATIENCE_S)
        self.bank = Bank(self.cluster.nodes)
        self.backups = []  # (path, the counters when the backup began)

    def administer(self, node, *arguments):
        status, output = greyctl(node, *arguments)
        self.assertEqual(status, 0, f"greyctl {arguments}: {output}")

    def take_backup(self, node, phase):
        """Retries, because a backup fails while a shard has no leader."""
        path = os.path.join(self.cluster.directory, f"{len(self.backups)}-{phase}.snap")
        outputs = []

        def attempt():
            acknowledged = self.bank.acknowledged()
            status, output = greyctl(node, "snapshot", "create", "--output", path)
            outputs.append(output)
            return status == 0 and acknowledged

        acknowledged = wait_until(attempt, PATIENCE_S, lambda: f"a backup in phase '{phase}': {outputs[-3:]}", 0.1)
        self.backups.append((path, acknowledged))

    @contextlib.contextmanager
    def phase(self, name, backup_node):
        """The block injects a fault while backups run. Then every client must make progress, around one more backup."""
        transfers, backups = sum(self.bank.acknowledged().values()), len(self.backups)
        injected = threading.Event()

        def take_backups():
            for _ in range(BACKUPS_DURING_FAULT):
                self.take_backup(backup_node, name)
                if injected.wait(0.5):
                    return

        with concurrent.futures.ThreadPoolExecutor(1) as executor:
            concurrent_backups = executor.submit(take_backups)
            try:
                yield
            finally:
                injected.set()
            concurrent_backups.result()
        self.bank.wait_for_progress(STEPS_PER_PHASE // 2, name)
        self.take_backup(backup_node, name)
        self.bank.wait_for_progress(STEPS_PER_PHASE // 2, name)
        transfers, backups = sum(self.bank.acknowledged().values()) - transfers, len(self.backups) - backups
        report(f"{name}: {transfers} transfers, {backups} backups")
        self.assertGreaterEqual(transfers, STEPS_PER_PHASE * len(self.bank.tellers))
        self.assertGreaterEqual(backups, 2)

    def wait_for_snapshot(self, node):
        wait_until(lambda: metric(node, "grey_raft_snapshots_installed_total") > 0, PATIENCE_S,
                   f"{node.id} is rebuilt from a snapshot")

    def wait_for_no_locks(self, nodes):
        def locks():
            return {node.id: metric(node, "grey_txn_locks") for node in nodes}

        wait_until(lambda: not any(locks().values()), PATIENCE_S, lambda: f"all locks are released: {locks()}", 0.1)

    def inject_faults(self):
        cluster = self.cluster
        first, second, third = cluster.nodes
        with self.phase("kill", first):
            third.kill()
        with self.phase("restart", second):
            cluster.truncate_logs()
            third.start()
            cluster.wait_healthy(PATIENCE_S)
            self.wait_for_snapshot(third)
        with self.phase("pause", third):
            first.pause()
        with self.phase("resume", first):
            first.resume()
            cluster.wait_healthy(PATIENCE_S)
        with self.phase("kill-all", second):
            on_each(cluster.nodes, lambda node: node.kill())
            cluster.start().wait_healthy(PATIENCE_S)
        with self.phase("add-member", third):
            fourth = cluster.new_node().start()
            self.administer(first, "cluster", "add-member", f"{fourth.host}:{fourth.raft_port}")
            cluster.wait_healthy(PATIENCE_S)
            self.wait_for_snapshot(fourth)
            self.bank.nodes = list(cluster.nodes)
        with self.phase("remove-member", fourth):
            self.administer(first, "cluster", "remove-member", second.id)
            cluster.nodes.remove(second)
            self.bank.nodes = list(cluster.nodes)
            second.kill()
            cluster.wait_healthy(PATIENCE_S)

    def check_backup(self, path, acknowledged, **cluster_options):
        restored = self.make_cluster(**cluster_options)
        for node in restored.nodes:
            done = restore(node, path)
            self.assertEqual(done.returncode, 0, done.stderr)
        restored.start().wait_healthy(PATIENCE_S)
        with restored.nodes[0].client(PATIENCE_S) as client:
            state = {item["key"]: int(item["value"]) for item in client.scan_all(prefix=PREFIX, timeout="30s")[0]}
        self.bank.check(Snapshot(path, state, acknowledged))
        for node in restored.nodes:
            node.kill()

    def test_money_is_conserved_under_faults(self):
        self.assertEqual(len({shard_of(account, SHARDS) for account in ACCOUNTS}), SHARDS)
        cluster, bank = self.cluster, self.bank
        with bank:
            with self.phase("aging", cluster.nodes[0]):
                cluster.truncate_logs()
            self.inject_faults()
        events = sum((client.events for client in bank.clients), collections.Counter())
        reads = [snapshot for auditor in bank.auditors for snapshot in auditor.snapshots]
        report(f"{sum(bank.acknowledged().values())} transfers, {len(reads)} atomic reads, {dict(events)}")
        self.assertGreater(events["declined"], 0)
        self.assertGreater(events["retries"], 0)

        for snapshot in reads:
            bank.check(snapshot)
        self.wait_for_no_locks(cluster.nodes)
        for node in cluster.nodes:
            self.assertEqual(read_bank(node), bank.expected_state(bank.acknowledged()), node.id)
        cluster.wait_caught_up(PATIENCE_S)
        self.administer(cluster.nodes[0], "cluster", "verify")

        for node in cluster.nodes:
            node.kill()
        self.check_backup(*self.backups[-1], count=3, replace=FEWER_SHARDS)
        for backup in self.backups[:-1]:
            self.check_backup(*backup, count=1, replace={"shards: 32": "shards: 2", **ONE_COPY})


class FeatureLevelTest(AccessTest):
    def test_cross_shard_transactions_need_finalize(self):
        shards = 5
        cluster = AccessCluster(1, shards)
        self.addCleanup(lambda: cluster.close(keep=self._has_failed() or Settings.keep))
        node = cluster.nodes[0]
        # Release c485336 wrote this data directory, so the cluster stays at level 2 until it is finalized.
        os.mkdir(node.data_dir)
        subprocess.run(["tar", "--extract", "--no-same-owner", "--directory", node.data_dir,
                        "--file", os.path.join(SOURCE_DIR, "tests/compat/c485336/rocksdb.tar.xz")], check=True)
        cluster.start().wait_healthy(PATIENCE_S)
        here, there = (f"{PREFIX}{{{tag}}}" for tag in shard_tags(shards)[:2])
        cross_shard = {"then": [put(here + "a"), put(there + "a")]}

        refused = node.served(None, "POST", "/v1/txn", cross_shard)
        self.assertEqual((refused.status, refused.error_code()), (501, "not_implemented"), refused)
        self.assertIn("greyctl cluster finalize", refused.json()["error"]["message"])
        single_shard = node.served(None, "POST", "/v1/txn", {"then": [put(here + "b"), put(here + "c")]})
        self.assertEqual(single_shard.status, 200, single_shard)
        with Redis(node) as redis:
            self.assertRegex(redis("MSET", here + "a", 1, there + "a", 1), "^ERR .*greyctl cluster finalize")
            self.assertEqual(redis("MSET", here + "d", 1, here + "e", 1), "OK")
        written = {here + name: 1 for name in "bcde"}
        self.assertEqual(read_bank(node), written)

        node.greyctl(None, "cluster", "finalize")
        accepted = node.served(None, "POST", "/v1/txn", cross_shard)
        self.assertEqual(accepted.status, 200, accepted)
        self.assertEqual(read_bank(node), {**written, here + "a": 1, there + "a": 1})


class AccessControlTest(AccessTest):
    """The token may read and write shop/, may only write drop/, and has no permission for vault/."""

    @classmethod
    def setUpClass(cls):
        cluster = cls.start_shared_cluster(1, 3)
        cls.node = cluster.nodes[0]
        cls.shop, cls.drop, cls.vault = (f"{name}/{{{tag}}}" for name, tag in
                                         zip(("shop", "drop", "vault"), shard_tags(3)))
        cls.secret = cluster.create_identity("shop", read=["shop/"], write=["shop/", "drop/"])
        cluster.enable()

    def txn(self, body):
        return self.node.served(self.secret, "POST", "/v1/txn", body)

    def assert_denied(self, body):
        before = self.cluster.contents()
        response = self.txn(body)
        self.assertEqual(response.status, 403, f"{body}: {response}")
        self.assertEqual(self.cluster.contents(), before)

    def test_one_forbidden_key_denies_the_transaction(self):
        allowed = [put(self.shop), put(self.drop)]
        self.assertEqual(self.txn({"then": allowed}).status, 200)
        for forbidden in (put(self.vault), {"get": {"key": self.vault}}, {"delete": {"key": self.vault}}):
            self.assert_denied({"then": [forbidden, *allowed]})
            self.assert_denied({"then": [*allowed, forbidden]})
            self.assert_denied({"then": allowed, "else": [forbidden]})
        before = self.cluster.contents()
        with Redis(self.node, self.secret) as redis:
            self.assertEqual(error_code(redis("MSET", self.shop, 2, self.vault, 2)), "NOPERM")
            self.assertEqual(self.cluster.contents(), before)
            self.assertEqual(redis("MSET", self.shop, 2, self.drop, 2), "OK")

    def test_integer_compares_need_read_permission(self):
        writes = [put(self.shop), put(self.drop)]
        for bound in ({"at_least": 0}, {"at_most": 100}):
            allowed = self.txn({"if": [{"key": self.shop, **bound}], "then": writes})
            self.assertEqual((allowed.status, allowed.json().get("succeeded")), (200, True), allowed)
            self.assert_denied({"if": [{"key": self.drop, **bound}], "then": writes})


if __name__ == "__main__":
    main()
