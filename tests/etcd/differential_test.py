#!/usr/bin/env python3
"""Random requests give the same responses, errors and events in Grey as in etcd 3.5, as JSON and over gRPC.

Both raise their revision by one with each change, so revisions are matched by their distance from the first."""
import random

from etcd_fixture import PATIENCE_S, EtcdTest, Settings, main, retried, wait_until
from gateway import ALL_KEYS, RpcError, prefix
from transports import GrpcTransport, JsonTransport

# At most 12, because Go sorts only so many with a stable algorithm.
KEYS = [b"\0", b"a", b"a\0", b"a\0\0", b"a\1", b"a/1", b"a/2", b"b", b"b\xff", b"c", b"\xff", b"\xff\xff"]
LEASES = [0, 0, 0, 0, 1, 2, -3, 1 << 62]
REVISIONS = {"revision", "create_revision", "mod_revision", "compact_revision", "start_revision", "min_mod_revision",
             "max_mod_revision", "min_create_revision", "max_create_revision", "rev"}
# The keys of these candidates are among KEYS.
LOCK, CANDIDATES = b"a", {1: b"a/1", 2: b"a/2"}
STEPS = 1500


def shifted(value, offset, name=""):
    if isinstance(value, dict):
        return {key: shifted(each, offset, key) for key, each in value.items()
                if key not in ("cluster_id", "member_id", "raft_term")}
    if isinstance(value, list):
        return [shifted(each, offset) for each in value]
    return value + offset if name in REVISIONS and value > 0 else value


def without_previous(events, revision):
    """Grey still has the values that the compaction revision has replaced."""
    return [{name: value for name, value in event.items() if name != "prev_kv"}
            if event["kv"]["mod_revision"] == revision else event for event in events]


class Server:
    """A client of a server whose first revision is 1."""

    def __init__(self, client):
        self.client, self.offset = client, client.revision() - 1

    def outcome(self, path, pending):
        try:
            response = shifted(pending.next(), -self.offset)
        except RpcError as error:
            return error.code, error.message
        if path == "lease/timetolive":
            response.update(TTL=min(response["TTL"], 1), keys=sorted(response.get("keys", [])))
        if path == "lease/leases":
            response["leases"] = sorted(each["ID"] for each in response.get("leases", []))
        if path == "election/campaign":  # etcd's header is from before the call's wait
            response["header"]["revision"] = response["leader"]["rev"]
        return response

    def start(self, path, request):
        return self.client.start(path, **shifted(request, self.offset))

    def call(self, path, request):
        with self.start(path, request) as pending:
            return self.outcome(path, pending)

    def watch(self, request):
        return self.client.stream("watch", {"create_request": shifted(request, self.offset)})

    def events(self, stream, revision):
        """Up to the event of that revision, or the watch's end."""
        events, response = [], {}
        with stream:
            while not response.get("canceled") and not (events and events[-1]["kv"]["mod_revision"] >= revision):
                response = shifted(stream.next(), -self.offset)
                events += response.get("events", [])
        return events, {name: response.get(name) for name in ("canceled", "compact_revision", "cancel_reason")}

    def wait_for_key(self, key, exists):
        wait_until(lambda: ("kvs" in self.client.call("kv/range", key=key)) == exists, PATIENCE_S, f"a change of {key}")


class Requests:
    def __init__(self, seed):
        self.random, self.revision = random.Random(seed), 1
        self.created = {}  # the create revisions of the candidates' keys, as last seen

    def some(self, chance, **fields):
        return {name: value for name, value in fields.items() if self.random.random() < chance}

    def recent(self):
        return max(1, self.revision + 1 - int(self.random.expovariate(0.1)))

    def key(self):
        return self.random.choice(KEYS) if self.random.random() < 0.99 else b""

    def value(self):
        return self.random.choice([b"", b"1", b"12", b"2", b"\xff" * 70])

    def span(self):
        return {"key": self.key(), **self.some(0.5, range_end=self.random.choice(KEYS[1:] + [b"\0"] * 4))}

    def range(self):
        choice = self.random.choice
        return {**self.span(), **self.some(0.3, revision=self.recent(), limit=choice([-1, 1, 2, 5])),
                **self.some(0.25, sort_order=choice(["ASCEND", "DESCEND"]),
                            sort_target=choice(["VERSION", "CREATE", "MOD", "VALUE"])),
                **self.some(0.08, keys_only=True, count_only=True, min_mod_revision=self.recent(),
                            max_mod_revision=self.recent(), min_create_revision=self.recent(),
                            max_create_revision=self.recent())}

    def put(self):
        return {"key": self.key(), "value": self.value(), "lease": self.random.choice(LEASES),
                **self.some(0.5, prev_kv=True), **self.some(0.08, ignore_value=True, ignore_lease=True)}

    def delete(self):
        return {**(self.span() if self.random.random() < 0.4 else {"key": self.key()}),
                **self.some(0.5, prev_kv=True)}

    def compare(self):
        target, operand = self.random.choice([
            ("VERSION", {"version": self.random.randrange(3)}), ("VALUE", {"value": self.value()}),
            ("CREATE", {"create_revision": self.random.choice([0, self.recent()])}),
            ("MOD", {"mod_revision": self.recent()}), ("LEASE", {"lease": self.random.choice(LEASES)})])
        return {**self.span(), "target": target, **operand,
                "result": self.random.choice(["EQUAL", "GREATER", "LESS", "NOT_EQUAL"])}

    def txn(self, writes, depth=0):
        def operation():
            kind = self.random.choice(["range"] * 3 + ["put", "put", "delete"] * writes + ["txn"] * (depth < 2))
            if kind == "txn":
                return {"request_txn": self.txn(writes, depth + 1)}
            if kind == "delete":
                # etcd misses the duplicates in a range without an end, so a key can change twice.
                return {"request_delete_range": self.delete()}
            return {f"request_{kind}": self.range() if kind == "range" else self.put()}

        return {"compare": [self.compare() for _ in range(self.random.randrange(3))],
                **{branch: [operation() for _ in range(self.random.randrange(4))] for branch in ("success", "failure")}}

    def leader_key(self):
        leader = {"name": LOCK, "key": self.random.choice([*CANDIDATES.values()] * 9 + [b""]),
                  "rev": self.random.choice([0, *self.created.values()]), "lease": self.random.choice(LEASES[4:])}
        return self.some(0.95, leader=leader)

    def next(self):
        lease = self.random.choice(LEASES[4:])
        compacted = self.random.choice([0, -1, *[self.recent()] * 8])
        weights, makers = zip(
            (25, lambda: ("kv/put", self.put())), (25, lambda: ("kv/range", self.range())),
            (4, lambda: ("kv/deleterange", self.delete())), (25, lambda: ("kv/txn", self.txn(True))),
            (5, lambda: ("kv/txn", self.txn(False))),
            (1, lambda: ("kv/compaction", {"revision": compacted, "physical": True})),
            (6, lambda: ("lease/grant", {"ID": lease, "TTL": self.random.choice([3600, 200_000, 10**10])})),
            (2, lambda: ("lease/revoke", {"ID": lease})), (1, lambda: ("lease/leases", {})),
            (3, lambda: ("lease/timetolive", {"ID": lease, "keys": True})),
            (1, lambda: ("lock/unlock", {"key": self.key()})), (2, lambda: ("election/leader", {"name": LOCK})),
            (3, lambda: ("election/proclaim", {**self.leader_key(), "value": self.value()})),
            (1, lambda: ("election/resign", self.leader_key())))
        return self.random.choices(makers, weights)[0]()


class Differential(EtcdTest):
    maxDiff = None

    def same(self, observe, what):
        """Returns what both servers have shown."""
        expected, actual = (observe(*each) for each in enumerate(self.servers))
        self.assertEqual(actual, expected, what)
        return expected

    def call(self, path, request):
        response = self.same(lambda _, server: server.call(path, request), f"{path} {request}")
        self.outcomes.add(path if isinstance(response, dict) else response[1])
        if isinstance(response, dict):
            self.requests.revision = max(self.requests.revision, response["header"]["revision"])
            if path == "kv/compaction":
                self.compacted = request["revision"]
        return response

    def compare_events(self, streams, request):
        """Up to a last put and delete, which every watch selects."""
        self.call("kv/put", {"key": KEYS[-1]})
        last = self.call("kv/deleterange", {"key": KEYS[-1]})["header"]["revision"]
        (expected, expected_end), (actual, end) = (server.events(stream, last)
                                                   for server, stream in zip(self.servers, streams))
        self.assertEqual(end, expected_end, request)
        if request.get("start_revision") == self.compacted:
            actual = without_previous(actual, self.compacted)
        self.assertEqual(actual, expected, request)

    def compare_history(self):
        """Of a watch that starts in the past."""
        start = self.requests.random.choice([self.requests.recent(), max(self.compacted, 1)])
        request = {"key": self.requests.random.choice(KEYS[:6]), "range_end": b"\0", "start_revision": start,
                   **self.requests.some(0.5, prev_kv=True), **self.requests.some(0.2, filters=["NOPUT"])}
        self.compare_events([server.watch(request) for server in self.servers], request)

    def acquire(self):
        """A Lock or a Campaign. One that must wait gets the lock, is cancelled, or loses its lease."""
        choice = self.requests.random.choice
        lease, key = choice(list(CANDIDATES.items()))
        path, fields = choice([("lock/lock", {}), ("election/campaign", {"value": self.requests.value()})])
        request = {"name": LOCK, "lease": lease, **fields}
        created = self.requests.created = {item["key"]: item["create_revision"]
                                           for item in self.call("kv/range", prefix("a/")).get("kvs", [])}
        older = [other for other in created if key not in created or created[other] < created[key]]
        if older or key in created:
            self.call("lease/grant", {"ID": lease, "TTL": 3600})
        # Only Grey writes the key of a candidate that repeats its call; lock_test.py covers that.
        self.call("lock/unlock", {"key": key})
        if not older and key in created:
            return
        if not older:
            self.call(path, request)
            return
        calls = [server.start(path, request) for server in self.servers]
        for server in self.servers:
            server.wait_for_key(key, True)
        # etcd elects a candidate that has lost its key.
        ending = choice(["acquired", "cancelled"] + ["expired"] * (path == "lock/lock"))
        self.outcomes.add(ending)
        if ending == "expired":
            self.call("lease/revoke", {"ID": lease})
        if ending != "cancelled":
            for other in older:
                self.call("lock/unlock", {"key": other})
            self.same(lambda index, server: server.outcome(path, calls[index]), f"{path} {request} {ending}")
        for server, call in zip(self.servers, calls):
            call.close()
            server.wait_for_key(key, ending == "acquired")

    def observe(self):
        leader = self.call("election/leader", {"name": LOCK})
        if not isinstance(leader, dict):
            return
        streams = [server.client.stream("election/observe", {"name": LOCK}) for server in self.servers]
        for value in (None, b"small", b"large" * 1000):
            if value:
                self.call("kv/put", {"key": leader["kv"]["key"], "value": value})
            self.same(lambda index, server: server.outcome("", streams[index]), "election/observe")
        for stream in streams:
            stream.close()
        self.outcomes.add("election/observe")

    def restart(self, nodes, gracefully):
        for node in nodes:
            node.stop() if gracefully else node.kill()
        for node in nodes:
            node.start()
        self.cluster.wait_healthy(PATIENCE_S)
        retried(self.servers[1].client.revision)

    def run_requests(self, seed, transport, **cluster):
        """Grey restarts between three rounds, and a watch follows each round."""
        grey = self.start_cluster(**cluster)
        self.servers = [Server(transport(each.host, each.port)) for each in (self.start_etcd(), grey)]
        self.requests, self.compacted, self.outcomes = Requests(seed), 0, set()
        # etcd accepts revision 0 once, and Grey until the first compaction.
        for revision in (0, 1, 0):
            self.call("kv/compaction", {"revision": revision})
        for restart in (lambda: self.restart([self.cluster.leader()], True),
                        lambda: self.restart(self.cluster.nodes, False), lambda: None):
            live = [server.watch(ALL_KEYS) for server in self.servers]
            for stream in live:
                self.assertTrue(stream.next()["created"])
            for step in range(STEPS * Settings.rounds // 9):
                self.call(*self.requests.next())
                for period, action in ((15, self.acquire), (50, self.compare_history), (100, self.observe)):
                    if step % period == 0:
                        action()
            self.compare_events(live, ALL_KEYS)
            restart()
        self.assertGreaterEqual(len(self.outcomes), 30, sorted(self.outcomes))

    def test_three_nodes_over_grpc(self):
        self.run_requests(1, GrpcTransport)

    def test_lmdb_as_json(self):
        self.run_requests(2, JsonTransport, count=1, engine="lmdb")


if __name__ == "__main__":
    main()
