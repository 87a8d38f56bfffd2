#!/usr/bin/env python3
"""Control and bidirectional characters from clients reach no log, audit record, error or terminal unescaped."""
import contextlib
import json
import os
import pty
import subprocess
from pathlib import Path

from access_fixture import PATIENCE_S, AccessTest
from harness import Settings, main, quote, run_greyd, wait_until

CONTROLS = "\x1b\x7f\x85\x9b\u061c\u200e\u200f\u2028\u2029\u202a\u202e\u2066\u2069"
KEPT = "\u00fc\u05d0\U0001f469\u200d\U0001f4bb"  # with a joiner
TEXT = f"a{CONTROLS}{KEPT}z"


class Escaping(AccessTest):
    def assert_escaped(self, text):
        self.assertIn(KEPT, text)
        self.assertEqual([hex(ord(each)) for each in CONTROLS if each in text], [])

    def on_terminal(self, node, *words):
        master, slave = pty.openpty()
        with subprocess.Popen([Settings.greyctl(), *words], env=node.environment(node.cluster.admin), stdout=slave):
            os.close(slave)
            output = b""
            with open(master, "rb", buffering=0) as terminal, contextlib.suppress(OSError):
                while piece := terminal.read(4096):
                    output += piece
        return output.decode()

    def test_logs_and_audit_records(self):
        for log_format in ("text", "json"):
            cluster = self.start_cluster(1, configure=lambda _, sections: sections.update(log={"format": log_format}))
            node = cluster.nodes[0]
            cluster.enable()
            denial = node.served(None, "GET", "/v1/kv/" + quote(TEXT))
            self.assertEqual(denial.status, 401)
            self.assertEqual(cluster.audit("denial")[-1]["object"], TEXT)
            self.assert_escaped(node.served(cluster.admin, "GET", "/v1/access/audit").body.decode())
            self.assert_escaped(node.greyctl(cluster.admin, "access", "audit").stdout)
            self.assert_escaped(next(Path(cluster.directory).rglob("audit-denials.log")).read_text("utf-8"))
            wait_until(lambda: KEPT in node.log(), PATIENCE_S, node.log)
            self.assert_escaped(node.log())

    def test_errors_and_greyctl_output(self):
        cluster = self.start_cluster(1)
        node = cluster.nodes[0]
        cluster.put(quote(TEXT), TEXT.encode())
        refusal = node.served(None, "POST", "/v1/txn", {TEXT: 1})
        self.assertEqual(refusal.status, 400)
        self.assert_escaped(refusal.body.decode())
        refusal = node.served(None, "POST", "/v1/cluster/transfer", {"to": TEXT})
        self.assert_escaped(refusal.body.decode())
        self.assert_escaped(node.greyctl(None, "kv", "scan").stdout)
        self.assert_escaped(node.greyctl(None, "kv", "get", "k", "--timeout", TEXT, succeeds=False).stderr)
        self.assert_escaped(self.on_terminal(node, "kv", "get", TEXT))
        for words in (("kv", "get", TEXT, "-o", "json"), ("kv", "export")):
            output = self.on_terminal(node, *words)
            self.assert_escaped(output)
            self.assertEqual(json.loads(output)["value"], TEXT)
        # A pipe gets the value itself.
        self.assertEqual(node.greyctl(None, "kv", "get", TEXT).stdout, TEXT)
        self.assert_escaped(run_greyd("--check", "--config", os.path.join(cluster.directory, TEXT))[1])


if __name__ == "__main__":
    main()
