#!/usr/bin/env python3
"""greyctl of release 0.4.0 and of this build administer clusters of either version and of both.

GREY_RELEASED_GREYD names the release's greyd, with greyctl beside it. The commands first run on the release alone,
which shows the fields that each result must keep.
"""
import faulthandler
import json
import pathlib
import secrets
import shlex
import subprocess

from mixed_cluster import NEW, OLD, MixedCluster, program  # first, because it sets the import path
from harness import PATIENCE_S, WATCHDOG_S, ClusterTest, Ports, Settings, main, wait_until
from master_key import master_key_file

# Each of these changes the cluster's state, in this order.
CHANGES = (
    "access role set app --read app/ --write app/ --cluster read", "access role set unused",
    "access role delete unused", "access token create app --role app --ttl 1h",
    "access token create other --role app --secret-file other.token", "access token rotate app",
    "access token revoke other", "access grant cert:app --role app", "access revoke cert:app",
    "access grant cert:operator --role admin", "access enable --audit-only", "access enable --allow-plaintext",
    "kv put app/text words", "kv incr app/number", "kv ttl app/number 1h", "kv import keys.jsonl",
    "kv txn --if 'app/text exists' --then 'put b 1' --then 'put c 1'", "kv del b", "lease grant --ttl 1h",
    "quota set app/ --bytes 1MiB", "quota set other/ --bytes 1MiB", "quota delete other/",
    "cluster set concurrent_moves=8 snapshot_rate=400MiB split_size=1GiB", "cluster set snapshot_rate=default",
    "cluster set split_size=0", "cluster set write_quorum=3 read_quorum=3", "cluster set write_quorum=2 read_quorum=2",
    "cluster split 0", "cluster split --to 4", "cluster rotate-gossip-key",
    "etcd keyspace create space", "etcd keyspace create space --port {port}", "etcd keyspace delete space --yes",
    "etcd migrate --from {etcd} --from-cacert {ca} --from-cert {cert} --from-key {key} --keyspace migrated",
    "etcd keyspace restore default --input full.snap", "etcd keyspace restore default --input full.snap --as copy",
    "backup run --to repository", "kv del --prefix app/ --yes", "backup restore --from repository --prefix app/ --yes")
# These succeed, but leave no lasting change in the compared state.
OTHER_ACTIONS = (
    "cluster verify", "cluster rename-reserved-keys --yes", "lease keep-alive {lease} --once", "lock job -- true",
    "elect chief me -- true", "quota delete missing/ --if-exists", "access token create app --role app --if-absent",
    "cluster transfer-leader node-3 --shard 2", "cluster transfer-leader --from node-3 --shard all",
    "bench put --duration 100ms --connections 1 --keys 10")
QUERIES = (
    "kv get app/text", "kv scan app/", "kv count app/", "kv export app/text", "lease show {lease}", "lease list",
    "cluster wait", "cluster status", "cluster members", "cluster leader", "cluster replication", "cluster events",
    "cluster jobs", "cluster set", "cluster split all --plan", "cluster remove-member node-3 --plan",
    "cluster replace-member node-3 {absent} --plan", "top --once", "access role list", "access token list",
    "access grants", "access status", "access whoami", "access audit --kind action --limit 5", "certs status",
    "encryption status", "quota list", "etcd keyspace list", "backup list --from repository",
    "backup verify --from repository", "backup fetch point.snap --from repository",
    "snapshot create stale.snap --consistency stale", "snapshot inspect stale.snap", "plugin list")
# With the exit code of both the command and its dry run.
REFUSALS = {
    "access role set admin": 1, "access role delete missing": 4, "access token create app --role app": 1,
    "access token rotate missing": 4, "access token revoke missing": 4, "access grant cert:app --role missing": 1,
    "access revoke cert:missing": 4, "quota set app/ --bytes 0": 1, "quota delete missing/": 4,
    "cluster set replication_factor=5": 1, "cluster set concurrent_moves=65": 1,
    "cluster set --forget-repository missing": 4, "cluster jobs --cancel 999": 4, "cluster add-member nowhere": 1,
    "cluster remove-member node-9": 4, "cluster remove-member node-3 --force": 1,
    "cluster replace-member node-9 {absent}": 1, "cluster transfer-leader node-9": 1, "cluster split 99": 4,
    "etcd keyspace delete missing --yes": 4}
OFFLINE_COMMANDS = {"certs create", "completion", "config check", "config init", "fsck", "plugin inspect",
                    "plugin new", "plugin test", "repair", "snapshot restore"}


def outline(result):
    """The type of each field that is not null, and the code of an error."""
    if isinstance(result.get("error"), dict):
        return {"error": result["error"]["code"]}
    return {name: "number" if type(value) in (int, float) else type(value).__name__
            for name, value in result.items() if value is not None}


def address(node):
    return f"{node.host}:{node.raft_port}"


class Administration(ClusterTest):
    released_outlines = {}  # by command line
    maxDiff = None

    def setUp(self):
        faulthandler.dump_traceback_later(WATCHDOG_S, exit=True)  # each test gets the whole time limit

    def execute(self, line, *flags):
        """Runs a command through node-1. The flags follow its name."""
        name = max((name for name in self.commands if line.startswith(name)), key=len)
        self.unused.discard(name)
        if self.leader:
            self.cluster.make_control_leader(self.leader)
        node = self.cluster.nodes[0]
        arguments = [word.format(**self.names) for word in shlex.split(line.removeprefix(name))]
        environment = node.environment(self.cluster.admin) | {"GREY_ENDPOINTS": f"https://{node.host}:{node.api_port}"}
        timeout = [] if "--timeout" in arguments else ["--timeout", "30s"]
        return subprocess.run([self.greyctl, *name.split(), *timeout, *flags, *arguments], env=environment,
                              cwd=self.cluster.directory, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=3 * PATIENCE_S, check=False)

    def result(self, line, *flags, codes=(0,)):
        done, label = self.execute(line, "-o", "json", *flags), " ".join((line, *flags))
        self.assertIn(done.returncode, codes, f"{label}: {done.stdout}{done.stderr}")
        result = json.JSONDecoder().raw_decode(done.stdout or "{}")[0]  # the first of a stream
        found = self.outlines[label] = outline(result)
        expected = self.released_outlines.get(label, {})
        with self.subTest(label):
            self.assertEqual({name: found.get(name) for name in expected}, expected, result)
        return result

    def preview(self, line):
        result = self.result(line, "--dry-run")
        self.assertTrue(result["dry_run"], line)
        return result["would_change"]

    def change(self, line):
        before = self.cluster.state()
        self.assertTrue(self.preview(line), line)
        self.assertEqual(self.cluster.state(), before, f"the dry run of {line}")
        result = self.result(line)
        self.assertTrue(result["changed"], line)
        wait_until(lambda: self.cluster.state() != before, PATIENCE_S, f"the effect of {line}", 0.1)
        return result

    def populate(self):
        cluster = self.cluster
        cluster.admin = cluster.create_token("root", "admin")
        cluster.administer("POST", "/v1/cluster/keyspaces", {"name": "default"})
        cluster.gateway().put("key", "value")
        pathlib.Path(cluster.directory, "idle.token").write_text(cluster.create_identity("idle"))
        pathlib.Path(cluster.directory, "keys.jsonl").write_text('{"key":"app/text","value":"imported"}\n')
        cert, key = cluster.certificates.issue("operator")
        self.names = {"etcd": cluster.urls()[0], "ca": cluster.certificates.ca, "cert": cert, "key": key,
                      "port": Ports.take(), "absent": f"127.0.0.1:{Ports.take()}"}
        self.names["lease"] = self.result("lease grant --ttl 2h")["lease"]
        self.result("snapshot create full.snap")

    def check_queries_and_refusals(self):
        before = self.cluster.state()
        self.assertEqual(before["quotas"], [["app/", 1 << 20]])
        self.assertEqual([before["cluster/settings"][name] for name in ("concurrent_moves", "split_size")], [8, 0])
        for line in QUERIES:
            self.result(line)
        self.assertIn("findings", self.result("doctor", codes=(0, 1)))  # it also checks the test's machine
        self.result("kv watch app/text --since invalid", codes=(1,))
        self.result("encryption decrypt shard-0-1.encrypted.backup --output none.snap", codes=(4,))
        for flags in (["--dry-run"], []):
            for line, code in REFUSALS.items():
                with self.subTest(line):
                    self.result(line, *flags, codes=(code,))
            for line in ("cluster finalize", "cluster split all", "access disable", "encryption rotate"):
                denial = self.result(f"{line} --token-file idle.token", *flags, codes=(1,))
                self.assertIn("forbidden", denial["error"]["message"])
        for line in OTHER_ACTIONS:
            self.preview(line)
        self.assertEqual(self.cluster.state(), before)

    def check_backup_reports(self):
        (self.names["repository"],), = self.cluster.state()["backups"]
        self.change("cluster set --forget-repository {repository}")
        self.change("backup run --to repository --keep 1")
        self.change("backup run --to repository --retire")

    def check_encryption(self):
        keys, key = pathlib.Path(master_key_file(self.cluster)), secrets.token_hex(32)
        retired = {master_key for _, master_key, _ in self.cluster.state()["encryption"]}
        keys.write_text(f"{key}\n{keys.read_text()}")
        self.change("encryption rotate")
        self.assertFalse(retired & {master_key for _, master_key, _ in self.cluster.state()["encryption"]})
        keys.write_text(key)
        self.assertTrue(self.preview("encryption rewrite"))
        self.assertEqual(self.result("encryption status")["state"], "partial")
        self.result("encryption rewrite")
        self.assertEqual(self.result("encryption status")["state"], "encrypted")

    def check_finalize(self):
        """The result depends on whether this build has a new level, so it is not compared with the release's."""
        active, supported = self.cluster.levels("feature_level"), self.cluster.levels("highest_feature_level")
        preview = self.execute("cluster finalize --dry-run")
        self.assertEqual(self.cluster.levels("feature_level"), active)
        done = self.execute("cluster finalize")
        self.assertIn(done.returncode, (0,) if len(supported) == 1 else (0, 1), done.stderr)
        self.assertEqual(preview.returncode, done.returncode, preview.stderr)
        wait_until(lambda: self.cluster.levels("feature_level") == {min(supported)}, PATIENCE_S, "the common level")

    def check_leader_transfer(self):
        self.assertTrue(self.preview("cluster transfer-leader node-3"))
        self.assertEqual(self.cluster.control_leader(), self.leader.id)
        self.result("cluster transfer-leader node-3")
        wait_until(lambda: self.cluster.control_leader() == "node-3", PATIENCE_S, "the new leader", 0.1)

    def check_membership(self, versions):
        self.names["job"] = self.change("cluster add-member {absent} --no-wait --timeout 5s")["job"]
        self.change("cluster jobs --cancel {job}")
        self.assertEqual(self.result("cluster jobs --follow {job}", codes=(1,))["phase"], "cancelled")
        for line, version, members in (("cluster add-member {spare}", versions[0], "1234"),
                                       ("cluster replace-member node-4 {spare}", versions[1], "1235"),
                                       ("cluster remove-member node-5", None, "123"),
                                       ("cluster add-member {spare}", versions[1], "1236")):
            if version:
                self.names["spare"] = address(self.cluster.start_spare(version))
            self.change(line)
            expected = [f"node-{number}" for number in members]
            wait_until(lambda: [node for node, _, _ in self.cluster.state()["encryption"]] == expected, PATIENCE_S,
                       f"the members {expected}", 0.1)
            for node in self.cluster.running():
                if node.id not in expected:
                    node.kill()

    def check_recovery(self):
        """Two of four voters are lost, so that both versions take part."""
        self.change("cluster set replication_factor=4 write_quorum=3 read_quorum=3")
        self.result("cluster wait --balanced")
        self.cluster.wait_caught_up()
        leader, self.leader = self.leader, None
        for name in ("node-3", "node-6"):
            self.cluster.node_named(name).kill()
        self.names["digest"] = self.result("recover plan --lost node-3,node-6 --output plan.json")["digest"]
        self.assertTrue(self.preview("recover apply plan.json --confirm {digest}"))
        self.assertEqual(self.execute("kv get app/text --timeout 2s").returncode, 1)
        self.result("recover apply plan.json --confirm {digest}")
        self.leader = leader
        self.assertTrue(self.preview("recover acknowledge"))
        self.assertTrue(self.result("recover acknowledge")["changed"])
        self.assertFalse(self.preview("recover acknowledge"))
        self.assertEqual(self.cluster.contents()["app/text"][0], "imported")

    def run_commands(self, greyctl, versions, leader_index):
        table = json.loads(subprocess.check_output([program(OLD, "greyctl"), "-o", "json", "help"]))["commands"]
        self.commands = {row["name"] for row in table}
        self.unused, self.outlines, self.greyctl = set(self.commands), {}, program(greyctl, "greyctl")
        cluster = self.cluster = MixedCluster()
        self.addCleanup(lambda: cluster.close(keep=self._has_failed() or Settings.keep))
        self.leader = cluster.nodes[leader_index]
        cluster.start_as(versions)
        self.populate()
        for line in CHANGES:
            self.change(line)
        self.check_queries_and_refusals()
        for line in OTHER_ACTIONS:
            self.result(line)
        self.change("lease revoke {lease}")
        self.check_backup_reports()
        self.check_encryption()
        self.check_finalize()
        self.check_leader_transfer()
        self.check_membership(versions)
        self.change("access disable")
        self.check_recovery()
        self.assertEqual(self.unused, OFFLINE_COMMANDS)
        for node in cluster.running():
            self.assertIn("\ngrey_kv_malformed_messages_total 0\n", node.metrics())
            node.kill()

    def administer(self, greyctl, versions, leader_index=1):
        if not self.released_outlines:
            self.run_commands(OLD, [OLD] * 3, 1)
            self.released_outlines.update(self.outlines)
        self.run_commands(greyctl, versions, leader_index)

    def administer_mixed(self, greyctl, endpoint, leader):
        other = NEW if endpoint == OLD else OLD
        self.administer(greyctl, [endpoint, other, other], 0 if leader == endpoint else 1)

    def test_old_greyctl_new_nodes(self):
        self.administer(OLD, [NEW] * 3)

    def test_new_greyctl_old_nodes(self):
        self.administer(NEW, [OLD] * 3)

    def test_old_greyctl_old_endpoint_old_leader(self):
        self.administer_mixed(OLD, OLD, OLD)

    def test_old_greyctl_old_endpoint_new_leader(self):
        self.administer_mixed(OLD, OLD, NEW)

    def test_old_greyctl_new_endpoint_old_leader(self):
        self.administer_mixed(OLD, NEW, OLD)

    def test_old_greyctl_new_endpoint_new_leader(self):
        self.administer_mixed(OLD, NEW, NEW)

    def test_new_greyctl_old_endpoint_old_leader(self):
        self.administer_mixed(NEW, OLD, OLD)

    def test_new_greyctl_old_endpoint_new_leader(self):
        self.administer_mixed(NEW, OLD, NEW)

    def test_new_greyctl_new_endpoint_old_leader(self):
        self.administer_mixed(NEW, NEW, OLD)

    def test_new_greyctl_new_endpoint_new_leader(self):
        self.administer_mixed(NEW, NEW, NEW)


if __name__ == "__main__":
    main()
