#!/usr/bin/env python3
"""Sends every action of the service's table each field with each wrong type, and each form of dry run. The cluster's
state must not change. Also compares the table with OpenAPI. A new change fails this test until it has a sample."""
import json
import os
import re
import subprocess
import urllib.parse

from access_fixture import PATIENCE_S, AccessCluster
from harness import ClusterTest, Ports, Settings, main, wait_until

PREVIEWS = "/v1/cluster/previews/"
VALUES = {"boolean": [True], "integer": [1], "number": [1.5], "string": ["true", "1"], "array": [[]], "object": [{}]}
ITEM = {"key": "YQ==", "create_revision": 1, "mod_revision": 1, "version": 1}

# Valid arguments of each action that is not a GET. The first one fills the placeholder of a path.
SAMPLES = {
    "members/add": {"address": "set by the test", "replaces": "node-3"},
    "members/remove": {"member": "node-3"},
    "jobs/cancel": {"job": "set by the test"},
    "settings": {"concurrent_moves": 7},
    "finalize": {},
    "rotate-gossip-key": {},
    "split": {"shard": 0},
    "transfer": {"shard": 0},
    "verify": {},
    "recover/plan": {"lost": ["node-3"]},
    "recover/apply": {"plan": {}, "confirm": "0"},
    "recover/acknowledge": {},
    "encryption/rotate": {},
    "encryption/rewrite": {},
    "encryption/decrypt": {"file": "shard-0-1.encrypted.backup"},
    "backups/report": {"name": "new", "repository": "/backups", "newest_ms": 1},
    "backups/forget": {"name": "old"},
    "restores/record": {"source": "a file"},
    "quotas/set": {"prefix": "new/", "bytes": 1000},
    "quotas/delete": {"prefix": "old/"},
    "keyspaces/create": {"name": "new"},
    "keyspaces/delete": {"name": "old"},
    "keyspaces/import": {"name": "new", "step": "begin"},
    "keyspaces/items": {"name": "importing", "leases": [{"id": 1, "ttl_s": 60}], "items": [ITEM]},
    "reserved-keys/rename": {},
    "access/enable": {"audit_only": True, "allow_plaintext": True},
    "access/disable": {},
    "access/roles/set": {"name": "new"},
    "access/roles/delete": {"name": "old"},
    "access/tokens/create": {"name": "new", "roles": ["admin"]},
    "access/tokens/rotate": {"name": "old"},
    "access/tokens/revoke": {"name": "old"},
    "access/grants/add": {"identity": "cert:new", "roles": ["admin"]},
    "access/grants/revoke": {"identity": "cert:old"},
}
# These need TLS, encryption, a lost quorum or keys of an old release before they change anything.
WITHOUT_EFFECT = {"rotate-gossip-key", "recover/apply", "recover/acknowledge", "encryption/rotate",
                  "encryption/rewrite", "reserved-keys/rename"}


def mistyped(schema, valid):
    """Yields (path, value), where the value is `valid` with a wrong type at that path."""
    for kind, values in VALUES.items():
        if kind not in schema["type"]:
            yield from (("", value) for value in values)
    if "items" in schema:
        for path, value in mistyped(schema["items"], valid[0] if valid else None):
            yield f"[0]{path}", [value]
    for name, field in schema["properties"].items():
        for path, value in mistyped(field, valid.get(name)):
            yield f".{name}{path}", {**valid, name: value}


class Actions(ClusterTest):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.table = json.loads(subprocess.check_output([os.path.join(Settings.build_dir, "bin/grey_action_table")]))
        cls.changes = {name: action for name, action in cls.table.items() if action["method"] != "GET"}
        cls.cluster = AccessCluster(3)
        cls.addClassCleanup(lambda: cls.cluster.close(keep=cls.failed or Settings.keep))
        cls.cluster.start().wait_healthy(PATIENCE_S)
        cls.openapi = cls.cluster.administer("GET", "/v1/openapi.json")
        cls.create_objects()
        cls.upgrade_without_finalizing()

    @classmethod
    def create_objects(cls):
        for name, arguments in (("quotas/set", {"prefix": "old/"}), ("backups/report", {"name": "old"}),
                                ("keyspaces/create", {"name": "old"}), ("keyspaces/import", {"name": "importing"}),
                                ("access/roles/set", {"name": "old"}), ("access/tokens/create", {"name": "old"}),
                                ("access/grants/add", {"identity": "cert:old"}),
                                ("access/enable", {"allow_plaintext": False})):
            cls.cluster.administer("POST", cls.table[name]["path"], {**SAMPLES[name], **arguments})
        invitation = cls.cluster.administer("POST", "/v1/cluster/members?timeout=1s",
                                            {"address": f"127.0.0.1:{Ports.take()}"})
        SAMPLES["jobs/cancel"]["job"] = invitation["job"]
        SAMPLES["members/add"]["address"] = f"127.0.0.1:{Ports.take()}"
        cls.cluster.administer("PATCH", "/v1/cluster/settings", {"replication_factor": 2})  # so a member may leave
        cls.cluster.put("key", "value")

    @classmethod
    def upgrade_without_finalizing(cls):
        for node in cls.cluster.nodes:
            node.stop(PATIENCE_S)
            node.greyd = os.path.join(Settings.build_dir, "bin/greyd_next")
        cls.cluster.start().wait_healthy(PATIENCE_S)
        wait_until(lambda: cls.cluster.administer("GET", "/v1/cluster/jobs")["balanced"], PATIENCE_S, "balance", 0.2)

    def setUp(self):
        self.sent = 0
        self.before = self.state()

    def tearDown(self):
        self.assertEqual(self.state(), self.before)

    def state(self):
        def read(path):
            return self.cluster.administer("GET", "/v1/" + path)

        def listed(name, *fields):
            return [[each[field] for field in fields] for each in read("cluster/" + name)[name]]

        return [*map(read, ("cluster/settings", "cluster/verify", "version", "kv", "access/roles", "access/tokens",
                            "access/grants")),
                [read("access/status")[field] for field in ("mode", "allow_plaintext")],
                listed("members", "id"), listed("jobs", "job", "done"), listed("quotas", "prefix", "limit_bytes"),
                listed("backups", "name"), listed("keyspaces", "name", "state", "keys", "port")]

    def send(self, method, target, body):
        """Through each node in turn, so that the control leader executes some requests for others."""
        self.sent += 1
        return self.cluster.nodes[self.sent % 3].served(None, method, target, body)

    def request(self, name, fields=None, query=None):
        """Sends the sample to the action's own route, with further fields and parameters."""
        action, arguments, query = self.table[name], dict(SAMPLES[name]), dict(query or {})
        path = re.sub(r"\{\w+\}", lambda _: str(arguments.pop(next(iter(arguments)))), action["path"])
        if action["method"] == "DELETE":
            query, arguments = {**arguments, **query}, {}
        return self.send(action["method"], f"{path}?{urllib.parse.urlencode(query)}", {**arguments, **(fields or {})})

    def assert_refused(self, response, text):
        self.assertEqual(response.status, 400, response)
        self.assertIn(text, response.json()["error"]["message"])

    def test_a_field_of_the_wrong_type_is_refused(self):
        self.assertEqual(set(self.changes), set(SAMPLES))
        for name, action in self.changes.items():
            routes = [("POST", PREVIEWS + name)] if action["has_preview"] else []
            routes += [(action["method"], action["path"])] if action["method"] != "DELETE" else []
            for path, body in mistyped(action["schema"], SAMPLES[name]):
                for method, target in routes if path else []:
                    with self.subTest(target=target, body=body):
                        self.assert_refused(self.send(method, target, body), f'"{path[1:]}" must be')

    def test_a_dry_run_field_gives_a_plan_or_is_refused(self):
        for name, action in self.changes.items():
            for field in ("dry_run", "plan"):
                is_own, in_query = field == action.get("plan_field"), action["method"] == "DELETE"
                for value in (True, "true", "false", 1, []):
                    with self.subTest(name, field=field, value=value):
                        response = self.request(name, {field: value})
                        if is_own and not in_query and value is True:
                            self.assertEqual(response.status, 200, response)
                        else:
                            self.assert_refused(response, field)
                for value in ("true", "1", ""):
                    with self.subTest(name, parameter=field, value=value):
                        response = self.request(name, query={field: value})
                        self.assertEqual(response.status, 200 if is_own and in_query and value == "true" else 400)

    def test_a_misspelt_dry_run_is_refused(self):
        for name in self.changes:
            for field in ("dry-run", "dryRun", "dryrun"):
                with self.subTest(name, field=field):
                    self.assert_refused(self.request(name, {field: True}), "nothing was changed")

    def test_routes_for_keys_refuse_a_dry_run(self):
        delete = {"delete": {"key": "key"}}
        for method, target, body in (("DELETE", "/v1/kv/key", {}), ("DELETE", "/v1/kv?prefix=k", {}),
                                     ("POST", "/v1/batch", {"ops": [delete]}), ("POST", "/v1/txn", {"then": [delete]})):
            self.assertEqual(self.send(method, target, {**body, "dry_run": True}).status, 400, target)

    def test_a_preview_finds_the_change_without_making_it(self):
        for name, action in self.changes.items():
            nulls = dict.fromkeys(action["schema"]["properties"])
            for extra in ({}, nulls, {"dry_run": False}):
                with self.subTest(name, extra=extra):
                    self.check_preview(name, {**extra, **SAMPLES[name]})

    def check_preview(self, name, body):
        def preview():
            return self.send("POST", PREVIEWS + name, body)

        if not self.table[name]["has_preview"]:
            self.assertEqual(preview().status, 501)
        elif name in WITHOUT_EFFECT:
            self.assertFalse(preview().json().get("would_change"))
        else:
            wait_until(lambda: preview().json().get("would_change"), PATIENCE_S, lambda: str(preview()), 0.2)

    def test_unknown_fields_are_ignored_or_refused_as_declared(self):
        for name, action in self.changes.items():
            with self.subTest(name):
                if action["refuses_unknown"] and action["method"] != "DELETE":
                    self.assert_refused(self.request(name, {"note": 1}), '"note"')
                elif not action["refuses_unknown"]:
                    self.check_preview(name, {**SAMPLES[name], "note": 1})

    def resolved(self, schema):
        while "$ref" in schema:
            section, name = schema["$ref"].split("/")[-2:]
            schema = self.openapi["components"][section][name]
        return schema

    def types_of(self, schema):
        schema = self.resolved(schema)
        if "type" not in schema:
            return set().union(*map(self.types_of, schema.get("anyOf") or schema["oneOf"]))
        return set(schema["type"] if isinstance(schema["type"], list) else [schema["type"]]) - {"null"}

    def assert_documented(self, declared, documented, path):
        documented = self.resolved(documented)
        self.assertEqual(set(declared["type"]), self.types_of(documented), path)
        if "items" in declared:
            self.assert_documented(declared["items"], documented["items"], path + "[]")
        if path == "recover/apply.plan":  # its digest protects its fields
            return
        self.assertEqual(set(declared["properties"]), set(documented.get("properties", ())), path)
        self.assertLessEqual(set(declared["required"]), set(documented.get("required", ())), path)
        for name, field in declared["properties"].items():
            self.assert_documented(field, documented["properties"][name], f"{path}.{name}")

    def test_the_table_agrees_with_openapi(self):
        for name, action in self.table.items():
            with self.subTest(name):
                self.assertTrue(action["route_has_same_permission"])
                operation = self.openapi["paths"][action["path"]][action["method"].lower()]
                if "requestBody" in operation:
                    body = operation["requestBody"]["content"]["application/json"]["schema"]
                    self.assert_documented(action["schema"], body, name)
                fields = action["schema"]["properties"]
                for parameter in map(self.resolved, operation.get("parameters", ())):
                    if parameter["name"] != "timeout":
                        field = next(iter(fields)) if parameter["in"] == "path" else parameter["name"]
                        self.assert_documented(fields[field], parameter["schema"], f"{name}.{field}")
        previews = self.openapi["paths"][PREVIEWS + "{action}"]["post"]["parameters"][0]["schema"]["enum"]
        self.assertEqual(set(previews), {name for name, action in self.table.items() if action["has_preview"]})


if __name__ == "__main__":
    main()
