#!/usr/bin/env python3
"""The access rules hold through restarts, snapshot installation, joining, quorum loss, recovery and restore."""
import collections
import contextlib
import json
import os
import threading

from access_fixture import PATIENCE_S, AccessCluster, AccessTest, Redis, error_code
from harness import Settings, Unanswered, main, on_each, wait_until

KEY = "/v1/kv/shop/key"
STALE_KEY = KEY + "?consistency=stale"
STALE_BACKUP = "/v1/snapshot?consistency=stale"
SMALL_LOGS = {"raft": {"log_budget": "16MiB", "segment_size": "1MiB", "max_replay_log": "0B"}}


class Prober:
    """Sends requests without valid credentials to a node. Each kind has its own thread, because a node may hold a
    request until it has loaded the rules."""

    REFUSALS = {401, 503, "NOAUTH", "LOADING", "CLUSTERDOWN"}

    def __init__(self, node, secret):
        def http(*request):
            return lambda: node.call(secret, *request).status

        def redis_get():
            with Redis(node) as redis:
                redis("READONLY")
                return error_code(redis("GET", "shop/key")) or "served"

        self._probes = {"get": http("GET", KEY), "stale get": http("GET", STALE_KEY), "put": http("PUT", KEY, "bad"),
                        "stale list": http("GET", "/v1/kv?consistency=stale"), "backup": http("GET", STALE_BACKUP),
                        "redis": redis_get}
        self.outcomes = {name: collections.Counter() for name in self._probes}
        self._stop = threading.Event()
        self._threads = [threading.Thread(target=self._run, args=(name,), daemon=True) for name in self._probes]
        for thread in self._threads:
            thread.start()

    def _run(self, name):
        while not self._stop.wait(0.01):
            with contextlib.suppress(Unanswered, OSError):
                self.outcomes[name][self._probes[name]()] += 1

    def has_results(self):
        """Every kind of request has had a response that is not temporary."""
        return all(set(seen) - {503, "LOADING", "CLUSTERDOWN"} for seen in self.outcomes.values())

    def stop(self):
        self._stop.set()
        for thread in self._threads:
            thread.join()


class Lifecycle(AccessTest):
    def start(self, **named):
        self.cluster = self.start_cluster(3, **named)
        # A new cluster raises its feature level only while all members are up.
        self.cluster.nodes[0].greyctl(None, "cluster", "finalize")
        self.cluster.put("shop/key", "kept")
        self.cluster.wait_caught_up(PATIENCE_S)
        return self.cluster.nodes

    def enable(self):
        self.cluster.enable()
        self.shop = self.cluster.create_identity("shop", read=["shop/"], write=["shop/"])

    @contextlib.contextmanager
    def never_open(self, *nodes, secret=None):
        """Probes the nodes throughout the block, and until they enforce the rules."""
        probers = [Prober(node, secret) for node in nodes]
        try:
            yield
            for node, prober in zip(nodes, probers):
                wait_until(prober.has_results, PATIENCE_S, lambda: f"denials by {node.id}: {prober.outcomes}")
        finally:
            on_each(probers, Prober.stop)
        for node, prober in zip(nodes, probers):
            self.assertLessEqual(set().union(*prober.outcomes.values()), Prober.REFUSALS, (node.id, prober.outcomes))

    def assert_enforces(self, *nodes):
        """A valid token may be asked to retry, but is never rejected."""
        for node in nodes:
            response = node.served(self.shop, "GET", KEY)
            self.assertEqual((response.status, response.body), (200, b"kept"), node.id)
            self.assertEqual(node.served(self.shop, "GET", "/v1/kv/bank/key").status, 403, node.id)
            self.assertEqual(node.served(None, "GET", KEY).status, 401, node.id)

    def test_missed_changes_restart_and_join(self):
        first, second, third = self.start()

        # A node was down during enable.
        third.kill()
        self.enable()
        with self.never_open(third):
            third.start()
            self.assert_enforces(third)

        # All nodes are killed.
        for node in (first, second, third):
            node.kill()
        with self.never_open(first, second, third):
            self.cluster.start()
            self.assert_enforces(first, second, third)
        self.cluster.wait_healthy(PATIENCE_S)

        # A node was down during a revocation.
        revoked = self.cluster.create_token("revoked", "admin")
        third.kill()
        self.cluster.administer("DELETE", "/v1/access/tokens/revoked")
        with self.never_open(third, secret=revoked):
            third.start()
            self.assert_enforces(third)
        self.cluster.wait_healthy(PATIENCE_S)

        # A node joins.
        fourth = self.cluster.new_node()
        with self.never_open(fourth):
            fourth.start()
            wait_until(fourth.has_started, PATIENCE_S, "the new node's start")
            first.greyctl(self.cluster.admin, "cluster", "add-member", f"{fourth.host}:{fourth.raft_port}")
            self.assert_enforces(fourth)

    def test_a_node_gets_the_rules_with_a_snapshot(self):
        *_, third = self.start(options=SMALL_LOGS)
        third.kill()
        self.enable()
        for number in range(200):
            self.cluster.put(f"bulk/{number % 4}", os.urandom(200_000))
        self.cluster.wait_logs_truncated(16)
        with self.never_open(third):
            third.start()
            self.assert_enforces(third)
            self.cluster.wait_healthy(PATIENCE_S)
            self.cluster.wait_caught_up(PATIENCE_S)
        self.assertIn("the control group: installed a snapshot", third.log())

    def test_quorum_loss_recovery_and_restore(self):
        survivor, *lost = self.start(options={"kv": {"access_grace": "1s"}})
        self.enable()
        admin = self.cluster.admin
        revoked = self.cluster.create_token("revoked", "admin")
        self.cluster.administer("DELETE", "/v1/access/tokens/revoked")
        survivor.greyctl(admin, "snapshot", "create", "--output", "linearizable.snap")
        self.cluster.wait_caught_up(PATIENCE_S)

        with self.never_open(survivor):
            for node in lost:
                node.kill()
            wait_until(lambda: not self.cluster.administer("GET", "/v1/access/status")["rules_confirmed"], PATIENCE_S,
                       "the end of the grace period")
            self.assert_serves_only_stale_reads(survivor)
            self.assertEqual(survivor.stop(), 0)
            survivor.start()
            self.assert_serves_only_stale_reads(survivor)
            survivor.greyctl(admin, "snapshot", "create", "--consistency", "stale", "--output", "stale.snap")

            plan = ("recover", "plan", "--lost", "node-2,node-3", "--output", "plan.json", "-o", "json")
            for secret in (None, self.shop):
                self.assertRegex(survivor.greyctl(secret, *plan, succeeds=False).stderr, "authentication|lacks")
            digest = json.loads(survivor.greyctl(admin, *plan, "--timeout", "30s").stdout)["digest"]
            apply = ("recover", "apply", "plan.json", "--confirm", digest)
            for secret in (None, self.shop):
                self.assertRegex(survivor.greyctl(secret, *apply, succeeds=False).stderr, "authentication|lacks")
            survivor.greyctl(admin, *apply)
            self.assert_enforces(survivor)
        self.assertEqual(survivor.served(revoked, "GET", KEY).status, 401)
        self.assertEqual(survivor.served(self.cluster.create_token("later", "shop"), "GET", KEY).status, 200)
        survivor.kill()

        for name, count in (("linearizable.snap", 3), ("stale.snap", 1)):
            with self.subTest(name):
                self.check_restore(os.path.join(self.cluster.directory, name), count, revoked)

    def assert_serves_only_stale_reads(self, node):
        self.assertEqual(node.served(self.shop, "GET", STALE_KEY).body, b"kept")
        self.assertEqual(node.served(None, "GET", STALE_KEY).status, 401)
        self.assertEqual([node.served(secret, "GET", STALE_BACKUP).status for secret in (None, self.shop)], [401, 403])
        requests = [("GET", KEY), ("PUT", KEY, "bad"), ("GET", "/v1/kv"), ("GET", "/v1/snapshot"),
                    ("POST", "/v1/access/disable", {})]
        for response in on_each(requests, lambda request: node.call(self.cluster.admin, *request)):
            self.assertEqual(response.status, 503, response)
            self.assertIn(b"cannot confirm its access rules", response.body)

    def check_restore(self, path, count, revoked):
        restored = AccessCluster(count)
        self.addCleanup(lambda: restored.close(keep=self._has_failed() or Settings.keep))
        restored.admin = self.cluster.admin
        first = restored.nodes[0]
        summary = json.loads(first.greyctl(None, "snapshot", "inspect", path, "-o", "json").stdout)
        self.assertTrue(summary["access_rules"])
        self.assertIn("token hashes", first.greyctl(None, "snapshot", "inspect", path).stdout)
        for node in restored.nodes:
            node.greyctl(None, "snapshot", "restore", "--input", path, "--config", node.config_file)
        with self.never_open(*restored.nodes):
            restored.start()
            self.assert_enforces(*restored.nodes)
            # The first change must start from the restored rules.
            later = restored.create_token("later", "shop")
            self.assert_enforces(*restored.nodes)
        self.assertEqual([first.served(secret, "GET", KEY).status for secret in (later, revoked)], [200, 401])
        first.greyctl(None, "access", "token", "list", "--local-token")
        for node in restored.nodes:
            node.kill()

    def test_a_lone_restarted_node_serves_while_access_control_is_off(self):
        survivor, *lost = self.start()
        self.assertEqual(survivor.served(None, "GET", KEY).body, b"kept")
        for node in lost:
            node.kill()
        # After kill -9 it might not know that the write was committed.
        self.assertEqual(survivor.stop(), 0)
        survivor.start()
        self.assertEqual(survivor.served(None, "GET", STALE_KEY).body, b"kept")
        for target in ("/v1/cluster/status", "/v1/kv?consistency=stale", STALE_BACKUP):
            self.assertEqual(survivor.served(None, "GET", target).status, 200, target)
        with Redis(survivor) as redis:
            self.assertEqual([redis("READONLY"), redis("GET", "shop/key")], ["OK", "kept"])


if __name__ == "__main__":
    main()
