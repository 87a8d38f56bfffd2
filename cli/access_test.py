"""Tests the access commands and token handling of greyctl against a fake node.

The program is named by the environment variable GREYCTL.
"""

import json
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from greyctl_test import DEADLINE_S, GREYCTL, STATUS, NodeTest, error, query_of, run

NEW_YEAR_MS = 1704067200000
ACCESS_STATUS = {"mode": "enforced", "enabled": True, "allow_plaintext": False, "roles": 2, "tokens": 3, "grants": 0,
                 "rules_confirmed": True, "warnings": []}


class AccessTest(NodeTest):
    def setUp(self):
        super().setUp()
        self.directory = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.directory)

    def respond(self, method, path, document=None):
        body = json.dumps(document or {"warnings": []}).encode()
        self.node.answers[method, "/v1/access/" + path] = (200, {}, body)

    def lines(self, *words):
        return self.run_ok("access", *words).decode().splitlines()

    def sent_body(self):
        self.assertEqual(self.node.requests[-1][2]["Content-Type"], "application/json")
        return json.loads(self.node.requests[-1][3])

    def sent_query(self):
        query = query_of(self.node.requests[-1])
        self.assertEqual(query.pop("timeout"), ["4000ms"])
        return query

    def write(self, name, content):
        path = self.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
        return str(path)

    def node_environment(self):
        config = self.write("grey.yaml", f"node:\n  data_dir: {self.directory}/data\n".encode())
        return {"GREY_CONFIG": config}


class CredentialsTest(AccessTest):
    def authorization(self, *flags, env=None):
        self.node.document("/v1/cluster/status", STATUS)
        self.run_ok("cluster", "status", *flags, env=env)
        return self.node.requests[-1][2].get("Authorization")

    def test_precedence_is_flag_then_secret_then_file_variable(self):
        env = {"GREY_TOKEN": "secret", "GREY_TOKEN_FILE": self.write("variable", b"variable")}
        self.assertEqual(self.authorization("--token-file", self.write("flag", b"flag"), env=env), "Bearer flag")
        self.assertEqual(self.authorization(env=env), "Bearer secret")
        self.assertEqual(self.authorization(env=env | {"GREY_TOKEN": ""}), "Bearer variable")
        self.assertIsNone(self.authorization(env={"GREY_TOKEN": "", "GREY_TOKEN_FILE": ""}))

    def test_byte_order_mark_and_surrounding_whitespace_are_removed(self):
        path = self.write("token", b"\xef\xbb\xbf \tabc\r\n\r\n")
        self.assertEqual(self.authorization("--token-file", path), "Bearer abc")

    def test_invalid_tokens_are_usage_errors_that_hide_the_content(self):
        for content in (b"", b"\xef\xbb\xbf\r\n", b"hush hush", b"hush\r\nX: y", b"hush\0", b"hush\x7f",
                        "hush\u00e9".encode(), "hush".encode("utf-16"), b"hush" * 6000):
            message = self.run_failing(2, "cluster", "status", "--token-file", self.write("token", content))
            self.assertIn("token file", message)
            self.assertNotIn("hush", message)
        message = self.run_failing(2, "cluster", "status", env={"GREY_TOKEN": "hush\nX: y"})
        self.assertIn("GREY_TOKEN", message)
        self.assertNotIn("hush", message)
        self.assertIn("No such file", self.run_failing(2, "cluster", "status", "--token-file", self.directory / "no"))
        self.assertEqual(self.node.requests, [])

    def test_offline_commands_do_not_read_the_token(self):
        self.run_ok("config", "init", "--token-file", self.directory / "missing")

    def test_only_a_401_without_a_token_explains_how_to_pass_one(self):
        self.node.answers["GET", "/v1/kv/k"] = error(401, "unauthenticated", "no credentials")
        self.assertIn("--token-file", self.run_failing(1, "kv", "get", "k"))
        self.assertNotIn("--token-file", self.run_failing(1, "kv", "get", "k", env={"GREY_TOKEN": "t"}))
        self.node.answers["GET", "/v1/kv/k"] = error(403, "forbidden", "not allowed")
        self.assertEqual(self.run_failing(1, "kv", "get", "k"), "greyctl: not allowed (403 forbidden)\n")

    def test_local_token_is_used_only_on_request(self):
        env = self.node_environment()
        self.assertIn("any access rule", self.run_failing(2, "cluster", "status", "--local-token", env=env))
        path = self.write("data/service_kv/admin.token", b"local\n")
        self.assertIsNone(self.authorization(env=env))
        self.assertEqual(self.authorization("--local-token", env=env | {"GREY_TOKEN": "other"}), "Bearer local")
        self.assertIn("together", self.run_failing(2, "cluster", "status", "--local-token", "--token-file", path))

    def test_local_token_needs_the_variables_in_data_dir(self):
        env = {"GREY_CONFIG": self.write("grey.yaml", b"node:\n  data_dir: ${ACCESS_TEST_DATA}\n")}
        self.assertIn("not set", self.run_failing(2, "cluster", "status", "--local-token", env=env))
        self.write("service_kv/admin.token", b"local\n")
        env["ACCESS_TEST_DATA"] = str(self.directory)
        self.assertEqual(self.authorization("--local-token", env=env), "Bearer local")

    def test_bench_sends_the_token_and_stays_within_its_prefix(self):
        self.node.document("/v1/cluster/status", STATUS)
        for method in ("PUT", "GET", "DELETE"):
            self.node.answers[method, "/v1/kv/greyctl-bench/k" + "0" * 13] = (200, {}, b"x")
        self.run_ok("bench", "get", "--keys=1", "--size=1", "--connections=1", "--duration=300ms",
                    env={"GREY_TOKEN": "t"})
        self.assertEqual({request[0] for request in self.node.requests}, {"PUT", "GET", "DELETE"})
        for _, target, headers, _ in self.node.requests:
            self.assertEqual(headers.get("Authorization"), "Bearer t", target)
            self.assertRegex(target, "^/v1/(cluster/status|kv/greyctl-bench/)")

    def test_bench_exits_1_when_access_is_denied(self):
        self.node.answers["GET", "/v1/cluster/status"] = error(403, "forbidden", "not allowed")
        result = run("bench", "--endpoint", self.node.url)
        self.assertEqual(result.returncode, 1)
        self.assertIn(b"not allowed", result.stderr)

    def backup_authorization(self, env):
        """Runs the installed layout of packaging/backup.sh and returns the header of its backup request."""
        script = self.directory / "lib/grey/backup"
        if not script.exists():
            self.write("lib/grey/backup", (Path(__file__).resolve().parents[1] / "packaging/backup.sh").read_bytes())
            (self.directory / "bin").mkdir()
            (self.directory / "bin/greyctl").symlink_to(Path(GREYCTL).resolve())
        self.node.requests.clear()
        env = env | self.node_environment() | {"PATH": os.environ["PATH"], "GREY_ENDPOINTS": self.node.url,
                                               "FOLDER": str(self.directory), "KEEP": "1"}
        subprocess.run(["sh", script], env=env, capture_output=True, timeout=DEADLINE_S, check=False)
        self.assertIn("snapshot", self.node.requests[-1][1])
        return self.node.requests[-1][2].get("Authorization")

    def test_backup_script_falls_back_to_the_local_token(self):
        self.assertIsNone(self.backup_authorization({}))
        self.write("data/service_kv/admin.token", b"local\n")
        self.assertEqual(self.backup_authorization({}), "Bearer local")
        self.assertEqual(self.backup_authorization({"GREY_TOKEN": "t"}), "Bearer t")
        self.assertEqual(self.backup_authorization({"GREY_TOKEN_FILE": self.write("token", b"f")}), "Bearer f")


class RulesTest(AccessTest):
    def test_role_set(self):
        self.respond("POST", "roles")
        self.lines("role", "set", "r")
        self.assertEqual(self.sent_body(), {"name": "r", "read": [], "write": [], "cluster": "none", "rate": 0})
        self.assertEqual(self.lines("role", "set", "r", "--read", "", "--read", b"\xff", "--write", "a/", "--write",
                                    "b/", "--cluster", "read", "--rate", "5"), ["Role r saved"])
        self.assertEqual(self.sent_body(), {"name": "r", "read": [""], "read_base64": ["/w=="], "write": ["a/", "b/"],
                                            "cluster": "read", "rate": 5})
        self.assertEqual(self.sent_query(), {})

    def test_lock_expands_to_read_and_write_prefixes(self):
        self.respond("POST", "roles")
        self.lines("role", "set", "r", "--read", "a/", "--lock", "shop-", "--lock", "")
        self.assertEqual((self.sent_body()["read"], self.sent_body()["write"]),
                         (["a/", "lock/{shop-", "lock/{"], ["lock/{shop-", "lock/{"]))

    def test_role_list(self):
        self.respond("GET", "roles", {"roles": [
            {"name": "admin", "read": [""], "write": [""], "cluster": "write", "rate": 0, "built_in": True},
            {"name": "r", "read": ["a, b"], "read_base64": ["/w=="], "write": [], "cluster": "none", "rate": 5,
             "built_in": False}]})
        self.assertEqual(self.lines("role", "list"), [
            "NAME   READ          WRITE       CLUSTER  RATE       BUILT-IN",
            "admin  (all keys)    (all keys)  write    unlimited  yes",
            "r      'a, b', \\xFF  -           none     5          no"])

    def test_token_create_prints_only_the_secret(self):
        self.respond("POST", "tokens", {"name": "t", "secret": "s3cret", "warnings": ["access control\x1b is off"]})
        result = run("access", "token", "create", "t", "--role", "a", "--role", "b", "--endpoint", self.node.url)
        self.assertEqual((result.returncode, result.stdout, result.stderr),
                         (0, b"s3cret\n", b"greyctl: warning: access control\\x1B is off\n"))
        self.assertEqual(self.sent_body(), {"name": "t", "roles": ["a", "b"]})
        self.respond("POST", "tokens")
        self.assertIn("no secret", self.run_failing(1, "access", "token", "create", "t", "--role=a", "--ttl=90d"))
        self.assertEqual(self.sent_body(), {"name": "t", "roles": ["a"], "ttl": "90d"})

    def test_token_list(self):
        token = {"name": "a", "roles": ["x", "y"], "created_at_ms": 0, "expires_at_ms": None, "expired": False}
        self.respond("GET", "tokens",
                     {"tokens": [token, token | {"name": "b", "expires_at_ms": NEW_YEAR_MS, "expired": True}]})
        self.assertEqual(self.lines("token", "list"), [
            "NAME  STATE    ROLES  CREATED               EXPIRES",
            "a     valid    x, y   1970-01-01T00:00:00Z  never",
            "b     expired  x, y   1970-01-01T00:00:00Z  2024-01-01T00:00:00Z"])

    def test_grant_and_grants(self):
        self.respond("POST", "grants")
        self.assertEqual(self.lines("grant", "cert:a", "--role", "x", "--role", "y"), ["Granted x, y to cert:a"])
        self.assertEqual(self.sent_body(), {"identity": "cert:a", "roles": ["x", "y"]})
        self.respond("GET", "grants", {"grants": [{"identity": "anonymous", "roles": ["x", "y"]}]})
        self.assertEqual(self.lines("grants"), ["IDENTITY   ROLES", "anonymous  x, y"])

    def test_deletions_are_percent_encoded_and_exit_4_if_missing(self):
        for words, path, query in (
                (("role", "delete", "a/b"), "roles/a%2Fb", {}),
                (("token", "revoke", "a?b"), "tokens/a%3Fb", {}),
                (("revoke", "anonymous"), "grants/anonymous", {}),
                (("revoke", "cert:*.a", "--role", "x&y"), "grants/cert%3A%2A.a", {"role": ["x&y"]})):
            self.run_failing(4, "access", *words)
            self.respond("DELETE", path)
            self.lines(*words)
            self.assertEqual(self.sent_query(), query)

    def test_usage_errors_send_nothing(self):
        for words, expected in (
                (("role", "set", "r", "--cluster", "all"), "--cluster must"),
                (("role", "set", "r", "--rate", "1.5"), "--rate must"),
                (("role", "set", "r", "--rate", "-1"), "from 0 to 10000000,"),
                (("role", "set", "r", "--lock", "shop/"), "start of a lock name"),
                (("role", "set", b"\xff"), "UTF-8"),
                (("role", "delete", ""), "empty"),
                (("token", "create", "t"), "--role is required"),
                (("token", "create", "t", "--role", "r", "--ttl", ""), "empty"),
                (("grant", "anonymous"), "--role is required"),
                (("revoke", "anonymous", "--role", ""), "empty"),
                (("audit", "--limit", "0"), "1 to 1000"),
                (("audit", "--limit", "1001"), "1 to 1000"),
                (("audit", "--kind", "all"), "--kind must")):
            self.assertIn(expected, self.run_failing(2, "access", *words))
        self.assertEqual(self.node.requests, [])


class StateTest(AccessTest):
    def test_enable_disable_and_status(self):
        for method, path in (("POST", "enable"), ("POST", "disable"), ("GET", "status")):
            self.respond(method, path, ACCESS_STATUS)
            self.assertEqual(self.lines(path), [
                "Mode:              enforced", "Plaintext tokens:  from the node itself only", "Roles:             2",
                "Tokens:            3", "Grants:            0", "Rules confirmed:   yes"])
        self.lines("disable")
        self.assertEqual(self.sent_body(), {})
        self.lines("enable", "--audit-only")
        self.assertEqual(self.sent_body(), {"audit_only": True, "allow_plaintext": False})
        self.lines("enable", "--allow-plaintext")
        self.assertEqual(self.sent_body(), {"audit_only": False, "allow_plaintext": True})

    def test_json_is_verbatim_and_warnings_still_go_to_stderr(self):
        text = b'{ "mode":"off",  "warnings": ["w"], "changed": false }\n'
        self.node.answers["POST", "/v1/access/disable"] = (200, {}, text)
        result = run("access", "disable", "-o", "json", "--endpoint", self.node.url)
        self.assertEqual((result.returncode, result.stdout, result.stderr), (0, text, b"greyctl: warning: w\n"))

    def test_whoami(self):
        self.respond("GET", "whoami", {"identity": "token:t", "roles": ["r"], "admin": False, "read": [""], "write": [],
                                       "cluster": "none", "rate": 0, "expires_at_ms": None, "mode": "audit-only"})
        self.assertEqual(self.lines("whoami"), [
            "Identity:  token:t", "Roles:     r", "Admin:     no", "Read:      (all keys)", "Write:     -",
            "Cluster:   none", "Rate:      unlimited", "Expires:   never", "Mode:      audit-only"])

    def test_audit_escapes_client_text(self):
        self.respond("GET", "audit", {"events": [
            {"time_ms": NEW_YEAR_MS, "node": "n1", "kind": "denial", "identity": "anonymous", "address": "a:1",
             "operation": "get", "object": "k\n\x1b[2J", "outcome": "denied", "suppressed": 7}]})
        self.assertEqual(self.lines("audit")[1].split(), [
            "2024-01-01T00:00:00Z", "n1", "denial", "anonymous", "a:1", "get", "denied", "-", "7", "k\\n\\x1B[2J"])
        self.assertEqual(self.sent_query(), {"limit": ["100"]})
        self.lines("audit", "--limit", "5", "--kind", "denial")
        self.assertEqual(self.sent_query(), {"limit": ["5"], "kind": ["denial"]})

    def test_group_help_lists_only_its_commands(self):
        self.assertIn(b"access role set", self.run_ok("access", "--help"))
        text = self.run_ok("access", "token", "--help")
        self.assertIn(b"Usage: greyctl access token COMMAND", text)
        self.assertIn(b"access token revoke", text)
        self.assertNotIn(b"access role", text)


if __name__ == "__main__":
    unittest.main()
