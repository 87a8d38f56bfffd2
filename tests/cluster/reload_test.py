#!/usr/bin/env python3
"""SIGHUP applies the log settings and names other changes; invisible spaces in the file are named."""
import json
import signal
import subprocess
from pathlib import Path

from access_fixture import PATIENCE_S, AccessCluster, AccessTest
from harness import Settings, main, run_greyd, wait_until


class Reload(AccessTest):
    def setUp(self):
        self.cluster = self.start_cluster(1)
        self.node = self.cluster.nodes[0]
        self.path = Path(self.node.config_file)
        self.original = self.path.read_text("utf-8")

    def reload(self, text):
        """The log lines of a reload with `text` in the file, or without a file."""
        self.path.unlink(missing_ok=True)
        if text is not None:
            self.path.write_text(text, "utf-8")
        start = len(self.node.log())
        self.node.process.send_signal(signal.SIGHUP)
        wait_until(lambda: "reloaded" in self.node.log()[start:], PATIENCE_S, self.node.log)
        return self.node.log()[start:]

    def logs_info(self, marker):
        """Whether an audit record, which has the level info, reaches the log before the next reload's report."""
        self.cluster.set_role(marker)
        self.reload(self.path.read_text("utf-8") if self.path.exists() else None)
        return marker in self.node.log()

    def test_log_settings_apply_and_other_changes_are_named_until_undone(self):
        changed = self.original.replace('"resp": {', '"resp": {"max_connections": 77, ')
        changed = changed.replace("shards: 2", "shards: 4") + "limits: {key: 1KiB}\n"
        log = self.reload(changed + "log: {level: error}\n")
        self.assertIn("applied log.level\n", log)
        self.assertIn("need a restart: limits.key, plugins.options.resp.max_connections\n", log)
        self.assertIn("read only at bootstrap: storage.shards;", log)
        self.assertFalse(self.logs_info("first"))
        self.cluster.put("k" * 2000, "the old limit holds")
        self.assertRegex(json.dumps(self.cluster.administer("GET", "/v1/cluster/diagnostics")), '"log.level": "error"')

        log = self.reload(changed + "log: {format: json}\n")
        self.assertIn("need a restart: limits.key", log)
        line = next(line for line in log.splitlines() if "reloaded" in line)
        self.assertTrue(json.loads(line)["message"].endswith("applied log.format, log.level"), line)
        self.assertTrue(self.logs_info("second"))
        self.assertNotIn("changed settings", self.reload(self.original))

    def test_an_invalid_file_changes_nothing_and_says_why(self):
        quiet = "log: {level: error}\n"
        for index, (text, reason) in enumerate((
                (self.original + quiet + "limits: {kee: 1KiB}\n", "limits.kee: unknown key"),
                (self.original.replace('"resp": {', '"resp": {"bogus": 1, ') + quiet, "no such option"),
                ("", "node.id: missing"), (None, "No such file"))):
            log = self.reload(text)
            self.assertIn(reason, log)
            self.assertIn("configuration not reloaded", log)
            self.assertTrue(self.logs_info(f"marker{index}"))


class State(AccessTest):
    def setUp(self):
        self.observer, self.node, _ = self.start_cluster(3).nodes
        self.original = Path(self.node.config_file).read_text("utf-8")

    def reload(self, text):
        Path(self.node.config_file).write_text(text, "utf-8")
        return run_greyd("--reload", str(self.node.process.pid))

    def expect(self, state, cause=""):
        """Checks the node's gauges, and that another node reports only config.`state`, if any."""
        def findings():
            return [(each["id"], each["nodes"], cause in each["cause"])
                    for each in self.observer.document("/v1/cluster/status")["findings"]
                    if each["id"].startswith("config.")]

        for name in ("reload_failed", "restart_pending"):
            self.assertIn(f"\ngrey_config_{name} {int(name == state)}\n", self.node.metrics())
        expected = [(f"config.{state}", [self.node.id], True)] if state else []
        wait_until(lambda: findings() == expected, PATIENCE_S,
                   lambda: f"{cause!r} in {self.observer.document('/v1/cluster/status')['findings']}")
        for path in ("/v1/cluster/status", "/v1/cluster/diagnostics"):
            self.assertNotIn("hunter2", json.dumps(self.observer.document(path)))

    def expect_in_doctor(self, status_id):
        wait_until(lambda: status_id in subprocess.run(
            [Settings.greyctl(), "doctor", "-o", "json"], env=self.observer.environment(), capture_output=True,
            text=True, timeout=PATIENCE_S, check=False).stdout, PATIENCE_S, f"doctor reports {status_id}")

    def test_the_last_reload_is_reported_without_secrets_until_it_is_resolved(self):
        self.expect(None)
        changed = self.original + "limits: {key: 1KiB}\n"
        pending = "these changed settings need a restart: limits.key"
        self.assertEqual(self.reload(changed), (0, f"greyd: {pending}\n"))
        self.expect("restart_pending", pending)
        self.expect_in_doctor("config.restart_pending")

        line = self.original.count("\n") + 1
        for text, cause in (
                (self.original + "log: {level: hunter2}\n", f"unusable value in log.level at line {line}"),
                (self.original + "log: {password:hunter2}\n", f"unknown key in log at line {line}"),
                (self.original + "log: *hunter2\n", "invalid YAML"),
                (self.original.replace('"resp": {', '"resp": {"hunter2": 1, '), "unknown key in plugins.options"),
                (self.original.replace(f"id: {self.node.id}", "id: hunter2"), "unusable value in node.id"),
                (self.original.replace("engine: rocksdb", "engine: lmdb"), "unusable value in storage.engine"),
                (self.original + "security: {tls: {enabled: true, cert_file: /hunter2, key_file: /hunter2, "
                 "ca_file: /hunter2}}\n", "unusable value in security.tls.cert_file")):
            self.assertEqual(self.reload(text)[0], 1, cause)
            self.expect("reload_failed", cause)
        self.expect_in_doctor("config.reload_failed")
        self.node.cluster.wait_healthy(PATIENCE_S)

        self.reload(self.original.replace(self.node.data_dir, self.node.data_dir + "-typo"))
        self.expect("restart_pending", "move its data")
        self.reload(changed)
        self.expect("restart_pending", pending)
        self.assertEqual(self.reload(self.original), (0, ""))
        self.expect(None)


class Spaces(AccessTest):
    def test_a_no_break_space_is_named_with_its_place(self):
        cluster = AccessCluster(1)
        self.own(cluster)
        path = Path(cluster.directory, "spaces.yaml")
        for text, status, expected in (
                ("node:\n  id:\u00a0a\n  zone: b\n", 78, ":2:6: this line has a no-break space (U+00A0)"),
                ("node:\u00a0\n  id: a\n", 78, ":1:6: this line has a no-break space (U+00A0)"),
                ("# \u00a0\nnode: {data_dir: 'a\u00a0b', id: a}\nlog:\n\tlevel: info\n", 78,
                 ":4:1: this line is indented with a tab"),
                (f"node:\n  id: a\n  data_dir: {cluster.directory}/data\u00a0\n", 0,
                 ":3:13: node.data_dir: the value has a no-break space (U+00A0)")):
            path.write_text(text, "utf-8")
            code, output = run_greyd("--check", "--config", str(path))
            self.assertEqual(code, status, output)
            self.assertIn(expected, output)


if __name__ == "__main__":
    main()
