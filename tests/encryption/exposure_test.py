#!/usr/bin/env python3
"""greyctl doctor reports an exposed master key or token for as long as it is exposed."""
from pathlib import Path

from encrypted_cluster import EncryptionTest
from harness import Settings, main
from doctor_fixture import run


class Exposure(EncryptionTest):
    def doctor(self):
        node, = self.cluster.nodes
        return run([Settings.greyctl(), "doctor", "--timeout", "30s"], self.cluster.directory,
                   **node.environment(self.cluster.admin)).stdout

    def test_a_key_file(self):
        cluster = self.start(1)
        self.assertEqual(cluster.findings().get("encryption.key_beside_data"), "advice")
        cluster.key_file.chmod(0o644)
        self.assertRegex(self.doctor(), "warning: .*plugins.problem.*\n.*master.key is world-readable")
        self.doctor()
        self.assertEqual(cluster.nodes[0].log().count("master.key is world-readable"), 1)
        cluster.key_file.chmod(0o600)
        self.assertNotIn("plugins.problem", self.doctor())
        inside = cluster.key_file.rename(Path(cluster.nodes[0].data_dir, "master.key"))
        cluster.key_file.symlink_to(inside)
        self.assertIn("master.key is inside the data directory", self.doctor())
        inside.replace(cluster.key_file)
        self.assertNotIn("plugins.problem", self.doctor())

    def test_a_vault_token_from_before_the_start(self):
        cluster = self.start(1)
        node, = cluster.nodes
        token = Path(node.data_dir, ".vault-token")
        token.touch(0o600)
        cluster.set_provider(node, command={"command": ["cat", str(cluster.key_file)]})
        cluster.restart(node)
        self.assertRegex(self.doctor(), r"\.vault-token .* inside the data directory")
        token.unlink()
        self.assertNotIn("plugins.problem", self.doctor())


if __name__ == "__main__":
    main()
