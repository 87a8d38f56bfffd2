#!/usr/bin/env python3
"""Estimated key counts and sizes in the cluster's documents."""
from harness import ClusterTest, main, wait_until

SHARDS = 4


class Estimates(ClusterTest):
    def check(self, engine):
        cluster = self.make_cluster(3, {"shards: 32": f"shards: {SHARDS}", "engine: rocksdb": f"engine: {engine}"})
        cluster.start().wait_healthy(60)
        node = cluster.nodes[0]

        def wait_for(keys, member_keys):
            def counts():
                members = node.document("/v1/cluster/members")["members"]
                return [each["estimated_keys"] for each in (node.document("/v1/cluster/status"), *members)]
            wait_until(lambda: counts() == [keys, *member_keys], 60, f"an estimate of {keys} keys")

        wait_for(0, [0, 0, 0])
        with node.client() as client:
            # Expiry records and overwritten values must not count.
            for number in [*range(100), *range(50)]:
                client.put_retrying(f"key-{number}", "v" * 1000, "?ttl=1h")
            for number in range(30):
                wait_until(lambda: client.delete(f"key-{number}").status < 500, 60, "a delete")
        wait_for(70, [70, 70, 70])
        self.assertGreater(node.document("/v1/cluster/status")["estimated_bytes"], 0)

        cluster.nodes[2].kill()
        wait_for(70, [70, 70, None])

        def survivors_lead_all():
            *led, dead = [each["shards_led"] for each in node.document("/v1/cluster/members")["members"]]
            return dead is None and None not in led and sum(led) == SHARDS
        wait_until(survivors_lead_all, 60, "the leaders in the member list")

    def test_rocksdb(self):
        self.check("rocksdb")

    def test_lmdb(self):
        self.check("lmdb")


if __name__ == "__main__":
    main()
