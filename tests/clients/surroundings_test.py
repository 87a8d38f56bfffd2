"""More scenarios for every client: balancers, names, renewed certificates, and stale mirrors."""
import json
import os
import shutil
import signal
import subprocess
import threading
import time
from collections import Counter

from fault_proxy import FORWARD, FaultProxy, refuse, respond
from fixture import ClientTest, Run, drivers, installed, scenario
from remote import PATIENCE_S, Driver, Op, Raised
from scenarios_test import STARTING, eventually, open_connections

from certificates import ClientTls
from harness import Settings, on_each

CUT_OFF = refuse(503, "no_quorum", keep_alive=True)


class Networks(ClientTest):
    @scenario
    def test_a_balancer(self, run):
        """It keeps the open connections on a node that is cut off, and sends new ones elsewhere."""
        client = run.connect()
        open_connections(run, client, 8)
        pinned = {seen.connection for seen in run.proxy.seen}
        run.proxy.rule = lambda seen: CUT_OFF if seen.connection in pinned else FORWARD
        self.assertEqual(client.incr(run.name, repeat=3), [1, 2, 3])
        self.assertEqual(sum(seen.connection in pinned for seen in run.proxy.requests("POST")), 1)

    @scenario
    def test_a_name_with_several_addresses(self, run):
        def behind(host):
            proxy = FaultProxy(self.cluster.nodes[0].api_port, host, run.proxy.port)
            run.callback(proxy.close)
            return proxy

        hanging, cut_off, healthy, added = run.proxy, *map(behind, ("127.0.0.3", "127.0.0.4", "127.0.0.5"))
        hanging.is_silent = True
        cut_off.script("", then=CUT_OFF)
        run.driver.root.set_addresses("nodes.test", [f"127.0.0.{number}" for number in (1, 2, 3, 4)])
        client = run.connect(f"nodes.test:{run.proxy.port}")
        self.assertEqual(client.incr(run.name, repeat=3), [1, 2, 3])
        rounds = len(healthy.seen) - 2  # on a busy machine, the healthy node can time out too
        for failed in (hanging, cut_off):
            self.assertIn(len(failed.seen), range(1, rounds + 1))
        self.assertIn(f"Host: nodes.test:{run.proxy.port}", healthy.seen[0].head)
        watch = client.watch(key=run.name)
        # The name server fails. Then the name moves to another address.
        for addresses, fault, count in (([], healthy.cut, 4), (["127.0.0.5"], healthy.close, 5)):
            run.driver.root.set_addresses("nodes.test", addresses)
            hanging.close()
            fault()
            self.assertEqual((client.incr(run.name), watch.next().value), (count, b"%d" % count))
        self.assertTrue(added.seen)

    @scenario
    def test_a_response_arrives_during_a_pause(self, run):
        paused = Driver(run.driver.name, installed())
        run.callback(paused.close)
        client = paused.root.connect(run.proxy.endpoint)
        client.put(run.name, "job")

        def pause(_):
            run.proxy.script("")
            os.kill(paused.process.pid, signal.SIGSTOP)
            threading.Timer(2.5, os.kill, (paused.process.pid, signal.SIGCONT)).start()
            return FORWARD

        run.proxy.rule = pause
        self.assertEqual(client.txn([], [Op.get(run.name), Op.delete(run.name)]).result(0).value, b"job")

    @scenario
    def test_a_timeout_per_call(self, run):
        client, key = run.connect(timeout=10 * PATIENCE_S), run.name
        run.proxy.script("", then=refuse(429, "busy", f"Retry-After: {2 * PATIENCE_S}"))
        for member, *arguments in (("get", key), ("put", key, ""), ("delete", key), ("scan", key), ("incr", key, 1),
                                   ("txn", [], [Op.get(key)], []), ("batch", [Op.get(key)]), ("delete_prefix", key),
                                   ("append_by_update", key, b""), ("leader", key), ("lease",), ("mirror", key)):
            with self.raises("Unavailable"):
                getattr(client, member)(*arguments, timeout=5)
        with self.raises("Unavailable"):
            client.watch(key=key, timeout=5)

    @scenario
    def test_a_calls_timeout_includes_its_wait_for_other_calls(self, run):
        """Of the calls that keep getting 429, only 64 retry at a time."""
        def attempts():
            return Counter(seen.head.partition("?")[0] for seen in run.proxy.seen)

        client = run.connect(timeout=10 * PATIENCE_S)
        run.proxy.script("GET /v1/kv/", then=refuse(429, "busy", "Retry-After: 1"))
        others = [client.start("get", f"{run.name}/{number}") for number in range(64)]
        eventually(lambda: sum(count > 2 for count in attempts().values()) == 64)
        run.proxy.script(f"GET /v1/kv/{run.name}", then=refuse(429, "busy", "Retry-After: 1"))
        self.assertIsNone(client.get("other"))
        with self.raises("Unavailable"):
            client.get(run.name, timeout=3.5)
        if run.driver.name != "sync":  # it has no limit
            self.assertLessEqual(attempts()[f"GET /v1/kv/{run.name}"], 2)
        run.proxy.script("")
        self.assertEqual([other.result(PATIENCE_S) for other in others], [None] * 64)

    @scenario
    def test_a_redirect_names_its_target(self, run):
        run.proxy.script("", respond(308, "", "Location: https://elsewhere.test/"))
        with self.assertRaisesRegex(Raised, "redirect to https://elsewhere.test/"):
            run.connect().get(run.name)


class Mirrors(ClientTest):
    @scenario
    def test_a_callback(self, run):
        client, key, log = run.connect(), f"{run.name}/a", f"{run.name}-log"
        client.batch([Op.put(key, "1"), Op.put(log, "")])
        client.log_changes(key, log)
        client.put(key, "2")
        client.delete(key)
        eventually(lambda: client.get(log).value.endswith(b"delete"))
        self.assertEqual(client.get(log).value, b"put2delete")

    @scenario
    def test_an_outage_shows(self, run):
        writer = run.connect(run.direct)
        writer.put(run.name, "old")
        mirror, strict = run.connect(timeout=5).mirror(run.name), run.connect().mirror(run.name, max_age=5)
        eventually(lambda: not mirror.stale())
        run.proxy.script("", then=STARTING)
        run.proxy.cut()
        writer.put(run.name, "new")
        written_at = time.monotonic()
        eventually(lambda: mirror.error_code() == "starting" and strict.age() > 5)
        self.assertLess(time.monotonic() - written_at, mirror.age())
        self.assertEqual((mirror.stale(), mirror.get(run.name)), (True, b"old"))
        with self.raises("Unavailable", "stale"):
            strict.get(run.name)
        run.proxy.script("")
        eventually(lambda: not mirror.stale() and max(mirror.age(), strict.age()) < 3)
        self.assertEqual([mirror.get(run.name), strict.get(run.name)], [b"new"] * 2)
        mirror.close()
        self.assertTrue(mirror.stale())

    @scenario
    def test_a_lagging_node_shows(self, run):
        def lag(connection):
            connection.sendall(b'HTTP/1.1 200 OK\r\n\r\n{"token":"t","behind_ms":0,"synced":true}\n')
            while True:
                for line in ({"behind_ms": 60_000}, {"behind_ms": None},
                             {"events": [{"type": "put", "key": "a", "value": "", "revision": "1"}]}):
                    connection.sendall(json.dumps({"token": "t", **line}).encode() + b"\n")
                    time.sleep(0.3)

        run.proxy.script("", lag, then=STARTING)
        mirror = run.connect().mirror("a")
        eventually(mirror.stale)
        self.assertGreater(mirror.age(), 6)

    @scenario
    def test_a_slow_callback_during_a_new_listing_shows(self, run):
        """The rest of the listing waits in a buffer, so it is older than it seems."""
        def stream(*lines):
            text = "HTTP/1.1 200 OK\r\n\r\n" + "".join(json.dumps(line) + "\n" for line in lines)
            return lambda connection: connection.sendall(text.encode())

        def rule(seen):
            if seen.head.startswith("GET"):
                return next(streams, STARTING)
            callbacks.append(seen)
            return refuse(429, "busy", "Retry-After: 6") if len(callbacks) == 1 else FORWARD

        synced, callbacks = {"token": "t", "behind_ms": 0, "synced": True}, []
        a, b, c = ({"events": [{"type": "put", "key": key, "value": "1", "revision": "1"}]} for key in "abc")
        streams = iter([stream(synced, {"error": {"code": "compacted", "message": ""}}),
                        stream(a | {"initial": True}, b | {"initial": True}, synced, c)])
        run.proxy.rule = rule
        mirror = run.connect().log_changes("", run.name)
        eventually(lambda: mirror.get("c"))
        self.assertGreater(mirror.age(), 3)


class Renewal(ClientTest):
    @classmethod
    def setUpClass(cls):
        cls.root = installed().application / "renewal"
        cls.root.mkdir()
        for name in ("old", "new"):
            subprocess.run([Settings.greyctl(), "certs", "create", "node-1,renewed.test", "--client", "shop",
                            "--output", cls.root / name], check=True, capture_output=True)
        for name in ("node", "client"):
            shutil.copytree(cls.root / "old", cls.root / name)

        def configure(node, sections):
            node.tls = ClientTls(cls.root / "old/ca.crt", "node-1")
            sections["security"] = {"tls": {"enabled": True, "client_auth": "request", **cls.files("node", "node-1")}}

        cls.start_node(configure)

    @classmethod
    def files(cls, directory, name):
        names = {"ca_file": "ca.crt", "cert_file": f"{name}.crt", "key_file": f"{name}.key"}
        return {option: str(cls.root / directory / file) for option, file in names.items()}

    def test_a_certificate_renewal(self):
        """All clients go through each step together, because they share the node."""
        runs = [self.enterContext(Run(driver, "renewal", self.cluster)) for driver in drivers()]
        for run in runs:
            run.driver.root.set_addresses("renewed.test", ["127.0.0.1"])
            run.client = run.connect(f"renewed.test:{run.proxy.port}", **self.files("client", "shop"))
            run.mirror = run.client.mirror(run.name)

        def reconnects(run):
            run.proxy.cut()
            value = b"%d" % run.client.incr(run.name)
            eventually(lambda: run.mirror.get(run.name) == value)

        (self.root / "client/ca.crt").write_text("")
        on_each(runs, reconnects)
        shutil.copy(self.root / "old/ca.crt", self.root / "client")
        shutil.copy(self.root / "new/shop.key", self.root / "client")  # it does not match yet
        on_each(runs, reconnects)

        shutil.copytree(self.root / "new", self.root / "node", dirs_exist_ok=True)
        self.cluster.nodes[0].stop()
        self.cluster.nodes[0].start()
        eventually(lambda: all(run.mirror.error_code() == "tls" for run in runs))
        shutil.copytree(self.root / "new", self.root / "client", dirs_exist_ok=True)
        on_each(runs, reconnects)
        eventually(lambda: not any(run.mirror.stale() for run in runs))
