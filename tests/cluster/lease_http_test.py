#!/usr/bin/env python3
"""/v1/leases and puts with a lease, on real nodes."""
import time

from access_fixture import PATIENCE_S, AccessTest
from harness import main, quote, shard_tags, wait_until
from watch_http_client import WatchClient

SHARDS = 4


class LeaseTest(AccessTest):
    def grant(self, node, query="ttl=1h", secret=None):
        response = node.served(secret, "POST", f"/v1/leases?{query}")
        self.assertEqual(response.status, 201, response)
        self.assertRegex(response.json()["lease"], "^[0-9a-f]{32}$")
        return response.json()["lease"]


class Leases(LeaseTest):
    @classmethod
    def setUpClass(cls):
        cls.first, cls.second, cls.third = cls.start_shared_cluster(3, SHARDS).nodes

    def keys_under(self, prefix):
        return [item["key"] for item in self.cluster.administer("GET", f"/v1/kv?prefix={prefix}")["items"]]

    def attach_in_every_shard(self, prefix, lease):
        """With a PUT, a batch and a transaction."""
        keys = [f"{prefix}{{{tag}}}" for tag in shard_tags(SHARDS)]
        puts = [{"put": {"key": key, "value": "1", "lease": lease}} for key in keys]
        self.cluster.put(f"{quote(keys[0])}?lease={lease}", "1")
        self.assertIn("revision", self.cluster.administer("POST", "/v1/batch", {"ops": puts[1:2]})["results"][0])
        self.assertEqual(self.cluster.administer("POST", "/v1/txn", {"then": puts[2:]})["failed_operations"], 0)
        return sorted(keys)

    def test_revoking_deletes_the_attached_keys_of_all_shards(self):
        lease = self.grant(self.first)
        keys = self.attach_in_every_shard("revoke/", lease)
        self.cluster.put(quote(keys[0]), "detached")
        for method in ("GET", "POST"):
            shown = self.second.served(None, method, f"/v1/leases/{lease}").json()
            self.assertRegex(shown.pop("remaining"), r"^\d+ms$")
            self.assertEqual(shown, {"lease": lease, "ttl": "3600000ms", "owner": "anonymous"})
        self.assertEqual(self.keys_under("revoke/"), keys)
        self.assertEqual(self.third.served(None, "DELETE", f"/v1/leases/{lease}").status, 204)
        self.assertEqual(self.keys_under("revoke/"), keys[:1])
        for method in ("GET", "POST", "DELETE"):
            self.assertEqual(self.first.served(None, method, f"/v1/leases/{lease}").status, 404)

    def test_keys_outlive_the_ttl_with_keep_alives_and_then_expire(self):
        lease = self.grant(self.first, "ttl=8s&key=expire/")
        watch = WatchClient(self.second.api_port, "prefix=expire/&timeout=30s")
        self.addCleanup(watch.close)
        keys = self.attach_in_every_shard("expire/", lease)
        self.assertEqual({event["lease"] for event in watch.events(len(keys))}, {lease})
        end = time.monotonic() + 9
        while time.monotonic() < end:
            self.assertEqual(self.third.served(None, "POST", f"/v1/leases/{lease}").status, 200)
            time.sleep(0.25)
        self.assertEqual(self.keys_under("expire/"), keys)
        self.assertEqual(sorted((event["key"], event["type"]) for event in watch.events(len(keys))),
                         [(key, "expired") for key in keys])
        self.assertEqual(self.keys_under("expire/"), [])

    def test_an_ended_lease_writes_nothing_and_is_named(self):
        revoked = self.grant(self.first)
        self.first.served(None, "DELETE", f"/v1/leases/{revoked}")
        for lease in (revoked, "0" * 32, "f" * 32):
            puts = [{"put": {"key": "ended/a", "value": "1", "lease": lease}}]
            for response in (self.second.served(None, "PUT", f"/v1/kv/ended/a?lease={lease}", "1"),
                             self.second.served(None, "POST", "/v1/txn", {"then": puts})):
                self.assertEqual(response.status, 412, response)
                self.assertIn(lease, response.json()["error"]["message"])
            self.assertIn(lease, self.cluster.administer("POST", "/v1/batch", {"ops": puts})["results"][0]["error"][
                "message"])
            self.assertEqual(self.second.served(None, "POST", f"/v1/leases/{lease}").status, 404)
        self.assertEqual(self.keys_under("ended/"), [])

    def test_conditions_and_sessions(self):
        query = f"?lease={self.grant(self.first)}&timeout=30s"
        with self.second.client(PATIENCE_S) as client:
            missing = client.put("cas", "0", query, {"If-Match": "*"})
            self.assertEqual((missing.status, missing.etag), (412, None))
            etag = client.put("cas", "1", query, {"If-None-Match": "*"}).etag
            self.assertEqual(client.get("cas").etag, etag)
            for headers in ({"If-None-Match": "*"}, {"If-None-Match": etag}, {"If-Match": '"999999"'},
                            {"If-Match": f"W/{etag}"}):
                failed = client.put("cas", "wrong", query, headers)
                self.assertEqual((failed.status, failed.etag), (412, etag), headers)
                self.assertNotIn("lease", failed.json()["error"]["message"])
            self.assertEqual(client.put("cas", "2", query, {"If-Match": etag}).status, 200)
            self.assertEqual(client.put("cas", "3", query, {"If-None-Match": etag}).status, 200)

            session = {"Grey-Client-Id": "ab" * 16, "Grey-Serial": "1"}
            self.assertEqual(client.put("cas", "4", query, session).status, 200)
            self.cluster.put("cas", "later")
            repeated = client.put("cas", "4", query, session)
            self.assertEqual((repeated.status, repeated.etag, client.get("cas").body), (200, None, b"later"))


class OneNode(LeaseTest):
    def test_max_leases(self):
        node = self.start_cluster(1, 1, {"kv": {"max_leases": 2}}).nodes[0]
        leases = [self.grant(node) for _ in range(2)]
        refused = node.call(None, "POST", "/v1/leases?ttl=1h")
        self.assertEqual((refused.status, refused.error_code()), (429, "busy"))
        self.assertEqual(node.served(None, "DELETE", f"/v1/leases/{leases[0]}").status, 204)
        wait_until(lambda: node.call(None, "POST", "/v1/leases?ttl=1h").status == 201, PATIENCE_S, "a free place")

    def test_only_the_owner_and_admins_use_a_lease(self):
        cluster = self.start_cluster(1, 2)
        node = cluster.nodes[0]
        cluster.enable()
        owner = cluster.create_identity("owner", write=["app/"])
        other = cluster.create_identity("other", read=[""], write=[""])
        for allowed in (owner, cluster.admin):
            lease = self.grant(node, secret=owner)
            requests = [("PUT", f"/v1/kv/app/{number}?lease={lease}", "1") for number in range(4)]
            requests += [("POST", "/v1/txn", {"then": [{"put": {"key": "app/t", "value": "1", "lease": lease}}]})]
            requests += [(method, f"/v1/leases/{lease}", None) for method in ("GET", "POST", "DELETE")]
            self.assertEqual(node.served(allowed, "GET", f"/v1/leases/{lease}").json()["owner"], "token:owner")
            for request in requests:
                # Also after the lease has been used in the key's shard.
                for secret in (other, allowed, other) if request[0] != "DELETE" else (other, allowed):
                    expected = 403 if secret == other else 204 if request[0] == "DELETE" else 200
                    self.assertEqual(node.served(secret, *request).status, expected, request)
            self.assertEqual(cluster.contents(), {})

        # A conditional put needs no read permission.
        target = f"/v1/kv/app/lock?lease={self.grant(node, secret=owner)}"
        with node.client(PATIENCE_S) as client:
            client.secret = owner
            created, failed = (client.request("PUT", target, "1", {"If-None-Match": "*"}) for _ in range(2))
        self.assertEqual((created.status, failed.status, failed.etag), (200, 412, created.etag))


if __name__ == "__main__":
    main()
