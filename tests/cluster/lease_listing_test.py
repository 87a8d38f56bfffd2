#!/usr/bin/env python3
"""Listing leases and their keys, over HTTP and with greyctl."""
import base64
import json

from access_fixture import PATIENCE_S, AccessTest
from harness import main, quote, shard_tags, wait_until

SHARDS = 4


class ListingTest(AccessTest):
    def grant(self, query="ttl=1h", secret=None):
        response = self.cluster.nodes[0].served(secret, "POST", f"/v1/leases?{query}")
        self.assertEqual(response.status, 201, response)
        return response.json()["lease"]

    def attach(self, lease, keys, secret=None):
        puts = [{"put": {"key": key, "value": "1", "lease": lease}} for key in keys]
        response = self.cluster.nodes[0].served(secret, "POST", "/v1/txn", {"then": puts})
        self.assertEqual(response.json().get("failed_operations"), 0, response)

    def pages(self, path, limit=1000, secret=None):
        pages, cursor = [], ""
        while not pages or "next" in pages[-1]:
            node = self.cluster.nodes[len(pages) % len(self.cluster.nodes)]
            response = node.served(secret, "GET", f"{path}?limit={limit}{cursor}")
            self.assertEqual(response.status, 200, response)
            pages.append(response.json())
            self.assertLessEqual(len(pages[-1].get("leases", pages[-1].get("items"))), limit)
            cursor = f"&cursor={pages[-1].get('next')}"
        return pages

    def leases(self, **options):
        return sorted(each["lease"] for page in self.pages("/v1/leases", **options) for each in page["leases"])

    def keys(self, lease, **options):
        pages = self.pages(f"/v1/lease-keys/{lease}", **options)
        return sorted(each["key"] for page in pages for each in page["items"])


class Listing(ListingTest):
    @classmethod
    def setUpClass(cls):
        cls.node = cls.start_shared_cluster(3, SHARDS).nodes[1]

    def tearDown(self):
        for lease in self.leases():
            self.node.served(None, "DELETE", f"/v1/leases/{lease}")

    def test_each_live_lease_is_listed_once(self):
        self.assertEqual(self.leases(), [])
        revoked, *live = (self.grant(f"ttl=1h&key={quote('{' + tag + '}')}") for tag in 3 * shard_tags(SHARDS))
        self.attach(live[0], [f"{{{tag}}}" for tag in shard_tags(SHARDS)])  # creates references in other shards
        self.node.served(None, "DELETE", f"/v1/leases/{revoked}")
        for limit in (1, 5, 1000):
            self.assertEqual(self.leases(limit=limit), sorted(live))
        expiring = self.grant("ttl=1s")
        wait_until(lambda: expiring not in self.leases(), PATIENCE_S, "the lease expires")
        self.assertEqual(self.node.served(None, "GET", f"/v1/lease-keys/{expiring}").status, 404)
        first = next(each for page in self.pages("/v1/leases") for each in page["leases"])
        self.assertTrue(3_000_000 < int(first.pop("remaining").removesuffix("ms")) <= 3_600_000)
        self.assertEqual(first, {"lease": first["lease"], "ttl": "3600000ms", "owner": "anonymous"})

    def test_only_keys_that_still_have_the_lease_are_listed(self):
        lease, other = self.grant(), self.grant()
        keys = [f"{name}{{{tag}}}" for name in "abc" for tag in shard_tags(SHARDS)]
        self.attach(lease, keys)
        overwritten, moved, deleted, *kept = keys
        self.cluster.put(quote(overwritten), "no lease")
        self.cluster.put(quote(moved), "no lease")  # leaves the first attachment behind
        self.attach(other, [moved])
        self.node.served(None, "DELETE", f"/v1/kv/{quote(deleted)}")
        for limit in (1, 4, 1000):
            self.assertEqual(self.keys(lease, limit=limit), sorted(kept))
        self.assertEqual(self.keys(other), [moved])

    def test_long_keys_make_short_pages(self):
        lease = self.grant()
        keys = [f"{{long}}{index:02}" + "k" * 30_000 for index in range(12)]
        self.attach(lease, keys)
        self.assertLess(max(len(json.dumps(page)) for page in self.pages(f"/v1/lease-keys/{lease}")), 340_000)
        self.assertEqual(self.keys(lease), keys)

    def test_bad_parameters(self):
        lease = self.grant()
        cursors = ("", "0", "zz", "%ff", "0100", "00000000", "05000000", "01000000" + "61" * 40_000)
        for query in ("limit=0", "limit=1001", "limit=x", f"limit={2**64 - 1}", *(f"cursor={c}" for c in cursors)):
            for path in ("/v1/leases", f"/v1/lease-keys/{lease}"):
                response = self.node.served(None, "GET", f"{path}?{query}")
                self.assertEqual(response.status, 400, query[:40])
                self.assertIn(query.split("=")[0], response.json()["error"]["message"])
        for name, status in (("abc", 400), ("g" * 32, 400), ("0" * 32, 404), ("f" * 32, 404)):
            self.assertEqual(self.node.served(None, "GET", f"/v1/lease-keys/{name}").status, status)

    def test_greyctl(self):
        def greyctl(*arguments):
            return self.node.greyctl(None, "lease", *arguments).stdout

        self.assertEqual(greyctl("list").split(), ["LEASE", "TTL", "REMAINING", "OWNER"])
        leases = sorted(self.grant() for _ in range(3))
        self.assertRegex(greyctl("list"), rf"\n{leases[0]} +1h +\S+ +anonymous\n")
        self.assertEqual(sorted(each["lease"] for each in json.loads(greyctl("list", "-o", "json"))["leases"]), leases)
        self.assertEqual(len(greyctl("list", "--limit", "2").splitlines()), 3)
        self.cluster.put(f"a%1b%ff?lease={leases[0]}", "1")
        self.assertRegex(greyctl("show", leases[0]), r"Owner: +anonymous\n\Z")
        self.assertRegex(greyctl("show", leases[0], "--with-keys"), r"anonymous\n\nKEY +REVISION\na\\x1B\\xFF +\d+\n\Z")
        shown = json.loads(greyctl("show", leases[0], "--with-keys", "-o", "json"))
        self.assertEqual((shown["lease"], base64.b64decode(shown["keys"][0]["key_base64"])), (leases[0], b"a\x1b\xff"))


class OwnCluster(ListingTest):
    def test_an_identity_sees_its_own_leases_and_the_keys_that_it_may_read(self):
        cluster = self.cluster = self.start_cluster(1, 40)
        node = cluster.nodes[0]
        app = cluster.create_identity("app", read=["{a}/open/", "{a}/x"], write=[""])
        reader = cluster.create_identity("reader", read=[""])
        slow = cluster.create_identity("slow", write=[""], rate=1)
        cluster.enable()
        own = sorted(self.grant(secret=app) for _ in range(4))
        foreign = [self.grant(secret=cluster.admin) for _ in range(4)]
        self.assertEqual(self.leases(secret=app, limit=1), own)
        self.assertEqual(self.leases(secret=cluster.admin), sorted(own + foreign))

        readable = ["{a}/open/1", "{a}/open/2", "{a}/x"]
        hidden = ["{a}/a-secret", "{a}/secret", "{a}/z-secret", "secret"]
        self.attach(own[0], readable + hidden, app)
        self.assertEqual(self.keys(own[0], secret=app, limit=1), readable)
        self.assertNotIn(b"secret".hex(), json.dumps(self.pages(f"/v1/lease-keys/{own[0]}", secret=app, limit=1)))
        self.assertEqual(self.keys(own[0], secret=cluster.admin), sorted(readable + hidden))

        self.assertEqual(node.served(app, "GET", f"/v1/lease-keys/{foreign[0]}").status, 403)
        for path in ("/v1/leases", f"/v1/lease-keys/{own[0]}"):
            self.assertEqual([node.served(secret, "GET", path).status for secret in (reader, None)], [403, 401])
        wait_until(lambda: node.call(slow, "GET", "/v1/leases?limit=0").status == 429, PATIENCE_S, "the rate limit")

    def test_a_shard_without_a_quorum_is_an_error_and_not_an_empty_list(self):
        first, *others = self.start_cluster(3, 1).nodes
        self.assertEqual(first.served(None, "GET", "/v1/leases").status, 200)
        for node in others:
            node.kill()
        wait_until(lambda: "shard 0" in first.call(None, "GET", "/v1/leases?timeout=1s").body.decode(), PATIENCE_S,
                   "an error that names the shard")
        self.assertEqual(first.call(None, "GET", "/v1/leases?timeout=1s").status, 503)


if __name__ == "__main__":
    main()
