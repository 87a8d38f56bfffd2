#!/usr/bin/env python3
"""greyctl plugin test names the faults of authenticators and extensions:
wrong_add_ons_test.py CHECK AUTHENTICATOR EXTENSION"""
import subprocess
import sys
import unittest

CHECK, AUTHENTICATOR, EXTENSION = sys.argv[1:4]
# The fault, the check that finds it, and what that reports.
WRONG_AUTHENTICATORS = [
    ("no-name", "accepts", r"was refused: .*name must be 1 to 512 bytes"),
    ("logs-tokens", "accepts", r"the log contains the token"),
    ("compares-prefixes", "forgeries", r'the forged token "th.*" was accepted'),
    ("throws", "forgeries", r"neither accepted nor rejected"),
]
WRONG_EXTENSIONS = [
    ("expects-access", "denials", r"has stopped after an exception: denied"),
    ("expects-numbers", "data", r"has stopped after an exception: stoi"),
]


class WrongAddOns(unittest.TestCase):
    def find_each(self, faults, *arguments):
        for fault, name, sentence in faults:
            with self.subTest(fault):
                patience = "10" if fault == "throws" else "60"
                done = subprocess.run([CHECK, "--seed", "1", "--only", name, "--patience", patience, *arguments,
                                       f"fault={fault}"], capture_output=True, text=True, check=False)
                self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
                self.assertRegex(" ".join(done.stdout.split()), sentence)

    def test_authenticators(self):
        self.find_each(WRONG_AUTHENTICATORS, "--say", "the-valid-token", AUTHENTICATOR)

    def test_extensions(self):
        self.find_each(WRONG_EXTENSIONS, EXTENSION)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[4:])
