#!/usr/bin/env python3
"""Enabling, rotation, repair and recovery on running clusters, and the administrative routes."""
import json
import shutil
from contextlib import suppress
from pathlib import Path

from encrypted_cluster import EncryptionTest, metric, new_key
from harness import PATIENCE_S, main, wait_until
from markers import Markers


class Operations(EncryptionTest):
    def assert_no_markers(self, markers):
        for node in self.cluster.nodes:
            self.assertEqual(markers.find(node, [self.cluster.key]), {}, node.id)
            self.assertNotIn(self.cluster.key, node.log())

    def test_enabling_by_rolling_restart(self):
        cluster, markers = self.start(3, encrypted=False), Markers()
        markers.write(cluster)
        self.assertEqual(cluster.status()["state"], "off")
        self.assertEqual(cluster.findings(), {})
        for command in ("rotate", "rewrite"):
            cluster.greyctl("encryption", command, succeeds=False)
        with cluster.writing(markers.text["http value"]):
            for node in cluster.nodes:
                cluster.use_key_file(node)
                cluster.restart(node)
                self.assertEqual(cluster.status()["state"], "partial")
                self.assertEqual(cluster.reported("state").count("off"), 2 - node.index)
                self.assertGreater(cluster.reported("plaintext_bytes")[node.index], 0)
                self.assertTrue(markers.find(node))
                self.assertEqual("encryption.node_off" in cluster.findings(), node.index < 2)
            self.assertIn("encryption.plaintext", cluster.findings())
            self.rewrite()
        self.assert_no_markers(markers)
        self.assertEqual(json.loads(cluster.greyctl("encryption", "status", "-o", "json"))["state"], "encrypted")
        for node in cluster.nodes:
            node.kill()
        cluster.start().wait_healthy()
        markers.check_readable(cluster)
        self.assert_intact()

    def test_rotation(self):
        cluster = self.start(3)
        _, wiped, down = cluster.nodes
        cluster.set_provider(down, command={"command": [shutil.which("cat"), str(cluster.key_file)]})
        cluster.restart(down)
        self.assertEqual(cluster.reported("provider"), ["file", "file", "command"])
        masters, data_keys = set(cluster.reported("master_key")), set(cluster.reported("data_key"))
        self.assertEqual((len(masters), len(data_keys)), (1, 3))
        with cluster.writing():
            cluster.add_key()
            cluster.greyctl("encryption", "rotate", "--dry-run")
            self.assertEqual(set(cluster.reported("data_key")), data_keys)
            cluster.greyctl("encryption", "rotate")
            masters.update(cluster.reported("master_key"))
            data_keys.update(cluster.reported("data_key"))
            self.assertEqual((len(masters), len(data_keys)), (2, 6))
            self.assertTrue(all(cluster.reported("old_key_bytes")))

            self.assertEqual(down.stop(), 0)
            cluster.add_key()
            self.assertIn(down.id, cluster.greyctl("encryption", "rotate", succeeds=False))
            self.assertEqual(cluster.reported("state")[down.index], "unknown")
            cluster.restart(down)
            current, = set(cluster.reported("master_key"))
            self.assertNotIn(current, masters)

        cluster.set_keys(cluster.key)
        for node in cluster.nodes:
            node.kill()
        shutil.rmtree(wiped.data_dir)
        cluster.start().wait_healthy()
        self.rewrite()
        self.assertEqual(cluster.reported("master_key"), [current] * 3)
        self.assertEqual(cluster.reported("data_keys"), [1] * 3)
        self.assert_intact()

    def test_old_keys_are_destroyed_once_no_file_can_use_them(self):
        cluster = self.start(1)
        node, = cluster.nodes
        data = Path(node.data_dir)
        cluster.set_role("reader", read=[""])
        cluster.write()
        self.assertEqual(node.stop(), 0)
        image = shutil.copytree(data, Path(cluster.directory, "image"))
        cluster.restart(node)
        (master_key,), (first_key,) = cluster.reported("master_key"), cluster.reported("data_key")
        cluster.wait_key_event("enable", f"master key {master_key}, new data key {first_key}")
        (data / "lost+found").mkdir()
        strays = [data / "old/data", data / "quarantine/file", data / "raft/copy", data / "rocksdb/copy"]
        strays[0].parent.mkdir()
        strays[0].write_text("unknown")
        cluster.greyctl("encryption", "rotate")
        self.assertRegex(cluster.greyctl("encryption", "rewrite", succeeds=False),
                         r"unknown files that may be plaintext \(old\).*1 old data key remains")
        for stray, following in zip(strays, [*strays[1:], None]):
            status, = cluster.status()["nodes"]
            self.assertEqual((status["state"], status["data_keys"]), ("partial", 2), status)
            self.assertIn(str(stray.relative_to(data)).removesuffix("/data"), status["old_keys_reason"])
            self.assertIn("1 old data key remains", cluster.greyctl("encryption", "status"))
            if following:
                following.parent.mkdir(exist_ok=True)
                following.write_text("unknown")
            stray.unlink()
        self.assertIn("only its active data key", cluster.greyctl("encryption", "rewrite"))
        self.assertEqual(metric(node, "grey_encryption_data_keys"), 1)
        cluster.wait_key_event("destroy", first_key)
        node.kill()
        node.greyctl(None, "fsck")
        (data / "keyring").write_text("garbage")
        node.greyctl(None, "repair")
        cluster.restart(node)
        self.assert_intact()

        node.kill()
        for name in ("keyring", "keyring.copy"):
            shutil.copy(data / name, image)
        shutil.rmtree(data)
        image.rename(data)
        self.assertIn("data key", node.greyctl(None, "fsck", succeeds=False).stderr)

    def test_a_start_without_the_engines_disk_destroys_no_key(self):
        cluster = self.create(2)
        cluster.replace.update({"replication_factor: 3": "replication_factor: 1", "write_quorum: 2": "write_quorum: 1",
                                "read_quorum: 2": "read_quorum: 1"})
        for node in cluster.nodes:
            node.write_config()
        cluster.start().wait_healthy()
        cluster.greyctl("cluster", "finalize")
        cluster.write()
        cluster.restart(*cluster.nodes)
        cluster.greyctl("encryption", "rotate")
        node = cluster.nodes[1]

        def is_old_key_only_in_tables():
            for number in range(20):
                cluster.put(f"large/{number}", "x" * 200_000)
            segments = Path(node.data_dir, "raft").glob("lane-*/segment-*")
            with suppress(FileNotFoundError):  # a segment has just been removed
                return not any(first in each.read_bytes()[:4096] for each in segments)
            return False

        first = Path(node.data_dir, "keyring").read_bytes()[24:32]
        wait_until(is_old_key_only_in_tables, PATIENCE_S, "the truncation of the log", 0.1)
        # The handover at the stop leaves the other node in office, with an entry that it may not have committed.
        cluster.greyctl("cluster", "transfer-leader", node.id)
        self.assertEqual(node.stop(), 0)
        engine = Path(node.data_dir, "rocksdb")
        disk = engine.rename(Path(cluster.directory, "disk"))
        engine.mkdir()
        for _ in range(2):
            node.start()
            wait_until(lambda: "incomplete" in cluster.reported("old_keys_reason")[1], PATIENCE_S, "the reason", 0.1)
            self.assertEqual(cluster.reported("data_keys")[1], 2)
            self.assertEqual(node.stop(), 0)
        shutil.rmtree(engine)
        disk.rename(engine)
        cluster.restart(node)
        self.assertEqual(cluster.lost_writes(), [])

    def test_a_running_node_survives_a_lost_key(self):
        cluster = self.start(1)
        before = cluster.reported("data_key")
        cluster.key_file.unlink()
        self.assertIn(str(cluster.key_file), cluster.greyctl("encryption", "rotate", succeeds=False))
        self.assertEqual(cluster.reported("data_key"), before)
        cluster.write()
        cluster.set_keys(new_key())
        cluster.greyctl("encryption", "rotate")
        cluster.restart(*cluster.nodes)
        self.assert_intact()

    def test_repair_and_quorum_recovery(self):
        cluster, markers = self.start(3), Markers()
        node, *others = cluster.nodes
        markers.write(cluster)
        for files in ("rocksdb/*.sst", "raft/lane-*/segment-*"):
            cluster.write(markers.text["http value"], 40)
            self.assert_intact()
            self.assertEqual(node.stop(), 0)
            node.greyctl(None, "fsck")
            for path in Path(node.data_dir).glob(files):
                data = bytearray(path.read_bytes())
                used = len(data.rstrip(b"\0"))
                for offset in range(used // 4, used // 2, 64):
                    data[offset] ^= 1
                path.write_bytes(data)
            self.assertEqual(node.greyctl(None, "fsck", succeeds=False).returncode, 1)
            node.greyctl(None, "repair")
            cluster.restart(node)
        self.assert_intact()

        for other in others:
            other.kill()
        cluster.greyctl("recover", "plan", "--lost", "node-2,node-3", "--output", "plan")
        digest = json.loads(Path(cluster.directory, "plan").read_text())["digest"]
        cluster.greyctl("recover", "apply", "plan", "--confirm", digest)
        cluster.write()
        self.assert_intact()
        markers.check_readable(cluster)
        self.assert_no_markers(markers)

    def test_the_copy_of_a_corrupt_replica_is_encrypted(self):
        cluster, markers = self.start(3), Markers()
        node = cluster.nodes[0]
        markers.write(cluster)
        cluster.greyctl("cluster", "verify")
        self.assertEqual(node.stop(), 0)
        Path(node.data_dir, "service_kv/corrupt-1").touch()
        cluster.restart(node)
        wait_until(lambda: "was rebuilt" in node.log(), PATIENCE_S, "the rebuild")
        self.assert_no_markers(markers)
        saved, = Path(node.data_dir).glob("quarantine/*")
        self.assertIn(saved.name, cluster.greyctl("kv", "import", str(saved), "--into", "saved/", succeeds=False))
        cluster.greyctl("encryption", "decrypt", saved.name, "--output", "decrypted")
        cluster.greyctl("kv", "import", "decrypted", "--into", "saved/")
        self.assertIn(markers.text["txn value"], cluster.greyctl("kv", "export", "saved/"))

    def test_doctor_warns_about_plaintext_links_and_backups(self):
        cluster = self.start(3)
        self.assertEqual(cluster.findings(),
                         {"encryption.peer_links": "warning", "encryption.key_beside_data": "advice"})
        cluster.greyctl("backup", "run", "--to", "./secret", "--encryption-key-file", str(cluster.key_file))
        self.assertNotIn("encryption.backups", cluster.findings())
        cluster.greyctl("backup", "run", "--to", "./plain")
        wait_until(lambda: cluster.findings().get("encryption.backups") == "warning", PATIENCE_S, "a warning", 0.2)
        cluster.greyctl("snapshot", "create", "--output", "backup")
        wait_until(lambda: cluster.findings().get("encryption.snapshot") == "warning", PATIENCE_S, "a warning", 0.2)

    def test_permissions_and_audit(self):
        cluster = self.start(1)
        node, = cluster.nodes
        user = cluster.create_identity("user", read=[""], write=[""])
        viewer = cluster.create_identity("viewer", cluster="read")
        operator = cluster.create_identity("operator", cluster="write")
        cluster.enable()
        before = cluster.reported("data_key")

        def statuses(secret):
            return [node.served(secret, "GET", "/v1/encryption").status,
                    *(node.served(secret, "POST", f"/v1/encryption/{action}", {}).status
                      for action in ("rotate", "rewrite"))]

        self.assertEqual(statuses(None), [401, 401, 401])
        self.assertEqual(statuses(user), [403, 403, 403])
        self.assertEqual(statuses(viewer), [200, 403, 403])
        self.assertEqual(statuses(operator), [200, 403, 403])
        self.assertEqual(cluster.reported("data_key"), before)
        self.assertEqual(statuses(cluster.admin), [200, 200, 200])
        self.assertNotEqual(cluster.reported("data_key"), before)
        for kind, identity in (("action", "root"), ("denial", "viewer")):
            def operations():
                return {event["operation"] for event in cluster.audit(kind) if identity in event["identity"]}

            wait_until(lambda: operations() >= {"encryption/rotate", "encryption/rewrite"}, PATIENCE_S, operations, 0.1)


if __name__ == "__main__":
    main()
