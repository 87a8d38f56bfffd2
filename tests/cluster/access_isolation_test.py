#!/usr/bin/env python3
"""A client learns nothing outside its prefixes, loses its rights with its token, and leaves no secret behind."""
import base64
import contextlib
import json
import os
import pathlib
import platform
import shutil
import socket
import stat
import subprocess
import time
import urllib.parse

from access_fixture import PATIENCE_S, WRONG_SECRET, AccessTest, Redis, TokenClient, error_code
from certificates import Authority, ClientTls
from harness import SOURCE_DIR, Ports, Settings, main, make_directory, quote, wait_until

# Every foreign key and value contains HIDDEN, except for the direct neighbours of the prefix shop/.
HIDDEN = "classified"
OWN_KEYS = sorted([f"shop/{number:03d}" for number in range(120)] + ["shop/{t}own"])
FOREIGN_KEYS = [f"bank/{HIDDEN}", f"shop.{HIDDEN}", "shop", "shop0", f"shop0{HIDDEN}", f"shopping/{HIDDEN}"]
# In the shard of OWN, so that a transaction may combine them.
OWN, FOREIGN, MISSING, DROP = "shop/{t}own", "bank/{t}yes", "bank/{t}not", "drop/{t}box"

# Run by the system's Python, for which Debian packages the library.
REDIS_PY = """
import os, redis, sys
port, secret = int(sys.argv[1]), os.environ["SECRET"]
def fails(error, call):
    try:
        call()
    except error:
        return True
for login in ({"password": secret}, {"username": "shop", "password": secret}):
    r = redis.Redis(port=port, **login)
    assert r.get("shop/000") == b"1" and len(list(r.scan_iter("shop/0*"))) == 100
    assert fails(redis.exceptions.NoPermissionError, lambda: r.get("bank/a"))
assert fails(redis.AuthenticationError, redis.Redis(port=port).ping)
for login in ({"password": "wrong"}, {"username": "root", "password": secret}):
    assert fails((redis.AuthenticationError, redis.ResponseError), redis.Redis(port=port, **login).ping)
print("done")
"""


def put(key):
    return {"put": {"key": key, "value": "changed"}}


def get(key):
    return {"get": {"key": key}}


def forge_cursor(genuine, last_key):
    """Keeps the version and the checksum of the parameters, and replaces the position."""
    head = base64.urlsafe_b64decode(genuine + "==")[:5]
    return base64.urlsafe_b64encode(head + last_key.encode()).decode().rstrip("=")


def add_old_plugin(node, sections):
    """Loads the API plugin that was built when SDK 1.0 was frozen."""
    if platform.machine() != "x86_64":
        return
    directory = os.path.join(node.cluster.directory, f"plugins-{node.id}")
    os.mkdir(directory)
    shutil.copyfile(os.path.join(SOURCE_DIR, "tests/abi/sdk-1.0/api_libcxx.so"), os.path.join(directory, "old.so"))
    node.old_port = Ports.take()
    plugins = sections["plugins"]
    plugins["path"] = [directory]
    plugins["api"].append("old_api")
    plugins["options"]["old_api"] = {"address": f"{node.host}:{node.old_port}"}


class Enforced(AccessTest):
    """The rules are changed on the first node, and used on the second unless a test says otherwise."""

    @classmethod
    def setUpClass(cls):
        cluster = cls.start_shared_cluster(3, shards=3, configure=add_old_plugin)
        cls.node = cluster.nodes[1]
        cluster.enable()
        cls.shop = cluster.create_identity("shop", read=["shop/"], write=["shop/", "drop/"])
        values = {**dict.fromkeys(OWN_KEYS + [DROP], "1"), **dict.fromkeys(FOREIGN_KEYS + [FOREIGN], HIDDEN)}
        cluster.administer("POST", "/v1/batch", {"ops": [{"put": {"key": k, "value": v}} for k, v in values.items()]})
        assert set(cluster.contents()) == set(values)
        cluster.wait_caught_up(PATIENCE_S)

    def setUp(self):
        self.client = TokenClient(self.node, self.shop)
        self.addCleanup(self.client.close)

    @contextlib.contextmanager
    def nothing_changes(self):
        before = self.cluster.contents()
        yield
        self.assertEqual(self.cluster.contents(), before)

    def assert_forbidden(self, response):
        self.assertEqual((response.status, response.error_code()), (403, "forbidden"), response)
        self.assertNotIn(HIDDEN.encode(), response.body)
        self.assertIsNone(response.etag)

    def assert_noperm(self, reply):
        self.assertEqual(error_code(reply), "NOPERM", reply)
        self.assertNotIn(HIDDEN, reply)

    def test_listings_stay_inside_the_prefix(self):
        inside = [{"prefix": "shop/"}, {"start": "shop/", "end": "shop0"},
                  {"prefix": "shop/", "start": "a", "end": "z"}]
        outside = [{}, {"prefix": "shop"}, {"prefix": "bank/"}, {"prefix": "drop/"}, {"prefix": "empty/"},
                   {"start": "shop/"}, {"end": "shop0"}, {"start": "shop", "end": "shop0"},
                   {"start": "shop/", "end": "shop0\0"}, {"prefix": "shop", "start": "shop/"}]
        for options in ({}, {"reverse": "true"}, {"keys_only": "true"}, {"consistency": "stale"}):
            for bounds in inside:
                with self.subTest(**bounds, **options):
                    items, _ = self.client.scan_all(limit=50, **bounds, **options)
                    self.assertEqual(sorted(item["key"] for item in items), OWN_KEYS)
            for bounds in outside:
                with self.subTest(**bounds, **options):
                    self.assert_forbidden(self.client.scan(**bounds, **options))

    def test_a_cursor_does_not_widen_a_listing(self):
        for reverse in ("false", "true"):
            parameters = {"prefix": "shop/", "limit": 100, "reverse": reverse}
            genuine = self.client.scan(**parameters).json()["next"]
            self.assertEqual(self.client.scan(cursor=forge_cursor(genuine, "shop/050"), **parameters).status, 200)
            for position in ("", "a", "shop", "shop0", "shop1", "z"):
                with self.subTest(reverse=reverse, position=position):
                    response = self.client.scan(cursor=forge_cursor(genuine, position), **parameters)
                    self.assertIn(response.status, (200, 400, 403), response)
                    self.assertLessEqual({item["key"] for item in response.json().get("items", [])}, set(OWN_KEYS))
        with self.node.client() as admin:
            cursor = admin.scan(limit=1).json()["next"]  # after bank/classified
        self.assert_forbidden(self.client.scan(limit=1, cursor=cursor))
        self.assertEqual(self.client.scan(prefix="shop/", limit=1, cursor=cursor).status, 400)

    def test_errors_do_not_reveal_whether_a_key_exists(self):
        def responses(key):
            requests = [(method, f"/v1/kv/{quote(key)}", None, headers) for method in ("GET", "HEAD", "PUT", "DELETE")
                        for headers in ({}, {"If-Match": "*"}, {"If-None-Match": "*"}, {"If-Match": '"1"'})]
            found = [self.client.request(*request) for request in requests]
            self.assertEqual({(response.status, response.etag) for response in found}, {(403, None)})
            return [response.body.replace(key.encode(), b"KEY") for response in found]

        with self.nothing_changes():
            self.assertEqual(responses(FOREIGN), responses(MISSING))
            for path in ("shop/../shop0", "shop/%2e%2e/shop0", "shop%2f..%2fshop0"):
                self.assertIn(self.client.request("GET", f"/v1/kv/{path}").status, (400, 404))

    def test_a_batch_denies_each_foreign_operation(self):
        operations = [get(OWN), get(FOREIGN), get(MISSING), get(DROP), put(FOREIGN), {"delete": {"key": FOREIGN}},
                      {"put": {"key": FOREIGN, "value": "changed", "if_match": "1"}}]
        with self.nothing_changes():
            response = self.client.request("POST", "/v1/batch", {"ops": operations})
        own, *others = response.json()["results"]
        self.assertEqual(own["value"], "1")
        self.assertEqual([(list(result), result["error"]["code"]) for result in others], [(["error"], "forbidden")] * 6)
        self.assertNotIn(HIDDEN.encode(), response.body)

    def test_a_transaction_needs_rights_for_its_compares_and_both_branches(self):
        holds, fails = [{"key": OWN, "exists": True}], [{"key": OWN, "exists": False}]
        transactions = [{"if": [{"key": key, **compare}], "then": [put(OWN)], "else": [put(OWN)]}
                        for key in (FOREIGN, MISSING)
                        for compare in ({"exists": True}, {"exists": False}, {"revision": "1"}, {"value": HIDDEN})]
        operations = [get(FOREIGN), put(FOREIGN), {"delete": {"key": FOREIGN}}, {"add": {"key": FOREIGN, "by": 0}},
                      {"append": {"key": FOREIGN, "value": ""}}, {"touch": {"key": FOREIGN, "ttl": "1h"}}]
        transactions += [{"if": compares, "then": [put(OWN)], "else": [put(OWN)], branch: [put(OWN), operation]}
                         for compares in (holds, fails) for branch in ("then", "else") for operation in operations]
        with self.nothing_changes():
            for transaction in transactions:
                with self.subTest(transaction):
                    self.assert_forbidden(self.client.request("POST", "/v1/txn", transaction))
            allowed = self.client.request("POST", "/v1/txn", {"if": holds, "then": [get(OWN)]})
            self.assertTrue(allowed.json()["succeeded"])

    def test_write_does_not_imply_read(self):
        self.assertEqual(self.client.put(DROP, "1").status, 200)
        with self.nothing_changes(), Redis(self.node, self.shop) as redis:
            self.assert_forbidden(self.client.get(DROP))
            for transaction in ({"then": [get(DROP)]}, {"then": [{"add": {"key": DROP, "by": 0}}]},
                                {"then": [{"append": {"key": DROP, "value": ""}}]},
                                {"if": [{"key": DROP, "value": "1"}], "then": [put(DROP)]}):
                self.assert_forbidden(self.client.request("POST", "/v1/txn", transaction))
            for command in (("GETSET", DROP, 2), ("INCRBY", DROP, 0), ("SET", DROP, 2, "GET"), ("DELIFEQ", DROP, 1)):
                self.assert_noperm(redis(*command))
                self.assertEqual(redis("MULTI"), "OK")
                redis(*command)
                self.assertIn(error_code(redis("EXEC")), ("NOPERM", "EXECABORT"))

    def test_scan_and_keys_stay_inside_the_prefix(self):
        with Redis(self.node, self.shop) as redis, Redis(self.node, self.cluster.admin) as admin:
            self.assertEqual(sorted(redis("KEYS", "shop/*")), OWN_KEYS)
            cursor, first = redis("SCAN", 0, "MATCH", "shop/*", "COUNT", 100)
            self.assertEqual(redis("SCAN", cursor, "MATCH", "shop/*"), ["0", OWN_KEYS[len(first):]])
            self.assert_noperm(redis("SCAN", cursor))
            for pattern in ("*", "shop*", "shop?*", "[sb]*", "*shop/*", "bank/*", "drop/*", "shop0", "empty/*"):
                with self.subTest(pattern):
                    self.assert_noperm(redis("KEYS", pattern))
                    self.assert_noperm(redis("SCAN", 0, "MATCH", pattern))
            foreign_cursor = admin("SCAN", 0, "COUNT", 100)[0]
            self.assertRegex(redis("SCAN", foreign_cursor, "MATCH", "shop/*"), "^ERR unknown cursor")
            self.assertIsNone(error_code(admin("SCAN", foreign_cursor)))

    def test_one_forbidden_key_denies_a_whole_command(self):
        with self.nothing_changes(), Redis(self.node, self.shop) as redis:
            for keys in ((OWN, FOREIGN), (FOREIGN, OWN), (OWN, MISSING), (*OWN_KEYS, FOREIGN)):
                for command in ("MGET", "EXISTS", "TOUCH", "DEL", "UNLINK", "WATCH"):
                    with self.subTest(command=command, keys=keys[-2:]):
                        self.assert_noperm(redis(command, *keys))
            for command in ("MSET", "MSETNX"):
                self.assert_noperm(redis(command, OWN, 2, FOREIGN, 2))

    def test_one_forbidden_command_aborts_multi(self):
        with self.nothing_changes(), Redis(self.node, self.shop) as redis:
            for command in (("GET", FOREIGN), ("SET", FOREIGN, 2)):
                self.assertEqual([redis("MULTI"), redis("SET", OWN, 2)], ["OK", "QUEUED"])
                self.assert_noperm(redis(*command))
                self.assertEqual(error_code(redis("EXEC")), "EXECABORT")

    def check_open_connections_lose_their_rights(self, secret, end_rights):
        with TokenClient(self.node, secret) as client, Redis(self.node, secret) as redis, \
                Redis(self.node, secret) as queued, self.nothing_changes():
            self.assertEqual((client.get(OWN).status, redis("GET", OWN)), (200, "1"))
            self.assertEqual([queued("MULTI"), queued("SET", OWN, 2)], ["OK", "QUEUED"])
            end_rights()
            wait_until(lambda: client.get(OWN).status == 401, 20, "401 on the open connection", 0.05)
            self.assertEqual(client.put(OWN, "2").status, 401)
            for reply in (redis("GET", OWN), redis("SET", OWN, 2), redis("PING"), queued("EXEC")):
                self.assertEqual(error_code(reply), "NOAUTH", reply)
            self.assertEqual(error_code(redis("AUTH", secret)), "WRONGPASS")
            self.assertEqual([redis("AUTH", self.shop), redis("GET", OWN)], ["OK", "1"])

    def test_expiry_ends_the_rights_of_open_connections(self):
        self.check_open_connections_lose_their_rights(self.cluster.create_token("brief", "shop", "4s"), lambda: None)

    def test_revocation_ends_the_rights_of_open_connections(self):
        def revoke_and_reuse_the_name():
            self.cluster.administer("DELETE", "/v1/access/tokens/leaked")
            self.cluster.create_token("leaked", "shop")

        self.check_open_connections_lose_their_rights(self.cluster.create_token("leaked", "shop"),
                                                      revoke_and_reuse_the_name)

    def test_credentials_do_not_outlast_their_request_or_a_reset(self):
        for secret, status in ((self.cluster.admin, 200), (None, 401), (self.shop, 403), (WRONG_SECRET, 401)):
            self.client.secret = secret
            self.assertEqual(self.client.get(FOREIGN).status, status)
        with Redis(self.node) as redis:
            self.assertEqual(error_code(redis("HELLO", 3, "AUTH", "root", self.shop)), "WRONGPASS")
            self.assertEqual(redis("HELLO", 3, "AUTH", "shop", self.shop)["proto"], 3)
            self.assertEqual([redis("GET", OWN), redis("RESET")], ["1", "RESET"])
            self.assertEqual(error_code(redis("GET", OWN)), "NOAUTH")

    def test_the_rate_limit_is_per_identity(self):
        first = self.cluster.create_identity("slow", read=["shop/"], rate=2)
        second = self.cluster.create_token("slow-2", "slow")
        began, allowed = time.monotonic(), 0
        # Each request has a new connection.
        while (response := self.node.call(first, "GET", "/v1/kv/shop/000")).status == 200 and allowed < 200:
            allowed += 1
        self.assertEqual(response.status, 429, response)
        self.assertGreaterEqual(int(response.headers["Retry-After"]), 1)
        self.assertTrue(2 <= allowed <= 3 + 2 * (time.monotonic() - began), allowed)
        self.assertEqual(self.node.call(second, "GET", "/v1/kv/shop/000").status, 200)
        self.assertEqual({self.client.get(OWN).status for _ in range(20)}, {200})
        with Redis(self.node, first) as redis:
            self.assertIn("TRYAGAIN", [error_code(redis("GET", OWN)) for _ in range(20)])
        wait_until(lambda: self.node.call(first, "GET", "/v1/kv/shop/000").status == 200, 20, "a refill", 0.1)

    def test_redis_py_authenticates(self):
        done = subprocess.run(["/usr/bin/python3", "-c", REDIS_PY, str(self.node.redis_port)], text=True, timeout=60,
                              env={**os.environ, "SECRET": self.shop}, capture_output=True, check=False)
        self.assertEqual(done.stdout, "done\n", done.stderr)

    def test_audit_only_denies_nothing_and_logs(self):
        self.addCleanup(self.cluster.enable)
        self.cluster.enable(audit_only=True)
        for secret, key in ((None, "trial/anonymous"), (WRONG_SECRET, "trial/wrong"), (self.shop, "trial/shop")):
            self.assertEqual(self.node.call(secret, "PUT", f"/v1/kv/{key}", "1").status, 200)
            self.assertEqual(self.node.call(secret, "GET", "/v1/cluster/status").status, 200)
        with Redis(self.node) as redis:
            self.assertEqual([redis("PING"), redis("SET", "trial/redis", 1)], ["PONG", "OK"])
        events = [event for event in self.cluster.audit("denial") if event["object"].startswith("trial/")]
        self.assertEqual([event["object"] for event in events],
                         ["trial/anonymous", "trial/wrong", "trial/shop", "trial/redis"])
        self.assertEqual(events[2]["identity"], "token:shop")
        for event in events:
            self.assertRegex(event["outcome"], "^would be denied")

    def test_the_audit_log_covers_all_nodes_and_survives_a_restart(self):
        for node in self.cluster.nodes:
            self.assertEqual(node.call(self.shop, "GET", f"/v1/kv/audited-{node.id}").status, 403)
            node.greyctl(self.cluster.admin, "access", "role", "set", f"audited-{node.id}")

        def recorded():
            output = self.node.greyctl(self.cluster.admin, "access", "audit", "--limit", "1000", "-o", "json").stdout
            return sorted((event["node"], event["kind"], event["identity"], event["operation"])
                          for event in json.loads(output)["events"] if f"audited-{event['node']}" in event["object"])

        expected = [(node.id, *event) for node in self.cluster.nodes
                    for event in (("action", "token:root", "access/roles/set"), ("denial", "token:shop", "get"))]
        self.assertEqual(recorded(), expected)
        self.cluster.nodes[2].kill()
        self.cluster.nodes[2].start()
        self.cluster.wait_healthy(PATIENCE_S)
        self.assertEqual(recorded(), expected)

    def test_no_secret_is_disclosed(self):
        admin, secret = self.cluster.admin, self.cluster.create_token("misplaced", "shop")
        outputs = {}
        for method, target, body in (
                ("DELETE", f"/v1/access/tokens/{secret}", None), ("DELETE", f"/v1/access/roles/{secret}", None),
                ("DELETE", f"/v1/access/grants/{secret}", None), ("DELETE", f"/v1/cluster/members/{secret}", None),
                ("POST", "/v1/access/roles", {"name": secret}),
                ("POST", "/v1/access/tokens", {"name": secret, "roles": ["shop"]}),
                ("POST", "/v1/access/tokens", {"name": "new", "roles": [secret]}),
                ("POST", "/v1/access/grants", {"identity": secret, "roles": ["shop"]}),
                ("GET", f"/v1/kv/{secret}", None), ("GET", f"/v1/kv?prefix={secret}", None),
                ("GET", "/v1/kv/shop/000?" + urllib.parse.urlencode({"token": secret}), None)):
            for name, caller in (("admin", admin), ("shop", self.shop), ("anonymous", None), ("typo", secret + "0")):
                outputs[f"{method} {target} {body} as {name}"] = self.node.call(caller, method, target, body).body
        with Redis(self.node) as redis:
            for command in (("AUTH", secret, "shop"), ("AUTH", "root", secret), ("AUHT", secret), (secret,),
                            ("HELLO", 3, "AUTH", secret), ("HELLO", 3, secret), ("AUTH", "a", "b", secret)):
                outputs[str(command)] = redis(*command).encode()
        for arguments in (("access", "token", "revoke", secret), ("access", "whoami", "--token-file", secret)):
            done = self.node.greyctl(admin, *arguments, succeeds=False)
            outputs[f"greyctl {arguments}"] = (done.stdout + done.stderr).encode()
        for target in ("access/audit?limit=1000", "access/tokens", "access/roles", "access/grants", "access/whoami",
                       "snapshot", "snapshot?consistency=stale"):
            response = self.node.served(admin, "GET", f"/v1/{target}")
            self.assertEqual(response.status, 200, response)
            outputs[target] = response.body
        self.assertIn(b"[secret]", outputs["access/audit?limit=1000"])
        secrets = list(self.cluster.secrets)
        for node in self.cluster.nodes:
            outputs[f"log of {node.id}"] = node.log().encode()
            outputs[f"metrics of {node.id}"] = node.metrics().encode()
            secrets.append(pathlib.Path(node.data_dir, "service_kv/admin.token").read_text().strip())
            for path in pathlib.Path(node.data_dir, "service_kv").iterdir():
                if path.is_file() and path.name != "admin.token":
                    outputs[str(path)] = path.read_bytes()
        # Half of a secret, so that a truncated copy counts.
        fragments = [each.removeprefix("grey_")[:32].encode() for each in secrets]
        self.assertEqual([name for name, output in outputs.items() if any(part in output for part in fragments)], [])

    def test_the_local_token_is_admin_on_its_own_node(self):
        path = pathlib.Path(self.node.data_dir, "service_kv/admin.token")
        self.assertEqual(stat.S_IMODE(path.stat().st_mode), 0o600)
        whoami = json.loads(self.node.greyctl(None, "access", "whoami", "--local-token", "-o", "json").stdout)
        self.assertEqual((whoami["identity"], whoami["admin"]), ("local-admin", True))
        secret = self.node.greyctl(None, "access", "token", "create", "rescue", "--role", "shop", "--local-token")
        self.assertEqual(self.node.call(secret.stdout.strip(), "GET", "/v1/kv/shop/000").status, 200)
        self.assertEqual(self.cluster.nodes[0].call(path.read_text().strip(), "GET", "/v1/kv/shop/000").status, 401)
        self.node.greyctl(None, "access", "token", "list", succeeds=False)

    def test_the_backup_script_authenticates(self):
        prefix = pathlib.Path(self.cluster.directory, "prefix")
        for directory in ("bin", "lib/grey"):
            (prefix / directory).mkdir(parents=True)
        (prefix / "bin/greyctl").symlink_to(Settings.greyctl())
        script = shutil.copyfile(os.path.join(SOURCE_DIR, "packaging/backup.sh"), prefix / "lib/grey/backup")
        reads_all = self.cluster.create_identity("backup", read=[""])
        for name, secret, backups in (("local", None, 1), ("configured", reads_all, 1), ("too-weak", self.shop, 0)):
            with self.subTest(name):
                (prefix / name).mkdir()
                done = subprocess.run(["sh", script], capture_output=True, text=True, timeout=PATIENCE_S, check=False,
                                      env={**self.node.environment(secret), "FOLDER": str(prefix / name), "KEEP": "1"})
                self.assertEqual(done.returncode == 0, backups == 1, done.stderr)
                self.assertEqual([path.suffix for path in (prefix / name).iterdir()], [".snap"] * backups)

    def test_a_plugin_for_sdk_1_0_is_anonymous(self):
        if platform.machine() != "x86_64":
            self.skipTest("the archived plugin is for x86_64")
        with socket.create_connection((self.node.host, self.node.old_port), 10) as old, old.makefile() as lines:
            def ask(line):
                old.sendall(line.encode() + b"\n")
                return lines.readline().strip()

            def assert_denied(key):
                with self.nothing_changes():
                    for line in (f"GET {key}", f"SET {key} changed", f"DELETE {key}"):
                        self.assertRegex(ask(line), "^ERROR authentication required")

            assert_denied("public/a")
            self.cluster.set_role("public", read=["public/"], write=["public/"])
            self.cluster.administer("POST", "/v1/access/grants", {"identity": "anonymous", "roles": ["public"]})
            try:
                self.assertEqual([ask("SET public/a 1"), ask("GET public/a")], ["OK", "VALUE 1"])
                assert_denied(FOREIGN)
            finally:
                self.cluster.administer("DELETE", "/v1/access/grants/anonymous")
            assert_denied("public/a")


class Enabling(AccessTest):
    def test_clients_with_a_password_work_while_access_control_is_off(self):
        node = self.start_cluster(1).nodes[0]
        self.assertEqual(node.call(WRONG_SECRET, "PUT", "/v1/kv/key", "1").status, 200)
        with Redis(node) as redis:
            self.assertEqual([redis("AUTH", "default", "x"), redis("GET", "key")], ["OK", "1"])
            self.assertRegex(redis("AUTH", "x"), "^ERR AUTH <password> called without any password configured")
            self.assertEqual(error_code(redis("AUTH", "ann", "x")), "WRONGPASS")
            self.assertEqual(redis("HELLO", 3, "AUTH", "default", "x")["proto"], 3)
            self.assertEqual([redis("GET", "key"), redis("RESET"), redis("GET", "key")], ["1", "RESET", "1"])

    def test_the_operator_cannot_be_locked_out(self):
        cluster = self.start_cluster(1)
        node = cluster.nodes[0]
        weak = cluster.create_identity("weak", read=[""], write=[""], cluster="write")
        expired = cluster.create_token("expired", "admin", ttl="1ms")
        admin = node.greyctl(None, "access", "token", "create", "root", "--role", "admin").stdout.strip()
        for secret in (None, WRONG_SECRET, weak, expired):
            self.assertIn("lock you out", node.greyctl(secret, "access", "enable", succeeds=False).stderr)
        self.assertEqual(cluster.administer("GET", "/v1/access/status")["mode"], "off")
        with Redis(node) as opened_before:
            self.assertEqual(opened_before("SET", "key", 1), "OK")
            enabled = node.greyctl(admin, "access", "enable")
            self.assertIn("mTLS", enabled.stdout + enabled.stderr)
            self.assertEqual(error_code(opened_before("GET", "key")), "NOAUTH")

        refusal = node.greyctl(admin, "access", "token", "revoke", "root", succeeds=False)
        self.assertIn("last administrator", refusal.stderr)
        successor = node.greyctl(admin, "access", "token", "create", "next", "--role", "admin").stdout.strip()
        node.greyctl(admin, "access", "token", "revoke", "root")
        node.greyctl(admin, "access", "disable", succeeds=False)
        node.greyctl(successor, "access", "disable")
        self.assertEqual(node.call(None, "GET", "/v1/kv/key").status, 200)


class Certificates(AccessTest):
    def test_roles_of_client_certificates(self):
        directory = make_directory("access-ca-")
        self.addCleanup(shutil.rmtree, directory)
        ca = Authority(os.path.join(directory, "ca"))
        own = ca.issue("node-1")

        def tls(pair):
            return ClientTls(ca.file, "node-1.grey.internal", pair)

        def configure(node, sections):
            node.tls = tls(own)
            sections["security"] = {"mtls": {"enabled": True}, "tls": {
                "enabled": True, "cert_file": own.certificate, "key_file": own.key, "ca_file": ca.file,
                "client_auth": "request"}}

        cluster = self.start_cluster(1, configure=configure)
        node = cluster.nodes[0]
        # The node's certificate is the only credential so far.
        self.assertEqual(cluster.administer("POST", "/v1/access/enable", {})["warnings"], [])
        cluster.put("shop/key", "1")
        cluster.set_role("shop", read=["shop/"])
        for identity in ("cert:till.example.com", "cert:*.shop.example.com"):
            cluster.administer("POST", "/v1/access/grants", {"identity": identity, "roles": ["shop"]})

        def statuses(pair, secret=None):
            """Of reading a key and of an administrator's request."""
            with TokenClient(node, secret, tls=tls(pair)) as client:
                return client.get("shop/key").status, client.request("GET", "/v1/access/tokens").status

        self.assertEqual(statuses(own), (200, 200))
        self.assertEqual(statuses(own, WRONG_SECRET), (401, 401))
        self.assertEqual(statuses(None), (401, 401))
        self.assertEqual(statuses(None, cluster.create_token("shop", "shop")), (200, 403))
        pairs = {}
        for name, status in (("till.example.com", 200), ("a.shop.example.com", 200), ("shop.example.com", 403),
                             ("workshop.example.com", 403), ("node-2.grey.internal", 403), ("*.grey.internal", 403)):
            with self.subTest(name):
                pairs[name] = ca.issue(f"client-{len(pairs)}", name)
                self.assertEqual(statuses(pairs[name]), (status, 403))
        with Redis(node, tls=tls(pairs["till.example.com"])) as redis:
            self.assertEqual([redis("GET", "shop/key"), error_code(redis("GET", "bank/key"))], ["1", "NOPERM"])
            cluster.administer("DELETE", "/v1/access/grants/cert:till.example.com")
            self.assertEqual(error_code(redis("GET", "shop/key")), "NOPERM")


if __name__ == "__main__":
    main()
