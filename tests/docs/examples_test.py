#!/usr/bin/env python3
"""Runs the examples of the user-facing pages, each against a new cluster laid out like the quickstart's."""
import os
import re
import shutil
import signal
import sys
from pathlib import Path

import transcript

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/cluster"))
from harness import ClusterTest, Ports, Settings, main, wait_until  # noqa: E402
from resp_client import redis_cluster, wait_until_finalized  # noqa: E402


class Examples(ClusterTest):
    def start_quickstart_cluster(self):
        cluster = self.make_cluster().start()
        cluster.wait_healthy(60)
        with cluster.nodes[0].client() as client:
            wait_until(lambda: client.put("ready", "", "?ttl=1ms").status == 200, 60, "TTLs are enabled")
        build = Path(cluster.directory, "build")
        (build / "quickstart").mkdir(parents=True)
        (build / "release").symlink_to(Settings.build_dir)
        for node in cluster.nodes:
            (build / "quickstart" / f"{node.id}.pid").write_text(str(node.process.pid))
            (build / "quickstart" / f"{node.id}.yaml").symlink_to(node.config_file)
        cluster.nodes[2].process.expected_exits.add(-signal.SIGKILL)  # getting-started.md kills this node
        return cluster

    def check(self, page, languages=("console", "bash")):
        cluster = self.start_quickstart_cluster()
        ports = {f"808{node.index + 1}": node.api_port for node in cluster.nodes}
        ports["9084"] = Ports.take()  # a fourth node that is never started

        def with_real_ports(text):
            return re.sub(r"(?<=127\.0\.0\.1:)\d+", lambda port: str(ports[port[0]]), text)

        examples = transcript.parse((ROOT / page).read_text("utf-8"), languages)
        self.run_examples(page, [transcript.Example(*map(with_real_ports, each)) for each in examples], cluster)

    def run_examples(self, page, examples, cluster):
        self.assertTrue(examples, f"{page} has no examples")
        environment = {"PATH": f"{Settings.build_dir}/bin:{os.environ['PATH']}",
                       "GREY_ENDPOINTS": f"http://127.0.0.1:{cluster.nodes[0].api_port}"}
        if failure := transcript.first_failure(examples, cluster.directory, environment):
            self.fail(f"{page}:\n{failure}")

    def test_readme(self):
        self.check("README.md")

    def test_getting_started(self):
        self.check("docs/getting-started.md")

    def test_coordination(self):
        self.check("docs/coordination.md")

    def test_import_export(self):
        self.check("docs/import-export.md")

    def test_http_api(self):
        self.check("docs/http-api.md")

    def test_redis(self):
        self.assertTrue(shutil.which("redis-cli"), "install redis-tools")
        cluster = self.own(redis_cluster()).start()
        wait_until_finalized(cluster)
        # The page shows the default port, and the output that redis-cli prints to a terminal.
        setup = f'redis-cli() {{ command redis-cli -p {cluster.nodes[0].redis_port} --no-raw "$@"; }}\n'
        examples = transcript.parse((ROOT / "docs/redis.md").read_text("utf-8"))
        self.run_examples("docs/redis.md", [transcript.Example(setup, ""), *examples], cluster)

    def test_security(self):
        self.check("docs/security.md", ("console",))  # tests/guide runs the others, on several machines


if __name__ == "__main__":
    main()
