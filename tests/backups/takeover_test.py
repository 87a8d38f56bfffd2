#!/usr/bin/env python3
"""Agents with separate tokens, and agents that cannot work."""
import json
import os

from backup_fixture import BackupTest
from harness import PATIENCE_S, main, wait_until

CONTINUOUS = ("--continuous", "--interval", "300ms", "--max-pause", "5s")


class TakeoverTest(BackupTest):
    def problems(self):
        return " ".join(json.loads(self.greyctl("cluster", "status", "-o", "json").stdout)["problems"])

    def wait_for_problem(self, text):
        wait_until(lambda: text in self.problems(), PATIENCE_S, self.problems, interval_s=0.2)

    def wait_for_no_problem(self):
        wait_until(lambda: not self.problems(), PATIENCE_S, self.problems, interval_s=0.2)

    def broken_mount(self, directory):
        """The repository as another machine sees it, where a file blocks one directory."""
        mount = self.directory / "mount"
        mount.mkdir()
        for path in self.repository.iterdir():
            if path.name != directory:
                (mount / path.name).symlink_to(path)
        (mount / directory).touch()
        return mount

    def test_another_identity_may_use_the_repository_only_while_it_holds_the_lock(self):
        self.put("first")
        self.greyctl("access", "role", "set", "backup", "--read", "", "--write", "lock/{grey-backup-",
                     "--cluster", "read")
        for name, role in (("ops", "admin"), ("owner", "backup"), ("standby", "backup")):
            (self.directory / name).write_text(self.greyctl("access", "token", "create", name, "--role", role).stdout)
        self.environment["GREY_TOKEN_FILE"] = str(self.directory / "ops")
        self.greyctl("access", "enable", "--allow-plaintext")
        owner = self.start_agent(*CONTINUOUS, "--token-file", self.directory / "owner")
        owner.wait_for("backup")
        as_standby = ("--token-file", self.directory / "standby")
        standby = self.start_agent(*CONTINUOUS, *as_standby)
        standby.wait_for("standby")
        self.assertIn("403", self.back_up("--new-chain", *as_standby, status=1).stderr)
        self.assertEqual(owner.stop(), 0)
        self.greyctl("kv", "put", "app/key", "value")
        standby.wait_for("point")
        self.wait_until_stored()
        self.assertEqual((standby.stop(), len(self.backups())), (0, 1))
        self.assertNotIn("permission", standby.output())
        self.assertIn("403", self.back_up("--new-chain", *as_standby, status=1).stderr)

    def test_a_failed_start_shows_until_an_agent_works(self):
        self.repository.touch()
        self.back_up("--every", "1h", status=1)
        self.assertIn("cannot work", self.problems())
        self.repository.unlink()
        self.start_agent("--every", "1h").wait_for("backup")
        self.wait_for_no_problem()
        self.assertEqual(len(self.reports()), 1)
        self.greyctl("backup", "run", "--to", "s3://bucket/grey", "--continuous", status=2)
        self.assertIn("no S3 credentials", self.problems())
        self.greyctl("backup", "run", "--to", "https://user:hunter2@127.0.0.1:1/grey", "--continuous", status=2)
        self.assertNotIn("hunter2", self.problems())

    def test_a_leader_whose_backups_fail_hands_over(self):
        self.back_up()
        intact, self.repository = self.repository, self.broken_mount("chains")
        broken = self.start_agent(*CONTINUOUS)
        self.wait_for_problem("mount/chains")
        self.repository = intact
        self.start_agent(*CONTINUOUS).wait_for("backup")
        broken.wait_for("resigned")
        self.wait_for_problem("cannot work")

    def test_a_leader_whose_file_system_hangs_gives_up_the_lock(self):
        self.start_agent("--every", "1s", "--ttl", "3s").wait_for("backup")
        os.mkfifo(self.directory / "pipe")
        self.addCleanup(os.close, os.open(self.directory / "pipe", os.O_RDWR))
        (self.directory / "pipe").rename(self.repository / "grey-repository.json")
        self.wait_for_problem("does not respond")
        wait_until(lambda: not self.client.scan_all(prefix="lock/")[0], PATIENCE_S, "a free lock", interval_s=0.2)

    def test_an_unwritable_repository_shows_before_a_backup_is_due(self):
        leader = self.start_agent("--every", "1h")
        leader.wait_for("backup")
        self.repository = self.broken_mount("partial")
        broken = self.start_agent("--every", "1h")
        self.wait_for_problem("cannot work")
        self.assertEqual(len(self.client.scan_all(prefix="lock/")[0]), 1)
        self.assertEqual(leader.stop(), 0)
        wait_until(lambda: any(each["max_age_ms"] and each["error"] for each in self.reports()), PATIENCE_S,
                   broken.output)
        (self.repository / "partial").unlink()
        self.wait_for_no_problem()


if __name__ == "__main__":
    main()
