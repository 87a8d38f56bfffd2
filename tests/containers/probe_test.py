"""Runs grey-probe against one greyd from build/release. Needs curl and jq: python3 -m unittest probe_test"""
import shutil
import socket
import subprocess
import unittest

from runtime import wait_for
from script_test import PACKAGING, ScriptCase

BIN = PACKAGING.parent / "build/release/bin"


def free_ports(count):
    listeners = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [listener.getsockname()[1] for listener in listeners]
    for listener in listeners:
        listener.close()
    return ports


@unittest.skipUnless((BIN / "greyd").exists(), f"{BIN} has no greyd")
class AccessTest(ScriptCase):
    def start(self, data_dir):
        self.port, raft, gossip, metrics = free_ports(4)
        config = self.root / "grey.yaml"
        config.write_text(f"""
            node: {{id: grey-1, data_dir: '{data_dir}'}}
            network: {{api_addr: '127.0.0.1:{self.port}', raft_addr: '127.0.0.1:{raft}',
                      gossip_addr: '127.0.0.1:{gossip}', metrics_addr: '127.0.0.1:{metrics}'}}
            storage: {{shards: 1}}
            runtime: {{loops: 1, memory: 256MiB}}
            log: {{level: error}}\n""")
        self.environment["GREY_CONFIG"] = str(config)
        node = self.enterContext(subprocess.Popen([BIN / "greyd", "--config", config]))
        self.addCleanup(node.kill)
        wait_for("the node", lambda: node.poll() is not None or self.probe().returncode == 0, 60)
        self.assertIsNone(node.poll())

    def run_command(self, *command):
        return subprocess.run(command, env=self.environment, capture_output=True, text=True, check=False)

    def probe(self):
        """The first probe after a restart of the container."""
        (self.root / "grey-caught-up").unlink(missing_ok=True)
        script = (PACKAGING / "container/grey-probe").read_text()
        for old, new in [("=/tmp", f"={self.root}"), ("=/var/lib/grey", f"={self.root}/volume"),
                         (":8080", f":{self.port}")]:
            script = script.replace(old, new)
        return self.run_command("bash", "-c", script, "grey-probe", "ready")

    def check_probe_passes_with_access_control(self, data_dir):
        self.start(data_dir)
        for arguments in (["role", "set", "shop", "--read", "shop/"], ["enable", "--local-token"]):
            wait_for(f"access {arguments[0]}",
                     lambda: self.run_command(BIN / "greyctl", "access", *arguments).returncode == 0, 30)
        self.mock("curl", f'(echo "$@"; env) >>{self.root}/exposed; exec {shutil.which("curl")} "$@"')
        done = self.probe()
        self.assertEqual(done.returncode, 0, done.stderr)
        token = data_dir / "service_kv/admin.token"
        self.assertNotIn(token.read_text().strip(), done.stdout + done.stderr + (self.root / "exposed").read_text())
        token.unlink()
        self.assertIn("401", self.probe().stderr)

    def test_data_directory_of_the_image(self):
        self.check_probe_passes_with_access_control(self.root / "volume")

    def test_data_directory_of_the_chart(self):
        (self.root / "volume").mkdir()
        self.check_probe_passes_with_access_control(self.root / "volume/data")

    def test_data_directory_of_an_own_configuration_file(self):
        self.environment["GREY_DATA_DIR"] = str(self.root / "my data")
        self.check_probe_passes_with_access_control(self.root / "my data")
