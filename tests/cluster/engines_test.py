#!/usr/bin/env python3
"""LMDB under the same tests as RocksDB, and in its place: docs/operations.md, "Changing the engine", is
carried out as it stands, on one node after the other, while clients write."""
import os
import re
import subprocess

import snapshot_test
from harness import EX_CONFIG, SOURCE_DIR, ClusterTest, Settings, alone, main, quick, report, run_greyd, wait_until
from workload import InsertLoad

SHARDS = 4


class LmdbSnapshots(snapshot_test.Snapshots):
    engine = "lmdb"

    @alone  # CMake does not see an inherited mark
    def test_filled_while_writes_go_on(self):
        super().test_filled_while_writes_go_on()


@quick
class Change(ClusterTest):
    def commands(self):
        with open(os.path.join(SOURCE_DIR, "docs/operations.md"), encoding="utf-8") as file:
            section = file.read().split("## Changing the engine")[1].split("\n## ")[0]
        block = re.search(r"```sh\n(.*?)```", section, re.S).group(1)
        return [line.split(" #")[0].strip() for line in block.splitlines()]

    def carry_out(self, node, command):
        if command == "systemctl stop greyd":
            self.assertEqual(node.stop(), 0, node.log()[-2000:])
        elif command == "systemctl start greyd":
            node.start()
        else:
            own = command.replace("/var/lib/grey", node.data_dir)
            own = own.replace("/etc/grey/grey.yaml", node.config_file)
            environment = {**os.environ, "GREY_ENDPOINTS": f"http://{node.host}:{node.api_port}",
                           "PATH": f"{Settings.build_dir}/bin:{os.environ['PATH']}"}
            done = subprocess.run(own, shell=True, env=environment, capture_output=True, text=True,
                                  timeout=60, check=False)
            self.assertEqual(done.returncode, 0, f"{own}: {done.stdout}{done.stderr}")

    def refused_without_room(self, node):
        """The folder of the other engine is still there."""
        with open(node.config_file, encoding="utf-8") as file:
            text = file.read()
        other = node.config_file + ".lmdb"
        with open(other, "w", encoding="utf-8") as file:
            file.write(text.replace("engine: rocksdb", "engine: lmdb"))
        status, output = run_greyd("--config", other, "--check")
        self.assertEqual(status, EX_CONFIG, output)
        self.assertRegex(output, r'written with the engine "rocksdb"[^\n]*"lmdb"')

    def check_all_there(self, cluster, load):
        expected = load.expected()
        for node in cluster.nodes:
            with node.client(timeout_s=30) as client:
                items, _ = client.scan_all(prefix=load.prefix)
            self.assertEqual({item["key"]: item["value"] for item in items}, expected, node.id)

    def test_node_by_node(self):
        cluster = self.make_cluster(replace={"shards: 32": f"shards: {SHARDS}"}).start()
        cluster.wait_healthy()
        self.refused_without_room(cluster.nodes[0])
        with InsertLoad(cluster.nodes, "on", shards=SHARDS) as load:
            for node in cluster.nodes:
                for command in self.commands():
                    self.carry_out(node, command)
                report(f"{node.id} is filled after {cluster.wait_healthy(limit_s=60):.1f} s")
                self.assertTrue(os.path.exists(f"{node.data_dir}/lmdb/data.mdb"))
                self.assertFalse(os.path.exists(f"{node.data_dir}/rocksdb"))
            acknowledged = load.total()
            wait_until(lambda: load.total() > acknowledged + 20, 60, "writes go on")
            for node in cluster.nodes:
                node.kill()
            for node in cluster.nodes:
                node.start()
            cluster.wait_healthy(limit_s=60)
        self.check_all_there(cluster, load)


if __name__ == "__main__":
    main()
