#!/usr/bin/env python3
"""A release's directory can be encrypted before the upgrade is finalized, and a release before 0.4.0 then refuses it.
Later releases can still open it.

GREY_RELEASED_GREYD names the release's greyd.
"""
import os
from pathlib import Path

from encrypted_cluster import EncryptionTest, contents, digests
from harness import Cluster, main, run_greyd


class Downgrade(EncryptionTest):
    def released_greyd(self, with_encryption):
        greyd = os.environ["GREY_RELEASED_GREYD"]
        version = run_greyd("--version", greyd=greyd)[1].split()[1]
        if version.startswith(("0.1.", "0.2.", "0.3.")) == with_encryption:
            self.skipTest(f"does not apply to release {version}")
        return greyd

    def test_each_version_opens_the_keys_that_the_other_rotated(self):
        released = self.released_greyd(with_encryption=True)
        cluster = self.create(1)
        node, = cluster.nodes
        for node.greyd in (released, None, released, None):
            cluster.restart(node)
            cluster.write()
            cluster.add_key()
            cluster.greyctl("encryption", "rotate")
            cluster.set_keys(cluster.key)
            cluster.write()
            self.assert_intact()

    def test_the_release_refuses_an_encrypted_directory(self):
        released = self.released_greyd(with_encryption=False)
        cluster = self.create(1)
        node, = cluster.nodes
        config, released_config = Path(node.config_file), Cluster.config_of(cluster, node)

        def start_release():
            config.write_text(released_config)
            node.greyd = released
            cluster.restart(node)
            node.greyd = None

        start_release()
        cluster.write("a plaintext value")
        cluster.set_provider(node)
        cluster.restart(node)
        start_release()  # without encryption, the downgrade works

        cluster.use_key_file(node)
        cluster.restart(node)
        self.rewrite()
        self.assertEqual(node.stop(), 0)
        self.assertEqual([name for name, data in contents(node) if b"a plaintext value" in data], [])

        before = digests(node)
        config.write_text(released_config)
        for command in ([], ["--offline", "fsck"], ["--offline", "repair"], ["--offline", "repair", "accept-loss"]):
            status, output = run_greyd(*command, "--config", config, greyd=released)
            self.assertGreater(status, 0, output)
            self.assertRegex(output, "newer")
            self.assertEqual(digests(node), before, output)
        node.write_config()
        cluster.restart(node)
        self.assert_intact()


if __name__ == "__main__":
    main()
