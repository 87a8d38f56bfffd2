#!/usr/bin/env python3
"""A retried add returns its sums, and a retried grant its lease, through any node and after a restart."""
import json
import secrets

from harness import PATIENCE_S, ClusterTest, main, shard_tags, wait_until


def add(key, by=1):
    return {"add": {"key": key, "by": by}}


class RetriedResults(ClusterTest):
    @classmethod
    def setUpClass(cls):
        cls.share_cluster(replace={"shards: 32": "shards: 4"}).start().wait_healthy()
        wait_until(lambda: all((node.document("/v1/version")["feature_level"] or 0) >= 4 for node in cls.cluster.nodes),
                   PATIENCE_S, "feature level 4")

    def setUp(self):
        self.client_id = secrets.token_hex(16)
        self.keys = [f"{self.client_id}/{{{tag}}}" for tag in shard_tags(4)]

    def send(self, method, target, body=None, serial=None, node=0):
        headers = {"Content-Type": "application/json"} if body else {}
        if serial:
            headers.update({"Grey-Client-Id": self.client_id, "Grey-Serial": str(serial)})
        with self.cluster.nodes[node].client() as client:
            return client.request(method, target, body and json.dumps(body), headers)

    def txn(self, body, serial=None, node=0):
        response = self.send("POST", "/v1/txn", body, serial, node)
        self.assertEqual(response.status, 200, response)
        return response.json()

    def test_sums_of_all_shards_survive_later_writes_and_a_restart(self):
        a, b, c, text = self.keys
        self.txn({"then": [{"put": {"key": text, "value": "text"}}]})
        body = {"if": [{"key": c, "exists": True}], "then": [add(a)],
                "else": [add(b, -2 ** 63), add(a, 5), add(text), {"put": {"key": c, "value": "v"}}, add(a, 2)]}
        first = self.txn(body, 1)
        self.assertEqual([result.get("value") for result in first["results"]], [str(-2 ** 63), "5", None, None, "7"])
        self.txn({"then": [add(a, 100), add(b, 100)]})
        for node in self.cluster.nodes:
            node.kill()
        self.cluster.start().wait_healthy()
        for node in range(3):
            self.assertEqual(self.txn(body, 1, node), {**first, "repeated": True})

    def test_gets_are_unavailable_and_large_transactions_have_no_results(self):
        a, b = self.keys[:2]
        body = {"then": [add(a), {"get": {"key": a}}, {"get": {"key": b}}]}
        self.txn(body, 1)
        again = self.txn(body, 1)
        self.assertEqual([result.get("value") or result["error"]["code"] for result in again["results"]],
                         ["1", "busy", "not_found"])
        self.assertEqual(again["failed_operations"], 0)
        for serial, count in ((2, 16), (3, 17)):
            self.txn({"then": [add(b)] * count}, serial)
            self.assertEqual("results" in self.txn({"then": [add(b)] * count}, serial), count == 16)

    def test_a_repeated_grant_returns_its_lease_and_never_revives_it(self):
        def grant(serial, query="ttl=1h", node=0):
            return self.send("POST", f"/v1/leases?{query}", serial=serial, node=node)

        lease = grant(1).json()["lease"]
        self.assertEqual({grant(1, node=node).json()["lease"] for node in range(3)}, {lease})
        self.assertNotEqual(grant(2).json()["lease"], lease)
        self.assertEqual(grant(1, "ttl=2h").status, 400)
        self.assertEqual(self.send("DELETE", f"/v1/leases/{lease}").status, 204)
        self.assertEqual(grant(1).json()["lease"], lease)
        self.assertEqual(self.send("POST", f"/v1/leases/{lease}").status, 404)

    def test_a_transaction_accepts_a_quoted_revision(self):
        key = self.keys[0]
        revision = self.txn({"then": [add(key)]})["results"][0]["revision"]
        for form in (revision, f'"{revision}"', int(revision)):
            self.assertTrue(self.txn({"if": [{"key": key, "revision": form}]})["succeeded"], form)


if __name__ == "__main__":
    main()
