#!/usr/bin/env python3
"""The key ring in greyd --check, reloads, fsck, repair and restore."""
import shutil
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "tests/encryption"))
from encrypted_cluster import EncryptionTest, contents, digests, new_key  # noqa: E402
from harness import EX_CONFIG, Settings, main, run_greyd, wait_until  # noqa: E402

EX_DATAERR = 65
RINGS = ("keyring", "keyring.copy")


class DataDirectory(EncryptionTest):
    def start_node(self, encrypted=True):
        self.node, = self.start(1, encrypted).nodes
        self.data = Path(self.node.data_dir)
        self.cluster.write("a secret value")
        return self.node

    def expect(self, status, pattern, *arguments):
        actual, output = run_greyd(*arguments)
        self.assertEqual(actual, status, output)
        self.assertRegex(output, pattern)

    def greyd(self, status, pattern, *arguments):
        self.expect(status, pattern, "--config", self.node.config_file, *arguments)

    def assert_starts(self):
        self.cluster.restart(self.node)
        self.assert_intact()

    def test_check_reload_and_exit_statuses(self):
        node, cluster = self.start_node(encrypted=False), self.cluster
        cluster.use_key_file(node)
        self.expect(0, "need a restart.*key_provider", "--reload", str(node.process.pid))
        self.greyd(0, "key_provider file", "--check")
        self.greyd(1, "is in use")
        self.assertFalse((self.data / "keyring").exists())
        self.assert_starts()
        self.assertEqual(cluster.administer("GET", "/v1/plugins")["plugins"][-1]["kind"], "key_provider")
        cluster.set_provider(node)
        self.expect(1, "key_provider is not set", "--reload", str(node.process.pid))
        node.kill()
        before = digests(node), (self.data / "LOCK").read_text()
        self.greyd(EX_CONFIG, "key_provider is not set")
        cluster.use_key_file(node)
        cluster.set_keys(new_key())
        self.greyd(EX_CONFIG, "wrong master key")
        self.greyd(EX_CONFIG, "wrong master key", "--check")
        cluster.key_file.unlink()
        self.greyd(1, "No such file.*fingerprint")
        self.greyd(0, "warning: the master key was not verified", "--check")
        self.assertEqual((digests(node), (self.data / "LOCK").read_text()), before)
        shutil.rmtree(self.data)
        self.greyd(1, "No such file")
        self.assertFalse(self.data.exists())

    def test_repair_restores_either_copy_and_the_mark(self):
        self.start_node().stop()
        self.cluster.add_key()  # offline commands must not rotate
        self.expect(EX_DATAERR, "use --config", "--offline", "repair", "--data-dir", self.data)
        ring = (self.data / "keyring").read_bytes()
        for name in (*RINGS, "FORMAT"):
            (self.data / name).write_text("garbage")
            before = digests(self.node)
            self.greyd(1, f'"mendable","file":"{name}"', "--offline", "fsck")
            self.assertEqual(digests(self.node), before)
            self.greyd(0, "repaired", "--offline", "repair")
            self.assertEqual([(self.data / copy).read_bytes() for copy in RINGS], [ring, ring])
        self.assertRegex((self.data / "FORMAT").read_text(), r"^grey-data 10\d\d\n")
        self.assert_starts()

    def test_interrupted_enabling_is_not_corruption(self):
        node = self.start_node(encrypted=False)
        node.stop()
        self.cluster.use_key_file(node)
        obstacle = self.data / "keyring.copy.tmp"
        obstacle.mkdir()
        self.greyd(1, "cannot enable encryption")
        obstacle.rmdir()
        self.greyd(0, '"none","file":"keyring.copy"', "--offline", "fsck")
        self.assert_starts()
        node.stop()
        (self.data / "keyring.copy").unlink()
        self.greyd(1, '"mendable","file":"keyring.copy"', "--offline", "fsck")

    def test_no_new_ring_after_the_loss_of_format_and_both_copies(self):
        self.start_node().stop()
        for name in (*RINGS, "FORMAT"):
            (self.data / name).unlink()
        before = digests(self.node)
        self.greyd(EX_DATAERR, "no FORMAT")
        self.greyd(EX_DATAERR, "nor a key ring", "--offline", "repair")
        self.expect(EX_DATAERR, "encrypted", "--offline", "repair", "--data-dir", self.data)
        self.assertEqual(digests(self.node), before)

    def test_restore_cleans_up_and_can_be_repeated(self):
        node = self.start_node()
        self.cluster.greyctl("snapshot", "create", "--output", "backup")
        node.kill()
        moved = self.data.rename(self.data.with_name("moved"))
        self.data.mkdir()
        shutil.copy(moved / "keyring", self.data)
        self.greyd(EX_DATAERR, "contains data", "--offline", "restore")
        (self.data / "keyring").unlink()
        self.greyd(EX_DATAERR, "nothing was restored", "--offline", "restore")  # the input is empty
        self.assertEqual(digests(node), {})
        with subprocess.Popen([Settings.greyd(), "--config", node.config_file, "--offline", "restore"],
                              stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as waiting:
            wait_until((self.data / "keyring.copy").exists, 30, "the key ring")
            waiting.kill()
        self.greyd(EX_DATAERR, "incomplete restore")
        self.cluster.set_keys(new_key())
        node.greyctl(None, "snapshot", "restore", "--input", "backup", "--config", node.config_file)
        self.assertRegex((self.data / "FORMAT").read_text(), r"^grey-data 10\d\d\n")
        self.assertEqual([name for name, data in contents(node) if b"a secret value" in data], [])
        self.assert_starts()


if __name__ == "__main__":
    main()
