#!/usr/bin/env python3
"""The jwt plugin with an OpenID Connect provider, through every client API."""
import json
import socket
import tempfile
import time
from pathlib import Path

from add_on_fixture import PATIENCE_S, AddOnTest, main, wait_until
from access_fixture import Redis, TokenClient, error_code
from etcd_fixture import Ports
from issuer import Issuer, encode_part
from resp_client import RespClient
from watch_http_client import WatchClient

PERMISSION_DENIED, UNAUTHENTICATED = 7, 16
KEYSPACE = "__keyspace__/{default}/"


class JwtTest(AddOnTest):
    def setUp(self):
        self.keys = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.issuer = Issuer(self.keys)
        self.addCleanup(self.issuer.close)

    def start(self, **options):
        self.line_port = Ports.take()
        cluster = self.create(1, {"authenticator": ["jwt"], "api": ["my_plugin"], "options": {
            "jwt": {"issuer": self.issuer.url, "audience": "grey", **options},
            "my_plugin": {"address": f"127.0.0.1:{self.line_port}"}}},
            files=["tests/wrong_plugins/template_api.so"], runtime={"loops": 2}).serve()
        self.node = cluster.nodes[0]
        cluster.set_role("shop", read=["shop/", KEYSPACE + "shop/"], write=["shop/", KEYSPACE + "shop/"])
        cluster.greyctl("access", "grant", "user:Alice", "--role", "shop")
        cluster.greyctl("access", "grant", "group:operators", "--role", "admin")
        cluster.enable()
        cluster.put("shop/apples", "3")

    def get(self, token, key="shop/apples"):
        return self.node.call(token, "GET", f"/v1/kv/{key}")

    def alice(self):
        """A token that is not in the node's cache."""
        return self.issuer.token("Alice", jti=str(time.time_ns()))


class Apis(JwtTest):
    def test_a_new_token_has_its_roles_from_its_first_request(self):
        self.start()
        self.assertEqual(self.get(self.alice()).body, b"3")
        self.assertEqual(self.get(self.alice(), "payroll").status, 403)
        self.assertEqual(self.get(self.issuer.token("alice")).status, 403, "names are case-sensitive")
        self.assertEqual(self.node.call(self.alice(), "GET", "/v1/plugins").status, 403)
        self.assertEqual(self.node.call(self.alice(), "DELETE", "/v1/kv?prefix=sh").status, 403)
        self.assertEqual(self.get(self.cluster.admin).body, b"3")

        redis = RespClient(self.node.redis_port)
        self.addCleanup(redis.socket.close)
        replies = redis.pipe(("AUTH", self.alice()), ("GET", "shop/apples"), ("GET", "payroll"))
        self.assertEqual(replies[:2], ["OK", "3"])
        self.assertRegex(replies[2], "^NOPERM .*user:Alice")
        with Redis(self.node) as client:
            self.assertEqual(client("HELLO", "3", "AUTH", "any-name", self.alice())["proto"], 3)
            self.assertEqual(client("GET", "shop/apples"), "3")

        self.cluster.gateway(token=self.alice()).put("shop/pears", "4")
        self.assert_error(PERMISSION_DENIED, "permission denied", self.cluster.gateway(token=self.alice()).put, "x", "")
        session = self.cluster.gateway().call("auth/authenticate", name="alice", password=self.alice())["token"]
        pears = self.cluster.gateway(token=session).call("kv/range", key="shop/pears")
        self.assertEqual(pears["kvs"][0]["value"], b"4")

        with socket.create_connection(("127.0.0.1", self.line_port), PATIENCE_S) as line, line.makefile() as lines:
            line.sendall(f"AUTH {self.alice()}\nGET shop/apples\n".encode())
            self.assertEqual([lines.readline(), lines.readline()], ["OK\n", "VALUE 3\n"])

        file = self.keys / "operator.token"
        file.write_text(self.issuer.token("Bob", groups=["operators"] + [f"team-{n:040}" for n in range(200)]))
        self.assertRegex(self.node.greyctl(None, "access", "whoami", "--token-file", str(file)).stdout,
                         r"Identity: +user:Bob\nGroups: +operators, team-.*\nRoles: +admin")
        self.node.greyctl(None, "access", "revoke", "user:Alice", "--token-file", str(file))
        self.assertEqual(self.get(self.alice()).status, 403)
        self.assertEqual(self.cluster.audit("action")[-1]["identity"], "user:Bob")

    def test_bad_tokens_are_refused_and_audited(self):
        self.start()
        tokens = {
            "has expired": self.issuer.token("Alice", ttl_s=-1),
            "another issuer": self.issuer.token("Alice", iss="https://other.example"),
            "another audience": self.issuer.token("Alice", aud="vault"),
            "not signed with RS256": f"{encode_part({'alg': 'none'})}.{encode_part(self.issuer.claims('Alice'))}.",
            "RS256 or ES256": self.issuer.token("Alice", algorithm="RS512"),
        }
        for reason, token in tokens.items():
            with self.subTest(reason), Redis(self.node) as redis:
                response = self.get(token)
                self.assertEqual(response.status, 401)
                self.assertIn(reason, response.json()["error"]["message"])
                self.assertEqual(error_code(redis("AUTH", token)), "WRONGPASS")
                self.assert_error(UNAUTHENTICATED, "invalid auth token", self.cluster.gateway(token=token).put, "a", "")
                denials = self.cluster.audit("denial")
                operations = {event["operation"] for event in denials if reason in event["outcome"]}
                self.assertEqual(len(operations), 3, operations)
                self.get(None, token)  # a token in the wrong place
                self.assertNotIn(token.split(".")[1], self.node.log())

    def test_connections_and_watches_lose_access_at_the_expiry(self):
        self.start()
        token = self.issuer.token("Alice", ttl_s=8)
        watch = WatchClient(self.node.api_port, "prefix=shop/", {"Authorization": f"Bearer {token}"})
        self.addCleanup(watch.close)
        with Redis(self.node, token) as redis, TokenClient(self.node, token) as http:
            self.assertEqual((watch.status, http.get("shop/apples").status), (200, 200))
            self.assertEqual(watch.until(lambda line: "error" in line)[-1]["error"]["code"], "unauthenticated")
            self.assertEqual(http.get("shop/apples").status, 401)
            self.assertIn("expired", redis("GET", "shop/apples"))
            time.sleep(2.1)  # the refusal leaves the cache, so PING waits for a verification
            self.assertIn("expired", redis("PING"))
            self.assertEqual(redis("AUTH", self.alice()), "OK")
            self.assertEqual(redis("GET", "shop/apples"), "3")


class Keys(JwtTest):
    def test_a_new_key_is_fetched_at_once_but_a_flood_causes_few_fetches(self):
        self.start()
        self.assertEqual(self.get(self.alice()).status, 200)
        self.issuer.publish_key("second")
        self.assertEqual(self.get(self.issuer.token("Alice", key="second")).status, 200)

        fetches, began = self.issuer.key_fetches, time.monotonic()
        rest = self.alice().split(".", 1)[1]
        with TokenClient(self.node, None) as client:
            for number in range(1000):
                client.secret = f"{encode_part({'alg': 'RS256', 'kid': str(number)})}.{rest}"
                self.assertEqual(client.get("shop/apples").status, 401)
        self.assertLessEqual(self.issuer.key_fetches - fetches, 1 + (time.monotonic() - began) / 10)
        self.assertEqual(self.get(self.alice()).status, 200)

    def test_an_outage_of_the_issuer_affects_only_unknown_keys(self):
        self.issuer.is_down = True
        self.start(refresh="1s")
        self.assertIn("HTTP status 503", self.cluster.wait_for_finding("plugins.problem")["cause"])
        self.assertEqual(self.get(self.alice()).error_code(), "busy")
        self.assertEqual(self.get(self.cluster.admin).status, 200)

        wait_until(lambda: "cannot verify tokens: jwt" in str(self.node.served(
            self.cluster.admin, "GET", "/v1/cluster/status").json()), PATIENCE_S, "the second problem", 0.2)

        self.issuer.is_down = False
        wait_until(lambda: self.get(self.alice()).status == 200, PATIENCE_S, "the keys", 0.2)
        wait_until(lambda: not self.cluster.findings(), PATIENCE_S, "the end of both problems", 0.2)
        self.issuer.is_down = True
        self.cluster.wait_for_finding("plugins.problem")
        self.assertEqual(self.get(self.alice()).status, 200)
        self.assertEqual(self.node.stop(), 0)

    def test_tokens_do_not_wait_for_an_issuer_that_hangs(self):
        self.start()
        self.assertEqual(self.get(self.alice()).status, 200)
        self.issuer.delay_s = 30
        self.issuer.publish_key("second")
        wait_until(lambda: b"keys cannot be loaded" in self.get(self.issuer.token("Alice", key="second")).body,
                   PATIENCE_S, "a refusal")
        self.assertNotIn("cannot load the keys", self.node.log(), "the fetch is still in progress")
        self.assertEqual(self.get(self.alice()).status, 200)

    def test_a_key_file_is_reread(self):
        file = self.keys / "jwks.json"
        file.write_text(json.dumps({"keys": self.issuer.keys}))
        self.start(jwks_file=str(file))
        self.assertEqual(self.get(self.alice()).status, 200)
        self.issuer.publish_key("second")
        file.write_text(json.dumps({"keys": self.issuer.keys[1:]}))
        wait_until(lambda: self.get(self.alice()).status == 401, PATIENCE_S, "the removal of the first key", 0.2)
        self.assertEqual(self.get(self.issuer.token("Alice", key="second")).status, 200)
        self.assertEqual(self.issuer.key_fetches, 0)


if __name__ == "__main__":
    main()
