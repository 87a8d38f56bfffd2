#!/usr/bin/env python3
"""This build reads the data directories, backups and repositories of release 21d1052c. level5_fixtures.py describes
their content."""
import pathlib

import level5_fixtures as level5  # first, because it sets the import path
import fixtures
import released_level4_test as level4_test
from harness import main, run_greyd
from level5_fixtures import ENCRYPTED

ENCRYPTED_LEVEL_OFFSET = 1000


class Level5Test(level4_test.Level4Test):
    release = pathlib.Path(__file__).with_name("21d1052c")
    version, level = "0.4.0", 5
    stopped_cluster = staticmethod(level5.stopped_cluster)


class DataDirectories(Level5Test, level4_test.DataDirectories):
    level_offset = 0

    def fsck_flags(self):
        return "--config", self.node.config_file

    def stored_level(self):
        return super().stored_level() - self.level_offset

    def check_contents(self):
        super().check_contents()
        self.assertEqual(level5.read_additions(self.cluster), self.facts["additions"])
        owned, = self.facts["cluster"]["backups"]
        refused = self.node.served(self.secrets["agent"], "POST", "/v1/cluster/backups",
                                   {"name": owned["name"], "repository": "/other", "newest_ms": 1})
        self.assertEqual(refused.status, 403, refused)
        self.assertIn(b"token:root", refused.body)

    def test_encrypted_with_a_rotated_key(self):
        self.level_offset = ENCRYPTED_LEVEL_OFFSET
        self.open_data_directory(ENCRYPTED)

    def test_the_current_master_key_is_required_and_can_be_replaced(self):
        self.prepare(ENCRYPTED, written_by=ENCRYPTED)
        fixtures.unpack(self.node, self.release / f"{ENCRYPTED}.tar.xz")
        level5.set_master_keys(self.cluster, level5.RETIRED_MASTER_KEY)
        status, output = run_greyd("--config", self.node.config_file)
        self.assertGreater(status, 0, output)
        self.assertIn(self.facts["additions"]["keys"]["master_key"], output)

        level5.set_master_keys(self.cluster, level5.MASTER_KEY)
        self.start()
        self.assertGreater(level5.read_encryption(self.cluster)["old_key_bytes"], 0)
        next_key = "02468ace13579bdf" * 4
        level5.set_master_keys(self.cluster, next_key, level5.MASTER_KEY)
        self.cluster.greyctl("encryption", "rotate")
        self.cluster.greyctl("encryption", "rewrite")
        level5.set_master_keys(self.cluster, next_key)
        self.node.kill()
        self.start()
        super().check_contents()  # which does not compare the encryption keys


class Backups(Level5Test, level4_test.Backups):
    pass


if __name__ == "__main__":
    main()
