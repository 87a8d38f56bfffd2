#!/usr/bin/env python3
"""What greyd.service relies on: readiness, confirmed reloads, and the check of its user's file access."""
import os
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

from certificates import Authority
from harness import PATIENCE_S, Cluster, ClusterTest, Settings, main, make_directory, run_greyd
from tls_test import TlsCluster

UID, EXTRA_GID = 54321, 54322


def reload(process):
    return run_greyd("--reload", str(process.pid))


class ServiceTest(ClusterTest):
    def setUp(self):
        self.top = Path(make_directory("service-")).resolve()
        self.addCleanup(shutil.rmtree, self.top)

    def first_node(self, cluster):
        return self.own(cluster).nodes[0]

    def start(self, node, name=None):
        """Returns the socket that stands in for systemd."""
        name = name or f"@{self.top.name}"
        manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.addCleanup(manager.close)
        manager.bind(name.replace("@", "\0"))
        manager.settimeout(PATIENCE_S)
        with mock.patch.dict(os.environ, NOTIFY_SOCKET=name):
            node.start()
        return manager


class Start(ServiceTest):
    def test_a_node_is_ready_when_it_listens_without_its_peers(self):
        node = self.first_node(Cluster(3))
        self.assertEqual(self.start(node, str(self.top / "notify")).recv(99), b"READY=1\n")
        for port in (node.api_port, node.raft_port, node.metrics_port):
            socket.create_connection((node.host, port)).close()
        self.assertEqual(reload(node.process), (0, ""))
        self.assertEqual(node.stop(), 0)
        self.assertIn(", commit " + run_greyd("--version")[1].split()[-1], node.log())

    def test_a_node_whose_last_port_is_in_use_is_never_ready(self):
        node = self.first_node(Cluster(3))
        with socket.create_server((node.host, node.raft_port)):
            manager = self.start(node)
            self.assertEqual(node.wait_exit(), 1)
        manager.setblocking(False)
        self.assertRaises(BlockingIOError, manager.recv, 99)


class Reload(ServiceTest):
    def test_each_reload_gets_its_result_and_the_node_keeps_running(self):
        authority = Authority(str(self.top / "ca"))
        node = self.first_node(TlsCluster(authority))
        self.start(node).recv(99)
        certificates = Path(node.cluster.certificates(node))
        for path, reason in ((Path(node.config_file), "configuration not reloaded"),
                             (certificates / "server.crt", "security.tls.cert_file")):
            original = path.read_text()
            path.write_text("node: [")
            node.process.send_signal(signal.SIGHUP)
            with ThreadPoolExecutor(4) as pool:
                for status, output in pool.map(reload, [node.process] * 4):
                    self.assertEqual(status, 1, output)
                    self.assertIn(reason, output)
                    self.assertIn(str(path), output)
            path.write_text(original)
            self.assertEqual(reload(node.process), (0, ""))
        authority.issue(node.id).install(str(certificates))
        self.assertEqual(reload(node.process), (0, ""))
        with node.tls.context.wrap_socket(socket.create_connection((node.host, node.api_port), PATIENCE_S),
                                          server_hostname=node.tls.name) as client:
            self.assertEqual(ssl.DER_cert_to_PEM_cert(client.getpeercert(True)),
                             (certificates / "server.crt").read_text())
        self.assertEqual(node.stop(), 0)

    def test_a_process_without_the_socket_gets_sighup_only_if_it_survives_that(self):
        for blocked, status in (("SIGHUP", 0), ("", 1)):  # greyd 0.3 blocks it
            script = (f"from signal import *; pthread_sigmask(SIG_SETMASK, [{blocked}]);"
                      "input('.'); print(len(sigpending()))")
            with subprocess.Popen([sys.executable, "-c", script], stdin=subprocess.PIPE,
                                  stdout=subprocess.PIPE) as other:
                other.stdout.read(1)
                self.assertEqual(reload(other)[0], status)
                self.assertEqual(other.communicate(b"\n")[0], b"1\n" if blocked else b"0\n")

    def test_usage_errors(self):
        unused = "99999999"  # above the kernel's highest process id
        for arguments in ([], [""], ["0"], [unused + "x"], [unused * 2], [unused, "--check"]):
            self.assertEqual(run_greyd("--reload", *arguments)[0], 64, arguments)
        self.assertEqual(run_greyd("--reload", unused),
                         (1, f"greyd: cannot reload process {unused}: No such process\n"))


@unittest.skipUnless(os.geteuid() == 0 and subprocess.run(["unshare", "-m", "true"], check=False).returncode == 0,
                     "needs root and mount namespaces")
class Access(ServiceTest):
    def warnings(self, change):
        """Checks a correct installation after the shell command `change`, in a private mount namespace."""
        script = f"""
            umask 022; mount --bind passwd /etc/passwd; mount --bind group /etc/group
            mount -t tmpfs -o mode=755 none /srv; cp -r certs grey.yaml /srv; cd /srv
            mkdir -p disk/data/lost+found plugins; chown grey disk/data; chgrp grey certs/*; chmod 640 certs/*
            chmod 755 certs; chmod 644 grey.yaml; {change}; exec "$0" --check --config grey.yaml"""
        output = subprocess.check_output(["unshare", "-m", "sh", "-ec", script, os.path.abspath(Settings.greyd())],
                                         cwd=self.top, text=True, timeout=PATIENCE_S)
        return [line.split("which cannot ")[1] for line in output.splitlines()
                if "user grey" in line and "/srv" in line]

    def test_each_obstacle_is_named_once(self):
        (self.top / "passwd").write_text(f"root:x:0:0::/:/bin/sh\ngrey:x:{UID}:{UID}::/:/bin/false\n")
        (self.top / "group").write_text(f"root:x:0:\ngrey:x:{UID}:\nkeys:x:{EXTRA_GID}:grey\n")
        (self.top / "certs").mkdir()
        Authority(str(self.top / "ca")).issue("node-1").install(str(self.top / "certs"))
        (self.top / "grey.yaml").write_text(
            "node: {id: node-1, data_dir: /srv/disk/data}\nplugins: {path: [/srv/plugins]}\n"
            "security: {tls: {enabled: true, cert_file: /srv/certs/server.crt, key_file: /srv/certs/server.key}}\n")
        for change in ("true", "chgrp keys certs/*", "rm -r disk/data; chown grey disk"):
            self.assertEqual(self.warnings(change), [], change)
        for change, expected in (
                ("chown root disk/data", "write to /srv/disk/data: run chown"),
                ("chmod 500 disk/data", "write to /srv/disk/data: run chmod"),
                ("touch disk/data/LOCK", "write to /srv/disk/data/LOCK: run chown"),
                ("mount -t tmpfs -o ro none disk/data", "write to /srv/disk/data: Read-only"),
                ("rm -r disk", "create /srv/disk/data:"),
                ("chmod 700 disk", "enter /srv/disk:"),
                ("mkdir -m 700 closed; mv disk closed; ln -s closed/disk", "enter /srv/closed:"),
                ("chmod 700 certs", "enter /srv/certs:"),
                ("chgrp root certs/server.key", "read /srv/certs/server.key:"),
                ("chmod 600 certs/server.crt", "read /srv/certs/server.crt:"),
                ("chmod 600 grey.yaml", "read /srv/grey.yaml:"),
                ("chmod 700 plugins", "read /srv/plugins:")):
            with self.subTest(change):
                self.assertEqual([text[:len(expected)] for text in self.warnings(change)], [expected])


if __name__ == "__main__":
    main()
