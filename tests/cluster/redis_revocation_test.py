#!/usr/bin/env python3
"""Revocation and access_grace for what the Redis port serves without the key-value service."""
from access_fixture import PATIENCE_S, AccessTest, error_code
from harness import main, wait_until
from resp_client import RespClient, wait_until_finalized


class RedisRevocationTest(AccessTest):
    def start(self, nodes, grace):
        def notify(_, sections):
            sections["plugins"]["options"]["resp"]["notify_keyspace_events"] = "KEA"

        self.cluster = self.start_cluster(nodes, options={"kv": {"access_grace": grace}}, configure=notify)
        wait_until_finalized(self.cluster)
        self.cluster.enable()
        return self.connect(self.cluster.admin)

    def connect(self, secret):
        client = RespClient(self.cluster.nodes[0].redis_port)
        self.addCleanup(client.close)
        self.assertEqual(client("AUTH", secret), "OK")
        return client

    def test_nothing_is_served_after_a_revocation(self):
        admin = self.start(1, "5m")
        changes = {"revoked": lambda name: self.cluster.administer("DELETE", f"/v1/access/tokens/{name}"),
                   "narrowed": lambda name: self.cluster.set_role(name, read=["other/"])}
        bystander = self.connect(self.cluster.create_identity("bystander", read=["shop/"]))
        bystander("SUBSCRIBE", "shop/news")
        for name, change in changes.items():
            secret = self.cluster.create_identity(name, read=["shop/"])
            by_name, by_pattern = self.connect(secret), self.connect(secret)
            by_name("SUBSCRIBE", "shop/news")
            by_pattern("PSUBSCRIBE", "shop/*")
            admin("PUBLISH", "shop/news", "before")
            self.assertEqual([each.read()[-1] for each in (by_name, by_pattern, bystander)], ["before"] * 3)
            change(name)
            admin("PUBLISH", "shop/news", "after")
            self.assertRaises(ConnectionError, by_name.read)
            self.assertRaises(ConnectionError, by_pattern.read)
            self.assertEqual(bystander.read()[-1], "after")

    def test_notifications_follow_the_connections_latest_identity(self):
        admin = self.start(1, "5m")
        subscriber = self.connect(self.cluster.admin)
        subscriber("HELLO", 3)
        subscriber("PSUBSCRIBE", "__keyspace@0__:shop/*")
        secret = self.cluster.create_identity("outsider", read=["other/"])
        with self.assertRaises(ConnectionError):
            subscriber("AUTH", secret)
            admin("SET", "shop/key", "value")
            subscriber.read()

    def test_a_cut_off_node_serves_only_stale_reads_and_status(self):
        admin = self.start(3, "2s")
        self.cluster.put("key", "value")
        self.cluster.wait_caught_up(PATIENCE_S)
        subscriber, queued = self.connect(self.cluster.admin), self.connect(self.cluster.admin)
        wait_until(lambda: subscriber("SUBSCRIBE", "news")[0] == "subscribe", PATIENCE_S, "the subscription")
        self.assertEqual(queued.pipe(["MULTI"], ["EVAL", "return 1", 0]), ["OK", "QUEUED"])
        for node in self.cluster.nodes[1:]:
            node.kill()
        wait_until(lambda: not self.cluster.administer("GET", "/v1/access/status")["rules_confirmed"], PATIENCE_S,
                   "the end of the grace period")
        for command in ("PUBLISH news x", "PUBSUB NUMPAT", "EVAL return 0", "SCRIPT LOAD return", "SCRIPT FLUSH",
                        "SLOWLOG GET", "CLIENT LIST", "SUBSCRIBE news", "PSUBSCRIBE *"):
            self.assertEqual(error_code(admin(*command.split())), "CLUSTERDOWN", command)
        self.assertEqual(error_code(queued("EXEC")), "CLUSTERDOWN")
        self.assertRaises(ConnectionError, subscriber.read)
        reader = self.connect(self.cluster.admin)
        self.assertEqual(reader.pipe(["PING"], ["READONLY"], ["GET", "key"], ["KEYS", "*"]),
                         ["PONG", "OK", "value", ["key"]])
        self.assertIn("redis_version", reader("INFO", "server"))
        self.assertIn("proto", reader("HELLO", 2))


if __name__ == "__main__":
    main()
