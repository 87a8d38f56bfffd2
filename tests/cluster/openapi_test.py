#!/usr/bin/env python3
"""/v1/openapi.json is valid and yields a working client. openapi_responses_test.py checks responses against it."""
import json
import pathlib
import shutil
import subprocess

from access_fixture import AccessTest
from harness import main, run_greyd
from openapi_contract import SCRIPTS, ContractClient, node_modules, objects_in, open_contract


class Document(AccessTest):
    @classmethod
    def setUpClass(cls):
        cluster = cls.start_shared_cluster(1)
        cluster.enable()
        cls.node = cluster.nodes[0]
        cls.directory = pathlib.Path(cluster.directory)
        (cls.directory / "node_modules").symlink_to(node_modules())
        (cls.directory / "openapi.json").write_bytes(cls.node.call(None, "GET", "/v1/openapi.json").body)

    def run_program(self, *command):
        done = subprocess.run(command, cwd=self.directory, capture_output=True, text=True, timeout=300, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_it_is_valid_openapi(self):
        self.assertTrue(json.loads(self.run_program("node_modules/.bin/validate-api", "openapi.json"))["valid"])

    def test_examples_match_their_schemas(self):
        contract = open_contract(self, self.node)
        for each in objects_in(contract.document):
            if "example" in each:
                self.assertEqual(contract.errors(each["schema"], each["example"]), [], each)
            for example in each.get("examples", []):
                self.assertEqual(contract.errors(each, example), [], each)

    def test_responses_may_gain_fields_but_this_test_rejects_them(self):
        contract = open_contract(self, self.node)
        pending = [operation["responses"] for _, _, operation in contract.operations.values()]
        while pending:
            for each in objects_in(pending.pop()):
                self.assertIsNot(each.get("additionalProperties"), False, each)
                if "$ref" in each:
                    pending.append(contract.resolve(each))
        health = {"$ref": "#/components/schemas/Health"}
        self.assertEqual(contract.errors(health, {"alive": True}), [])
        self.assertNotEqual(contract.errors(health, {"alive": True, "new": 1}), [])

    def test_the_document_and_the_server_reject_the_same_bodies(self):
        client = ContractClient(open_contract(self, self.node), self.node, self.cluster.admin)
        put = {"key": "a", "value": "1"}
        operations = [{}, {"put": put, "get": {"key": "a"}}, {"put": {"key": "a"}}, {"get": {"key": ""}},
                      {"get": {"key": "a", "key_base64": "/w=="}}, {"get": {"key_base64": "?"}},
                      {"put": {**put, "ttl": "1"}}, {"put": {**put, "ttl": "1s", "lease": "ab" * 16}}]
        bodies = {
            "runBatch": [{}, *({"ops": [each]} for each in [*operations, {"add": {"key": "a", "by": 1}}])],
            "runTransaction": [{"if": [{"key": "a"}]}, {"if": [{"key": "a", "revision": -2}]},
                               *({"then": [each]} for each in [*operations, {"put": {**put, "if_match": "2"}}])],
            "addMember": [{}], "transferLeadership": [{"shard": "some"}], "updateSettings": [{"shards": 1}],
            "splitShard": [{}, {"shard": "some"}, {"shard": 0, "dryrun": True}],
            "planRecovery": [{"lost": []}], "setRole": [{"name": "a b"}], "createToken": [{"name": "a", "roles": []}],
            "addGrant": [{"identity": "token:root", "roles": ["admin"]}]}
        for name, body in ((name, body) for name in bodies for body in bodies[name]):
            with self.subTest(name=name, body=body):
                client.expect(400, name, body)
                self.assertNotEqual(client.contract.errors(client.contract.body_schema(name), body), [])

    def test_a_generated_client_works(self):
        shutil.copy(SCRIPTS / "client.mts", self.directory)
        self.run_program("node_modules/.bin/openapi-typescript", "openapi.json", "--output", "api.d.ts")
        self.run_program("node_modules/.bin/tsc", "--strict", "--target", "es2022", "--module", "nodenext",
                         "--types", "node", "--skipLibCheck", "client.mts")
        secret = self.cluster.create_identity("shop", read=["shop/"], write=["shop/"])
        self.run_program("node", "client.mjs", f"http://127.0.0.1:{self.node.api_port}", secret)
        self.assertEqual(set(self.cluster.contents()), {"shop/../a b+{c}?é", "shop/bob"})

    def test_version(self):
        version = self.node.call(None, "GET", "/v1/version").json()
        self.assertEqual(run_greyd("--version")[1].split(" commit ")[0],
                         f"greyd {version['version']} (SDK {version['sdk']})")
        self.assertGreaterEqual(version["feature_level"], 3)
        self.assertEqual(version["feature_level"], version["highest_feature_level"])
        self.assertEqual(self.node.call(None, "GET", "/v1/openapi.json").json()["info"]["version"], version["version"])


if __name__ == "__main__":
    main()
