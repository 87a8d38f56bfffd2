#!/usr/bin/env python3
"""Real responses of every operation conform to /v1/openapi.json, with TLS and access control, healthy or not.

A new operation or field fails this test until a step exercises it."""
import contextlib
import pathlib
import shutil

from access_fixture import PATIENCE_S, WRONG_SECRET, AccessCluster, AccessTest, TokenClient
from certificates import Authority, ClientTls
from chain_fixture import POINT_ID
from harness import Ports, Settings, main, make_directory, shard_tags, wait_until
from master_key import enable_encryption
from openapi_contract import ContractClient, open_contract
from watch_http_client import WatchClient

BINARY = "/w=="
BINARY_GROUP = "/y9h"  # a key below a prefix that is not UTF-8
UNKNOWN_LEASE = "0001" + "ab" * 14
SESSION_WINDOW = 64
# They need faults, identities or amounts of data that this test does not produce.
RARE_FIELDS = {"AuditEvent.suppressed", "KeyCount.next", "Keyspace.next", "Lease.owner_base64",
               "RecoveryGroup.last_entry_ms", "RecoveryGroup.missing_entries", "RecoveryGroup.split",
               "RecoveryPlan.splits", "RenamedKeys.next", "NodeEncryption.obstacle", "NodeEncryption.key_problem",
               "NodeEncryption.pending_master_key", "NodeEncryption.key_check_pending",
               "NodeEncryption.systemd_credentials", "RecoveryGroup.unconfirmed_entries",
               "PrefixDeleteError.next", "PrefixDeleteResult.next", "Caller.groups", "RemovalPlan.warnings"}


def session(serial):
    return {"Grey-Client-Id": "5e" * 16, "Grey-Serial": serial}


class TlsCluster(AccessCluster):
    """Three nodes with mutual TLS and encryption at rest, each in its own zone and known by a host name."""

    def __init__(self, ca):
        self.ca = ca
        super().__init__(configure=self.add_tls)

    def add_tls(self, node, sections):
        if node.index == 0:
            sections["plugins"]["api"].append("etcd")
            sections["plugins"]["options"]["etcd"] = {"address": f"{node.host}:{Ports.take()}"}
        own = self.ca.issue(node.id)
        node.tls = ClientTls(self.ca.file, f"{node.id}.grey.internal")
        sections["security"] = {"mtls": {"enabled": True}, "tls": {
            "enabled": True, "cert_file": own.certificate, "key_file": own.key, "ca_file": self.ca.file,
            "client_auth": "request"}}
        enable_encryption(node, sections)

    def config_of(self, node):
        text = super().config_of(node).replace("network:\n", "network:\n  advertise_host: localhost\n", 1)
        text = text.replace("- 127.0.0.1:", "- localhost:")
        return text.replace(f"id: {node.id}\n", f"id: {node.id}\n  zone: zone-{node.index}\n", 1)


class Responses(AccessTest):
    def test_every_operation_from_bootstrap_to_recovery(self):
        directory = make_directory("openapi-ca-")
        self.addCleanup(shutil.rmtree, directory)
        self.cluster = TlsCluster(Authority(f"{directory}/ca"))
        self.addCleanup(lambda: self.cluster.close(keep=self._has_failed() or Settings.keep))
        self.node, second, third = self.cluster.nodes
        wait_until(self.node.start().has_started, PATIENCE_S, "the first node's start")
        self.contract = open_contract(self, self.node)
        self.client = ContractClient(self.contract, self.node)
        self.before_bootstrap()
        second.start()
        third.start()
        self.cluster.wait_healthy(PATIENCE_S)
        for step in (self.encryption, self.access_rules, self.denials, self.keys, self.listings, self.batches,
                     self.transactions, self.leases, self.watches, self.jobs, self.administration, self.keyspaces,
                     self.backups, self.busiest, self.reports):
            step()
        third.kill()
        self.degraded()
        second.kill()
        self.without_quorum()
        self.recovery()
        self.assertEqual(self.client.ok("disableAccessControl")["mode"], "off")
        self.assertEqual(self.contract.unused_operations, set())
        self.assertEqual(self.contract.unused_fields - RARE_FIELDS, set())

    def reports(self):
        """Every GET that needs no arguments. Those of the tags node and cluster must work in every state."""
        for name, (method, path, operation) in self.contract.operations.items():
            if operation["tags"][0] in ("node", "cluster") and name != "getReadiness":
                self.client.ok(name)
            elif method == "GET" and "{" not in path and name not in ("watchKeys", "createSnapshot"):
                self.client.send(name, timeout="300ms")
        self.client.send("getReadiness", scope="node")

    def busiest(self):
        def is_listed():
            for key in ("k" * 300, "%FF") * 5:
                self.node.call(self.cluster.admin, "GET", f"/v1/kv/{key}")
            fields = {name for key in self.client.ok("getClusterStats")["busiest_keys"] for name in key}
            return fields >= {"key", "key_base64", "truncated"}

        wait_until(is_listed, PATIENCE_S, "a long and a binary key among the busiest")

    def wait_for_state(self, state):
        wait_until(lambda: self.client.ok("getClusterStatus")["state"] == state, PATIENCE_S, state, 0.1)

    def before_bootstrap(self):
        self.assertIsNone(self.client.ok("getVersion")["feature_level"])
        self.client.expect(503, "getReadiness")
        self.client.expect(503, "putKey", b"1", key="a", timeout="100ms")
        self.reports()

    def encryption(self):
        node = self.cluster.nodes[2]
        self.cluster.put(shard_tags(2)[0], "saved")
        self.cluster.wait_caught_up()
        node.stop()
        for name in ("rotateEncryptionKeys", "rewriteEncryptedFiles"):
            self.client.expect(409, name)
        pathlib.Path(node.data_dir, "service_kv/corrupt-1").touch()
        node.start()
        wait_until(lambda: "was rebuilt" in node.log(), PATIENCE_S, "the rebuild")
        self.cluster.wait_healthy(PATIENCE_S)
        for name in ("rotateEncryptionKeys", "rewriteEncryptedFiles"):
            self.client.ok(name)
        saved, = pathlib.Path(node.data_dir).glob("quarantine/*")
        ContractClient(self.contract, node).ok("decryptQuarantinedReplica", {"file": saved.name, "offset": 0})
        self.client.expect(404, "decryptQuarantinedReplica", {"file": saved.name})

    def access_rules(self):
        client = self.client
        client.expect(409, "enableAccessControl")
        self.cluster.admin = client.secret = client.ok("createToken", {"name": "root", "roles": ["admin"]})["secret"]
        client.ok("enableAccessControl", {"audit_only": True, "allow_plaintext": True})
        self.assertEqual(client.ok("enableAccessControl")["mode"], "enforced")
        client.ok("setRole", {"name": "shop", "read": ["shop/"], "write": ["shop/"], "read_base64": [BINARY],
                              "write_base64": [BINARY], "cluster": "none", "rate": 1})
        secret = client.ok("createToken", {"name": "shop", "roles": ["shop"], "ttl": "1h"})["secret"]
        shop = ContractClient(self.contract, self.node, secret)
        self.assertEqual(shop.ok("whoami")["identity"], "token:shop")
        wait_until(lambda: shop.send("getKey", key="shop/a").status == 429, PATIENCE_S, "the rate limit")
        client.ok("addGrant", {"identity": "cert:till", "roles": ["shop"]})
        till = ClientTls(self.cluster.ca.file, self.node.tls.name, self.cluster.ca.issue("till", "till"))
        with TokenClient(self.node, None, PATIENCE_S, till) as connection:
            response = connection.request("GET", "/v1/access/whoami")
        self.contract.check_response("whoami", response)
        self.assertEqual(response.json()["identity"], "cert:till")
        client.ok("rotateToken", {"name": "shop", "overlap": "1h", "ttl": "2h"})
        client.expect(404, "rotateToken", {"name": "none"})
        for name in ("listRoles", "listTokens", "listGrants"):
            client.ok(name)
        client.expect(409, "createToken", {"name": "shop", "roles": ["shop"]})
        self.assertNotIn("secret", client.ok("createToken", {"name": "own", "roles": ["admin"],
                                                             "secret_sha256": "ab" * 32}))
        client.ok("revokeToken", name="own")
        client.expect(409, "deleteRole", name="shop")
        client.expect(409, "revokeToken", name="root")
        for status in (200, 404):
            client.expect(status, "revokeGrant", identity="cert:till", role="shop")
            client.expect(status, "revokeToken", name="shop")
            client.expect(status, "deleteRole", name="shop")
        client.ok("listAuditEvents", kind="action", limit=1000)

    def denials(self):
        """The errors that the route table implies, for every operation."""
        powerless = self.cluster.create_identity("powerless")
        for name, (method, path, operation) in self.contract.operations.items():
            target, permission = path.replace("{", "").replace("}", ""), operation["x-grey-permission"]
            cases = [(400, self.cluster.admin, f"{target}?unknown=1", {})]
            if permission != "none":
                cases.append((401, WRONG_SECRET, target, {}))
            if permission not in ("none", "connect"):
                cases.append((403, powerless, target, {}))
            if method == "POST":
                cases.append((415, self.cluster.admin, target, {"Content-Type": "text/plain"}))
            with TokenClient(self.node, None, PATIENCE_S) as connection:
                for status, connection.secret, sent, headers in cases:
                    response = connection.request(method, sent, None, headers)
                    self.assertEqual(response.status, status, f"{name}: {response}")
                    self.contract.check_response(name, response)
        client = ContractClient(self.contract, self.node, powerless)
        for name in ("listKeys", "deletePrefix", "watchKeys"):
            client.expect(403, name, prefix="a")
        client.expect(403, "grantLease", ttl="1m")
        self.client.expect(413, "setRole", {"name": "a" * 70_000})
        self.client.ok("listAuditEvents", kind="denial")

    def keys(self):
        client = self.client
        etag = client.ok("putKey", b"\xff", key="app/db/host", ttl="1h", **session(1)).etag
        self.assertEqual(client.ok("getKey", key="app/db/host").body, b"\xff")
        wait_until(lambda: client.send("getKey", key="app/db/host", consistency="stale").status == 200, PATIENCE_S,
                   "the write on this node's replica")
        client.expect(304, "getKey", key="app/db/host", **{"If-None-Match": etag})
        client.expect(412, "getKey", key="app/db/host", **{"If-Match": '"0"'})
        client.expect(412, "putKey", b"", key="app/db/host", **{"If-None-Match": "*"})
        client.expect(412, "deleteKey", key="app/db/host", **{"If-None-Match": etag})
        client.expect(404, "getKey", key="missing", consistency="stale")
        client.expect(413, "getKey", key="k" * 40_000)
        for serial in range(3, 3 + SESSION_WINDOW):
            client.ok("putKey", b"", key="app/name", **session(serial))
        client.expect(409, "putKey", b"", key="app/name", **session(2))
        client.expect(204, "deleteKey", key="app/name", **session(102))
        client.expect(404, "deleteKey", key="app/name")
        for consistency in ("linearizable", "stale"):
            client.ok("createSnapshot", consistency=consistency)

    def listings(self):
        client = self.client
        client.ok("runBatch", {"ops": [{"put": {"key": f"many/{i}", "value": ""}} for i in range(5)] + [
            {"put": {"key_base64": key, "value_base64": BINARY, "ttl": "1h"}} for key in (BINARY, BINARY_GROUP)]})
        client.ok("listKeys", separator="/")
        client.ok("listKeys", start="a", end="z", keys_only=True, reverse=True, consistency="stale")
        client.ok("listKeys", limit=1, cursor=client.ok("listKeys", limit=1)["next"])
        self.assertEqual(client.ok("listKeys", prefix="many/", count_only=True)["count"], 5)
        client.ok("deletePrefix", prefix="many/", all=False)
        for name, method, query in (("listKeys", "GET", ""), ("listKeys", "GET", "&count_only=true"),
                                    ("deletePrefix", "DELETE", "")):
            response = self.node.call(self.cluster.admin, method, f"/v1/kv?prefix=a+b{query}")
            self.contract.check_response(name, response)

    def batches(self):
        lease = self.client.expect(201, "grantLease", ttl="1h")["lease"]
        operations = [{"put": {"key": "a", "value": "1", "lease": lease}}, {"get": {"key": "a"}},
                      {"get": {"key_base64": BINARY}}, {"put": {"key": "a", "value": "2", "if_match": "0"}},
                      {"delete": {"key_base64": BINARY, "if_match": "0"}}, {"delete": {"key": "a"}}]
        self.client.ok("runBatch", {"ops": operations})

    def transactions(self):
        client = self.client
        lease = client.expect(201, "grantLease", ttl="1h")["lease"]
        for key, value in (({"key": "n"}, {"value": "1"}), ({"key_base64": "/g=="}, {"value_base64": "MQ=="})):
            tests = ({"exists": False}, {"revision": "1"}, {"at_least": 0}, {"at_most": 9}, value)
            client.ok("runTransaction", {"on_error": "continue", "if": [{**key, **test} for test in tests], "else": [
                {"put": {**key, **value, "ttl": "1h"}}, {"add": {**key, "by": 1, "ttl": "1h"}},
                {"append": {**key, **value, "ttl": "1h"}}, {"touch": {**key, "ttl": None}}, {"get": key},
                {"put": {**key, **value, "lease": lease}}, {"delete": key}, {"touch": {**key, "ttl": "1s"}}]})
        client.ok("runTransaction", {"then": [{"put": {"key": "n", "value": "1", "keep_ttl": True, "ttl": "1h"}}]})
        put = {"put": {"key": "n", "value": "text"}}
        for _ in range(2):
            result = client.ok("runTransaction", {"then": [put]}, **session(200))
            abort = client.expect(409, "runTransaction", {"on_error": "abort", "then": [
                {"add": {"key": "n", "by": 1}}]}, **session(201))
        self.assertTrue(result["repeated"] and abort["error"]["repeated"])
        client.expect(409, "runTransaction", {"on_error": "abort", "then": [{"add": {"key": "n", "by": 1}}]})
        client.expect(412, "runTransaction", {"then": [{"put": {**put["put"], "lease": UNKNOWN_LEASE}}]})

    def leases(self):
        client = self.client
        lease = client.expect(201, "grantLease", ttl="1h", key="leased")["lease"]
        client.ok("putKey", b"1", key="leased", lease=lease)
        client.ok("runTransaction", {"then": [{"put": {"key_base64": BINARY_GROUP, "value": "", "lease": lease}}]})
        client.expect(201, "grantLease", ttl="1h", **session(300))
        client.ok("listLeases", limit=1, cursor=client.ok("listLeases", limit=1)["next"])
        client.ok("listLeaseKeys", id=lease, cursor=client.ok("listLeaseKeys", id=lease, limit=1)["next"])
        client.ok("getLease", id=lease)
        client.ok("keepLeaseAlive", id=lease)
        client.expect(204, "revokeLease", id=lease)
        for name in ("getLease", "keepLeaseAlive", "revokeLease", "listLeaseKeys"):
            client.expect(404, name, id=lease)
        client.expect(412, "putKey", b"1", key="leased", lease=lease)

    @contextlib.contextmanager
    def watch(self, secret, accept="*/*", **arguments):
        """Yields a function that checks lines up to the first one with the given field, and returns that line."""
        target, headers = self.contract.prepare("watchKeys", arguments)
        headers.update({"Authorization": f"Bearer {secret}", "Accept": accept})
        stream = WatchClient(self.node.api_port, target.partition("?")[2], headers, self.node.tls)

        def until(field):
            lines = stream.until(lambda line: field in line)
            for line in lines:
                self.contract.check({"$ref": "#/components/schemas/WatchLine"}, line, "a watch's line")
            return lines[-1]

        with contextlib.closing(stream):
            self.assertEqual(stream.status, 200)
            self.contract.check_head("watchKeys", stream.status, stream.response.headers)
            yield until

    def watches(self):
        lease = self.client.expect(201, "grantLease", ttl="1h")["lease"]
        with self.watch(self.cluster.create_identity("watcher", read=[""]), prefix="", initial=True,
                        progress="1s") as until:
            token = until("synced")["token"]
            self.client.ok("runTransaction", {"then": [{"delete": {"key": "n"}}] + [
                {"put": {"key": tag, "value": "1", "lease": lease}} for tag in shard_tags(2)]})
            until("txn")
            self.client.ok("revokeToken", name="watcher")
            until("error")
        with self.watch(self.cluster.admin, prefix="", since=token) as until:
            until("events")
        with self.watch(self.cluster.admin, "text/event-stream", prefix="", **{"Last-Event-ID": token}) as until:
            until("events")
        self.client.expect(400, "watchKeys", key="a", since="malformed")

    def jobs(self):
        client = self.client
        address = f"127.0.0.1:{Ports.take()}"  # of a node that never starts
        client.ok("addMember", {"address": address}, timeout="500ms")
        job = wait_until(lambda: client.ok("listJobs")["jobs"], PATIENCE_S, "the job")[0]["job"]
        self.assertFalse(client.ok("getJob", id=job, timeout="500ms")["done"])
        self.assertEqual(client.ok("cancelJob", id=job)["phase"], "cancelled")
        self.assertFalse(client.ok("cancelJob", id=job)["changed"])
        self.assertTrue(client.ok("addMember", {"address": address, "replaces": "node-3", "plan": True})["plan"])
        self.assertFalse(client.ok("removeMember", id="node-3", plan=True)["allowed"])
        client.expect(409, "removeMember", id="node-3")
        client.expect(404, "removeMember", id="node-9")
        client.expect(404, "addMember", {"address": address, "replaces": "node-9"})
        for name in ("getJob", "cancelJob"):
            client.expect(404, name, id=999)
        client.ok("finalizeUpgrade")
        self.assertTrue(client.ok("previewAction", {"name": "previewed"}, action="access/roles/set")["would_change"])
        wait_until(lambda: client.send("rotateGossipKey", timeout="500ms").status == 200, PATIENCE_S, "a gossip key")
        self.assertTrue(client.ok("splitShard", {"shard": "all", "dry_run": True})["allowed"])
        client.expect(404, "splitShard", {"shard": 999})
        job = client.ok("splitShard", {"shard": 0, "request_id": 7})["job"]
        wait_until(lambda: client.ok("getJob", id=job, timeout="200ms")["done"], PATIENCE_S, "the split")
        client.expect(409, "splitShard", {"shard": 0})

    def administration(self):
        client = self.client
        for target in ("node-2", "node-1"):
            client.ok("transferLeadership", {"to": target})
        client.ok("transferLeadership", {"shard": "all", "from": "node-3"})
        client.ok("updateSettings", {"replication_factor": 3, "write_quorum": 2, "read_quorum": 2})
        client.ok("updateSettings", {"snapshot_rate": 1 << 26, "concurrent_moves": None, "split_size": 0,
                                     "rebuild_after": 3600, "require_encryption": False})
        client.ok("setQuota", {"prefix": "quota/", "bytes": 1000})
        client.ok("setQuota", {"prefix_base64": "/w==", "bytes": 1000})
        client.ok("listQuotas")
        client.ok("getRestoreCapacity")
        client.ok("recordRestore", {"prefix_base64": "/w==", "source": "a file", "replace": True})
        client.ok("deleteQuota", prefix="quota/")
        client.expect(404, "deleteQuota", prefix="quota/")
        client.ok("getVerification")
        client.expect(409, "planRecovery", {"lost": ["node-9"]})
        client.ok("getReadiness")

    def keyspaces(self):
        client, name = self.client, {"name": "staging"}
        client.expect(404, "importKeyspaceItems", name)
        self.assertTrue(client.ok("createKeyspace", name)["created"])
        for port in (Ports.take(), Ports.take()):
            self.assertEqual(client.ok("createKeyspace", {**name, "port": port})["port"], port)
        client.expect(409, "createKeyspace", {"name": "other", "port": port})
        client.expect(409, "importKeyspaceItems", name)
        client.ok("changeKeyspaceImport", {**name, "step": "begin"})
        client.ok("importKeyspaceItems", {**name, "leases": [{"id": "7", "ttl_s": 600}], "items": [
            {"key": BINARY, "value": BINARY, "create_revision": "2", "mod_revision": 3, "version": 2, "lease": 7}]})
        client.ok("importKeyspaceItems", {**name, "leases": [{"id": "7", "ttl_s": 600, "start": True}]})
        client.ok("changeKeyspaceImport", {**name, "step": "end", "revision": 3})
        client.expect(409, "changeKeyspaceImport", {**name, "step": "begin"})
        self.assertEqual([each["keys"] for each in client.ok("listKeyspaces")["keyspaces"]], [1])
        sizes = dict.fromkeys(("key_bytes", "value_bytes", "batch_bytes", "leases"), 1)
        client.ok("changeKeyspaceImport", {**name, "step": "check", **sizes})
        before = {**name, "compacted_revision": client.ok("listKeyspaces")["keyspaces"][0]["compacted_revision"]}
        cleared = client.ok("changeKeyspaceImport", {**before, "step": "clear", "cursor": ""})
        client.expect(409, "importKeyspaceItems", before)
        client.ok("importKeyspaceItems", {**name, "compacted_revision": cleared["compacted_revision"], "restore": True})
        self.assertEqual(client.ok("countHiddenKeys"), {"hidden_keys": 0, "complete": True})
        page = {"plan": True, "cursor": "X19rZXlzcGFjZV9fL3s="}  # the prefix itself
        self.assertEqual(client.ok("renameReservedKeys", page)["found"], 0)
        for status in (200, 404):
            client.expect(status, "deleteKeyspace", **name)

    def backups(self):
        client = self.client
        client.ok("createSnapshot", format="base", max_pause="5s")
        chains = [f"{number:032}" for number in range(1, 6)]
        points = [client.ok("advanceChain", id=chain, max_pause="5s").body[POINT_ID].hex() for chain in chains[:4]]
        client.expect(409, "advanceChain", id=chains[4], max_pause="5s", limit=1000, retention="1h")
        self.assertIn(client.send("advanceChain", id=chains[0], after=points[0], max_pause="5s").status, (200, 204))
        client.expect(204, "closeChain", id="all")
        client.expect(410, "advanceChain", id=chains[0], after=points[0])
        client.ok("reportBackupRepository", {"name": "nightly", "repository": "/backups", "newest_ms": 1000,
                                             "max_age_ms": 0, "continuous": False, "error": "", "encrypted": True})
        wait_until(lambda: client.ok("listBackupRepositories")["backups"], PATIENCE_S, "the report")
        client.ok("getClusterStatus")
        for status in (200, 404):
            client.expect(status, "forgetBackupRepository", name="nightly")

    def degraded(self):
        client = self.client
        self.wait_for_state("degraded")
        self.reports()
        client.ok("removeMember", id="node-3", force=True, plan=True)
        client.expect(503, "transferLeadership", {"to": "node-3"}, timeout="500ms")
        client.ok("startVerification")
        wait_until(lambda: client.ok("getVerification")["findings"], PATIENCE_S, "a replica that is missing", 0.1)

    def without_quorum(self):
        client = self.client
        client.send("putKey", b"1", key="a", timeout="200ms")  # its outcome may be unknown
        self.wait_for_state("read_only")
        self.reports()
        client.ok("getKey", key="app/db/host", consistency="stale")
        client.expect(503, "getReadiness")
        for name, body, arguments in (
                ("getKey", None, {"key": "a"}), ("putKey", b"1", {"key": "a"}), ("deleteKey", None, {"key": "a"}),
                ("deletePrefix", None, {"prefix": "a"}), ("runTransaction", {"then": [{"delete": {"key": "a"}}]}, {}),
                ("grantLease", None, {"ttl": "1m"}), ("getLease", None, {"id": UNKNOWN_LEASE}),
                ("watchKeys", None, {"key": "a"}), ("listJobs", None, {}), ("updateSettings", {}, {}),
                ("setRole", {"name": "a"}, {})):
            client.expect(503, name, body, timeout="200ms", **arguments)
        response = self.node.call(self.cluster.admin, "DELETE", "/v1/kv?prefix=a+b&timeout=200ms")
        self.contract.check_response("deletePrefix", response)

    def recovery(self):
        client = self.client

        def request_plan():
            response = client.send("planRecovery", {"lost": ["node-2", "node-3"]})
            return response.status == 200 and response.json()

        plan = wait_until(request_plan, PATIENCE_S, "a recovery plan", 0.1)
        client.expect(409, "applyRecovery", {"plan": plan, "confirm": "0"})
        request = {"plan": plan, "confirm": plan["digest"], "accept_empty": False}
        self.assertTrue(client.ok("previewAction", request, action="recover/apply")["would_change"])
        wait_until(lambda: client.ok("applyRecovery", request)["done"], PATIENCE_S, "the recovery")
        self.reports()
        self.assertTrue(client.ok("acknowledgeRecovery")["acknowledged"])


if __name__ == "__main__":
    main()
