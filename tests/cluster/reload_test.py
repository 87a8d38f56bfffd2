#!/usr/bin/env python3
"""SIGHUP applies the log settings and names other changes; invisible spaces in the file are named."""
import json
import signal
from pathlib import Path

from access_fixture import PATIENCE_S, AccessCluster, AccessTest
from harness import main, run_greyd, wait_until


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


class Spaces(AccessTest):
    def test_a_no_break_space_is_named_with_its_place(self):
        cluster = AccessCluster(1)
        self.addCleanup(cluster.close)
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
