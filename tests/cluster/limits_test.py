#!/usr/bin/env python3
"""Finite tables recycle their entries, or doctor warns about them."""
import json

from access_fixture import PATIENCE_S, AccessCluster
from harness import ClusterTest, main
from resp_client import RespClient, wait_until_finalized


class Limits(ClusterTest):
    def test_expired_tokens_make_space_and_doctor_warns_about_valid_ones(self):
        cluster = self.own(AccessCluster(1, 1)).start()
        cluster.wait_healthy(PATIENCE_S)
        node = cluster.nodes[0]

        def add_large_role(name, kib):
            return node.served(None, "POST", "/v1/access/roles",
                               {"name": name, "read": [str(i).ljust(1020, "x") for i in range(kib)]})

        for number in range(10):
            self.assertEqual(add_large_role(f"large-{number}", 51).status, 200)
        secrets = [cluster.create_token(f"run-{number}", "admin", "1ms") for number in range(40)]
        names = {token["name"] for token in cluster.administer("GET", "/v1/access/tokens")["tokens"]}
        self.assertIn(len(names), range(2, 40))
        self.assertEqual(names, {f"run-{number}" for number in range(40 - len(names), 40)})
        self.assertIn(b"has expired", node.call(secrets[-2], "GET", "/v1/access/whoami").body)
        self.assertEqual(add_large_role("too-large", 3).status, 413)
        self.assertEqual(len(cluster.administer("GET", "/v1/access/tokens")["tokens"]), len(names))
        removed = [name for event in cluster.audit("action") if event["operation"] == "access/tokens/expire"
                   for name in event["object"].split()]
        self.assertCountEqual(removed, [f"run-{number}" for number in range(40 - len(names))])

        findings = json.loads(node.greyctl(None, "doctor", "-o", "json", succeeds=False).stdout)["findings"]
        cause, = (each["cause"] for each in findings if each["id"] == "limits.nearly_full")
        self.assertIn("of at most 524288 bytes for roles", cause)

    def test_eval_evicts_no_loaded_script_even_on_a_node_that_has_fetched_it(self):
        cluster = self.own(AccessCluster(3, 1))
        cluster.more = "runtime: {loops: 1, memory: 128MiB}\n"  # 4 MiB for scripts
        for node in cluster.nodes:
            node.write_config()
        wait_until_finalized(cluster.start())
        first, second, third = cluster.nodes
        with RespClient(first.redis_port) as client:
            self.assertEqual(client("EVAL", "return 7", 0), 7)
            sha1 = client("SCRIPT", "LOAD", "return 7")
        third.kill()
        third.start()
        wait_until_finalized(cluster)
        for node in (third, first, second):
            with RespClient(node.redis_port) as client:
                self.assertEqual(client("EVALSHA", sha1, 0), 7)
                for number in range(45):
                    self.assertEqual(client("EVAL", f"return {number} --" + "x" * 250_000, 0), number)
            self.assertIn('grey_limit_used{limit="resp_loaded_scripts"} 1\n', node.metrics())
        with RespClient(third.redis_port) as client:
            self.assertEqual(client("EVALSHA", sha1, 0), 7)


if __name__ == "__main__":
    main()
