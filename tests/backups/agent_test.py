#!/usr/bin/env python3
"""Scheduled and continuous backups: the manual's walk-through, takeover, and chains that end."""
import json
import subprocess
import sys
import time
from pathlib import Path

from backup_fixture import BackupTest, files_below, flip_bit, rfc3339
from harness import PATIENCE_S, Settings, main, wait_until

TREE = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TREE / "tests/docs"))
import transcript  # noqa: E402

CONTINUOUS = ("--continuous", "--interval", "100ms")


class AgentTest(BackupTest):
    def setUp(self):
        super().setUp()
        self.put("first")

    def increments(self):
        return [path for path in files_below(self.repository / "chains") if not path.suffix]

    def test_the_walk_through_of_the_manual(self):
        examples = transcript.parse((TREE / "docs/backups.md").read_text(), ("console",))
        self.assertGreater(len(examples), 8)
        # A slow machine needs longer than the page's pause until a point is stored.
        stored = ("sleep() { until greyctl backup fetch --from backups --output now.snap >/dev/null 2>&1 && "
                  "greyctl kv import now.snap --prefix shop/ --dry-run | grep -q 'add 0 keys, change 0.*leave 3'; "
                  "do command sleep 0.2; done; command sleep 1; }\n")
        examples.insert(0, transcript.Example(stored, ""))
        self.assertIsNone(failure := transcript.first_failure(examples, self.directory, self.environment), failure)

    def test_the_schedule_survives_a_restart_and_prunes(self):
        agent = self.start_agent("--every", "1h")
        agent.wait_for("backup")
        self.assertEqual(agent.stop(), 0)
        self.assertEqual(self.client.scan_all(prefix="lock/")[0], [])
        self.greyctl("backup", "run", "--to", self.repository, "--retire")
        agent = self.start_agent("--every", "1h")
        (report,) = wait_until(self.reports, PATIENCE_S, agent.output)
        self.assertEqual((report["newest_ms"], report["max_age_ms"]), (self.backups()[0]["taken_at_ms"], 5_400_000))
        self.assertEqual((agent.stop(), agent.events("backup")), (0, []))
        agent = self.start_agent("--every", "1s", "--keep", 2)
        agent.wait_for("pruned", 2)
        self.assertEqual(agent.stop(), 0)
        self.assertLessEqual(len(self.backups()), 3)
        self.read("verify")

    def test_single_backups_do_not_postpone_the_schedule(self):
        agent = self.start_agent("--every", "2s")
        agent.wait_for("backup")
        wait_until(lambda: self.back_up() and len(agent.events("backup")) > 1, PATIENCE_S, agent.output, interval_s=0.3)

    def test_manual_and_scheduled_backups_expire_separately(self):
        self.back_up()
        agent = self.start_agent("--every", "1s", "--keep", 1)
        agent.wait_for("pruned")
        self.assertEqual(agent.stop(), 0)
        manual, *scheduled = self.backups()
        self.assertEqual((manual["manual"], scheduled[0]["manual"]), (True, False))
        self.back_up("--keep", 1)
        self.assertEqual(self.backups()[:-1], scheduled)

    def test_warns_of_a_gap_and_of_a_lost_last_increment(self):
        for key, gap_s in (("a", 0), ("b", 5.1)):
            time.sleep(gap_s)
            gap_ms = time.time_ns() // 1_000_000
            if gap_s:
                self.assertIn("has nothing from", self.fetch("--at", rfc3339(gap_ms)).stderr)
            self.put(key)
            agent = self.start_agent(*CONTINUOUS)
            self.wait_until_stored()
            self.assertEqual(agent.stop(), 0)
        self.assertIn("has nothing from", self.fetch("--at", rfc3339(gap_ms)).stderr)
        self.back_up("--retire")
        last = self.increments()[-1]
        self.start_agent(*CONTINUOUS).wait_for("backup")
        last.unlink()
        self.assertIn("is missing", self.read("verify", status=1).stdout)
        self.assertIn("is missing", self.fetch("--at", rfc3339(self.backups()[1]["taken_at_ms"] - 1)).stderr)

    def test_every_point_is_restorable_across_bases(self):
        agent = self.start_agent(*CONTINUOUS, "--every", "1s", "--keep", 100)
        agent.wait_for("backup")
        moments = []
        while len(moments) < 5 or len(agent.events("backup")) < 3:
            self.put(f"key-{len(moments)}")
            self.wait_until_stored()
            moments.append(time.time_ns() // 1_000_000)
            time.sleep(0.002)
        self.client.put("outside", "an increment follows the last moment")
        wait_until(lambda: any(each["taken_at_ms"] > moments[-1] for each in agent.events("point")), PATIENCE_S,
                   agent.output)
        self.assertEqual(agent.stop(), 0)
        for number, moment in enumerate(moments, 1):
            self.fetch("--at", rfc3339(moment))
            self.assertEqual(self.differences(), len(moments) - number)
        self.read("verify")

        # The oldest base leads to the same data.
        for piece in files_below(self.repository / "data")[1:]:
            flip_bit(piece)
        flip_bit(files_below(self.repository / "full")[1])
        self.assertIn("using the full backup of", self.fetch().stderr)
        piped = subprocess.run([Settings.greyctl(), "backup", "fetch", "--from", self.repository, "--output", "-"],
                               env=self.environment, capture_output=True, check=True)
        self.assertEqual(piped.stdout, self.output.read_bytes())
        self.assertEqual(self.restore()["unchanged"], len(moments) + 1)

    def test_a_missing_increment_is_an_error_and_not_older_data(self):
        agent = self.start_agent(*CONTINUOUS)
        agent.wait_for("backup")
        for key in "abc":
            self.put(key)
            self.wait_until_stored()
        self.put_large(2 << 20)
        self.wait_until_stored()
        self.assertEqual(agent.stop(), 0)
        self.increments()[2].unlink()
        self.assertIn("is missing", self.read("verify", status=1).stdout)
        self.assertIn("is missing", self.backups()[0]["problem"])
        self.fetch("--at", self.fetch(status=1).stderr.split()[-1])
        agent = self.start_agent(*CONTINUOUS)
        agent.wait_for("backup")
        self.assertRegex(agent.events("chain_ended")[0]["reason"], "^the increment after .* is missing$")
        self.wait_until_stored()

    def test_a_running_agent_replaces_a_broken_chain(self):
        agent = self.start_agent(*CONTINUOUS)
        for number, (damage, word) in enumerate(((Path.unlink, "missing"), (flip_bit, "corrupt")), 1):
            agent.wait_for("backup", number)
            older = set(self.increments())
            for key in "abc":
                self.put(f"{key}{number}")
                self.wait_until_stored()
            agent.pause()
            damage(sorted(set(self.increments()) - older)[1])
            refusal = self.fetch(status=1).stderr
            self.assertIn("--new-chain", refusal)
            self.fetch("--at", refusal.split()[-1])
            self.assertEqual(self.differences(), 2)
            self.assertIn("--new-chain", self.read("verify", status=1).stderr)
            agent.resume()
            agent.wait_for("backup", number + 1)
            self.assertIn(f"is {word}", agent.events("chain_ended")[-1]["reason"])
            self.wait_until_stored()

    def test_a_lost_base_is_reported(self):
        self.back_up()
        agent = self.start_agent(*CONTINUOUS)
        agent.wait_for("backup")
        self.put("second")
        self.wait_until_stored()
        agent.pause()
        files_below(self.repository / "full")[-1].unlink()
        self.assertIn("may still be uploading", self.read("verify").stderr)
        self.assertIn("have no base", self.read("list").stderr)
        self.assertIn("using an older point", self.fetch().stderr)
        agent.resume()
        agent.wait_for("backup", 2)
        self.assertIn("have no base", self.read("verify", status=1).stdout)
        self.assertNotIn("older point", self.fetch().stderr)

    def test_a_standby_takes_over_and_a_paused_leader_does_no_harm(self):
        first = self.start_agent(*CONTINUOUS, "--ttl", "6s")
        first.wait_for("backup")
        second = self.start_agent(*CONTINUOUS)
        second.wait_for("standby")
        first.pause()
        second.wait_for("leader")
        for key in "ab":
            self.put(key)
            self.wait_until_stored()
        first.resume()
        first.wait_for("standby")
        second.kill()
        self.put("c")
        self.expire_locks()
        self.wait_until_stored()
        self.assertEqual([each["chain_ended"] for each in self.backups()], [None], "one chain, one base")
        self.read("verify")

    def test_an_overflow_ends_the_chain_visibly_and_a_base_starts_the_next(self):
        agent = self.start_agent(*CONTINUOUS, "--journal-limit", "1MiB")
        agent.wait_for("backup")
        self.assertEqual(agent.stop(), 0)
        self.put_large(8 << 20)
        gap = time.time_ns() // 1_000_000
        agent = self.start_agent(*CONTINUOUS, "--journal-limit", "1MiB")
        agent.wait_for("chain_ended")
        agent.wait_for("backup")
        self.put("after")
        self.wait_until_stored()
        self.assertEqual([bool(each["chain_ended"]) for each in self.backups()], [True, False])
        self.assertIn("because the chain ended", self.fetch("--at", rfc3339(gap)).stderr)

    def test_an_agent_outlasts_the_cluster_and_retires(self):
        agent = self.start_agent(*CONTINUOUS)
        agent.wait_for("backup")
        self.node.kill()
        agent.wait_for_text("retrying")
        self.node.start()
        self.cluster.wait_healthy()
        self.put("after the restart")
        self.wait_until_stored()
        self.assertEqual(len(self.backups()), 1)
        self.assertIn("stop it first", self.back_up("--retire", status=1).stderr)
        self.assertEqual((agent.stop(), len(self.reports())), (0, 1))
        self.back_up("--retire")
        self.assertEqual(self.reports(), [])
        self.start_agent(*CONTINUOUS).wait_for("chain_ended")

    def test_the_documented_role_suffices(self):
        def token(name, *flags):
            path = self.directory / f"{name}.token"
            path.write_text(self.greyctl("access", "token", "create", name, *flags).stdout)
            return path

        self.greyctl("access", "role", "set", "reader", "--read", "", "--cluster", "read")
        self.greyctl("access", "role", "set", "backup", "--read", "", "--write", "lock/{grey-backup-", "--cluster",
                     "read")
        tokens = {role: token(f"{role}-1", "--role", role) for role in ("admin", "reader", "backup")}
        self.environment["GREY_TOKEN_FILE"] = str(tokens["admin"])
        self.greyctl("access", "enable", "--allow-plaintext")
        denied = self.back_up("--every", "1h", "--token-file", tokens["reader"], status=1)
        self.assertIn("write permission for lock/", denied.stderr)
        agent = self.start_agent(*CONTINUOUS, "--token-file", tokens["backup"])
        agent.wait_for("backup")
        self.greyctl("kv", "put", "app/key", "value")
        self.wait_until_stored()
        self.assertEqual(agent.stop(), 0)
        self.assertNotIn("warning", agent.output())
        preview = self.restore("--into", "copy/", "--dry-run", "--token-file", tokens["reader"], status=1)
        self.assertIn("403", preview["error"]["message"])
        self.assertEqual(len(json.loads(self.greyctl("cluster", "status", "-o", "json").stdout)["backups"]), 1)
        agent = self.start_agent(*CONTINUOUS, "--token-file", tokens["backup"])
        agent.wait_for("leader")
        self.back_up("--new-chain", "--token-file", tokens["backup"])
        agent.wait_for("backup")


if __name__ == "__main__":
    main()
