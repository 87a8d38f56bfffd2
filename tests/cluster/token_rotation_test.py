#!/usr/bin/env python3
"""A rotated token keeps its identity, its old secret ends with the overlap, and greyctl follows its token file."""
import subprocess
import time
from pathlib import Path

from access_fixture import PATIENCE_S, AccessCluster, AccessTest, Redis, TokenClient, error_code
from coordination_cli_test import HOLD, Background
from harness import Settings, main, wait_until

KEY = "/v1/kv/shop/key"


class TokenRotation(AccessTest):
    @classmethod
    def setUpClass(cls):
        cluster = cls.start_shared_cluster(1)
        cls.node = cluster.nodes[0]
        cls.node.greyctl(None, "cluster", "finalize")
        cluster.enable()
        cls.admin("role", "set", "shop", "--read", "shop/", "--write", "shop/", "--lock", "shop-")
        cluster.put("shop/key", "value")

    @classmethod
    def admin(cls, *words, succeeds=True):
        return cls.node.greyctl(cls.cluster.admin, "access", *words, succeeds=succeeds)

    def rotate(self, name, *flags):
        secret = self.admin("token", "rotate", name, *flags).stdout
        self.assertRegex(secret, r"\Agrey_[0-9a-f]{64}\n\Z")
        self.cluster.secrets.append(secret.strip())
        return secret.strip()

    def status(self, secret, method="GET", target=KEY):
        return self.node.served(secret, method, target).status

    def listed(self, name):
        tokens = self.cluster.administer("GET", "/v1/access/tokens")["tokens"]
        return next(token for token in tokens if token["name"] == name)

    def start(self, name, token_file, *words):
        command = Background(Path(self.cluster.directory, name + ".out"), ["--token-file", str(token_file), *words],
                             self.node.environment())
        self.addCleanup(command.close)
        return command

    def test_both_secrets_own_the_lease_and_another_token_does_not(self):
        old, other = self.cluster.create_token("owner", "shop"), self.cluster.create_token("other", "shop")
        lease = "/v1/leases/" + self.node.served(old, "POST", "/v1/leases?ttl=1h").json()["lease"]
        self.assertIsNone(self.listed("owner")["overlap_ends_at_ms"])
        began_ms = int(time.time() * 1000)
        new = self.rotate("owner")
        self.assertTrue(began_ms <= self.listed("owner")["overlap_ends_at_ms"] - 3_600_000 <= time.time() * 1000)
        self.assertRegex(self.admin("token", "list").stdout, r"OVERLAP-ENDS\n(.*\n)*owner .* never +\d{4}-\S+Z\n")
        self.node.stop()
        self.node.start()
        self.cluster.wait_healthy(PATIENCE_S)
        self.assertEqual([self.status(secret, "POST", lease) for secret in (old, new, other)], [200, 200, 403])
        self.admin("token", "revoke", "owner")
        self.assertEqual([self.status(secret) for secret in (old, new)], [401, 401])

    def test_the_end_of_the_overlap_reaches_open_connections(self):
        old = self.cluster.create_token("open", "shop")
        token_file = Path(self.cluster.directory, "open.token")
        token_file.write_text(old, "ascii")
        watch = self.start("open", token_file, "kv", "watch", "shop/key", "--initial")
        watch.wait_for_lines(1)
        with TokenClient(self.node, old) as http, Redis(self.node, old) as redis:
            self.rotate("open")
            self.assertEqual((http.request("GET", KEY).status, redis("GET", "shop/key")), (200, "value"))
            new = self.rotate("open", "--overlap", "2s")
            wait_until(lambda: http.request("GET", KEY).status == 401, PATIENCE_S, "the overlap ends", 0.2)
            self.assertIn(error_code(redis("GET", "shop/key")), ("NOAUTH", "WRONGPASS"))
            self.assertEqual((redis("AUTH", "open", new), redis("GET", "shop/key")), ("OK", "value"))
        self.assertEqual(watch.wait(), 1)
        self.assertIn("the token was rotated", watch.text())
        self.assertIsNone(self.listed("open")["overlap_ends_at_ms"])

    def test_running_commands_follow_their_token_files(self):
        old = self.cluster.create_token("runner", "shop")
        directory = Path(self.cluster.directory)
        renamed, rewritten, mounted = directory / "renamed", directory / "rewritten", directory / "mounted"
        for version in ("..1", "..2"):
            (directory / version).mkdir()
        (directory / "..data").symlink_to("..1")
        mounted.symlink_to("..data/token")
        for path in (renamed, rewritten, mounted):
            path.write_text(old + "\n", "ascii")
        lease = self.node.served(old, "POST", "/v1/leases?ttl=12s").json()["lease"]
        keeper = self.start("keeper", renamed, "lease", "keep-alive", lease)
        lock = self.start("lock", mounted, "lock", "shop-job", "--ttl=12s", *HOLD)
        leader = self.start("leader", renamed, "elect", "shop-chief", "me", "--ttl=12s")
        watch = self.start("watch", rewritten, "kv", "watch", "--prefix", "shop/", "--initial")
        for command in (lock, leader, watch):
            command.wait_for_lines(1)

        new = self.rotate("runner", "--overlap", "5s")
        (directory / "new").write_text(new, "ascii")
        (directory / "new").replace(renamed)
        (directory / "..2/token").write_text(new, "ascii")
        (directory / "..new").symlink_to("..2")
        (directory / "..new").replace(directory / "..data")
        # The watch finds its file empty, then half written.
        rewritten.write_text("", "ascii")
        wait_until(lambda: "reconnecting" in watch.text(), PATIENCE_S, watch.text)
        for content in (new[:20], new):
            time.sleep(0.2)
            rewritten.write_text(content, "ascii")

        self.cluster.put("shop/later", "1")
        self.assertIn("shop/later", watch.wait_for_lines(2)[1])
        time.sleep(13)  # longer than the leases last without a keep-alive
        for command in (keeper, lock, leader, watch):
            self.assertIsNone(command.process.poll(), command.text())
        self.assertEqual(self.status(new, "GET", "/v1/leases/" + lease), 200)

    def test_an_administrator_rotates_its_own_token_without_overlap(self):
        old = self.cluster.create_token("self", "admin", ttl="1h")
        done = self.node.greyctl(old, "access", "token", "rotate", "self", "--overlap", "0", "--ttl", "30d")
        self.assertRegex(done.stderr, r"\AThe old secret no longer works. The token expires at \S+Z.\n\Z")
        new = done.stdout.strip()
        self.assertEqual([self.status(secret) for secret in (old, new)], [401, 200])
        self.assertGreater(self.listed("self")["expires_at_ms"] / 1000, time.time() + 29 * 86400)
        actions = self.cluster.audit("action")
        self.assertIn(("token:self", "access/tokens/rotate", "ok"),
                      [(event["identity"], event["operation"], event["outcome"]) for event in actions])
        for secret in (new, *self.cluster.secrets):
            self.assertNotIn(secret[5:], self.node.log() + str(actions) + str(self.cluster.audit("denial")))

    def test_a_backup_carries_the_overlap(self):
        old = self.cluster.create_token("saved", "shop")
        new = self.rotate("saved")
        path = str(Path(self.cluster.directory, "rotated.snap"))
        self.node.greyctl(self.cluster.admin, "snapshot", "create", "--output", path)
        restored = AccessCluster(1)
        self.addCleanup(restored.close)
        restored.admin = self.cluster.admin
        node = restored.nodes[0]
        node.greyctl(None, "snapshot", "restore", "--input", path, "--config", node.config_file)
        restored.start().wait_healthy(PATIENCE_S)
        self.assertEqual([node.served(secret, "GET", KEY).status for secret in (old, new, None)], [200, 200, 401])
        self.assertIn(self.listed("saved"), restored.administer("GET", "/v1/access/tokens")["tokens"])

    def test_refusals(self):
        secret = self.cluster.create_token("plain", "shop")
        self.assertEqual(self.admin("token", "rotate", "nobody", succeeds=False).returncode, 4)
        for overlap in ("soon", "91d", "-1s", "5"):
            self.assertIn("the overlap must be",
                          self.admin("token", "rotate", "plain", "--overlap=" + overlap, succeeds=False).stderr)
        self.assertIn("admin role", self.node.greyctl(secret, "access", "token", "rotate", "plain",
                                                      succeeds=False).stderr)
        self.assertIsNone(self.listed("plain")["overlap_ends_at_ms"])

    def test_lock_denials_name_the_prefix(self):
        secret = self.cluster.create_token("limited", "shop")
        for words, permission in ((("lock", "bank", "--", "true"), "read and write"),
                                  (("elect", "bank", "me"), "read and write"), (("elect", "bank", "--show"), "read")):
            self.assertIn(f"needs {permission} permission for the prefix 'lock/{{bank}}/'",
                          self.node.greyctl(secret, *words, succeeds=False).stderr)
        self.assertIn("'-'", self.node.greyctl(secret, "lock", "shop/job", "--", "true", succeeds=False).stderr)

    def test_a_star_in_a_prefix_gets_a_hint(self):
        self.assertIn("'app/*' is an ordinary character", self.admin("role", "set", "app", "--read", "app/*").stderr)
        self.assertEqual(self.admin("role", "set", "app", "--read", "app/").stderr, "")

    def test_a_locked_command_keeps_its_own_endpoints_and_token(self):
        Path(self.cluster.directory, "outer.token").write_text(self.cluster.create_token("outer", "shop"), "ascii")
        flags = ["--endpoint", f"{self.node.host}:{self.node.api_port}", "--token-file", "outer.token"]
        script = 'echo "$GREY_ENDPOINTS|$GREY_TOKEN|$GREY_TOKEN_FILE"'
        environment = self.node.environment(None) | {"GREY_ENDPOINTS": "other:1", "GREY_TOKEN": "inner"}
        done = subprocess.run([Settings.greyctl(), "lock", "shop-inner", *flags, "--", "sh", "-c", script],
                              env=environment, cwd=self.cluster.directory, capture_output=True, text=True,
                              timeout=PATIENCE_S, check=False)
        self.assertEqual(done.stdout, "other:1|inner|\n", done.stderr)


if __name__ == "__main__":
    main()
