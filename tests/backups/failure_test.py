#!/usr/bin/env python3
"""Continuous backup when a node dies, refuses restore points, or has a wrong clock."""
import http.server
import json
import random
import threading
import time

from backup_fixture import BackupTest, rfc3339
from harness import PATIENCE_S, Unanswered, main, shard_tags, wait_until


class NodeLossTest(BackupTest):
    NODES = 3

    def transfer_until(self, stop, accounts):
        with self.cluster.nodes[2].client(PATIENCE_S) as client:
            while not stop.wait(0.005):
                source, target = random.sample(accounts, 2)
                amount = random.randint(1, 1000)
                body = {"then": [{"add": {"key": source, "by": -amount}}, {"add": {"key": target, "by": amount}}]}
                try:
                    client.request("POST", "/v1/txn", json.dumps(body), {"Content-Type": "application/json"})
                except Unanswered:
                    pass

    def test_every_point_has_the_same_total(self):
        accounts = [f"app/{{{tag}}}" for tag in shard_tags(4)]
        for account in accounts:
            self.assertEqual(self.client.put(account, "100").status, 200)
        endpoints = [f"http://127.0.0.1:{node.api_port}" for node in self.cluster.nodes]
        self.environment["GREY_ENDPOINTS"] = ",".join(endpoints)
        agent = self.start_agent("--continuous", "--interval", "200ms", "--max-pause", "5s")
        agent.wait_for("backup")
        stop = threading.Event()
        writer = threading.Thread(target=self.transfer_until, args=(stop, accounts))
        writer.start()
        try:
            agent.wait_for("point", 5)
            self.node.kill()
            agent.wait_for("point", len(agent.events("point")) + 6)
        finally:
            stop.set()
            writer.join()
        self.environment["GREY_ENDPOINTS"] = ",".join(endpoints[1:])
        self.wait_until_stored()
        self.assertEqual(agent.stop(), 0)
        self.read("verify")
        self.assertEqual([each["chain_ended"] for each in self.backups()], [None], "one chain, one base")
        states = set()
        with self.cluster.nodes[2].client(PATIENCE_S) as client:
            for point in agent.events("point"):
                self.fetch("--at", rfc3339(point["taken_at_ms"]))
                self.greyctl("kv", "import", self.output, "--prefix", "app/")
                balances = tuple(int(client.get(account).body) for account in accounts)
                self.assertEqual(sum(balances), 400, point)
                states.add(balances)
        self.assertGreater(len(states), 5)


class RefusalTest(BackupTest):
    def start_proxy(self, status, headers, body=b"", matches=lambda path: "/chains/" in path and "after=" in path):
        """Forwards to the node, but answers matching requests itself. Returns flags for it."""
        test = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def respond(self):
                sent = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                if matches(self.path):
                    test.requests.append(self.path)
                    reply = status, headers, body
                else:
                    with test.node.client(PATIENCE_S) as client:
                        answer = client.request(self.command, self.path, sent, dict(self.headers))
                    reply = answer.status, {}, answer.body
                self.send_response(reply[0])
                for name, value in {**reply[1], "Content-Length": len(reply[2])}.items():
                    self.send_header(name, str(value))
                self.end_headers()
                self.wfile.write(reply[2])

            do_GET = do_POST = do_PUT = do_DELETE = respond

            def log_message(self, *_):
                pass

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        server.handle_error = lambda *_: None  # An agent that is killed breaks its connections.
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return "--endpoint", f"http://127.0.0.1:{server.server_port}"

    def setUp(self):
        super().setUp()
        self.requests = []
        self.put("first")
        agent = self.start_agent("--continuous", "--max-pause", "5s")
        agent.wait_for("backup")
        self.assertEqual(agent.stop(), 0)

    def assert_one_attempt(self, message, *endpoints):
        self.start_agent("--continuous", "--interval", "1h", *endpoints).wait_for_text(message)
        time.sleep(2.5)  # Longer than the pause after failures that cost the cluster nothing.
        self.assertEqual(len(self.requests), 1)

    def test_a_refused_point_is_repeated_neither_soon_nor_on_another_node(self):
        error = {"code": "no_quorum", "message": "cannot make a restore point", "retryable": True}
        refusal = 503, {}, json.dumps({"error": error}).encode()
        self.assert_one_attempt(error["message"], *self.start_proxy(*refusal), *self.start_proxy(*refusal))

    def test_a_manual_backup_outlasts_a_brief_failure(self):
        proxy = self.start_proxy(502, {}, matches=lambda path: path == "/v1/snapshot" and not self.requests)
        self.assertIn("retrying", self.back_up(*proxy).stderr)

    def test_a_time_in_the_future_is_not_stored(self):
        tomorrow_ms = int(time.time() + 86_400) * 1000
        self.assert_one_attempt("synchronize the clocks", *self.start_proxy(204, {"Grey-Unchanged-At": tomorrow_ms}))
        self.assertLess(self.backups()[0]["until_ms"], tomorrow_ms)

    def test_nothing_is_stored_or_acknowledged_after_an_unmount(self):
        agent = self.start_agent("--continuous", "--interval", "100ms")
        agent.wait_for("leader")
        self.put("before")
        agent.wait_for("point")
        mounted = self.repository.rename(self.directory / "unmounted")
        self.put("meanwhile")
        wait_until(lambda: "still mounted" in agent.output() or self.repository.exists(), PATIENCE_S, agent.output)
        self.assertFalse(self.repository.exists())
        mounted.rename(self.repository)
        self.wait_until_stored()
        self.read("verify")


if __name__ == "__main__":
    main()
