"""The scenarios that every client must pass. Each client has a fault proxy of its own."""
import json
import os
import signal
import subprocess
import threading
import time
from pathlib import Path

from fault_proxy import DROP_RESPONSE, FORWARD, refuse, respond
from fixture import CLIENTS, ClientTest, installed, scenario
from remote import PATIENCE_S, Driver, If, Op

from certificates import ClientTls
from harness import Ports, Settings, wait_until

STARTING = refuse(503, "starting")


def eventually(condition):
    return wait_until(condition, PATIENCE_S, "the scenario's condition", 0.05)


def take(watch, count):
    return [(event.type, event.key, event.value) for event in watch.next(repeat=count)]


def open_connections(run, client, count):
    def hold_back(_):
        if run.proxy.connections >= count:
            together.set()
        together.wait(PATIENCE_S)
        return FORWARD

    together = threading.Event()
    run.proxy.rule = hold_back
    for read in [client.start("get", run.name) for _ in range(count)]:
        read.result(PATIENCE_S)


class Keys(ClientTest):
    @scenario
    def test_any_bytes(self, run):
        client, prefix = run.connect(), f"{run.name}/".encode()
        suffixes = sorted([b"a b", b"a+b", b"a%20b", b"../{x}?#&=", b"\xff\x00", b"\xfe\x00", "\ufeffé😀".encode()])
        for suffix in suffixes:
            revision = client.put(prefix + suffix, suffix)
            item = client.get(prefix + suffix)
            self.assertEqual((item.value, item.revision), (suffix, revision))
            self.assertEqual(client.txn([], [Op.get(prefix + suffix)]).result(0).value, suffix)
        items = client.scan(prefix)
        self.assertEqual([item.value for item in items], suffixes)
        self.assertEqual([client.get(item.key).value for item in items], suffixes)
        for start in (b"a ", b"a+"):
            self.assertEqual([item.value for item in client.scan(prefix + start)], [start + b"b"])
        client.put(prefix, "")
        self.assertEqual(client.get(prefix).value, b"")
        self.assertEqual([client.delete(prefix), client.delete(prefix), client.get(prefix)], [True, False, None])

    @scenario
    def test_bad_input(self, run):
        client = run.connect()
        for call in (lambda: client.get(""), lambda: client.lock("a}b"), lambda: client.watch(initial=True),
                     lambda: run.connect("ftp://127.0.0.1:1"), lambda: run.connect(" , "),
                     lambda: run.connect(token="two\nlines"),
                     lambda: run.connect(f"http://{run.proxy.endpoint}", ca_file=os.devnull)):
            with self.raises("ValueError"):
                call()
        wrong_types = (5, {}), ("", {"expires": 10}), ("", {"lease": 5}), ("", {"lease": ""})
        for value, options in () if run.driver.name == "go" else wrong_types:  # Go has a compiler and unit tests
            with self.raises("TypeError"):
                client.put(run.name, value, **options)
        self.assertEqual(run.proxy.seen, [])
        with self.raises("Error", "too_large"):
            run.connect(run.direct).put(run.name, "x" * (9 << 20))
        client.close()
        with self.raises("Error", "closed"):
            client.get(run.name)

    @scenario
    def test_revisions(self, run):
        client, key = run.connect(), run.name
        self.assertTrue(client.txn([If.revision(key, 0)], []).succeeded())
        first = client.put(key, "1", if_revision=0)
        self.assertFalse(client.txn([If.revision(key, 0)], []).succeeded())
        second = client.put(key, "2", if_revision=first)
        for stale in (0, first):
            with self.raises("ConditionFailed"):
                client.put(key, "3", if_revision=stale)
            with self.raises("ConditionFailed"):
                client.delete(key, if_revision=stale)
        self.assertTrue(client.delete(key, if_revision=second))

    @scenario
    def test_stale_reads(self, run):
        client = run.connect()
        client.put(run.name, "1")
        run.proxy.script("(?!.*consistency=stale)", then=refuse(503, "no_quorum"))
        for item in (eventually(lambda: client.get(run.name, stale=True)), client.scan(run.name, stale=True)[0]):
            self.assertEqual(item.value, b"1")
            self.assertLess(item.age, 3600)
        run.proxy.script("", respond(200, 1, 'ETag: "1"', "Grey-Age-Ms: 1500"))
        self.assertEqual(client.get(run.name, stale=True).age, 1.5)

    @scenario
    def test_paging(self, run):
        client, keys = run.connect(), [f"{{{run.name}}}/{number:04}" for number in range(1100)]
        for part in (keys[:600], keys[600:]):
            client.txn([], [Op.put(key, "") for key in part])
        prefix = keys[0][:-4]
        self.assertEqual([item.key for item in client.scan(prefix)], keys)
        self.assertEqual(len(run.proxy.requests("GET")), 2)
        found = client.scan(prefix, start=keys[5], end=keys[1090], reverse=True)
        self.assertEqual([item.key for item in found], keys[5:1090][::-1])

    @scenario
    def test_transactions(self, run):
        client, ann, bob = run.connect(), f"{run.name}/ann", f"{run.name}/bob"
        transfer = [If.at_least(ann, 30)], [Op.add(ann, -30), Op.add(bob, 30)], [Op.get(ann)]
        client.txn([], [Op.put(ann, "40"), Op.put(bob, "5\n")])
        with self.raises("TxnAborted"):
            client.txn(*transfer)
        client.delete(bob)
        self.assertEqual(client.txn(*transfer).result(0).value, b"10")
        refused = client.txn(*transfer)
        self.assertEqual((refused.succeeded(), refused.result(0).value), (False, b"10"))
        done = client.txn([If.exists(ann), If.value(bob, "30"), If.at_most(ann, 10), If.missing(run.name)],
                          [Op.append(bob, "!"), Op.touch(bob, None), Op.get(bob), Op.delete(ann), Op.get(ann)])
        self.assertEqual((done.result(2).value, done.result(4)), (b"30!", None))

    @scenario
    def test_update(self, run):
        client = run.connect()
        client.put(run.name, "", ttl=3600)
        for update in [client.start("append_by_update", run.name, b"%d" % number, repeat=3) for number in range(8)]:
            update.result(PATIENCE_S)
        self.assertEqual(bytes(sorted(client.get(run.name).value)), b"000111222333444555666777")
        self.assertIn("Grey-Ttl-Ms", self.cluster.nodes[0].served(None, "GET", f"/v1/kv/{run.name}").headers)


class Retries(ClientTest):
    @scenario
    def test_failover(self, run):
        run.proxy.is_silent = True
        client = run.connect(f"127.0.0.1:{Ports.take()}, http://{run.proxy.endpoint}/,{run.direct}")
        self.assertEqual(client.incr(run.name, repeat=3), [1, 2, 3])
        self.assertEqual(len(run.proxy.seen), 1)

    @scenario
    def test_dead_idle_connections(self, run):
        client = run.connect(timeout=20)
        open_connections(run, client, 8)
        run.proxy.freeze()
        self.assertEqual(client.incr(run.name), 1)

    @scenario
    def test_lost_responses(self, run):
        client, key = run.connect(), run.name
        run.proxy.script("PUT|POST|DELETE", *[DROP_RESPONSE, FORWARD] * 5)
        self.assertEqual(client.put(key, "40", if_revision=0), client.get(key).revision)
        self.assertEqual(client.incr(key, 2), 42)
        result = client.txn([If.value(key, "42")], [Op.add(key, 1), Op.get(key)])
        self.assertEqual((result.succeeded(), result.result(0).value), (True, b"43"))
        with self.raises("ResultUnavailable"):
            result.result(1)
        self.assertTrue(client.delete(key))
        client.lease()
        self.assertEqual([seen.session for seen in run.proxy.requests(r"POST /v1/leases\?")], [None, None])
        self.assertEqual(run.proxy.dropped, 5)

    @scenario
    def test_a_retry_after_its_lease_has_ended(self, run):
        lease = run.connect(run.direct).lease()
        run.proxy.script("PUT", DROP_RESPONSE, then=STARTING)
        put = run.connect().start("put", run.name, "", lease=lease)
        eventually(lambda: run.proxy.dropped)
        lease.close()
        run.proxy.script("PUT")
        self.assertIsNone(put.result(PATIENCE_S))  # not ConditionFailed: the first attempt was applied

    @scenario
    def test_below_feature_level_4(self, run):
        client = run.connect()
        run.proxy.script("POST", DROP_RESPONSE, respond(200, {"succeeded": True, "repeated": True}))
        with self.raises("ResultUnavailable"):
            client.incr(run.name)

    @scenario
    def test_unknown_outcome(self, run):
        client = run.connect(timeout=2)
        run.proxy.script("", then=STARTING)
        with self.raises("Unavailable", "starting"):
            run.connect([run.proxy.endpoint, f"127.0.0.1:{Ports.take()}"], timeout=2).incr(run.name)
        for first, later in ((DROP_RESPONSE, STARTING), (refuse(504, "unknown_outcome"), refuse(403, "forbidden")),
                             (respond(502, "from a proxy"), refuse(409, "session_expired"))):
            run.proxy.script("", first, then=later)
            with self.raises("UnknownOutcome"):
                client.incr(run.name)
        run.proxy.script("", DROP_RESPONSE, then=refuse(403, "forbidden"))
        with self.raises("AccessDenied"):
            client.txn([], [Op.get(run.name)])

    @scenario
    def test_truncated_responses(self, run):
        def truncated(text):
            return lambda connection: (connection.sendall(text), connection.shutdown(1))

        client, head = run.connect(), b'HTTP/1.1 200 OK\r\nETag: "1"\r\n'
        client.put(run.name, "whole")
        run.proxy.script("GET", truncated(head), truncated(head + b"Content-Length: 5\r\n\r\nwh"))
        self.assertEqual(client.get(run.name).value, b"whole")

    @scenario
    def test_retry_after(self, run):
        run.proxy.script("", refuse(429, "busy", "Retry-After: 1"))
        self.assertEqual(run.connect().incr(run.name), 1)
        first, second = run.proxy.seen
        self.assertGreater(second.at - first.at, 0.99)

    @scenario
    def test_an_expired_session_is_replaced(self, run):
        run.proxy.script("", refuse(409, "session_expired"))
        self.assertEqual(run.connect().incr(run.name), 1)
        first, second = run.proxy.seen
        self.assertNotEqual(first.session[0], second.session[0])

    @scenario
    def test_a_slow_write_stays_in_the_window(self, run):
        client = run.connect(timeout=PATIENCE_S)
        run.proxy.script("POST", DROP_RESPONSE, then=STARTING)
        slow = client.start("incr", run.name)
        eventually(lambda: run.proxy.dropped)
        client.put(f"{{{run.name}}}/same-shard", "", repeat=100)
        run.proxy.script("POST")
        self.assertEqual(slow.result(PATIENCE_S), 1)
        self.assertEqual(len({seen.session[0] for seen in run.proxy.seen}), 2)


class Watches(ClientTest):
    @scenario
    def test_resumption(self, run):
        writer, key = run.connect(run.direct), f"{run.name}/a"
        writer.put(key, "old")
        watch = run.connect().watch(prefix=f"{run.name}/")
        listing = run.connect().watch(key=key, initial=True)
        self.assertEqual(take(listing, 1), [("put", key, b"old")])
        for value in (b"1", b"\xff"):
            run.proxy.is_silent = True
            writer.put(key, value)
            run.proxy.cut()
            run.proxy.is_silent = False
            for each in (watch, listing):
                self.assertEqual(take(each, 1), [("put", key, value)])
        writer.put(key, "x" * 300_000, ttl=0.05)
        self.assertEqual(take(watch, 2), [("put", key, b"x" * 300_000), ("expired", key, b"")])
        waiting = watch.start("next")
        for each in (watch, listing):
            each.close()
        self.assertIsNone(waiting.result(PATIENCE_S))
        eventually(lambda: run.proxy.connections == 0)

    @scenario
    def test_a_saved_position(self, run):
        client, prefix = run.connect(), f"{{{run.name}}}/"
        watch = client.watch(prefix=prefix)
        positions = [watch.position()]
        client.txn([], [Op.put(prefix + "a", "1"), Op.put(prefix + "b", "2")])
        for _ in range(2):
            watch.next()
            positions.append(watch.position())
        client.put(prefix + "c", "3")
        for position, values in zip(positions, (b"123", b"123", b"3")):
            events = run.connect().watch(prefix=prefix, since=position).next(repeat=len(values))
            self.assertEqual(b"".join(event.value for event in events), values)
        with self.raises("ValueError"):
            client.watch(prefix=prefix, since=positions[0], initial=True)
        with self.raises("Error", "bad_request"):
            client.watch(prefix=prefix, since="wrong")

    @scenario
    def test_an_outage_during_a_mirrors_first_listing(self, run):
        def begin_listing(connection):
            line = {"events": [{"type": "put", "key": "a", "value": "", "revision": "1"}], "initial": True}
            connection.sendall(b"HTTP/1.1 200 OK\r\n\r\n%s\n" % json.dumps(line).encode())
            connection.shutdown(1)

        run.proxy.script("GET", begin_listing, then=STARTING)
        with self.raises("Unavailable"):
            run.connect(timeout=1).mirror("a")

    @scenario
    def test_silent_and_lagging_nodes(self, run):
        def lag(connection):
            connection.sendall(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n")
            line = json.dumps({"token": token, "behind_ms": 60_000}).encode() + b"\n"
            while True:
                connection.sendall(b"%x\r\n%s\r\n" % (len(line), line))
                time.sleep(0.2)

        with self.cluster.nodes[0].client() as http:
            http._connection.request("GET", f"/v1/watch?key={run.name}")
            with http._connection.getresponse() as stream:
                token = json.loads(stream.readline())["token"]
        run.proxy.script("GET", FORWARD, lag)
        watches = [run.connect([run.proxy.endpoint, run.direct]).watch(key=run.name) for _ in range(2)]
        run.proxy.is_silent = True
        run.connect(run.direct).put(run.name, "new")
        for event in [watch.start("next") for watch in watches]:
            self.assertEqual(event.result(PATIENCE_S).value, b"new")


class Compaction(ClientTest):
    @classmethod
    def setUpClass(cls):
        cls.start_node(watch_history="512KiB")

    @scenario
    def test_missed_events(self, run):
        writer, client, prefix = run.connect(run.direct), run.connect(), f"{run.name}/"
        for name in ("changed", "deleted", "kept"):
            writer.put(prefix + name, "1")
        mirror = client.mirror(prefix)
        plain, listing = client.watch(prefix=prefix), client.watch(prefix=prefix, initial=True)
        self.assertEqual(len(mirror.snapshot()), 3)
        take(listing, 3)
        waiting = listing.start("next", repeat=2)
        eventually(listing.position)  # the first listing is complete
        run.proxy.script("", then=STARTING)
        run.proxy.cut()
        writer.delete(prefix + "deleted")
        writer.put(prefix + "changed", "x" * 100_000, repeat=20)
        writer.put(prefix + "changed", "2")
        run.proxy.script("")
        changes = [(event.type, event.key, event.value) for event in waiting.result(PATIENCE_S)]
        self.assertEqual(changes, [("put", prefix + "changed", b"2"), ("delete", prefix + "deleted", b"")])
        eventually(lambda: dict(mirror.snapshot()) == {prefix + "changed": b"2", prefix + "kept": b"1"})
        for _ in range(2):
            with self.raises("Compacted"):
                plain.next()
        mirror.close()
        with self.raises("Error"):
            mirror.snapshot()


class Coordination(ClientTest):
    def queue(self, client, name):
        return sorted(client.scan(f"lock/{{{name}}}/"), key=lambda item: item.revision)

    @scenario
    def test_leases(self, run):
        client, observer = run.connect(), run.connect(run.direct)
        lease = client.lease(ttl=3)
        client.put(run.name, "up", lease=lease)
        eventually(lambda: len(run.proxy.requests("POST /v1/leases/")) > 3)
        self.assertEqual((observer.get(run.name).value, lease.lost()), (b"up", False))
        run.proxy.script("", then=STARTING)
        eventually(lambda: observer.get(run.name) is None)
        run.proxy.script("")
        self.assertTrue(lease.wait_lost())
        with self.raises("ConditionFailed"):
            client.put(run.name, "up", lease=lease)
        client.txn([], [Op.put(run.name, "up", lease=client.lease(ttl=600).id())])
        client.close()
        self.assertIsNone(observer.get(run.name))

    @scenario
    def test_renewals_obey_retry_after_until_the_last_chance(self, run):
        client = run.connect()
        run.proxy.script("POST /v1/leases/", then=refuse(429, "busy", "Retry-After: 600"))
        held = client.lock(run.name, ttl=9)
        held.wait_lost()
        self.assertEqual(len(run.proxy.requests("POST /v1/leases/")), 2)

    @scenario
    def test_wait_bounds_an_outage(self, run):
        client = run.connect(timeout=600)
        # The outage begins before the grant, or before the ticket is written.
        for served in ((), (FORWARD,)):
            run.proxy.script("", *served, then=STARTING)
            with self.raises("Unavailable"):
                client.lock(run.name, ttl=600, wait=0.1)
        run.proxy.script("")

    @scenario
    def test_queue(self, run):
        client = run.connect()
        held = client.elect(run.name, "first")
        for wait in (0, 0.3):
            with self.raises("LockBusy"):
                client.lock(run.name, wait=wait)
        eventually(lambda: len(self.queue(client, run.name)) == 1)
        run.proxy.script("GET /v1/watch", then=refuse(429, "busy", "Retry-After: 1"))  # waiters must poll
        waiters = []
        for value in ("second", "third"):
            waiters.append(client.start("elect", run.name, value))
            eventually(lambda: len(self.queue(client, run.name)) == 1 + len(waiters))
        # A waiter whose key is deleted joins the end of the queue when its turn comes.
        client.delete(self.queue(client, run.name)[1].key)
        for waiter, value in zip(reversed(waiters), (b"third", b"second")):
            self.assertFalse(waiter.done())
            token = held.fencing_token()
            held.release()
            held = waiter.result(PATIENCE_S)
            leader = client.leader(run.name)
            self.assertEqual((leader.value, leader.revision), (value, held.fencing_token()))
            self.assertGreater(leader.revision, token)
        held.release()
        self.assertIsNone(client.leader(run.name))

    @scenario
    def test_a_loss_is_reported_before_the_lease_expires(self, run):
        other = run.connect(run.direct)
        held = run.connect(timeout=2).lock(run.name, ttl=7.5)
        self.assertTrue(other.txn([held.guard()], [Op.put(run.name, "1")]).succeeded())
        run.proxy.is_silent = True
        self.assertTrue(held.wait_lost())
        self.assertEqual(other.leader(run.name).key, held.key())
        self.assertGreater(other.lock(run.name).fencing_token(), held.fencing_token())
        run.proxy.is_silent = False
        self.assertFalse(other.txn([held.guard()], [Op.put(run.name, "2")]).succeeded())
        with self.raises("LockLost"):
            held.check()

    @scenario
    def test_a_paused_holder_knows_at_once(self, run):
        paused = Driver(run.driver.name, installed())
        run.callback(paused.close)
        held = paused.root.connect(run.proxy.endpoint).lock(run.name, ttl=2)
        os.kill(paused.process.pid, signal.SIGSTOP)
        run.proxy.is_silent = True
        run.connect(run.direct).lock(run.name)
        lost = held.start("lost")
        os.kill(paused.process.pid, signal.SIGCONT)
        self.assertTrue(lost.result(PATIENCE_S))

    @scenario
    def test_a_broken_lock_fails_its_block(self, run):
        client = run.connect()
        block = client.start("hold_until_lost", run.name, ttl=600)
        eventually(lambda: run.proxy.requests("GET /v1/watch"))
        client.put(client.leader(run.name).key, "overwritten")
        with self.raises("LockLost"):
            block.result(PATIENCE_S)
        self.assertIsNone(client.leader(run.name))

    @scenario
    def test_greyctl(self, run):
        client, node = run.connect(), self.cluster.nodes[0]
        held = client.elect(run.name, "library")
        self.assertEqual(node.greyctl(None, "elect", run.name, "--show").stdout.strip(), "library")
        refused = node.greyctl(None, "lock", run.name, "--wait", "0", "--", "true", succeeds=False)
        self.assertEqual(refused.returncode, 4)
        command = [Settings.greyctl(), "elect", run.name, "greyctl", "--", "cat"]
        with subprocess.Popen(command, env=node.environment(), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL) as greyctl:
            try:
                eventually(lambda: len(self.queue(client, run.name)) == 2)
            finally:
                held.release()
            token = int(greyctl.stdout.readline().split()[-1])  # Elected with key ... and token ...
            waiter = client.start("lock", run.name)
            eventually(lambda: len(self.queue(client, run.name)) == 2)
            self.assertEqual((client.leader(run.name).value, waiter.done()), (b"greyctl", False))
        self.assertTrue(held.fencing_token() < token < waiter.result(PATIENCE_S).fencing_token())


class Security(ClientTest):
    @classmethod
    def setUpClass(cls):
        cls.certificates = installed().application / "certificates"
        for directory in (cls.certificates, cls.certificates / "other"):
            subprocess.run([Settings.greyctl(), "certs", "create", "node-1,127.0.0.1", "--client", "shop", "--output",
                            directory], check=True, capture_output=True)
        cls.ca = {"ca_file": str(cls.certificates / "ca.crt")}

        def configure(node, sections):
            node.tls = ClientTls(cls.ca["ca_file"], "node-1")
            sections["security"] = {"tls": {"enabled": True, "client_auth": "request", **cls.ca, **cls.pair("node-1")}}

        cluster = cls.start_node(configure)
        cluster.set_role("shop", read=["test_", "lock/"], write=["test_", "lock/"])
        cluster.administer("POST", "/v1/access/grants", {"identity": "cert:shop", "roles": ["shop"]})
        cls.tokens = {name: cluster.create_token(name, "shop") for name in CLIENTS}
        cluster.enable()

    @classmethod
    def pair(cls, name):
        return {"cert_file": str(cls.certificates / f"{name}.crt"), "key_file": str(cls.certificates / f"{name}.key")}

    @scenario
    def test_certificates(self, run):
        client = run.connect(run.direct, **self.ca, **self.pair("shop"))
        self.assertEqual(client.incr(run.name, repeat=2), [1, 2])
        client.put(run.name, large := os.urandom(1 << 20).hex())
        self.assertTrue(client.get(run.name).value == large.encode())
        with self.raises("AccessDenied", "forbidden"):
            client.get("private")
        with self.raises("AccessDenied", "unauthenticated"):
            run.connect(run.direct, **self.ca).get(run.name)
        with self.raises("Error", "tls_required"):
            run.connect(run.direct).get(run.name)
        for endpoint, options in ((f"https://{run.direct}", {}),
                                  (run.direct, {"ca_file": str(self.certificates / "other/ca.crt")}),
                                  (run.direct.replace("127.0.0.1", "localhost"), self.ca)):
            with self.raises("Unavailable", "tls"):
                run.connect(endpoint, timeout=600, **options).incr(run.name)

    @scenario
    def test_token_rotation(self, run):
        name, file = run.driver.name, Path(self.cluster.directory, run.name)
        file.write_text(self.tokens[name] + "\n")
        client = run.connect(run.direct, token_file=str(file), **self.ca)
        held, watch, mirror = client.lock(run.name, ttl=6), client.watch(key=run.name), client.mirror(run.name)
        file.write_text("")
        self.assertIsNone(client.get(run.name))
        rotated = self.cluster.administer("POST", "/v1/access/rotate-token", {"name": name, "overlap": "0s"})
        file.write_text(rotated["secret"])
        with self.raises("AccessDenied"):
            run.connect(run.direct, token=self.tokens[name], **self.ca).get(run.name)
        time.sleep(4.5)  # without a renewal, the lock is lost after 4 s
        self.assertTrue(client.txn([held.guard()], [Op.put(run.name, "new")]).succeeded())
        self.assertFalse(held.lost())
        self.assertEqual(take(watch, 1), [("put", run.name, b"new")])
        eventually(mirror.snapshot)
        self.cluster.administer("DELETE", f"/v1/access/tokens/{name}")
        with self.raises("AccessDenied"):
            watch.next()
        self.assertTrue(held.wait_lost())
        eventually(mirror.denied)
        self.assertTrue(mirror.snapshot())

    @scenario
    def test_a_mirror_outlasts_a_late_token_file(self, run):
        name, file = f"late-{run.driver.name}", Path(self.cluster.directory, run.name)
        file.write_text(token := self.cluster.create_token(name, "shop"))
        client = run.connect(run.direct, token_file=str(file), **self.ca)
        client.put(run.name, "old")
        mirror, fixed = client.mirror(run.name), run.connect(run.direct, token=token, **self.ca).mirror(run.name)
        rotated = self.cluster.administer("POST", "/v1/access/rotate-token", {"name": name, "overlap": "0s"})
        with self.raises("AccessDenied"):
            eventually(lambda: not fixed.snapshot())
        eventually(mirror.denied)
        self.assertEqual(mirror.get(run.name), b"old")
        file.write_text(rotated["secret"])
        client.put(run.name, "new")
        eventually(lambda: mirror.get(run.name) == b"new")
        self.assertIsNone(mirror.denied())
