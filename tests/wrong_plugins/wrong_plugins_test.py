#!/usr/bin/env python3
"""greyctl plugin test passes a plugin that is right, and says of each wrong one what is wrong with it:
wrong_plugins_test.py CHECK STORAGE TRANSPORT MEMBERSHIP API"""
import re
import subprocess
import sys
import unittest

# What is wrong: the check that finds it, and what its sentence has to say.
WRONG_STORAGE = [
    ("signed-order", "order", r"comes before .* keys are ordered as unsigned bytes"),
    ("backwards", "batches", r'"x" has the value "1" instead of "2", put at index 3'),
    ("loses-first", "pages", r'"k10\d+" is missing, and was put at index 1'),
    ("open-start", "pages", r'from "k1010" to below "k1013" backwards: "k1010" is missing'),
    ("skips-large", "pages", r'pages of \d+ bytes: "k1\d+" is missing, and was put at index'),
    ("ignores-max-bytes", "pages", r"pages of 100 bytes: a page of several items has \d+ bytes"),
    ("ignores-keys-only", "heads", r'without values.*: "a" has the value "vvv.* instead of ""'),
    ("live-views", "views", r"a view of partition 7 opened at index \d+, now at \d+.* put at index"),
    ("early-import", "imports", r'"dropped" is there, and was only given to an import'),
    ("keeps-bytes", "imports", r'import_label is "\\xdb\\xdb.* instead of "label"'),
    ("returns", "drops", r"partition 7 was dropped, and stands at index \d+ again"),
    ("stale-cache", "batches", r'a read of "a" in partition 7 found "1" instead of nothing: it was erased with a range'),
    ("stale-cache", "imports", r'a read of "old" in partition 7 found "2" instead of nothing: it was never written'),
    ("stale-cache", "drops", r'a read of "k1000" in partition 7 found "1" instead of nothing'),
    ("forgets-keys", "restarts", r'after a restart .*"k1004" is missing, and was put at index'),
    ("loses-label", "imports", r'after a restart .* its import_label is "" instead of "empty"'),
    ("loses-term", "restarts", r"after a restart .* term 0, and that index was written in term 3"),
    ("flushes-late", "crashes", r"killed behind the answer of a flush: the partition stands at index 0 instead of 10"),
    ("returns", "crashes", r"killed behind the answer of a drop: .* which is new: `exists` and all else must be 0"),
    ("claims-younger", "flushes", r"partition \d+ stands at index \d+, and durable_index was \d+: greyd has cut its log"),
    ("keeps-request", "pages", r"a scan of partition 7"),
    ("wrong-home", "homes", r'the engine keeps "books" in the data directory; .* look for its files in "kept"'),
    ("ignores-read-only", "readers", r"where nothing is, a start\(\) that may only read ended with ok instead of not_found"),
    ("trusts-start", "damage", r"stop\(\) behind a start\(\) that failed, .* ended the process there, by signal 6"),
    ("hides-corruption", "corruption", r"with byte \d+ of all corrupt, a scan returned 4 of 8 keys and no error"),
    ("never-syncs", "syncs", r"submit_flush was answered with ok, and since .* no file was synced"),
    ("cuts-keys", "limits", r"allows keys of 5000 .* a key of 5001 .* ended with ok instead of too_large"),
    ("keeps-half", "limits", r'"beside" is there, and was never written'),
    ("half-batches", "reads", r'a read of "b" in partition 7 found nothing instead of "": it was put at index 1'),
    ("tears-batches", "kills", r"after a kill partition \d stands at index (\d+): .* is missing, and was put at index \1"),
    ("position-apart", "kills", r"after a kill partition \d stands at index \d+(: .* at index \d+|, and nothing behind \d+ was ever written)"),
    ("boasts", "kills", r"stands at index \d+, and \d+ was said to be durable: greyd has cut its log"),
    ("unheard-errors", "full-disk", r"on a full disk index \d+ was said to be durable"),
    ("answers-inside", "restarts", r"submit_flush: .* was answered inside of the call"),
    ("answers-twice", "restarts", r"a call up to here was answered twice"),
    ("answers-elsewhere", "restarts", r"a call up to here was answered on another thread"),
    ("hangs", "restarts", r"submit_flush: no answer came within 2 s"),
    ("crashes", "pages", r"a scan of partition 7, all keys backwards.* ended the process there, by signal 6"),
]
WRONG_TRANSPORT = [
    ("loses-bytes", "streams", r"byte \d+ is not the one that the other end wrote there"),
    ("drops-the-end", "streams", r"close\(\) by the other end: on_closed says io_error instead of closed"),
    ("never-busy", "pressure", r"67108864 bytes were taken without `busy`"),
    ("reads-on", "pressure", r"on_data came, though reading was paused"),
    ("never-writable", "pressure", r"all has been sent, and on_writable has not come"),
    ("speaks-after-abort", "ends", r"on_closed came after the stream's end"),
    ("closes-twice", "ends", r"on_closed came after the stream's end"),
    ("answers-inside", "connects", r'connect\("peer", "no address", 3000 ms\) was answered inside of the call'),
    ("answers-twice", "connects", r'connect\("peer", "10.0.0.1:7000", 3000 ms\) was answered twice'),
    ("never-gives-up", "connects", r"no answer came within its time"),
    ("stays-open", "listeners", r"on_accept came after the listener's close\(\) had returned"),
    ("hides-reason", "listeners", r"listen\(\) on an address in use says nothing in its ErrorText"),
    ("crashes", "strangers", r"a stranger that says .* ended the process there, by signal 6"),
]
WRONG_MEMBERSHIP = [
    ("backwards", "meetings", r'visit\(\) names "node-\d" behind "node-\d", and members come in the order of their ids'),
    ("forgets-itself", "meetings", r"120 s later, node-(\d) does not know node-\1 instead of alive"),
    ("never-stops", "meetings", r"stop\(\) was not answered within 60 simulated seconds"),
    ("hopes", "deaths", r"when node-\d lost its power, 120 s later, node-\d says node-\d is alive instead of dead"),
    ("buries-for-ever", "deaths", r"when node-\d was started again, 120 s later, node-\d says node-\d is dead"),
    ("panics", "losses", r"while a fifth of the datagrams is lost, node-\d says that node-\d is dead"),
    ("buries-for-ever", "splits", r"a network that was split is whole again, 120 s later, node-\d says node-\d is dead"),
]
WRONG_API = [
    ("lies-about-address", "serving", r"address\(\) says 127.0.0.1:1, and nobody can connect there when greyd has started"),
    ("is-mute", "answers", r'no answer came to "hello"'),
    ("crashes", "strangers", r"greyd says: the plugin wrong has ended the process: Aborted"),
    ("waits-for-idlers", "idlers", r"greyd has not ended by SIGTERM"),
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

    def test_each_fault_of_a_transport_is_named(self):
        self.find_each(WRONG_TRANSPORT, TRANSPORT)

    def test_each_fault_of_a_membership_is_named(self):
        self.find_each(WRONG_MEMBERSHIP, MEMBERSHIP)

    def test_each_fault_of_an_api_is_named(self):
        # Until greyd serves, and until what does not come is given up.
        self.find_each(WRONG_API, API, "--say", "hello", patience=15)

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
                ([], "which plugin?"),
                (["nothing.so"], "there is no file /"),
                (["--only", "view", STORAGE], 'no check "view" for the kind "storage"; there are reads, order'),
                (["--seed", "x", STORAGE], '--seed wants a number from 1 on, not "x"'),
                (["--fast", STORAGE], "there is no flag --fast"),
                ([STORAGE, "cache=1MiB"], 'no option "cache"; it has fault'),
                ([__file__], "wrong_plugins_test.py")):
            status, output = check(*words)
            self.assertEqual(status, 2, output)
            self.assertIn(sentence, output)


if __name__ == "__main__":
    STORAGE, TRANSPORT, MEMBERSHIP, API = sys.argv[2:]
    unittest.main(argv=sys.argv[:1])
