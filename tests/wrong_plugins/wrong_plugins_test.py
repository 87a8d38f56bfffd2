#!/usr/bin/env python3
"""greyctl plugin test passes a plugin that is right, and says of each wrong one what is wrong with it:
wrong_plugins_test.py CHECK STORAGE TRANSPORT MEMBERSHIP API KEY_PROVIDER"""
import os
import re
import subprocess
import sys
import tempfile
import unittest

# What is wrong: the check that finds it, and what its sentence has to say.
WRONG_STORAGE = [
    ("signed-order", "order", r"comes before .* keys are ordered as unsigned bytes"),
    ("backwards", "batches", r'"x" has the value "1" instead of "2", put at index 3'),
    ("loses-first", "pages", r'"k10\d+" is missing but was put at index 1'),
    ("open-start", "pages", r'from "k1010" to below "k1013" backwards: "k1010" is missing'),
    ("skips-large", "pages", r'pages of \d+ bytes: "k1\d+" is missing but was put at index'),
    ("ignores-max-bytes", "pages", r"pages of 100 bytes: a page of several items has \d+ bytes"),
    ("ignores-keys-only", "heads", r'without values.*: "a" has the value "vvv.* instead of ""'),
    ("live-views", "views", r"a view of partition 7 opened at index \d+, now at \d+.* put at index"),
    ("early-import", "imports", r'"dropped" is present but was only added to an uncommitted import'),
    ("keeps-bytes", "imports", r'import_label is "\\xdb\\xdb.* instead of "label"'),
    ("returns", "drops", r"partition 7 was dropped but is at index \d+ again"),
    ("stale-cache", "batches", r'a read of "a" in partition 7 found "1" instead of nothing: it was erased with a range'),
    ("stale-cache", "imports", r'a read of "old" in partition 7 found "2" instead of nothing: it was never written'),
    ("stale-cache", "drops", r'a read of "k1000" in partition 7 found "1" instead of nothing'),
    ("forgets-keys", "restarts", r'after a restart .*"k1004" is missing but was put at index'),
    ("loses-label", "imports", r'after a restart .* its import_label is "" instead of "empty"'),
    ("loses-term", "restarts", r"after a restart .* term 0, but that index was written in term 3"),
    ("flushes-late", "crashes", r"killed right after a flush: the partition is at index 0 instead of 10"),
    ("returns", "crashes", r"killed right after a drop: .* which is new: `exists` and the position must be 0"),
    ("claims-younger", "flushes", r"partition \d+ is at index \d+, but durable_index was \d+: greyd has truncated its log"),
    ("keeps-request", "pages", r"a scan of partition 7"),
    ("wrong-home", "homes", r'the engine stores "books" in the data directory; .* look for its files only in "kept"'),
    ("ignores-read-only", "readers", r"in an empty directory, a read-only start\(\) returned ok instead of not_found"),
    ("trusts-start", "damage", r"stop\(\) after a failed start\(\): the process was terminated by signal 6"),
    ("hides-corruption", "corruption", r"with byte \d+ of all corrupt, a scan returned 4 of 8 keys and no error"),
    ("never-syncs", "syncs", r"submit_flush succeeded, but no file was synced"),
    ("cuts-keys", "limits", r"allows keys of 5000 .* a key of 5001 .* returned ok instead of too_large"),
    ("keeps-half", "limits", r'"beside" is present but was never written'),
    ("submits-one-by-one", "refusals", r'submit_write of a batch with an oversized key returned too_large.* "a" is present'),
    ("keeps-position", "refusals", r"returned too_large.* but then the partition is at index 20 instead of 10"),
    ("stops-at-empty-key", "refusals", r'with an empty key returned invalid_argument.* "a" is present'),
    ("blocks-midway", "refusals", r'try_write of a batch .* returned would_block.* "k1000" has the value "new"'),
    ("saves-refused", "refusals", r'returned too_large.* but after a restart .* "m2099" is present'),
    ("imports-half", "refusals", r'after submit_add of items with an oversized key: .* "\\x00" is present'),
    ("writes-one-by-one", "io-errors", r'that hit EIO at file write \d+ of 70 returned io_error.* "a" is present'),
    ("writes-one-by-one", "full-disk", r'did not succeed on a full disk, but its key "key\d+-marker" is present'),
    ("half-batches", "reads", r'a read of "b" in partition 7 found nothing instead of "": it was put at index 1'),
    ("tears-batches", "kills", r"after a kill partition \d is at index (\d+): .* is missing but was put at index \1"),
    ("position-apart", "kills", r"after a kill partition \d is at index \d+(: .* at index \d+|, but nothing after \d+ was ever written)"),
    ("boasts", "kills", r"is at index \d+, but \d+ was reported durable: greyd has truncated its log"),
    ("unheard-errors", "full-disk", r"on a full disk index \d+ was reported durable"),
    ("answers-inside", "restarts", r"submit_flush: .* completed synchronously"),
    ("answers-twice", "restarts", r"this or an earlier call completed twice"),
    ("answers-elsewhere", "restarts", r"this or an earlier call completed on another thread"),
    ("hangs", "restarts", r"submit_flush: did not complete within 2 s"),
    ("crashes", "pages", r"a scan of partition 7, all keys backwards.* the process was terminated by signal 6"),
]
# The storage template with a mistake; see sqlite_mutants.cmake.
WRONG_SQLITE = [
    ("without_rollback", "refusals", r"the next batch returned io_error.* a refused batch must be rolled back"),
    ("commits_after_error", "refusals", r'submit_write of a batch with an oversized key .* "a" is present'),
    ("continues_after_error", "io-errors", r"that hit EIO at file write \d+ of \d+ returned .* but then a scan"),
]
WRONG_TRANSPORT = [
    ("loses-bytes", "streams", r"byte \d+ differs from what the peer wrote"),
    ("drops-the-end", "streams", r"close\(\) by the peer: on_closed reported io_error instead of closed"),
    ("never-busy", "pressure", r"67108864 bytes were accepted without `busy`"),
    ("reads-on", "pressure", r"on_data was called on a paused"),
    ("never-writable", "pressure", r"on_writable was not called after a `busy` stream drained"),
    ("speaks-after-abort", "ends", r"on_closed was called after the stream ended"),
    ("closes-twice", "ends", r"on_closed was called after the stream ended"),
    ("answers-inside", "connects", r'connect\("peer", "no address", 3000 ms\) completed synchronously'),
    ("answers-twice", "connects", r'connect\("peer", "10.0.0.1:7000", 3000 ms\) completed twice'),
    ("never-gives-up", "connects", r"did not complete within its timeout"),
    ("stays-open", "listeners", r"on_accept was called after the listener's close\(\) had returned"),
    ("hides-reason", "listeners", r"listen\(\) on an address in use left ErrorText empty"),
    ("crashes", "strangers", r"a client that sends .* the process was terminated by signal 6"),
]
WRONG_MEMBERSHIP = [
    ("backwards", "meetings", r'visit\(\) lists "node-\d" after "node-\d"; members must be unique and sorted by id'),
    ("forgets-itself", "meetings", r"120 s later, node-(\d) does not list node-\1; expected alive"),
    ("invents-health", "meetings", r"health must be alive, suspect or dead"),
    ("never-stops", "meetings", r"stop\(\) did not complete within 60 simulated seconds"),
    ("keeps-ticking", "meetings", r"still runs on loop 0 120 s after stop\(\) completed"),
    ("hopes", "deaths", r"after node-\d lost power, 120 s later, node-\d reports node-\d is alive; expected dead"),
    ("buries-for-ever", "deaths", r"after node-\d restarted, 120 s later, node-\d reports node-\d is dead"),
    ("panics", "losses", r"with 20% packet loss, node-\d reports that node-\d is dead"),
    ("buries-for-ever", "splits", r"the network partition healed, 120 s later, node-\d reports node-\d is dead"),
]
WRONG_API = [
    ("lies-about-address", "serving", r"address\(\) returns 127.0.0.1:1, but connecting failed after startup"),
    ("is-mute", "answers", r'no response to "hello"'),
    ("crashes", "strangers", r"greyd logged: the plugin wrong has ended the process: Aborted"),
    ("waits-for-idlers", "idlers", r"greyd did not exit on SIGTERM"),
]
WRONG_KEY_PROVIDER = [
    ("uses-files", "lifecycle", r"fetch_keys\(\) called Host::files\(\)"),
    ("stops-late", "lifecycle", r"stop\(\) must complete once, before it returns"),
    ("hangs", "keys", r"did not return within 2 s"),
    ("too-many", "keys", r"succeeded with 17 keys"),
    ("unstable", "keys", r"the keys changed between fetches"),
    ("logs-keys", "secrecy", r"contains key material"),
    ("caches", "rotation", r"did not pass the new key and then the old one"),
    ("oldest-first", "rotation", r"did not pass the new key and then the old one"),
    ("default-key", "failures", r"succeeded with a missing source"),
    ("hides-failure", "failures", r"succeeded with 0 keys"),
    ("hides-reason", "failures", r"left ErrorText empty"),
    ("partial", "failures", r"failed, but passed keys"),
    ("quotes-keys", "failures", r"contains key material"),
]


def check(*words):
    done = subprocess.run([sys.argv[1], "--seed", "1", *words], capture_output=True, text=True,
                          timeout=300, check=False)
    return done.returncode, re.sub(r"\s+", " ", done.stdout + done.stderr)


class WrongPlugins(unittest.TestCase):
    def test_nothing_is_wrong_without_a_fault(self):
        for words in ([STORAGE], [STORAGE, "fault=waits"], [TRANSPORT], [MEMBERSHIP],
                      ["--say", "hello", API]):  # to wait is none
            status, output = check(*words)
            self.assertEqual(status, 0, output)

    def test_each_fault_of_a_storage_engine_is_named(self):
        self.find_each(WRONG_STORAGE, STORAGE)

    def test_each_mistake_in_the_storage_template_is_named(self):
        for mistake, name, sentence in WRONG_SQLITE:
            with self.subTest(mistake):
                status, output = check("--only", name, os.path.join(os.path.dirname(STORAGE), f"sqlite_{mistake}.so"))
                if " 1 skipped" not in output:
                    self.assertEqual(status, 1, output)
                    self.assertRegex(output, sentence)

    def test_each_fault_of_a_transport_is_named(self):
        self.find_each(WRONG_TRANSPORT, TRANSPORT)

    def test_each_fault_of_a_membership_is_named(self):
        self.find_each(WRONG_MEMBERSHIP, MEMBERSHIP)

    def test_each_fault_of_an_api_is_named(self):
        # Until greyd serves, and until what does not come is given up.
        self.find_each(WRONG_API, API, "--say", "hello", patience=15)

    def test_each_fault_of_a_key_provider_is_named(self):
        words = (KEY_PROVIDER, "path=" + os.path.join(os.path.dirname(__file__), "../sdk/master_keys.txt"))
        self.assertIn(" 0 wrong, 0 skipped", check(*words)[1])
        for fault, name, sentence in WRONG_KEY_PROVIDER:
            with self.subTest(fault):
                patience = "2" if fault == "hangs" else "60"
                status, output = check("--only", name, "--patience", patience, *words, f"fault={fault}")
                self.assertEqual(status, 1, output)
                self.assertRegex(output, sentence)
                self.assertNotIn("0a0b0c0d", output, "the report shows a key")

    def test_an_engine_that_only_claims_to_encrypt_is_found(self):
        provided, claimed = (name.ljust(40, b"\0") for name in (b"grey.storage/1", b"grey.storage_encryption/1"))
        with open(STORAGE, "rb") as honest, tempfile.NamedTemporaryFile(dir=os.path.dirname(STORAGE)) as patched:
            patched.write(honest.read().replace(provided + bytes(40), provided + claimed))
            patched.flush()
            status, output = check("--only", "encryption", patched.name)
        self.assertEqual(status, 1, output)
        self.assertIn("has a key or value in plaintext", output)

    def find_each(self, wrong, plugin, *words, patience=2):
        for fault, name, sentence in wrong:
            with self.subTest(fault, check=name):
                status, output = check("--only", name, "--patience", str(patience), *words, plugin, f"fault={fault}")
                if " 1 skipped" in output:
                    continue  # it says what it needs
                self.assertEqual(status, 1, output)
                self.assertRegex(output, sentence)
                self.assertIn(f"greyctl plugin test --only {name} --seed 1", output)

    def test_what_was_typed_wrong_is_said(self):
        for words, sentence in (
                ([], "missing plugin file"),
                (["nothing.so"], "no such file: /"),
                (["--only", "view", STORAGE], 'unknown check "view" for plugin kind "storage"; available: reads, order'),
                (["--seed", "x", STORAGE], '--seed must be a positive integer, not "x"'),
                (["--fast", STORAGE], "unknown flag --fast"),
                ([STORAGE, "cache=1MiB"], 'no option "cache"; available: fault'),
                ([__file__], "wrong_plugins_test.py")):
            status, output = check(*words)
            self.assertEqual(status, 2, output)
            self.assertIn(sentence, output)

    def test_a_truncated_file_is_refused_before_it_is_loaded(self):
        with open(STORAGE, "rb") as whole, tempfile.NamedTemporaryFile(suffix=".so") as truncated:
            truncated.write(whole.read(5000))
            truncated.flush()
            status, output = check(truncated.name)
        self.assertEqual(status, 2, output)
        self.assertRegex(output, r"^greyctl: \S+\.so: is truncated")


if __name__ == "__main__":
    STORAGE, TRANSPORT, MEMBERSHIP, API, KEY_PROVIDER = sys.argv[2:]
    unittest.main(argv=sys.argv[:1])
