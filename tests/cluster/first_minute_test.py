#!/usr/bin/env python3
"""greyd --dev and quickstart.sh, on ports that the test chooses, in a path that needs quoting."""
import os
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import unittest
from pathlib import Path

from harness import EX_CONFIG, SOURCE_DIR, Ports, Settings, main, wait_until

HTTP, REDIS = 8080, 6379
DEV_PORTS = (HTTP, REDIS, 9080, 7946, 10080)
QUICKSTART_PORTS = [base + node for base in (8080, 9080, 7940, 10080) for node in (1, 2, 3)]


def free_offset(ports):
    while True:
        offset = Ports.take() - max(ports)
        if all(Ports._is_free(port + offset) for port in ports):
            return offset


class FirstMinuteTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="it's R&D #")))
        self.tmp = self.root / "tmp"
        self.tmp.mkdir()
        self.environment = {"PATH": f"{Settings.build_dir}/bin:{os.environ['PATH']}",
                            "TMPDIR": str(self.tmp)}

    def run_command(self, *command, status=0):
        done = subprocess.run(command, env=self.environment, cwd=self.root, capture_output=True,
                              text=True, timeout=120, check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stderr if status else done.stdout

    def occupy(self, port):
        self.enterContext(socket.create_server(("127.0.0.1", port)))

    def copy_build_tree(self):
        """Returns a build tree with the permissions that umask 002 gives."""
        build = self.root / "build/release"
        shutil.copytree(Path(Settings.build_dir, "lib/grey/plugins"), build / "lib/grey/plugins")
        (build / "bin").mkdir()
        shutil.copy(Settings.greyd(), build / "bin")
        (build / "bin/greyctl").symlink_to(Settings.greyctl())
        (build / "CMakeCache.txt").touch()
        self.run_command("chmod", "-R", "g+w", "build")
        return build


class DevMode(FirstMinuteTest):
    def setUp(self):
        super().setUp()
        self.choose_ports()

    def choose_ports(self):
        self.offset = free_offset(DEV_PORTS)
        self.command = ["greyd", "--dev", "--port-offset", str(self.offset)]

    def start(self, *arguments):
        """Returns the process and the commands that it suggests."""
        log = self.root / "output"
        with log.open("w") as output:
            node = self.enterContext(subprocess.Popen(
                [*self.command, *arguments], env=self.environment, cwd=self.root,
                stdout=output, stderr=output))
        self.addCleanup(node.kill)
        wait_until(lambda: "Ctrl-C" in log.read_text() or node.poll(), 60, log.read_text)
        self.assertIsNone(node.poll(), log.read_text())
        return node, [line.split() for line in re.findall(r"^  (?!etcd )([a-z].*)", log.read_text(), re.M)]

    def stop(self, node):
        node.send_signal(signal.SIGINT)
        self.assertEqual(node.wait(60), 0)

    def test_suggested_commands_work_and_data_is_temporary(self):
        node, (put, get, redis_get, status) = self.start()
        self.assertNotIn("error", self.run_command(*put))
        self.assertEqual(self.run_command(*get), "blue")
        self.assertEqual(self.run_command(*redis_get), "blue\n")
        self.assertIn("healthy", self.run_command(*status))
        console = re.findall(r"^  Console +(\S+)$", (self.root / "output").read_text(), re.M)
        self.assertIn("<html", self.run_command("curl", "-sf", *console))
        for address in re.findall(r"^  etcd +(\S+)$", (self.root / "output").read_text(), re.M):
            self.assertIn('"health":"true"', self.run_command("curl", "-sf", f"http://{address}/health"))
        self.assertEqual(len(list(self.tmp.glob("*/FORMAT"))), 1)
        self.stop(node)
        self.assertEqual(list(self.tmp.iterdir()), [])

    def test_listens_on_loopback_only(self):
        self.start()
        sockets = Path("/proc/net/tcp").read_text()
        for port in DEV_PORTS:
            self.assertIn(f"0100007F:{port + self.offset:04X} 00000000:0000 0A", sockets)

    def test_data_dir_survives_a_restart_on_other_ports(self):
        directory = 'my "data": ${HOME}'
        node, (put, *_) = self.start("--data-dir", directory)
        self.run_command(*put)
        self.stop(node)
        self.assertTrue((self.root / directory / "FORMAT").exists())
        self.choose_ports()
        _, (_, get, *_) = self.start("--data-dir", directory)
        self.assertEqual(self.run_command(*get), "blue")

    def test_data_dir_below_a_file(self):
        (self.root / "file").touch()
        error = self.run_command(*self.command, "--data-dir", "file/data", status=1)
        self.assertEqual(error.strip(), f"greyd: --data-dir: {self.root / 'file'} is not a directory")

    def test_port_in_use(self):
        self.occupy(REDIS + self.offset)
        error = self.run_command(*self.command, status=1)
        self.assertRegex(error, f"(?s){REDIS + self.offset}.*--port-offset")
        self.assertEqual(list(self.tmp.iterdir()), [])

    def test_bad_arguments(self):
        self.tmp.rmdir()  # so that no node starts if an argument is wrongly accepted
        self.assertIn("set TMPDIR", self.run_command(*self.command, status=1))
        for extra in (["--config=x"], ["--check"], ["--offline=check"], ["--data-dir", ""], ["x"]):
            self.run_command(*self.command, *extra, status=64)
        for offset in ("-1", "1x", "55001", "65536"):
            self.run_command("greyd", "--dev", f"--port-offset={offset}", status=64)
        self.assertIn("requires --dev", self.run_command("greyd", "--port-offset=1", status=64))


class GroupWritablePlugins(FirstMinuteTest):
    def setUp(self):
        super().setUp()
        self.build = self.copy_build_tree()
        self.plugin = self.build / "lib/grey/plugins/api_http.so"
        (self.root / "grey.yaml").write_text("node: {id: a, data_dir: data}")
        self.check = (self.build / "bin/greyd", "--config", "grey.yaml", "--check")
        self.run_command(*self.check)

    def assert_refused(self):
        self.assertIn("writable by other users", self.run_command(*self.check, status=EX_CONFIG))

    def test_refused_in_an_installation(self):
        (self.build / "CMakeCache.txt").unlink()
        self.assert_refused()

    def test_refused_outside_the_build_tree(self):
        self.plugin.symlink_to(self.plugin.rename(f"{self.build}-http.so"))
        self.assert_refused()

    def test_refused_if_world_writable(self):
        self.plugin.chmod(0o777)
        self.assert_refused()


class Quickstart(FirstMinuteTest):
    def test_avoids_used_ports_and_keeps_data(self):
        build = self.copy_build_tree()
        for directory in ("packaging", "config"):
            shutil.copytree(Path(SOURCE_DIR, directory), self.root / directory)
        for stub in (build / "bin/cmake", self.root / "packaging/install-deps.sh"):
            stub.write_text("#!/bin/sh\n")
            stub.chmod(0o755)
        self.environment["PATH"] = f"{build}/bin:{os.environ['PATH']}"
        offset = free_offset([port + step for port in QUICKSTART_PORTS for step in (0, 10, 20)])
        (self.root / "build/quickstart").mkdir()
        (self.root / "build/quickstart/port-offset").write_text(str(offset))
        self.addCleanup(self.run_command, "packaging/quickstart.sh", "clean")

        gossip = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        gossip.bind(("127.0.0.1", 7942 + offset))
        endpoint = f"127.0.0.1:{8091 + offset}"
        self.assertIn(f"move to {endpoint}", self.run_command("packaging/quickstart.sh"))
        self.run_command("greyctl", "--endpoint", endpoint, "kv", "put", "colour", "blue")
        self.run_command("packaging/quickstart.sh", "stop")

        self.occupy(9093 + offset)
        endpoint = f"127.0.0.1:{8101 + offset}"
        self.assertIn(f"move to {endpoint}", self.run_command("packaging/quickstart.sh"))
        value = self.run_command("greyctl", "--endpoint", endpoint, "kv", "get", "colour")
        self.assertEqual(value.strip(), "blue")


if __name__ == "__main__":
    main()
