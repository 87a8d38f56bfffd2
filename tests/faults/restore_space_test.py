#!/usr/bin/env python3
"""Restores and their dry runs refuse an input that one replica's disk cannot take."""
import json
import os
import pathlib
import sys

import namespaces
import paths  # noqa: F401
from access_fixture import AccessCluster, AccessTest
from disk_full_test import SmallDisk
from harness import PATIENCE_S, main, wait_until

MIB = 1 << 20
MIN_FREE = 64 * MIB
IMPORTS = "/v1/cluster/keyspace-imports"
RESTORES = ("etcd keyspace restore space --input full.snap", "kv import full.snap --prefix app/ --replace",
            "backup restore --from repository --all")


class RestoreSpace(AccessTest):
    def start(self, count):
        """The last node has the small disk. Each restore would replace data."""
        cluster = self.cluster = AccessCluster(count, 1, {"raft": {"segment_size": "1MiB"}})
        self.own(cluster)
        self.small = cluster.nodes[-1]
        self.addCleanup(SmallDisk(self.small).unmount)
        self.ballast = pathlib.Path(self.small.data_dir).with_name("ballast")
        cluster.start().wait_healthy(PATIENCE_S)
        cluster.administer("POST", IMPORTS, {"name": "space", "step": "begin"})
        item = {"key": "YQ==", "value": "YQ==", "create_revision": 2, "mod_revision": 2, "version": 1}
        cluster.administer("POST", f"{IMPORTS}/items", {"name": "space", "items": [item]})
        cluster.administer("POST", IMPORTS, {"name": "space", "step": "end", "revision": 2})
        cluster.put("app/key", "old")
        self.greyctl("snapshot create full.snap")
        self.greyctl("backup run --to repository")
        for key in ("app/key", "app/extra"):
            cluster.put(key, "new")

    def greyctl(self, line, succeeds=True):
        return self.cluster.nodes[0].greyctl(None, *line.split(), "--timeout", "30s", succeeds=succeeds).stderr

    def leave_free(self, size):
        disk = os.statvfs(self.small.data_dir)
        with self.ballast.open("wb") as file:
            os.posix_fallocate(file.fileno(), 0, disk.f_bavail * disk.f_frsize - size)

    def state(self):
        keyspaces = self.cluster.administer("GET", "/v1/cluster/keyspaces")["keyspaces"]
        return [(each["revision"], each["state"]) for each in keyspaces], self.cluster.contents()

    def test_one_replica_lacks_space(self):
        self.start(3)
        before = self.state()
        self.leave_free(MIN_FREE // 2)
        for line in RESTORES:
            for flag in ("--dry-run", "--yes"):
                self.assertRegex(self.greyctl(f"{line} {flag}", False), "node-3 needs about .* disk space.*Nothing was")
            self.greyctl(f"{line} --dry-run --skip-space-check")
        self.assertEqual(self.state(), before)
        self.small.kill()
        self.assertIn("cannot check the disk space of node-3", self.greyctl(RESTORES[0]))

    def test_the_input_exceeds_the_space_of_a_node_that_accepts_puts(self):
        self.start(1)
        self.leave_free(MIN_FREE + 16 * MIB)
        before = self.state()
        records = (json.dumps({"key": f"app/{number}", "value": "x" * MIB}) + "\n" for number in range(17))
        pathlib.Path(self.cluster.directory, "large.jsonl").write_text("".join(records))
        self.assertIn("--skip-space-check", self.greyctl("kv import large.jsonl --prefix app/ --replace", False))
        self.assertEqual(self.state(), before)
        for line in RESTORES:
            self.greyctl(line)

    def test_a_node_that_refuses_puts_begins_no_import(self):
        self.start(1)
        self.leave_free(MIN_FREE // 2)
        wait_until(lambda: self.small.call(None, "PUT", "/v1/kv/probe", "").status == 507, PATIENCE_S, "a full disk")
        before = self.state()
        for step in ({"name": "space", "step": "clear", "compacted_revision": before[0][0][0]},
                     {"name": "new", "step": "begin"}):
            self.assertEqual(self.small.call(None, "POST", IMPORTS, step).status, 507)
        for line in RESTORES:
            self.assertIn("has none", self.greyctl(f"{line} --dry-run --skip-space-check", False))
        self.assertEqual(self.state(), before)
        self.greyctl("etcd keyspace delete space --yes")


if __name__ == "__main__":
    if reason := namespaces.why_no_own_mounts():
        print(f"skipped: no small disk can be mounted: {reason}", flush=True)
        sys.exit(namespaces.SKIPPED)
    main()
