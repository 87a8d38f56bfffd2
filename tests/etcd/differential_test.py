#!/usr/bin/env python3
"""Random requests give the same responses, errors and events in Grey as in etcd 3.5.

Both raise their revision by one with each change, so revisions are matched by their distance from the first."""
import random

from etcd_fixture import EtcdTest, Settings, main
from gateway import ALL_KEYS, RpcError

# At most 12, because Go sorts only so many with a stable algorithm.
KEYS = [b"\0", b"a", b"a\0", b"a\0\0", b"a\1", b"a/1", b"a/2", b"b", b"b\xff", b"c", b"\xff", b"\xff\xff"]
LEASES = [0, 0, 0, 0, 1, 2, -3, 1 << 62]
REVISIONS = {"revision", "create_revision", "mod_revision", "compact_revision", "start_revision", "min_mod_revision",
             "max_mod_revision", "min_create_revision", "max_create_revision"}
STEPS = 1500


def shifted(value, offset, name=""):
    if isinstance(value, dict):
        return {key: shifted(each, offset, key) for key, each in value.items()
                if key not in ("cluster_id", "member_id", "raft_term")}
    if isinstance(value, list):
        return [shifted(each, offset) for each in value]
    return value + offset if name in REVISIONS and value > 0 else value


class Server:
    """A gateway whose first revision is 1."""

    def __init__(self, gateway):
        self.gateway, self.offset = gateway, gateway.revision() - 1

    def call(self, path, request):
        try:
            response = shifted(self.gateway.call(path, **shifted(request, self.offset)), -self.offset)
        except RpcError as error:
            return error.code, error.message
        if path == "lease/timetolive":
            response.update(TTL=min(response["TTL"], 1), keys=sorted(response.get("keys", [])))
        if path == "lease/leases":
            response["leases"] = sorted(each["ID"] for each in response.get("leases", []))
        return response

    def watch(self, request):
        return self.gateway.stream("watch", {"create_request": shifted(request, self.offset)})

    def events(self, stream, revision):
        """Up to the event of that revision, or the watch's end."""
        def is_last(response):
            return response.get("canceled") or any(
                event["kv"]["mod_revision"] - self.offset >= revision for event in response.get("events", []))

        with stream:
            responses = shifted(stream.until(is_last), -self.offset)
        ending = {name: responses[-1].get(name) for name in ("canceled", "compact_revision", "cancel_reason")}
        return [event for response in responses for event in response.get("events", [])], ending


class Requests:
    def __init__(self, seed):
        self.random, self.revision = random.Random(seed), 1

    def some(self, chance, **fields):
        return {name: value for name, value in fields.items() if self.random.random() < chance}

    def recent(self):
        return max(1, self.revision + 1 - int(self.random.expovariate(0.1)))

    def key(self):
        return self.random.choice(KEYS) if self.random.random() < 0.99 else b""

    def value(self):
        return self.random.choice([b"", b"1", b"12", b"2", b"\xff" * 70])

    def span(self, open_end=True):
        return {"key": self.key(), **self.some(0.5, range_end=self.random.choice(KEYS[1:] + [b"\0"] * 4 * open_end))}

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

    def delete(self, open_end=True):
        return {**(self.span(open_end) if self.random.random() < 0.4 else {"key": self.key()}),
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
                # etcd misses the duplicates in a range without an end; docs/etcd.md has the difference.
                return {"request_delete_range": self.delete(open_end=False)}
            return {f"request_{kind}": self.range() if kind == "range" else self.put()}

        return {"compare": [self.compare() for _ in range(self.random.randrange(3))],
                **{branch: [operation() for _ in range(self.random.randrange(4))] for branch in ("success", "failure")}}

    def next(self):
        lease = self.random.choice(LEASES[4:])
        weights, makers = zip(
            (25, lambda: ("kv/put", self.put())), (25, lambda: ("kv/range", self.range())),
            (4, lambda: ("kv/deleterange", self.delete())), (25, lambda: ("kv/txn", self.txn(True))),
            (5, lambda: ("kv/txn", self.txn(False))),
            (1, lambda: ("kv/compaction", {"revision": self.recent(), "physical": True})),
            (6, lambda: ("lease/grant", {"ID": lease, "TTL": self.random.choice([3600, 200_000, 10**10])})),
            (2, lambda: ("lease/revoke", {"ID": lease})), (1, lambda: ("lease/leases", {})),
            (3, lambda: ("lease/timetolive", {"ID": lease, "keys": True})))
        return self.random.choices(makers, weights)[0]()


class Differential(EtcdTest):
    maxDiff = None

    def call(self, path, request):
        expected, actual = (server.call(path, request) for server in self.servers)
        self.assertEqual(actual, expected, f"{path} {request}")
        if isinstance(expected, dict):
            self.requests.revision = max(self.requests.revision, expected["header"]["revision"])
        return expected

    def compare_history(self):
        """Of a watch that starts in the past, up to a last put and delete that it selects."""
        request = {"key": self.requests.random.choice(KEYS[:6]), "range_end": b"\0",
                   "start_revision": self.requests.recent(), **self.requests.some(0.5, prev_kv=True),
                   **self.requests.some(0.2, filters=["NOPUT"])}
        self.call("kv/put", {"key": KEYS[-1]})
        last = self.call("kv/deleterange", {"key": KEYS[-1]})["header"]["revision"]
        expected, actual = (server.events(server.watch(request), last) for server in self.servers)
        # etcd can lose the deletions of the compaction revision (its issue 19179); watch_test.py covers them.
        if request["start_revision"] != self.compacted:
            self.assertEqual(actual, expected, request)

    def run_requests(self, seed, **cluster):
        grey = self.start_cluster(**cluster)
        self.servers, self.requests, self.compacted = [Server(self.start_etcd()), Server(grey)], Requests(seed), 0
        live = [server.watch(ALL_KEYS) for server in self.servers]
        for stream in live:
            self.assertTrue(stream.next()["created"])
        outcomes = set()
        for step in range(STEPS * Settings.rounds // 3):
            path, request = self.requests.next()
            response = self.call(path, request)
            outcomes.add(path if isinstance(response, dict) else response[1])
            if path == "kv/compaction" and isinstance(response, dict):
                self.compacted = request["revision"]
            if step % 100 == 99:
                self.compare_history()
        last = self.call("kv/put", {"key": "last"})["header"]["revision"]
        expected, actual = (server.events(stream, last) for server, stream in zip(self.servers, live))
        self.assertEqual(actual, expected)
        self.assertGreaterEqual(len(outcomes), 18, sorted(outcomes))

    def test_three_nodes(self):
        self.run_requests(1)

    def test_lmdb(self):
        self.run_requests(2, count=1, engine="lmdb")


if __name__ == "__main__":
    main()
