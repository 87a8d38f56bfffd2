#!/usr/bin/env python3
"""Runs model.py and small_cluster.py with little data, so that the methods behind docs/sizing.md keep working."""
import json
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "cluster"))
from harness import ClusterTest, Settings, main  # noqa: E402


class Benchmarks(ClusterTest):
    def output_of(self, script, *arguments):
        return subprocess.check_output([sys.executable, HERE / script, "--build-dir", Settings.build_dir, "--work-dir",
                                        Settings.build_dir, "--keys", "20000", *arguments], text=True, timeout=600)

    def test_model(self):
        results = json.loads(self.output_of("model.py", "--rounds", "1", "--seconds", "0.3", "--json"))
        self.assertLessEqual({"restore", "get", "missing get", "conditional put", "split", "prefix delete"},
                             set(results))
        for work, by_build in results.items():
            self.assertGreater(by_build["this build"]["cpu_us"], 0, work)

    def test_small_cluster(self):
        lines = self.output_of("small_cluster.py", "--memory", "256MiB", "--rate", "200", "--minutes", "0.1",
                               "--trial-seconds", "1").splitlines()
        rows = {row["row"]: row for row in map(json.loads, lines)}
        self.assertEqual(rows["its return"]["snapshot_bytes"], 0)
        self.assertEqual(rows["split of 8 shards"]["errors"], 0)


if __name__ == "__main__":
    main()
