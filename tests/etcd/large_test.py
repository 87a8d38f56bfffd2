#!/usr/bin/env python3
"""Lists, counts and deletes that are larger than one message between nodes or one log entry."""
import subprocess
import threading

from etcd_fixture import EtcdTest, installed, main, retried
from gateway import prefix


class LargeRequests(EtcdTest):
    def etcdctl(self, index, *arguments):
        command = [installed("etcd") / "etcdctl", "--endpoints", self.cluster.urls()[index], "--command-timeout=120s"]
        return subprocess.run([*command, *arguments], capture_output=True, check=True, text=True).stdout

    def test_a_list_of_60_mb_has_one_revision_beside_writes(self):
        client = self.start_cluster()
        keys = [f"list/{number:04}" for number in range(600)]
        for first in range(0, len(keys), 20):
            client.put_all({key: key * 11_000 for key in keys[first:first + 20]})
        client.put_all({"list/!first": "0", "list/~last": "0"})
        done = threading.Event()

        def write():
            writer, number = self.cluster.gateway(2), 0
            while not done.wait(0.01):
                number += 1
                writer.put_all({"list/!first": str(number), "list/~last": str(number)})

        thread = threading.Thread(target=write)
        thread.start()
        try:
            lines = self.etcdctl(1, "get", "--prefix", "list/").split()
            listed = client.call("kv/range", **prefix("list/"), limit=601, min_create_revision=1)
        finally:
            done.set()
            thread.join()
        self.assertEqual(lines[0::2], ["list/!first", *keys, "list/~last"])
        self.assertEqual(lines[1], lines[-1])
        self.assertTrue(lines[3:-2:2] == [key * 11_000 for key in keys])
        self.assertEqual((len(listed["kvs"]), listed["count"], listed["more"]), (601, 602, True))

    def test_a_large_prefix_is_counted_and_deleted_after_a_split(self):
        client = self.start_cluster()
        client.put("many/00000", "v")
        for number in range(20):  # a shard with only one hash tag is not split
            self.cluster.greyctl("kv", "put", f"ordinary/{number}", "v" * 1000)
        self.cluster.greyctl("cluster", "split", str(self.cluster.keyspace()["shard"]))
        retried(client.revision)
        for first in range(0, 12_000, 100):
            client.put_all({f"many/{number:05}": "v" for number in range(first, first + 100)})
        full = client.put("other", "v")

        def count(**fields):
            return retried(lambda: client.call("kv/range", **prefix("many/"), count_only=True, **fields)).get("count")

        self.assertEqual(count(), 12_000)
        with client.watch(**prefix("many/"), start_revision=full + 1) as watch:
            self.assertEqual(self.etcdctl(1, "del", "--prefix", "many/").strip(), "12000")
            self.assertEqual(len({event["kv"]["key"] for event in watch.events(12_000)}), 12_000)
        self.assertEqual((count(), count(revision=full)), (None, 12_000))
        self.assertEqual(client.values(key="other"), {"other": "v"})


if __name__ == "__main__":
    main()
