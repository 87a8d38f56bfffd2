#!/usr/bin/env python3
"""greyctl bench on a cluster that runs: whom it asks, what it says, and what it leaves behind."""
import json
import os
import signal
import subprocess
import time

from harness import ClusterTest, Settings, main, wait_until

KEYS = "greyctl-bench/"


class Bench(ClusterTest):
    def setUp(self):
        self.cluster = self.make_cluster().start()
        self.cluster.wait_healthy()

    def command(self, *arguments):
        node = self.cluster.nodes[0]
        return {"args": [Settings.greyctl(), "bench", "--keys", "200", *arguments], "text": True,
                "stdout": subprocess.PIPE, "stderr": subprocess.PIPE,
                "env": {**os.environ, "GREY_ENDPOINTS": f"http://{node.host}:{node.api_port}"}}

    def kept(self):
        with self.cluster.nodes[0].client() as client:
            return len(client.scan_all(prefix=KEYS, limit=1000)[0])

    def test_measures_all_members_and_leaves_nothing(self):
        done = subprocess.run(**self.command("put", "mixed", "--duration", "1s", "-o", "json"), timeout=60)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        put, mixed = json.loads(done.stdout)["results"]
        self.assertEqual((put["op"], mixed["op"]), ("put", "mixed"))
        self.assertGreater(put["ops"], 0)
        self.assertEqual(mixed["errors"], 0, mixed)
        self.assertEqual(self.kept(), 0)

        # A member that cannot be reached is named; the others go on.
        gone = self.cluster.nodes[2]
        gone.kill()
        done = subprocess.run(**self.command("get", "--rate", "500", "--duration", "1s", "--keep"), timeout=60)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn(f"skipping http://{gone.host}:{gone.api_port}", done.stderr)
        self.assertRegex(done.stdout, r"get +\d+ +\d+\.\d\d ms")
        self.assertEqual(self.kept(), 200)

    def test_an_interrupted_one_tidies_up(self):
        with subprocess.Popen(**self.command("put", "--duration", "1h")) as running:
            wait_until(lambda: self.kept() == 200, 30, "its keys")
            time.sleep(0.2)
            running.send_signal(signal.SIGINT)
            output, errors = running.communicate(timeout=60)
        self.assertEqual((running.returncode, output, errors), (1, "", "greyctl: interrupted\n"))
        self.assertEqual(self.kept(), 0)


if __name__ == "__main__":
    main()
