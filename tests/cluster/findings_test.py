#!/usr/bin/env python3
"""The findings of /v1/cluster/status, and their table of remedies."""
import json
import pathlib
import re
import signal
import subprocess
import time

from access_fixture import PATIENCE_S, AccessTest
from harness import SOURCE_DIR, Settings, main, wait_until

TABLE = pathlib.Path(SOURCE_DIR, "plugins/service_kv/cluster/problem.cc").read_text()


class Findings(AccessTest):
    def test_a_dead_node(self):
        first, _, third = self.start_cluster(3, 7).nodes

        def settled():
            status = first.document("/v1/cluster/status")
            self.assertEqual([each["cause"] for each in status["findings"]], status["problems"])
            found = {each["id"]: each for each in status["findings"] if each["nodes"] == [third.id]}
            return found.get("replicas.lagging", {}).get("shards") == list(range(7)) and found.get("nodes.no_response")

        third.kill()
        finding = wait_until(settled, PATIENCE_S, "findings about the dead node")
        self.assertEqual((finding["severity"], finding["run_on"]), ("critical", third.id))
        since = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(finding["since"] // 1000))
        self.assertEqual(finding["cause"], f"node-3 is down (no response since {since})")
        self.assertEqual(first.document("/v1/cluster/members")["members"][2]["down_since_ms"], finding["since"])
        self.assertEqual(wait_until(settled, PATIENCE_S, "the same findings"), finding)
        third.start()
        wait_until(lambda: not first.document("/v1/cluster/status")["findings"], PATIENCE_S, "no findings")

    def test_a_restart_is_advised_only_while_it_is_safe(self):
        first, _, third = self.start_cluster(3, 2).nodes
        with open(first.config_file, "a", encoding="utf-8") as file:
            file.write("limits: {key: 1KiB}\n")
        first.process.send_signal(signal.SIGHUP)

        def status():
            return first.document("/v1/cluster/status")

        def advises_restart(document):
            return any("restart" in each["command"] for each in document["findings"])

        wait_until(lambda: advises_restart(status()), PATIENCE_S, status)
        third.kill()
        at_once = status()
        doctor = subprocess.run([Settings.greyctl(), "doctor", "-o", "json"], env=first.environment(),
                                capture_output=True, timeout=PATIENCE_S, check=False)
        for document in (at_once, json.loads(doctor.stdout)):
            self.assertFalse(advises_restart(document), document)
            self.assertEqual(document["findings"][0]["id"], "nodes.no_response")
        self.assertRegex("\n".join(at_once["problems"]), "need a restart.*Keep node-1 running")
        third.start()
        wait_until(lambda: advises_restart(status()), PATIENCE_S, status)

    def test_every_id_is_documented_with_its_severity(self):
        page = pathlib.Path(SOURCE_DIR, "docs/troubleshooting.md").read_text()
        section = page.split("## Status findings")[1].split("\n## ")[0]
        self.assertEqual(re.findall(r"(?m)^\| `(\S+)` .* (\w+) \|$", section),
                         re.findall(r'\{problemcode::\w+,\s+"(\S+)",\s+k(\w+)', TABLE.lower()))

    def test_remedies_name_real_commands(self):
        commands = set(re.findall(r'"(greyctl [^"]+)"(?:[};]|,\s+kStopsNode)', TABLE))
        self.assertTrue(commands)
        for command in commands:
            words = re.match(r"greyctl((?: [a-z][a-z-]*)+)", command)[1].split()
            usage = subprocess.run([Settings.greyctl(), *words, "--help"], capture_output=True, text=True,
                                   timeout=PATIENCE_S, check=False).stdout
            for part in (f"greyctl {' '.join(words)}", *re.findall(r"--[a-z-]+", command)):
                self.assertIn(part, usage)


if __name__ == "__main__":
    main()
