#!/usr/bin/env python3
"""A rotation releases a master key only when no member needs it."""
import json
import os
from pathlib import Path
from unittest import mock

from encrypted_cluster import EncryptionTest, digests, new_key
from harness import EX_CONFIG, main, run_greyd

RANDOM_KEY = "od -An -vN32 -tx1 /dev/urandom | tr -d ' \\n'"


class Rotation(EncryptionTest):
    def rotate(self, *flags, succeeds=True):
        done = self.cluster.nodes[0].greyctl(self.cluster.admin, "encryption", "rotate", "-o", "json",
                                             "--timeout", "30s", *flags, succeeds=succeeds)
        return json.loads(done.stdout)

    def test_a_member_without_the_new_key(self):
        cluster = self.create(3)
        late = cluster.nodes[2]
        copy = Path(cluster.directory, "copy.key")
        copy.write_text(cluster.key)
        cluster.set_provider(late, file={"path": str(copy)})
        cluster.start().wait_healthy()
        data_keys = cluster.reported("data_key")
        cluster.add_key()
        for flags in ([], [], ["--dry-run"]):
            result = self.rotate(*flags, succeeds=False)
            self.assertEqual((result["master_keys_diverge"], result["removable_master_keys"]), (True, []))
        self.assertEqual(cluster.reported("data_key"), data_keys)

        new, old = cluster.greyctl("encryption", "fingerprint", str(cluster.key_file)).split()
        for flags in (["--allow-different-keys"], []):
            result = self.rotate(*flags)
            self.assertEqual((result["needed_master_keys"][old], result["removable_master_keys"]), ([late.id], []))
        copy.write_text(cluster.key_file.read_text())
        self.assertEqual(self.rotate("--dry-run")["removable_master_keys"], [])
        result = self.rotate()
        self.assertEqual((list(result["needed_master_keys"]), result["removable_master_keys"]), ([new], [old]))

        late.kill()
        cluster.add_key()
        result = self.rotate(succeeds=False)
        self.assertEqual((result["unconfirmed_nodes"], result["removable_master_keys"]), ([late.id], []))

    def test_a_credential_needs_a_restart(self):
        cluster = self.create(1)
        node, = cluster.nodes
        cluster.set_provider(node, file={"path": cluster.key_file.name})
        with mock.patch.dict(os.environ, CREDENTIALS_DIRECTORY=str(cluster.directory)):
            cluster.start().wait_healthy()
        key, = cluster.reported("master_key")
        self.assertRegex(cluster.greyctl("encryption", "rotate"), f"(?s)Keep master key {key}.*restart.*{node.id}")
        self.assertEqual(self.rotate()["restart_for_new_key"], [node.id])
        self.assertEqual(cluster.findings().get("encryption.credential"), "advice")

    def test_a_command_that_generates_keys(self):
        cluster = self.create(1)
        node, = cluster.nodes
        script = Path(cluster.directory, "fetch.sh")
        script.write_text(RANDOM_KEY)
        cluster.set_provider(node, command={"command": ["/bin/sh", str(script)]})
        for flags, expected in ((["--check"], EX_CONFIG), ([], 1)):
            status, output = run_greyd("--config", node.config_file, *flags)
            self.assertEqual(status, expected, output)
            self.assertIn("different master keys", output)
        self.assertEqual(digests(node), {})
        script.write_text(f"cat {cluster.key_file}")
        cluster.start().wait_healthy()
        before = cluster.reported("master_key")
        script.write_text(RANDOM_KEY)
        for flags in (["--dry-run"], []):
            self.assertIn("different master keys", self.rotate(*flags, succeeds=False)["error"]["message"])
        self.assertEqual(cluster.reported("master_key"), before)

    def test_fingerprint_errors_reveal_no_key(self):
        cluster, key = self.create(1), new_key()
        cluster.set_keys(cluster.key, key[:-1])
        for file, cause in ((str(cluster.key_file), "line 2"), (key, "No such file"), ("/", "Is a directory")):
            done = cluster.nodes[0].greyctl(None, "encryption", "fingerprint", file, succeeds=False)
            self.assertEqual(done.stdout, "")
            self.assertIn(cause, done.stderr)
            self.assertNotIn(key[:16], done.stderr)


if __name__ == "__main__":
    main()
