#!/usr/bin/env python3
"""Plugin sources of release d95aa9c (SDK 0.3) compile against the current headers, and run."""
import pathlib
import shutil
import subprocess

import fixtures
from harness import SOURCE_DIR, ClusterTest, Settings, main, make_directory

RELEASE = "d95aa9c"
COMPILE = ["g++", "-std=c++20", f"-I{SOURCE_DIR}/sdk/include"]
PLUGINS = ("storage_memory", "transport_tcp")


class ReleasedPlugins(ClusterTest):
    def setUp(self):
        self.tree = pathlib.Path(make_directory("released-"))
        self.addCleanup(shutil.rmtree, self.tree)
        archive = subprocess.check_output(["git", "-C", SOURCE_DIR, "archive", RELEASE, "sdk", "plugins"])
        subprocess.run(["tar", "-x", "-C", self.tree], input=archive, check=True)

    def test_every_include_path_and_the_template(self):
        include = self.tree / "sdk/include"
        source = "".join(f"#include <{path.relative_to(include)}>\n" for path in include.rglob("*.h"))
        self.assertIn("<grey/consensus.h>", source)
        subprocess.run([*COMPILE, "-fsyntax-only", self.tree / "sdk/template/plugin.cc", "-x", "c++", "-"],
                       input=source, text=True, check=True)

    def test_the_engine_and_the_transport_serve_requests(self):
        directory = self.tree / "lib/grey/plugins"
        shutil.copytree(pathlib.Path(Settings.build_dir, "lib/grey/plugins"), directory)
        (self.tree / "bin").mkdir()
        greyd = shutil.copy(Settings.greyd(), self.tree / "bin")
        for name in PLUGINS:
            sources = [path for path in (self.tree / "plugins" / name).glob("*.cc") if not path.stem.endswith("_test")]
            subprocess.run([*COMPILE, "-fPIC", "-shared", "-fvisibility=hidden", "-Wl,-z,now",
                            f"-Wl,--version-script={SOURCE_DIR}/sdk/cmake/plugin.exports", *sources,
                            "-o", directory / f"{name}.so"], check=True)
        cluster = self.make_cluster(3, {"engine: rocksdb": "engine: memory"}, greyd=greyd)
        cluster.start().wait_healthy(60)
        first, second, _ = cluster.nodes
        for name in PLUGINS:
            self.assertIn(f"0.1.0 ({directory / name}.so)", first.log())
        fixtures.put_all(first, {"key": b"value"})
        with second.client() as client:
            self.assertEqual(client.get("key").body, b"value")
            self.assertEqual([item["key"] for item in client.scan_all()[0]], ["key"])


if __name__ == "__main__":
    main()
