#!/usr/bin/env python3
"""A restore builds tables, from a file or a pipe and for any number of shards, and its keys have one revision."""
import base64
import os
import random
import resource
import subprocess

from access_fixture import PATIENCE_S, AccessCluster, AccessTest
from harness import Settings, main, wait_until
from resp_client import wait_until_finalized

KEYS, VALUE_BYTES = 8000, 3000
EXPIRING = 50


class Restores(AccessTest):
    @classmethod
    def setUpClass(cls):
        source = cls.start_shared_cluster(1, 4)
        cls.values = {f"row/{number}": base64.b64encode(random.randbytes(VALUE_BYTES * 3 // 4)).decode()
                      for number in range(KEYS)}
        puts = [{"put": {"key": key, "value": value}} for key, value in cls.values.items()]
        puts.append({"put": {"key": "lasting", "value": "v", "ttl": "1h"}})
        puts += [{"put": {"key": f"brief/{number}", "value": "v", "ttl": "12s"}} for number in range(EXPIRING)]
        for first in range(0, len(puts), 1000):
            source.administer("POST", "/v1/batch?timeout=30s", {"ops": puts[first:first + 1000]})
        cls.backup = os.path.join(source.directory, "grey.snap")
        source.nodes[0].greyctl(None, "snapshot", "create", "--output", cls.backup)

    def restore(self, shards, engine="rocksdb", piped=False):
        """Returns the node, and the bytes that the restore has written per byte of data."""
        cluster = AccessCluster(1, shards)
        self.addCleanup(lambda: cluster.close(keep=self._has_failed() or Settings.keep))
        cluster.replace["engine: rocksdb"] = f"engine: {engine}"
        node = cluster.nodes[0]
        node.write_config()
        before = resource.getrusage(resource.RUSAGE_CHILDREN).ru_oublock
        with open(self.backup, "rb") as file:
            source = {"input": file.read()} if piped else {"stdin": file}
            done = subprocess.run([Settings.greyctl(), "snapshot", "restore", "--input", "-", "--config",
                                   node.config_file], capture_output=True, timeout=300, check=False, **source)
        self.assertEqual(done.returncode, 0, done.stderr)
        written = (resource.getrusage(resource.RUSAGE_CHILDREN).ru_oublock - before) * 512
        wait_until_finalized(cluster.start())
        return node, written / (KEYS * VALUE_BYTES)

    def check_keys(self, node):
        """Returns their revision."""
        with node.client(PATIENCE_S) as client:
            items = client.scan_all(prefix="row/")[0]
            self.assertTrue({item["key"]: item["value"] for item in items} == self.values)
            revision, = {item["revision"] for item in items}
            self.assertGreater(int(revision), 1 << 47)
            self.assertEqual(client.get("row/7").etag, f'"{revision}"')
            self.assertIn("ttl", client.scan_all(prefix="lasting")[0][0])
        return revision

    def check_expiry(self, node):
        """Only a timer makes a sweep delete a key."""
        def swept():
            return sum(float(line.split()[-1]) for line in node.metrics().splitlines()
                       if line.startswith("grey_kv_keys_expired_total"))

        wait_until(lambda: swept() > 0, PATIENCE_S, "a sweep")

    def test_a_file_is_written_once_into_another_number_of_shards(self):
        node, written = self.restore(3)
        self.assertLess(written, 1.4)
        revision = self.check_keys(node)
        self.check_expiry(node)
        node.greyctl(None, "cluster", "split", "1")
        self.assertEqual(node.stop(), 0)
        node.start()
        node.cluster.wait_healthy(PATIENCE_S)
        self.assertEqual(self.check_keys(node), revision)
        with node.client(PATIENCE_S) as client:
            for number in range(8):
                self.assertEqual(client.put(f"row/{number}", "x", headers={"If-Match": str(1 << 32)}).status, 412)
                self.assertEqual(client.put(f"row/{number}", "x", headers={"If-Match": revision}).status, 200)

    def test_a_pipe_is_written_once_into_a_multiple_of_its_shards(self):
        node, written = self.restore(8, piped=True)
        self.assertLess(written, 1.4)
        self.check_keys(node)

    def test_a_pipe_fits_any_number_of_shards(self):
        node, _ = self.restore(3, "lmdb", piped=True)
        self.check_keys(node)
        self.check_expiry(node)


if __name__ == "__main__":
    main()
