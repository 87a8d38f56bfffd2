#!/usr/bin/env python3
"""etcdctl 3.5 with its default settings, in plaintext and with TLS, certificates and roles."""
import json
import re
import subprocess

from etcd_fixture import PATIENCE_S, EtcdTest, Program, installed, main, wait_until
from gateway import ALL_KEYS, prefix


class EtcdctlTest(EtcdTest):
    flags = ()

    def command(self, *arguments):
        return [str(installed("etcd") / "etcdctl"), "--endpoints", ",".join(self.cluster.urls()),
                "--command-timeout=30s", "--dial-timeout=30s", *self.flags, *arguments]

    def etcdctl(self, *arguments, text="", succeeds=True):
        done = subprocess.run(self.command(*arguments), input=text, capture_output=True, text=True, timeout=120,
                              env={}, check=False)
        self.assertEqual(done.returncode == 0, succeeds, f"{arguments}: {done.stdout}{done.stderr}")
        return done.stdout if succeeds else done.stderr

    def background(self, name, *arguments):
        return Program(self, self.directory / f"{name}.log", *self.command(*arguments), environment={})


class Plaintext(EtcdctlTest):
    def test_keys_transactions_leases_and_watches(self):
        client = self.start_cluster()
        watch = self.background("watch", "watch", "--prefix", "k", "--prev-kv", f"--rev={client.revision() + 1}")
        self.etcdctl("put", "k1", "a")
        self.assertEqual(self.etcdctl("put", "k1", "b", "--prev-kv"), "OK\nk1\na\n")
        self.assertEqual(self.etcdctl("txn", text='value("k1") = "b"\n\nput k2 c\nget k --prefix\n\n\n'),
                         "SUCCESS\n\nOK\n\nk1\nb\nk2\nc\n")
        self.assertEqual(self.etcdctl("get", "k", "--prefix", "--order=DESCEND", "--limit=1"), "k2\nc\n")
        self.etcdctl("put", "large", text="x" * 1_500_000)
        self.assertEqual(len(self.etcdctl("get", "large", "--print-value-only")), 1_500_001)
        lease = self.etcdctl("lease", "grant", "600").split()[1]
        self.etcdctl("put", "k3", "d", f"--lease={lease}")
        self.assertIn("TTL(600)", self.etcdctl("lease", "keep-alive", "--once", lease))
        self.assertIn("attached keys([k3])", self.etcdctl("lease", "timetolive", "--keys", lease))
        self.assertIn(lease, self.etcdctl("lease", "list"))
        self.etcdctl("lease", "revoke", lease)
        self.assertEqual(self.etcdctl("del", "k", "--prefix"), "2\n")
        watch.wait_for(lambda: watch.output().count("DELETE") == 3, "three deletions")
        self.assertIn("PUT\nk1\na\nk1\nb\n", watch.output())
        self.etcdctl("compact", str(client.revision()))
        self.assertIn("has been compacted", self.etcdctl("get", "k1", "--rev=1", succeeds=False))

    def test_the_cluster_and_what_is_unsupported(self):
        self.start_cluster()
        wait_until(lambda: [line.split(", ")[4] for line in self.etcdctl("member", "list").splitlines()]
                   == self.cluster.urls(), PATIENCE_S, "all members", 0.1)
        statuses = [each["Status"] for each in json.loads(self.etcdctl("endpoint", "status", "-w", "json"))]
        self.assertEqual({status["version"] for status in statuses}, {"3.5.26"})
        self.assertLessEqual({status["leader"] for status in statuses},
                             {status["header"]["member_id"] for status in statuses})
        self.assertEqual(self.etcdctl("endpoint", "health", "--cluster", "-w", "json").count('"health":true'), 3)
        self.assertEqual(self.etcdctl("alarm", "list"), "")
        self.assertIn("Authentication Status: false", self.etcdctl("auth", "status"))
        self.assertEqual(self.etcdctl("defrag").count("Finished"), 3)
        for arguments, advice in ((("user", "list"), "greyctl access token"),
                                  (("member", "remove", "1"), "greyctl cluster remove-member")):
            self.assertIn(advice, self.etcdctl(*arguments, succeeds=False))
        for node in self.cluster.nodes[1:]:
            node.kill()
        self.assertIn("no leader", self.etcdctl("--command-timeout=5s", "member", "list", succeeds=False))

    def open_watches(self):
        gauges = [re.search(r"(?m)^grey_kv_watches (\S+)$", node.metrics()) for node in self.cluster.nodes]
        return sum(float(gauge[1]) for gauge in gauges)

    def test_locks_queue_in_order_across_a_failover(self):
        """etcdctl's lock is the Mutex of Go's concurrency package."""
        self.start_cluster()
        leader = self.cluster.leader()
        client = self.cluster.gateway((leader.index + 1) % 3)
        contenders = []
        for number in range(3):
            contenders.append(self.background(f"lock{number}", "lock", "--ttl=60", "name"))
            contenders[-1].wait_for(lambda: len(client.items(**prefix("name/"))) == number + 1, "its key")
        # A key is visible before its writer has the response, and etcdctl exits if that response is lost.
        # The holder has its response once it prints its key, and a waiter once it watches its predecessor.
        contenders[0].wait_for(lambda: "name/" in contenders[0].output(), "the lock")
        contenders[-1].wait_for(lambda: self.open_watches() == 2, "the watches of both waiters")
        leader.kill()
        for number, contender in enumerate(contenders):
            contender.wait_for(lambda: "name/" in contender.output(), "the lock")
            self.assertFalse(any("name/" in later.output() for later in contenders[number + 1:]))
            wait_until(lambda: self.cluster.nodes[(leader.index + 1) % 3].state() == "degraded", PATIENCE_S, "leaders")
            contender.process.terminate()
            self.assertEqual(contender.process.wait(PATIENCE_S), 0, contender.output())


class Secured(EtcdctlTest):
    def test_certificates_tokens_and_roles(self):
        self.start_cluster(1, client_auth="request")
        cluster, certificates = self.cluster, self.cluster.certificates
        cluster.greyctl("access", "role", "set", "app", "--read", "__keyspace__/{default}/app/",
                        "--write", "__keyspace__/{default}/app/")
        cluster.greyctl("access", "grant", "cert:shop", "--role", "app")
        secret = cluster.create_token("till", "app")
        cluster.enable()
        certificate, key = certificates.issue("shop")
        self.flags = ("--cacert", certificates.ca)
        self.assertIn("user name is empty", self.etcdctl("get", "app/a", succeeds=False))
        self.assertIn("authentication failed", self.etcdctl("--user=till:wrong", "get", "app/a", succeeds=False))
        self.assertRegex(self.etcdctl(f"--user=till:{secret}", "auth", "status"), r"Status: true\nAuthRevision: [2-9]")
        by_common_name = "--cert={} --key={}".format(*certificates.issue("host-1", common_name="Shop API")).split()
        self.assertIn("permission denied", self.etcdctl(*by_common_name, "get", "app/a", succeeds=False))
        cluster.greyctl("access", "grant", "cn:Shop API", "--role", "app")
        for identity in (("--cert", certificate, "--key", key), by_common_name, (f"--user=till:{secret}",)):
            lease = self.etcdctl(*identity, "lease", "grant", "600").split()[1]
            self.etcdctl(*identity, "put", "app/a", "1", f"--lease={lease}")
            self.assertEqual(self.etcdctl(*identity, "get", "app/", "--prefix"), "app/a\n1\n")
            for arguments in (("get", "app", "--prefix"), ("put", "other", "1"), ("del", "app/", "--from-key"),
                              ("compact", "2")):
                self.assertIn("permission denied", self.etcdctl(*identity, *arguments, succeeds=False))

        client = cluster.gateway(token=secret)
        self.assert_error(7, "permission denied", client.call, "kv/txn", failure=[{"request_range": {"key": "other"}}])
        self.assert_error(16, "invalid auth token", cluster.gateway(token="wrong").put, "app/a")
        self.assertEqual(cluster.gateway().request("GET", "/health"), (200, {"health": "true", "reason": ""}))
        with client.stream("watch", {"create_request": ALL_KEYS}) as stream:
            self.assertEqual(stream.next()["cancel_reason"],
                             "rpc error: code = PermissionDenied desc = etcdserver: permission denied")
        with client.watch(**prefix("app/")) as stream:
            cluster.greyctl("access", "token", "revoke", "till")
            cluster.gateway(client="shop").put("app/secret")
            self.assertIn("invalid auth token", stream.next()["cancel_reason"])


if __name__ == "__main__":
    main()
