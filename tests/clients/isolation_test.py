"""More scenarios for every client: one call's trouble stays with that call, and outages are reported."""
import json
import threading
import time

from fault_proxy import DROP_RESPONSE, FORWARD, FaultProxy, refuse
from fixture import ClientTest, Run, scenario
from remote import PATIENCE_S, Op, Raised
from scenarios_test import STARTING, eventually, open_connections, take

NO_QUORUM = refuse(503, "no_quorum", "Retry-After: 1", keep_alive=True)
CALLERS = 80  # more than a client's slots, and than a session's window
NODE_TIMEOUT_S = 1.6  # the time that a client's first attempt gives the node


def second_proxy(test, run):
    proxy = FaultProxy(test.cluster.nodes[0].api_port)
    run.callback(proxy.close)
    return proxy


def succeeds(call, *arguments, **options):
    try:
        call(*arguments, **options)
    except Raised as error:
        if error.kind not in ("Unavailable", "UnknownOutcome"):
            raise
        return False
    return True


class StallError(Exception):
    """A call took so long that the client may rightly have left its endpoint."""


def put_promptly(client, key):
    began = time.monotonic()
    client.put(key, "")
    seconds = time.monotonic() - began
    if seconds >= NODE_TIMEOUT_S:
        raise StallError(f"{key} took {seconds:.1f} s")


def is_open(seen):
    return seen.connection.fileno() >= 0


class Deadlines(ClientTest):
    @scenario
    def test_missed_deadlines_cost_neither_connections_nor_the_node(self, run):
        spare = second_proxy(self, run)
        client = run.connect([run.proxy.endpoint, spare.endpoint])
        run.proxy.rule = lambda _: time.sleep(0.8) or FORWARD
        for read in [client.start("get", run.name) for _ in range(4)]:
            read.result(PATIENCE_S)
        warm = run.proxy.seen.copy()
        for read in [client.start("get", run.name, timeout=0.1) for _ in warm]:
            with self.raises("Unavailable"):
                read.result(PATIENCE_S)
        self.assertIsNone(client.get(run.name))
        self.assertEqual((all(map(is_open, warm)), spare.seen), (True, []))

    @scenario
    def test_a_connection_outlives_the_call_that_opened_it(self, run):
        def delay_handshake(seen):
            if seen.connection not in known:
                known.add(seen.connection)
                time.sleep(1)
            return FORWARD

        known, run.proxy.rule = set(), delay_handshake
        for member, *arguments in (("get", run.name), ("put", run.name, "")):
            call = getattr(run.connect(), member)
            eventually(lambda: succeeds(call, *arguments, timeout=0.4))

    @scenario
    def test_short_deadlines_leave_a_frozen_node(self, run):
        client = run.connect([run.proxy.endpoint, run.direct])
        client.get(run.name, repeat=20)
        run.proxy.is_silent, run.proxy.seen = True, []
        eventually(lambda: succeeds(client.get, run.name, timeout=1))
        self.assertLessEqual(len(run.proxy.seen), 2)  # one, unless the machine is busy

    @scenario
    def test_short_deadlines_leave_a_failed_node_behind_a_balancer(self, run):
        for is_frozen in (True, False):
            run.proxy.cut()
            eventually(lambda: run.proxy.connections == 0)
            client = run.connect()
            open_connections(run, client, 8)
            client.get(run.name, repeat=20)
            pinned = {seen.connection for seen in run.proxy.seen}
            run.proxy.seen.clear()
            if is_frozen:
                run.proxy.freeze()
            else:
                run.proxy.rule = lambda seen: NO_QUORUM if seen.connection in pinned else FORWARD
            eventually(lambda: succeeds(client.get, run.name, timeout=0.5))
            if is_frozen:
                self.assertLess(sum(seen.connection in pinned for seen in run.proxy.seen), 8)


class LostShards(ClientTest):
    # Every retry opens a connection. The proxies cannot accept those of all clients in time on a busy machine.
    one_client_at_a_time = threading.Lock()

    @scenario
    def test_refused_calls_neither_delay_nor_move_the_others(self, run):
        run.enter_context(self.one_client_at_a_time)
        stalls = []
        for number in range(3):  # a busy disk can stall a write too
            try:
                with Run(run.driver, f"refused-calls-{number}", self.cluster) as attempt:
                    return self.write_beside_refused_calls(attempt)
            except StallError as stall:
                stalls.append(str(stall))
        return self.fail(f"a write was delayed in every attempt: {stalls}")

    def write_beside_refused_calls(self, run):
        spare, lost = second_proxy(self, run), f"{run.name}/lost"
        client = run.connect([run.proxy.endpoint, spare.endpoint], timeout=2 * PATIENCE_S)
        client.get(run.name)
        (warm,) = run.proxy.seen
        run.proxy.script("POST", DROP_RESPONSE)
        self.assertEqual(run.connect().incr(lost), 1)
        for proxy in (run.proxy, spare):
            proxy.script("POST", then=NO_QUORUM)
        # Few callers come first, because a pool that is full may close any connection.
        stuck = [client.start("incr", lost) for _ in range(4)]
        eventually(lambda: len({seen.session for seen in spare.seen}) == len(stuck))
        put_promptly(client, run.name)
        self.assertTrue(is_open(warm))
        stuck += [client.start("incr", lost) for _ in range(CALLERS - len(stuck))]
        eventually(lambda: len({seen.session for seen in spare.seen}) == CALLERS)
        for _ in range(70):
            put_promptly(client, f"{{{lost}}}/same-sessions")
        self.assertEqual(spare.requests("PUT"), [])
        run.proxy.script("POST", *[DROP_RESPONSE] * 8)
        spare.script("")
        self.assertEqual(sorted(each.result(PATIENCE_S) for each in stuck), list(range(2, CALLERS + 2)))

    @scenario
    def test_requests_that_the_node_holds_do_not_delay_the_others(self, run):
        def hold(seen):
            if seen.matches("POST"):
                released.wait(PATIENCE_S)
            return FORWARD

        released, run.proxy.rule = threading.Event(), hold
        run.callback(released.set)
        client = run.connect(timeout=2 * PATIENCE_S)
        stuck = [client.start("incr", run.name) for _ in range(CALLERS)]
        eventually(lambda: len({seen.session for seen in run.proxy.seen}) == CALLERS)
        self.assertIsNone(client.get(run.name))
        released.set()
        self.assertEqual(sorted(each.result(PATIENCE_S) for each in stuck), list(range(1, CALLERS + 1)))

    @scenario
    def test_a_leases_next_renewal_goes_to_another_node(self, run):
        spare = second_proxy(self, run)
        run.proxy.script("POST /v1/leases/", then=refuse(503, "no_quorum", "Retry-After: 600"))
        run.connect([run.proxy.endpoint, spare.endpoint]).lease(ttl=4)
        eventually(lambda: spare.requests("POST /v1/leases/"))


class SlowLinks(ClientTest):
    VALUE = "x" * 1_200_000

    @scenario
    def test_slow_transfers_finish(self, run):
        client = run.connect(timeout=PATIENCE_S)
        client.put(run.name, self.VALUE)
        run.proxy.rate = len(self.VALUE) / 7
        download = client.start("get", run.name)
        self.assertTrue(client.txn([], [Op.put(run.name + "2", self.VALUE[:900_000])]).succeeded())
        self.assertEqual(len(download.result(PATIENCE_S).value), len(self.VALUE))
        for method in ("GET", "POST"):
            self.assertIn(len(run.proxy.requests(method)), (1, 2))  # a busy machine can be silent too

    @scenario
    def test_an_upload_leaves_a_node_that_freezes(self, run):
        client = run.connect([run.proxy.endpoint, run.direct], timeout=25)  # buffers could hide progress for 30 s
        run.proxy.rate = len(self.VALUE) / 20
        upload = client.start("put", run.name, self.VALUE)
        eventually(lambda: run.proxy.connections > 1 or upload.done())  # the client has asked if the node is alive
        run.proxy.is_silent = True
        self.assertEqual(upload.result(PATIENCE_S), client.get(run.name).revision)

    @scenario
    def test_an_upload_leaves_a_dead_pooled_connection(self, run):
        client = run.connect(timeout=25)  # buffers could hide progress for 30 s
        client.get(run.name)
        run.proxy.freeze()  # the node still responds on new connections
        self.assertEqual(client.put(run.name, self.VALUE[:300_000]), client.get(run.name).revision)


class Outages(ClientTest):
    @staticmethod
    def notices(run, kind):
        return run.driver.root.notices(f"{run.name}/{kind}")

    @scenario
    def test_the_beginning_and_the_end_are_reported(self, run):
        client = run.connect()
        opened = {kind: client.with_notices(f"{run.name}/{kind}", kind, *arguments, **options)
                  for kind, arguments, options in (("watch", (), {"key": run.name}), ("lease", (), {"ttl": 15}),
                                                   ("mirror", (run.name,), {"timeout": PATIENCE_S}),
                                                   ("lock", (run.name,), {"ttl": 18}))}
        self.assertEqual([each.outage_code() for each in opened.values()], [None] * 4)
        run.proxy.script("", then=STARTING)
        run.proxy.cut()
        run.connect(run.direct).put(run.name, "missed")
        eventually(lambda: all(each.outage_code() == "starting" for each in opened.values()))
        eventually(lambda: all(self.notices(run, kind) == [True] for kind in opened))
        run.proxy.script("")
        self.assertEqual(take(opened["watch"], 1), [("put", run.name, b"missed")])
        eventually(lambda: all(self.notices(run, kind)[:2] == [True, False] for kind in opened))
        self.assertEqual([opened[kind].lost() for kind in ("lease", "lock")], [False, False])

    @scenario
    def test_a_watch_reports_a_lagging_shard(self, run):
        def stream(connection):
            connection.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
            while True:
                line = {"token": "t", "behind_ms": 0 if has_caught_up.is_set() else 60_000}
                connection.sendall(json.dumps(line).encode() + b"\n")
                time.sleep(0.3)

        has_caught_up = threading.Event()
        run.proxy.script("GET /v1/watch", stream, then=NO_QUORUM)
        client = run.connect()
        watch = client.with_notices(f"{run.name}/watch", "watch", key=run.name)
        eventually(lambda: watch.outage_code() == "no_quorum")
        has_caught_up.set()
        eventually(lambda: self.notices(run, "watch") == [True, False])
