#!/usr/bin/env python3
"""greyctl plugin test finds the protections of an API plugin, and names those that it lacks:
api_protections_test.py CHECK TEMPLATE UNPROTECTED WRONG_API HTTP BINARY [TEST...]"""
import json
import platform
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

# Each check, and what it reports for unprotected_api.cc.
MISSING = {
    "metrics": "the plugin bypasses the service",
    "access": "no denial with the address of the anonymous client",
    "tokens": "a write with a valid token was not served",
    "certs": "no denial for a client certificate",
    "rates": "not counted against the client's rate limit",
    "quotas": "no error for a write that the quota refused",
    "requests": r"unfinished requests hold \d+ MiB of a memory budget of 16 MiB",
    "responses": r"unread responses hold \d+ MiB",
    "eviction": "a stalled client kept its memory",
    "connections": "40 connections stay open with max_connections=8",
}
PROTECTIONS = [f"--only={name}" for name in MISSING]
OLD_TEMPLATE = Path(__file__).resolve().parents[1] / "abi/sdk-1.1/api_gcc.so"
IMPATIENT = "--patience=15"


def samples(read, write, login):
    return "--say-read", read, "--say-write", write, "--say-login", login


LINES = samples(r"GET {key}\n", r"SET {key} {value}\n", r"AUTH {token}\n")
only_x86 = unittest.skipUnless(platform.machine() == "x86_64", "the archived plugins are for x86_64")


class Case(unittest.TestCase):
    def check(self, status, result, *words):
        """Expects the exit status, and this result of every check."""
        done = subprocess.run([CHECK, "--json", "--seed=1", *words], capture_output=True, text=True, timeout=500,
                              check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        checks = {each["name"]: each for each in json.loads(done.stdout)["checks"]}
        self.assertEqual({name: each["text"] for name, each in checks.items() if each["result"] != result}, {})
        return checks

    def expect_missing(self, name):
        options = ["bypass_service=true"] if name == "metrics" else []
        found = self.check(1, "wrong", IMPATIENT, "--only", name, UNPROTECTED, *options)[name]
        self.assertRegex(found["text"], MISSING[name])

    def expect_note(self, name):
        found = self.check(0, "note", IMPATIENT, "--only", name, *LINES, OLD_TEMPLATE)[name]
        self.assertRegex(found["text"], MISSING[name] + "|missing from grey_client_memory_bytes")


class Quick(Case):
    def test_the_template_passes_every_check_without_flags(self):
        self.assertLessEqual(MISSING.keys(), self.check(0, "ok", TEMPLATE).keys())

    def test_a_missing_protection_is_a_failure(self):
        self.expect_missing("requests")

    @only_x86
    def test_a_missing_protection_is_a_note_for_an_older_sdk(self):
        self.expect_note("access")

    def test_a_skipped_check_says_what_it_needs(self):
        skipped = self.check(0, "skipped", *PROTECTIONS, WRONG_API)
        self.assertEqual(skipped.keys(), MISSING.keys())
        for found in skipped.values():
            self.assertRegex(found["text"], "pass --say-write|no integer option max_connections")
        found = self.check(0, "skipped", "--only=access", *LINES, WRONG_API)["access"]
        self.assertIn("an address of its own", found["text"])

    def test_a_sample_needs_its_placeholder(self):
        for flag in ("--say-write", "--say-login"):
            done = subprocess.run([CHECK, flag, "x", TEMPLATE], capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 2)
            self.assertIn("must contain {", done.stderr)

    def test_samples_can_be_binary(self):
        self.check(0, "ok", "--only=metrics", "--only=tokens", BINARY)

    def test_a_size_needs_a_format_that_can_hold_it(self):
        for size in ("{key_size:be24}", "{rest_size+}", "{key_size+255:u8}"):
            done = subprocess.run([CHECK, "--say-read", size, BINARY], capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 2)
            self.assertIn(f"cannot encode {size}", done.stderr)
        found = self.check(0, "skipped", "--only=requests", "--say-write", "{value_size:be16}{value}", BINARY)
        self.assertIn("cannot encode a value of 512 KiB", found["requests"]["text"])


class Extended(Case):
    def for_each(self, expect, names):
        with ThreadPoolExecutor(3) as pool:  # most of them wait for their timeout
            for name, outcome in [(name, pool.submit(expect, name)) for name in names]:
                with self.subTest(name):
                    outcome.result()

    def test_each_missing_protection_is_named(self):
        self.for_each(self.expect_missing, MISSING)

    @only_x86
    def test_the_old_template_gets_notes(self):
        self.for_each(self.expect_note, ("tokens", "certs", "rates", "requests", "responses", "eviction"))

    def test_a_binary_protocol_passes(self):
        self.check(0, "ok", BINARY)

    def test_http_passes(self):
        head, body = r" /v1/kv/{key} HTTP/1.1\r\nHost: a\r\n", r"Content-Length: {value_size}\r\n\r\n{value}"
        login = "PUT" + head + r"Authorization: Bearer {token}\r\n" + body
        self.check(0, "ok", *PROTECTIONS, *samples(rf"GET{head}\r\n", f"PUT{head}{body}", login), HTTP)

    def test_resp_passes(self):
        write = r"*3\r\n$3\r\nSET\r\n${key_size}\r\n{key}\r\n${value_size}\r\n{value}\r\n"
        self.check(0, "ok", *PROTECTIONS, *samples(r"GET {key}\r\n", write, r"AUTH {token}\r\n"),
                   Path(HTTP).with_name("api_resp.so"))

    def test_etcd_limits_its_connections(self):
        self.check(0, "ok", "--only=connections", Path(HTTP).with_name("api_etcd.so"))


if __name__ == "__main__":
    CHECK, TEMPLATE, UNPROTECTED, WRONG_API, HTTP, BINARY = sys.argv[1:7]
    unittest.main(argv=sys.argv[:1] + sys.argv[7:])
