"""greysim --consensus and --membership: correct plugins pass, faulty ones fail, unusable ones are refused.

Usage: given_plugins_test.py NAME=PATH... [unittest arguments]; CMakeLists.txt lists the names.
"""

import pathlib
import re
import shlex
import struct
import subprocess
import sys
import tempfile
import unittest

FILES = dict(argument.split("=", 1) for argument in sys.argv[1:] if "=" in argument)
RAFT = ("--consensus", FILES["raft"])
SINGLE = ("--consensus", FILES["single"])
SWIM = ("--membership", FILES["swim"])
STATIC = ("--membership", FILES["static"])
# Raft behind a wrapper that has none of its options or optional interfaces.
WRAPPED = ("--consensus", FILES["wrong_consensus"], "--consensus-option", f"wraps={FILES['raft']}")
SHORT = ("--sim-seconds", "20", "--min-operations", "300")
FIXED_KV = ("--target", "kv", "--clients", "keys", "--scenario", "fixed")
CAREFUL_KV = ("--target", "kv", "--clients", "keys", "--scenario", "careful")


class GreysimTest(unittest.TestCase):
    def run_command(self, status, command):
        run = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        self.assertEqual(run.returncode, status, f"{shlex.join(command)}\n{run.stdout[-6000:]}")
        return run.stdout

    def greysim(self, status, *arguments):
        return self.run_command(status, [FILES["greysim"], *SHORT, *arguments])

    def passes(self, *arguments):
        return self.greysim(0, *arguments)

    def finds(self, verdict, *arguments):
        """Returns the failed seed's verdict and replay command."""
        output = self.passes("--seeds", "1..100", "--expect", verdict, *arguments)
        return re.findall(r"^FAILED seed \d+: (.*)\n  replay: (.*)$", output, re.MULTILINE)[-1]

    def refuses(self, message, *arguments):
        output = self.greysim(64, *arguments)
        self.assertIn(message, output)
        self.assertNotIn("seeds,", output)

    def copy(self, name, file_name, patch=None):
        """`patch` is an offset in the plugin's descriptor, a struct format and a value."""
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        content = bytearray(pathlib.Path(FILES[name]).read_bytes())
        if patch:
            offset, layout, value = patch
            descriptor = re.search(rb"GREYPLUG..\0\0\x01\0", content, re.DOTALL).start()
            struct.pack_into(layout, content, descriptor + offset, value)
        path = pathlib.Path(directory.name, file_name)
        path.write_bytes(content)
        return str(path)


class Consensus(GreysimTest):
    def test_raft_passes(self):
        output = self.passes("--seeds", "2..4", "--nodes", "both", "--target", "both", "--clients", "keys", *RAFT)
        self.assertIn("left out (specific to the built-in Raft): bit flip, older copy", output)
        self.assertNotIn("left out (no", output)

    def test_optional_interfaces_are_not_assumed(self):
        output = self.passes("--seed", "1", "--target", "kv", "--clients", "keys", *WRAPPED)
        self.assertIn("left out (no grey.group.rebuild/1): engine corruption", output)
        self.assertIn("left out (no grey.group.recovery/1): the scenario recovery", output)
        self.refuses("needs grey.group.recovery/1", "--target", "kv", "--scenario", "recovery", *WRAPPED)

    def test_reconfiguration_is_not_assumed(self):
        fixed = (*WRAPPED, "--consensus-option", "fault=fixed-replicas")
        output = self.passes("--seeds", "2..4", "--nodes", "5", "--target", "both", "--clients", "keys", *fixed)
        self.assertIn("left out (the plugin refuses reconfigure()): ", output)
        self.refuses("supports reconfigure()", *CAREFUL_KV, *fixed)

    def test_single_replica_plugin_runs_on_one_node(self):
        output = self.passes("--seeds", "1..10", "--target", "both", "--consensus-option", "log_size=64KiB", *SINGLE)
        self.assertIn("simulating one-node clusters", output)
        for fault in ("kill", "power loss", "disk error", "fsync failure", "full disk"):
            self.assertRegex(output, rf"faults:.* {fault} [1-9]")

    def test_single_replica_plugin_refuses_larger_clusters(self):
        for nodes, size in (("3", 3), ("5", 5), ("both", 3)):
            self.refuses(f"does not support {size}-node clusters", "--nodes", nodes, *SINGLE)
        self.refuses("a one-node cluster has none", "--tls", *SINGLE)

    def test_lost_entries_are_found(self):
        self.finds("a committed entry changed", "--nodes", "1", *WRAPPED, "--consensus-option", "fault=never-syncs")

    def test_stale_reads_are_found(self):
        self.finds("not linearizable", *WRAPPED, "--consensus-option", "fault=stale-reads")


class Membership(GreysimTest):
    def test_correct_plugins_pass(self):
        for plugin in (SWIM, STATIC):
            self.passes("--seeds", "1..2", "--nodes", "both", *plugin)
            self.passes("--seed", "1", *CAREFUL_KV, *plugin)

    def test_coverage_marks_are_not_reported(self):
        self.assertNotIn("never reached", self.passes("--seeds", "1..2", *FIXED_KV, *STATIC))

    def test_encrypted_gossip_passes(self):
        self.passes("--seed", "1", "--tls", *FIXED_KV, *SWIM)

    def test_faults_are_found(self):
        for fault, verdict in (("forgets-itself", "does not list itself"),
                               ("backwards", "members must be unique and sorted by id"),
                               ("invents-health", "with an invalid health"),
                               ("hopes", "still reports node-"),
                               ("buries-for-ever", "reports the running member node-")):
            with self.subTest(fault):
                self.finds(verdict, "--membership", FILES["wrong_membership"], "--membership-option", f"fault={fault}")


class CommandLine(GreysimTest):
    def test_combined_plugins_are_deterministic(self):
        for plugins in ((*RAFT, *SWIM), (*SINGLE, *STATIC)):
            arguments = ("--seed", "3", *FIXED_KV, "--storage", FILES["storage"], *plugins)
            hashes = {re.search(r"^trace hash \w+", self.passes(*arguments), re.MULTILINE)[0] for _ in range(2)}
            self.assertEqual(len(hashes), 1)

    def test_replay_repeats_the_failure(self):
        wrong = self.copy("wrong_membership", "it's wrong.so")
        verdict, replay = self.finds("still reports", *WRAPPED, "--storage", FILES["storage"],
                                     "--membership", wrong, "--membership-option", "fault=hopes")
        command = shlex.split(replay)
        self.assertLessEqual({*WRAPPED, FILES["storage"], wrong}, set(command))
        self.assertIn(verdict, self.run_command(1, command))

    def test_unusable_files(self):
        sdk_minor, flags = 14, 16
        for flag, name, other in (("--consensus", "raft", "swim"), ("--membership", "swim", "raft")):
            self.refuses("No such file or directory", flag, FILES[name] + ".missing")
            self.refuses("is not a regular file", flag, str(pathlib.Path(__file__).parent))
            self.refuses("ELF", flag, __file__)
            self.refuses(f", not {flag[2:]}", flag, FILES[other])
            self.refuses("is built with SDK 1.99", flag, self.copy(name, "new.so", (sdk_minor, "H", 99)))
            for owned in (1, 2):
                self.refuses("own threads or I/O", flag, self.copy(name, "owns.so", (flags, "I", owned)))
        self.refuses("of kind membership, not storage", *RAFT, "--storage", FILES["swim"])

    def test_unusable_storage_alone_exits_with_1(self):
        for message, path in (("No such file or directory", FILES["storage"] + ".missing"),
                              ("of kind membership, not storage", FILES["swim"]),
                              ("own threads or I/O", self.copy("storage", "owns.so", (16, "I", 1)))):
            with self.subTest(message):
                self.assertRegex(self.greysim(1, "--storage", path), rf"\Agreysim: --storage: .*{message}.*\n\Z")

    def test_too_few_operations_point_to_the_plugin_test(self):
        verdict, _ = self.finds("operations came to an end", "--min-operations", "100000", *SINGLE)
        self.assertIn("greyctl plugin test", verdict)

    def test_failing_start(self):
        self.refuses("plugin swim does not start: plugins.options.swim: probe_timeout must be below",
                     *SWIM, "--membership-option", "probe_timeout=2s")
        self.refuses("does not start: the option wraps must name", "--consensus", FILES["wrong_consensus"])

    def test_invalid_flags(self):
        self.refuses('no option "lane" (available: lanes, ', *RAFT, "--consensus-option", "lane=2")
        self.refuses('"65" is not valid for option lanes', *RAFT, "--consensus-option", "lanes=65")
        self.refuses('--consensus-option: expected NAME=VALUE, got "lanes"', *RAFT, "--consensus-option", "lanes")
        self.refuses("--membership-option needs --membership", "--membership-option", "a=b")
        self.refuses("marks of the built-in Raft", "--require-marks", *RAFT)


if __name__ == "__main__":
    unittest.main(argv=[argument for argument in sys.argv if "=" not in argument])
