"""The busiest keys and clients: from every API and node, and only for callers who may read the keys."""
import base64
import json
import pathlib
import tarfile

from access_fixture import PATIENCE_S, AccessTest, Redis, TokenClient
from harness import main, shard_of, wait_until

SHARDS = 2
LONG_KEY = "app/" + "k" * 1000


def names(keys):
    return {each["key"] if "key" in each else base64.b64decode(each["key_base64"]) for each in keys}


class TopTest(AccessTest):
    @classmethod
    def setUpClass(cls):
        cluster = cls.start_shared_cluster(shards=SHARDS)
        cls.app = cluster.create_identity("app", read=["app/"], write=["app/"], cluster="read")
        cls.monitor = cluster.create_identity("monitor", write=[""], cluster="read")
        cluster.enable()
        for node in cluster.nodes:
            node.served(cls.app, "GET", "/v1/kv/app/http")

    def send_load(self):
        """Only through the second and third node, so that the first one has to collect it."""
        _, second, third = self.cluster.nodes
        with TokenClient(second, self.app) as client:
            for key in ["app/http"] * 40 + ["app/%FF%1B", LONG_KEY, "denied"]:
                client.request("GET", "/v1/kv/" + key)
        with Redis(third, self.app) as redis:
            redis("INCR", "app/redis")
        third.call(self.cluster.admin, "PUT", "/v1/kv/secret", "value")

    def wait_for(self, read, condition):
        """Keeps up the load, which expires."""
        seen = []

        def holds():
            self.send_load()
            seen[:] = [read()]
            return condition(seen[0])

        wait_until(holds, PATIENCE_S, lambda: str(seen), 0.1)
        return seen[0]

    def stats_naming(self, secret, expected):
        return self.wait_for(lambda: self.cluster.nodes[0].served(secret, "GET", "/v1/cluster/stats").json(),
                             lambda stats: stats["busiest_complete"] and len(stats["busiest_keys"]) == 5 and
                             names(stats["busiest_keys"]) == expected)

    def test_each_caller_sees_the_keys_that_it_may_read(self):
        own = {"app/http", "app/redis", b"app/\xff\x1b", LONG_KEY[:256]}
        stats = self.stats_naming(self.cluster.admin, own | {"secret"})
        keys = {each.get("key"): each for each in stats["busiest_keys"]}
        self.assertEqual(stats["busiest_keys"][0], keys["app/http"])
        self.assertEqual((keys["app/http"]["shard"], keys["app/http"]["writes_per_s"]),
                         (shard_of("app/http", SHARDS), 0))
        self.assertEqual([name for name, each in keys.items() if each.get("truncated")], [LONG_KEY[:256]])
        for name in ("secret", "app/redis"):
            self.assertGreater(keys[name]["writes_per_s"], 0)
        self.assertEqual([(each["identity"], each["address"]) for each in stats["busiest_clients"]],
                         [("token:app", "127.0.0.1"), ("token:root", "127.0.0.1")])

        self.stats_naming(self.app, own | {None})
        for each in self.stats_naming(self.monitor, {None})["busiest_keys"]:
            self.assertCountEqual(each, ["key", "shard", "reads_per_s", "writes_per_s"])

    def test_top(self):
        node = self.cluster.nodes[0]
        text = self.wait_for(lambda: node.greyctl(self.app, "top", "--once").stdout,
                             lambda text: r"app/\xFF\x1B" in text and "(no read permission)" in text)
        self.assertRegex(text, r"KEY\n.* app/http\n(?s:.*)127\.0\.0\.1 +token:app\n(?s:.*)LEADER")
        self.assertNotIn("secret", text)

    def test_doctor_names_the_key_but_its_bundle_does_not(self):
        bundle = pathlib.Path(self.cluster.directory) / "bundle.tar.gz"

        def diagnose():
            bundle.unlink(missing_ok=True)
            # The age limit makes the exit status independent of this machine's state.
            return self.cluster.nodes[0].greyctl(self.cluster.admin, "doctor", "--bundle", str(bundle),
                                                 "--max-backup-age", "1h", succeeds=False).stdout

        self.wait_for(diagnose, lambda text: "busiest key: 'app/http'" in text and "token:app at 127.0.0.1" in text)
        with tarfile.open(bundle) as archive:
            files = {member.name: archive.extractfile(member).read() for member in archive if member.isfile()}
        self.assertTrue(json.loads(files["grey-support/stats.json"])["busiest_keys"])
        for text in (b"app/", b"key_base64", b"token:app"):
            self.assertNotIn(text, b"".join(files.values()))


if __name__ == "__main__":
    main()
