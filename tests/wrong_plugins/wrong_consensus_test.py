#!/usr/bin/env python3
"""greyctl plugin test names the rule that each injected consensus fault breaks:
wrong_consensus_test.py CHECK WRAPPER RAFT SINGLE_REPLICA"""
import json
import os
import subprocess
import sys
import unittest

# The fault, the check that finds it, the broken rule, and the evidence in the message.
FAULTS = [
    ("never-syncs", "durability", "durability", r"after all nodes lost power|before it went down"),
    ("commits-alone", "quorum", "quorum", r"command \d+ was committed while its proposer was isolated"),
    ("ignores-write-quorum", "quorum", "quorum", r"was committed while write_quorum was 3"),
    ("stale-reads", "stale-reads", "linearizable reads", r"at index \d+, but index \d+ was committed before the call"),
    ("skips-entry", "order", "order", r"apply\(\) got entry \d+ after entry \d+"),
    ("reorders", "order", "order", r"apply\(\) got entry \d+ after entry \d+"),
    ("clock-goes-back", "order", "timestamps", r"entry \d+ is .*timestamp \d+\) and follows .*timestamp \d+"),
    ("diverges", "elections", "agreement", r"entry \d+ is .*, but node-\d applied .* there"),
    ("cuts-payloads", "proposals", "integrity", r"entry \d+ has a payload that was never proposed"),
    ("resolves-twice", "proposals", "completion", r"propose\(\) completed twice"),
    ("never-resolves", "proposals", "completion", r"propose\(\) on node-\d has not completed"),
    ("resolves-inline", "proposals", "threading", r"the completion of propose\(\) ran inside propose\(\)"),
    ("resolves-elsewhere", "proposals", "threading", r"ran outside loop 1, which owns the group"),
    ("false-refusal", "proposals", "outcome", r"was applied at index \d+ after it resolved as `not_proposed`"),
    ("refuses-all", "proposals", "progress", r"proposals still fail with not_leader"),
    ("truncates-early", "retention", "retention", r"the log begins at index \d+, but durable_index\(\) is \d+"),
    ("reuses-terms", "elections", "one leader", r"role `leader` in term 1, as it did on node-\d"),
    ("silent-changes", "status", "status", r"group_changed\(\) was not called when follower in term 0"),
    ("hides-failures", "failures", "failure", r"node-\d does not report role `failed`"),
    ("stops-early", "stop", "stop", r"stop\(\) completed while .* was (pending|in progress)"),
    ("reads-blindly", "lost-log", "corruption", r"succeeded while the state machine was ahead of the end of the log"),
    ("wrong-home", "durability", "files", r'"stray" is outside "raft/"'),
    ("cuts-snapshots", "snapshots", "snapshot", r"write\(\) got checksum \d+, but the CRC-32C"),
    # This also shows that the check makes Raft compact its log.
    ("cuts-snapshots", "catch-up", "snapshot", r"write\(\) got checksum \d+, but the CRC-32C"),
    ("fakes-transfer", "transfer", "transfer", r"transfer\(\d\) succeeded, but status\(\) names node \d"),
    ("fakes-changes", "reconfigure", "reconfigure", r"completed with ok instead of invalid_argument"),
    ("fakes-drops", "replica-ids", "replica lifecycle", r"drop_group\(\) of an open replica completed with ok"),
    ("hides-reason", "proposals", "opening", r"returned unsupported: ErrorText is empty"),
]
# These must also be found in a plugin that has only one replica.
SINGLE_REPLICA_FAULTS = [
    ("always-current", "reads", "status", r"current_at_ns is \d+, but index \d+ was committed by \d+"),
    ("ignores-timeout", "reads", "completion", r"read_index\(\) with a timeout of 500 ms is still pending"),
    ("ignores-capacity", "status", "status", r"replicas\(\) wrote beyond a capacity of 0"),
]
# The mutants of log_mutants.cmake, and the rule that each breaks.
LOG_MUTANTS = [("without_sync", "durability"), ("without_directory_sync", "durability"),
               ("truncates_applied", "retention")]
NEED_THREE_REPLICAS = {"elections", "quorum", "stale-reads", "catch-up", "transfer", "reconfigure", "removal",
                       "snapshots"}


def check(*words):
    done = subprocess.run([CHECK, "--seed", "1", "--json", *words], capture_output=True, text=True, timeout=300,
                          check=False)
    assert done.stdout, done.stderr
    return done.returncode, json.loads(done.stdout)["checks"]


class WrongConsensus(unittest.TestCase):
    def test_every_check_passes_without_a_fault(self):
        status, checks = check(WRAPPER, f"wraps={RAFT}")
        self.assertEqual([one for one in checks if one["result"] != "ok"], [])
        self.assertEqual(status, 0)

    def test_each_fault_is_named(self):
        self.find_each(FAULTS + SINGLE_REPLICA_FAULTS, RAFT)

    def test_faults_of_a_single_replica_are_named(self):
        self.find_each(SINGLE_REPLICA_FAULTS, SINGLE_REPLICA)

    def test_each_mistake_in_log_compaction_is_found_with_default_options(self):
        for mutant, rule in LOG_MUTANTS:
            with self.subTest(mutant):
                plugin = os.path.join(os.path.dirname(WRAPPER), f"log_{mutant}.so")
                status, (result,) = check("--only", "retention", plugin)
                self.assertEqual(status, 1)
                self.assertRegex(result["text"], rf'^rule "{rule}"')

    def test_an_invalid_option_is_refused_with_its_range(self):
        done = subprocess.run([CHECK, SINGLE_REPLICA, "log_size=1"], capture_output=True, text=True, timeout=300,
                              check=False)
        self.assertEqual(done.returncode, 2)
        self.assertRegex(done.stderr, r"for option log_size \(allowed: .*4KiB.*1GiB")

    def find_each(self, faults, wrapped):
        for fault, name, rule, evidence in faults:
            with self.subTest(fault, check=name):
                status, (result,) = check("--only", name, WRAPPER, f"wraps={wrapped}", f"fault={fault}")
                self.assertEqual((status, result["result"]), (1, "wrong"))
                self.assertRegex(result["text"], rf'^rule "{rule}" \(.+\) is broken at \d+ ms: .*({evidence})')
                self.assertIn(f"greyctl plugin test --only {name} --seed 1", result["again"])

    def test_a_seed_repeats_a_failure(self):
        words = ("--only", "chance", WRAPPER, f"wraps={RAFT}", "fault=stale-reads")
        first, second = (check(*words)[1][0]["text"] for _ in range(2))
        self.assertIn("linearizable reads", first)
        self.assertEqual(first, second)

    def test_a_single_replica_plugin_skips_what_it_cannot_run(self):
        status, checks = check(SINGLE_REPLICA)
        for one in checks:
            with self.subTest(one["name"]):
                if one["name"] in NEED_THREE_REPLICAS:
                    self.assertEqual(one["result"], "skipped")
                    self.assertRegex(one["text"], r"needs three replicas.*, which the plugin refuses: \w")
                else:
                    self.assertEqual(one["result"], "ok", one["text"])
        self.assertEqual(status, 0)

    def test_a_plugin_with_fixed_replicas_skips_what_changes_them(self):
        status, checks = check(WRAPPER, f"wraps={RAFT}", "fault=fixed-replicas")
        others = {one["name"]: one["result"] for one in checks if one["result"] != "ok"}
        self.assertEqual(others, dict.fromkeys(("reconfigure", "removal", "snapshots"), "skipped"))
        self.assertEqual(status, 0)


if __name__ == "__main__":
    CHECK, WRAPPER, RAFT, SINGLE_REPLICA = sys.argv[1:]
    unittest.main(argv=sys.argv[:1])
