#!/usr/bin/env python3
"""Watches over TLS, and through HAProxy and nginx with minimal configurations that know nothing about streams."""
import os
import pathlib
import shutil

from access_fixture import PATIENCE_S, AccessTest
from certificates import Authority
from harness import Client, Ports, Unanswered, main, make_directory, start_process, tail, wait_until
from tls_test import TlsCluster
from watch_http_client import WatchClient, wait_for_watches

# The defaults section is Debian's.
HAPROXY = """
defaults
    timeout connect 5000
    timeout client 50000
    timeout server 50000

frontend grey_api
    bind 127.0.0.1:{port}
    mode tcp
    default_backend grey_nodes

backend grey_nodes
    mode tcp
    balance roundrobin
    option tcp-check
    server node1 {nodes[0]} check
    server node2 {nodes[1]} check
    server node3 {nodes[2]} check
"""
# With this, nginx buffers responses and speaks HTTP/1.0 to the nodes.
NGINX = """
upstream grey_cluster {{
    least_conn;
    server {nodes[0]} weight=1;
    server {nodes[1]} weight=1;
    server {nodes[2]} weight=1;
}}

server {{
    listen 127.0.0.1:{port};
    location / {{
        proxy_pass http://grey_cluster;
        proxy_connect_timeout 5s;
    }}
}}
"""


class StreamTest(AccessTest):
    def check_streams(self, port, put, tls=None):
        """Each line must arrive before the next write is sent, so nothing on the way may buffer it."""
        token = None
        for headers in ({}, {"Accept": "text/event-stream"}, {}):
            watch = WatchClient(port, "key=a" + (f"&since={token}" if token else ""), headers, tls)
            self.addCleanup(watch.close)
            self.assertEqual(watch.status, 200)
            self.assertIn("token", watch.line())
            for value in ("small", "large" * 400_000, "last"):
                put("a", value)
                self.assertTrue([event["value"] for event in watch.events(1)] == [value])
            token = watch.token
            watch.close()


class Proxies(StreamTest):
    @classmethod
    def setUpClass(cls):
        cls.start_shared_cluster().put("a", "first")

    def check_proxy(self, name, arguments, template):
        """`arguments` are followed by the path of the configuration."""
        program = shutil.which(name, path=os.environ["PATH"] + ":/usr/sbin")
        if not program:
            self.skipTest(f"{name} is not installed")
        port = Ports.take()
        config, log_file = (pathlib.Path(self.cluster.directory, f"{name}.{kind}") for kind in ("conf", "log"))
        nodes = [f"{node.host}:{node.api_port}" for node in self.cluster.nodes]
        config.write_text(template.format(port=port, nodes=nodes, directory=self.cluster.directory), encoding="utf-8")
        with open(log_file, "wb") as log:
            process = start_process([program, *arguments, str(config)], log)
        self.addCleanup(process.wait)
        self.addCleanup(process.terminate)

        def serves():
            with Client(port) as client:
                try:
                    return client.request("HEAD", "/v1/watch?key=a").status == 200
                except Unanswered:
                    return False

        wait_until(serves, PATIENCE_S, lambda: tail(log_file))
        self.check_streams(port, self.cluster.put)
        for node in self.cluster.nodes:
            wait_for_watches(node, 0)

    def test_haproxy(self):
        self.check_proxy("haproxy", ["-db", "-f"], HAPROXY)

    def test_nginx(self):
        paths = "".join(f"{kind}_temp_path {{directory}}/{kind};\n"
                        for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        self.check_proxy("nginx", ["-p", self.cluster.directory, "-c"],
                         "daemon off;\npid {directory}/nginx.pid;\nerror_log stderr;\nevents {{}}\n"
                         "http {{\naccess_log off;\n" + paths + NGINX + "}}\n")


class Tls(StreamTest):
    def test_streams(self):
        directory = make_directory("watch-tls-")
        self.addCleanup(shutil.rmtree, directory, ignore_errors=True)
        cluster = TlsCluster(Authority(os.path.join(directory, "authority")))
        self.addCleanup(lambda: cluster.close(keep=self._has_failed()))
        cluster.start().wait_healthy(PATIENCE_S)
        node = cluster.nodes[0]
        with node.client(PATIENCE_S) as client:
            wait_until(lambda: client.request("HEAD", "/v1/watch?key=a").status == 200, PATIENCE_S, "a watch opens")
            self.check_streams(node.api_port, lambda key, value: self.assertEqual(
                client.put(key, value, "?timeout=30s").status, 200), node.tls)


if __name__ == "__main__":
    main()
