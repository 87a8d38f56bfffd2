#!/usr/bin/env python3
"""Every HTTP route, and a sample of Redis commands, in every state of a node: none may crash it.

The routes are read from the source of the HTTP plugin, so new ones are covered automatically."""
import contextlib
import json
import pathlib
import re
import shutil
import socket
import threading

from harness import SOURCE_DIR, ClusterTest, Ports, Unanswered, main, on_each, wait_until
from member_safety_test import FEW_SHARDS, LIMIT_S, address_of, new_node, wait_for_status
from members_test import greyctl

METHODS = ("GET", "HEAD", "PUT", "POST", "PATCH", "DELETE")
BODIES = {
    "/v1/batch": {"ops": [{"put": {"key": "a", "value": "1"}}, {"get": {"key": "b"}}]},
    "/v1/txn": {"then": [{"put": {"key": "a", "value": "1"}}]},
    "/v1/cluster/transfer": {"shard": "all", "from": "node-4"},
    "/v1/cluster/split": {"shard": "all", "dry_run": True},
    "/v1/cluster/members": {"address": "127.0.0.1:1", "replaces": "node-2", "plan": True},
}
VARIANTS = ("/v1/kv/a?consistency=stale", "/v1/kv/a?ttl=1s", "/v1/kv?consistency=stale", "/readyz?scope=node",
            "/v1/snapshot?consistency=stale", "/v1/cluster/members/node-2?force=true&plan=true")
REDIS_COMMANDS = b"PING\r\nINFO\r\nGET a\r\nSET a 1 EX 1\r\nINCR n\r\nMGET a b\r\nSCAN 0\r\nDBSIZE\r\nQUIT\r\n"


def routes():
    table = pathlib.Path(SOURCE_DIR, "plugins/api_http/route_table.cc").read_text(encoding="utf-8")
    paths = {re.sub(r"\{\w+\}", "9999", path) for path in re.findall(r'"(/v1/[\w/{}-]+|/healthz|/readyz)"', table)}
    assert paths >= BODIES.keys(), paths
    return sorted(paths) + list(VARIANTS)


def request_with_every_method(node, route):
    """Returns the internal errors. Some routes take no timeout and may wait: the client hangs up on those."""
    errors = []
    hurried = route + ("&" if "?" in route else "?") + "timeout=100ms"
    for method in METHODS:
        body = json.dumps(BODIES.get(route, {})) if method.startswith("P") else None
        with node.client(timeout_s=1) as client, contextlib.suppress(Unanswered):
            response = client.request(method, hurried, body)
            if response.status == 400:
                response = client.request(method, route, body)
            if response.status == 500:
                errors.append(f"{method} {route}: {response}")
    return errors


def send_redis_commands(node):
    with contextlib.suppress(OSError), socket.create_connection((node.host, node.redis_port), 1) as connection:
        connection.sendall(REDIS_COMMANDS)
        while connection.recv(65536):
            pass


class NodeStates(ClusterTest):
    def request_everything(self, node, state, transition=lambda: None):
        """Requests all routes in parallel, at least once and until `transition` has returned."""
        over = threading.Event()
        errors = []

        def repeat(request):
            while True:
                errors.extend(request() or [])
                if over.wait(0.02):
                    return

        def change_state():
            try:
                transition()
            finally:
                over.set()

        requests = [lambda route=route: request_with_every_method(node, route) for route in routes()]
        requests.append(lambda: send_redis_commands(node))
        on_each([lambda each=each: repeat(each) for each in requests] + [change_state], lambda task: task())
        self.assertEqual(errors, [], state)
        if node.process:
            self.assertTrue(node.running(), f"{node.id} crashed while {state}")
            node.document("/healthz")

    def change_members(self, node, *arguments):
        status, output = greyctl(node, "cluster", *arguments, limit_s=LIMIT_S)
        self.assertEqual(status, 0, output)

    def restart(self, node, while_stopped=lambda: None):
        self.request_everything(node, "stopping", lambda: self.assertEqual(node.stop(LIMIT_S), 0))
        while_stopped()
        self.request_everything(node.start(), "starting", lambda: wait_until(node.has_started, LIMIT_S, node.log))

    def test_no_request_crashes_a_node(self):
        cluster = self.make_cluster(3, FEW_SHARDS).start()
        cluster.wait_healthy(LIMIT_S)
        founders = list(cluster.nodes)
        node = new_node(cluster, founders)
        node.redis_port = Ports.take()
        with open(node.config_file, "a", encoding="utf-8") as file:
            file.write("plugins:\n  api: [http, resp]\n"
                       f"  options: {{resp: {{address: '{node.host}:{node.redis_port}'}}}}\n")
        wait_until(node.start().has_started, LIMIT_S, node.log)
        self.request_everything(node, "waiting to be added")
        self.request_everything(node, "joining",
                                lambda: self.change_members(founders[0], "add-member", address_of(node)))
        self.request_everything(node, "active")

        for founder in founders:
            founder.kill()
        self.request_everything(node, "without a quorum")
        self.restart(node, lambda: shutil.rmtree(pathlib.Path(node.data_dir, "rocksdb")))
        self.request_everything(node, "started with an empty engine")
        for founder in founders:
            founder.start()
        self.request_everything(node, "catching up", lambda: cluster.wait_healthy(LIMIT_S))

        self.request_everything(node, "draining", lambda: self.change_members(node, "remove-member", node.id))
        wait_for_status(node, "problems", "was removed")
        self.request_everything(node, "removed")
        self.restart(node)
        self.request_everything(node, "restarted after its removal")
        self.assertEqual(len(cluster.running()), 4)


if __name__ == "__main__":
    main()
