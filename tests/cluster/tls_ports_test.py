#!/usr/bin/env python3
"""Who gets in at which port of a node with TLS, for every combination of the switches; and what strangers
may do there. The nodes are clusters of their own."""
import os
import select
import shutil
import socket
import ssl
import subprocess
import sys
import time

from certificates import Authority, ClientTls, Pair, openssl
from harness import (Client, ClusterTest, Endpoint, Ports, Settings, Unanswered, main, make_directory,
                     start_process, tail, wait_until)

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../faults"))
from strangers import frame  # noqa: E402 the nodes' frames, as a stranger makes them

CONFIG = """
node: {{id: node-1, data_dir: {directory}/data}}
network:
  api_addr: 127.0.0.1:{api}
  raft_addr: 127.0.0.1:{raft}
  gossip_addr: 127.0.0.1:{gossip}
  metrics_addr: 127.0.0.1:{metrics}
  advertise_host: 127.0.0.1
security:
  tls: {{enabled: true, cert_file: {directory}/server.crt, key_file: {directory}/server.key,
        ca_file: {ca_file}, {tls}}}
  mtls: {{{mtls}}}
plugins: {{api: [http, resp], options: {{resp: {{address: "127.0.0.1:{resp}"}}}}}}
"""
ASK, VOUCH = 6, 7  # docs/formats/peer-frames.md


class LoneNode(Endpoint):
    def __init__(self, authority, directory, tls="client_auth: none", mtls="enabled: false"):
        ports = dict(zip(("api", "raft", "gossip", "metrics", "resp"), (Ports.take() for _ in range(5))))
        super().__init__("node-1", "127.0.0.1", ports["api"])
        self.ports = ports
        self.log_file = os.path.join(directory, "log")
        authority.issue("node-1").install(directory)
        config = os.path.join(directory, "grey.yaml")
        with open(config, "w", encoding="utf-8") as file:
            file.write(CONFIG.format(directory=directory, ca_file=authority.file, tls=tls, mtls=mtls,
                                     **ports))
        with open(self.log_file, "wb") as log:
            self.process = start_process([Settings.greyd(), "--config", config], log)
        wait_until(lambda: "serving" in self.log(), 60, lambda: tail(self.log_file))

    def log(self):
        with open(self.log_file, encoding="utf-8") as file:
            return file.read()

    def serves(self, port, tls):
        """Whether an HTTP request there is answered."""
        with Client(self.ports[port], tls=tls) as client:
            try:
                target = "/metrics" if port == "metrics" else "/v1/kv/a"
                return client.request("GET", target).status in (200, 404)
            except Unanswered:
                return False

    def answers_nodes(self, tls):
        """Whether the nodes' port answers a frame."""
        connection = socket.create_connection(("127.0.0.1", self.ports["raft"]), 10)
        try:
            if tls:
                connection = tls.context.wrap_socket(connection, server_hostname=tls.name)
            connection.sendall(frame(ASK, bytes(4)))
            answer = connection.recv(100)
            return len(answer) > 8 and answer[8] == VOUCH
        except OSError:
            return False
        finally:
            connection.close()


class TlsPortsTest(ClusterTest):
    @classmethod
    def setUpClass(cls):
        cls.directory = make_directory("tls-ports-")
        cls.addClassCleanup(shutil.rmtree, cls.directory, ignore_errors=True)
        cls.authority = Authority(os.path.join(cls.directory, "ours"))
        cls.foreign = Authority(os.path.join(cls.directory, "foreign"))  # of the same name
        cls.pairs = {"good": cls.authority.issue("client", "client"),
                     "foreign": cls.foreign.issue("client", "client"),
                     "no": None}

    def tls(self, certificate, protocol="http/1.1"):
        pair = self.pairs[certificate] if isinstance(certificate, str) else certificate
        return ClientTls(self.authority.file, "node-1.grey.internal", pair, [protocol])

    def start_node(self, **switches):
        directory = make_directory("tls-node-")
        self.addCleanup(lambda: self._has_failed() or shutil.rmtree(directory, ignore_errors=True))
        node = LoneNode(self.authority, directory, **switches)
        self.keep_running(node.process, node.log_file)
        return node

    def test_every_combination_of_the_switches(self):
        clients = {"none": {"good", "foreign", "no"}, "request": {"good", "no"}, "require": {"good"}}
        nodes = {"enabled: false": {"good", "foreign", "no"},
                 "enabled: true, verify_client: false": {"good", "foreign", "no"},
                 "enabled: true": {"good"}}
        for auth, welcome_clients in clients.items():
            for mtls, welcome_nodes in nodes.items():
                node = self.start_node(tls=f"client_auth: {auth}", mtls=mtls)
                for certificate in self.pairs:
                    with self.subTest(client_auth=auth, mtls=mtls, certificate=certificate):
                        self.assertEqual(node.serves("api", self.tls(certificate)),
                                         certificate in welcome_clients, "api")
                        self.assertEqual(node.answers_nodes(self.tls(certificate, "grey-peer/1")),
                                         certificate in welcome_nodes, "nodes")
                        self.assertTrue(node.serves("metrics", self.tls(certificate)), "metrics")
                with self.subTest(client_auth=auth, mtls=mtls, certificate="no TLS"):
                    self.assertFalse(node.serves("api", None))
                    self.assertFalse(node.answers_nodes(None))
                    self.assertTrue(node.serves("metrics", None))
                with self.subTest("a client's connection is no node's, whatever it shows"):
                    self.assertFalse(node.answers_nodes(self.tls("good")))

    def test_redis_clients_show_what_others_show(self):
        node = self.start_node(tls="client_auth: require")

        def ping(*arguments):
            return subprocess.run(["redis-cli", "-p", str(node.ports["resp"]), *arguments, "ping"], capture_output=True,
                                  text=True, timeout=20, check=False).stdout.strip()

        good, foreign = self.pairs["good"], self.pairs["foreign"]
        tls = ("--tls", "--cacert", self.authority.file, "--sni", "node-1.grey.internal")
        self.assertEqual(ping(*tls, "--cert", good.certificate, "--key", good.key), "PONG")
        self.assertNotEqual(ping(*tls, "--cert", foreign.certificate, "--key", foreign.key), "PONG")
        self.assertNotEqual(ping(*tls), "PONG")
        self.assertNotEqual(ping(), "PONG")

    def test_metrics_can_require_tls(self):
        node = self.start_node(tls="client_auth: require, metrics: require")
        self.assertFalse(node.serves("metrics", None))
        self.assertTrue(node.serves("metrics", self.tls("no")))

    def test_each_bad_certificate_is_refused_with_its_reason(self):
        node = self.start_node(tls="client_auth: require")
        directory = self.authority.directory
        expired = self.authority.issue("expired", days=0)
        openssl(directory, "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", "self.key",
                "-out", "self.crt", "-subj", "/CN=self")
        with open(os.path.join(directory, "use.cnf"), "w", encoding="utf-8") as file:
            file.write("extendedKeyUsage=serverAuth\n")
        self.authority.issue("server-only")
        openssl(directory, "x509", "-req", "-in", "server-only.csr", "-CA", "ca.crt", "-CAkey",
                "ca.key", "-out", "server-only.crt", "-extfile", "use.cnf")
        pair = lambda name: Pair(*(os.path.join(directory, f"{name}.{kind}") for kind in ("crt", "key")))
        time.sleep(1.1)  # until the one of no days is over
        for certificate, reason in ((expired, "has expired"),
                                    (pair("self"), "not signed by a CA"),
                                    (self.pairs["foreign"], "not signed by a CA"),
                                    (pair("server-only"), "not valid for this purpose"),
                                    (None, "did not present the required certificate")):
            with self.subTest(reason):
                self.assertFalse(node.serves("api", ClientTls(
                    self.authority.file, "node-1.grey.internal", certificate)))
                wait_until(lambda: reason in node.log(), 60, lambda: tail(node.log_file))
        self.assertTrue(node.serves("api", self.tls("good")))

    def test_a_thousand_that_never_finish_keep_nobody_out(self):
        node = self.start_node()
        first_words = ssl.MemoryBIO()
        try:
            self.tls("no").context.wrap_bio(ssl.MemoryBIO(), first_words,
                                            server_hostname="x").do_handshake()
        except ssl.SSLWantReadError:
            pass
        first_words = first_words.read()
        waiting = []
        for number in range(1000):
            waiting.append(socket.create_connection(("127.0.0.1", node.api_port), 10))
            waiting[-1].sendall(first_words[:number % len(first_words)])
            if number % 100 == 0:
                self.assertTrue(node.serves("api", self.tls("no")))
        self.assertTrue(node.serves("api", self.tls("no")))

        def all_ended():
            for connection in list(waiting):
                if select.select([connection], [], [], 0)[0]:
                    try:
                        over = connection.recv(1 << 16) == b""
                    except OSError:
                        over = True
                    if over:
                        connection.close()
                        waiting.remove(connection)
            return not waiting

        wait_until(all_ended, 40, lambda: f"{len(waiting)} are still connected")
        self.assertTrue(node.serves("api", self.tls("no")))


if __name__ == "__main__":
    main()
