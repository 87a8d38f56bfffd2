#!/usr/bin/env python3
"""Health checks, keep-alives and administration while watches hold all of max_connections."""
import os
import shutil
import socket
import time

from access_fixture import PATIENCE_S, AccessTest
from certificates import Authority, ClientTls
from harness import main, make_directory, wait_until
from watch_http_client import WatchClient, wait_for_watches

MAX_CONNECTIONS = 4
LOOPS = 2
RESERVE_PER_LOOP = 128


class Plain(AccessTest):
    def configure(self, node, sections):
        node.cluster.more = f"runtime: {{loops: {LOOPS}}}\n"

    def setUp(self):
        self.node, = self.start_cluster(1, 2, {"http": {"max_connections": MAX_CONNECTIONS}}, self.configure).nodes
        self.lease = self.node.served(None, "POST", "/v1/leases?ttl=10m").json()["lease"]
        for _ in range(MAX_CONNECTIONS):
            wait_until(lambda: self.watch() == 200, PATIENCE_S, lambda: "no watch opens")

    def watch(self):
        watch = WatchClient(self.node.api_port, "key=a", tls=self.node.tls)
        self.addCleanup(watch.close)
        if watch.status != 200:
            watch.close()
        return watch.status

    def connect(self, sent=b""):
        connection = socket.create_connection((self.node.host, self.node.api_port), PATIENCE_S)
        if self.node.tls:
            connection = self.node.tls.context.wrap_socket(connection, server_hostname=self.node.tls.name)
        self.addCleanup(connection.close)
        if sent:
            connection.sendall(sent)
        return connection

    def assert_refused(self, connection):
        with connection.makefile("rb") as file:
            response = file.read()
        self.assertRegex(response, rb"(?s)^HTTP/1.1 429 .*Retry-After: 1\r\n.*too many connections")

    def test_only_data_requests_are_refused(self):
        for method, target in (("GET", "/healthz"), ("HEAD", "/healthz"), ("GET", "/readyz"),
                               ("POST", f"/v1/leases/{self.lease}"), ("GET", "/v1/cluster/status"),
                               ("GET", "/v1/access/whoami")):
            response = self.node.call(None, method, target)
            self.assertEqual(response.status, 200, target)
        role = self.node.call(None, "POST", "/v1/access/roles", {"name": "shop", "read": ["shop/"]})
        self.assertEqual(role.status, 200)
        if not self.node.tls:
            self.node.greyctl(None, "cluster", "status")
        for line in (b"GET /v1/kv/a", b"GET /v1/watch?key=a", b"GET /v1/snapshot", b"POST /v1/leases?ttl=1s"):
            self.assert_refused(self.connect(line + b" HTTP/1.1\r\n\r\n"))
        self.assert_refused(self.connect(b"PUT /v1/kv/a HTTP/1.1\r\nContent-Length: 1000000\r\n\r\n"))

    def test_silent_and_slow_connections_do_not_keep_the_reserve(self):
        crowd = [self.connect(b"GET /hea" * (number % 3 == 0)) for number in range(LOOPS * RESERVE_PER_LOOP + 20)]
        time.sleep(0.2)  # a regular connection could now be evicted
        self.assertEqual(self.node.call(None, "GET", "/healthz").status, 200)
        self.assertEqual(self.watch(), 429)
        began = time.monotonic()
        for connection in crowd:
            self.assert_refused(connection)
        self.assertLess(time.monotonic() - began, 15)
        if not self.node.tls:
            wait_for_watches(self.node, MAX_CONNECTIONS)


class Tls(Plain):
    def configure(self, node, sections):
        super().configure(node, sections)
        directory = make_directory("limit-ca-")
        self.addCleanup(shutil.rmtree, directory)
        ca = Authority(os.path.join(directory, "ca"))
        own = ca.issue("node-1")
        node.tls = ClientTls(ca.file, "node-1.grey.internal", own)
        sections["security"] = {"tls": {"enabled": True, "cert_file": own.certificate, "key_file": own.key,
                                        "ca_file": ca.file, "client_auth": "none"}}


if __name__ == "__main__":
    main()
