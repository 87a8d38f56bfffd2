#!/usr/bin/env python3
"""Watches, compaction and leases. The first five cases are bugs that other etcd implementations have had."""
import threading

from etcd_fixture import PATIENCE_S, EtcdTest, main, retried, wait_until
from gateway import ALL_KEYS, prefix
from grpc_client import Connection

COMPACTED = (11, "etcdserver: mvcc: required revision has been compacted")


def revisions(events):
    return [event["kv"]["mod_revision"] for event in events]


class KnownBugs(EtcdTest):
    def write_concurrently(self, count):
        """Returns the threads, and the list that collects their revisions."""
        written = []

        def write(number):
            client = self.cluster.gateway(number % 3)
            written.extend(client.put(f"k{number}", str(each)) for each in range(count))

        threads = [threading.Thread(target=write, args=(number,)) for number in range(6)]
        for thread in threads:
            thread.start()
        return threads, written

    def test_progress_never_overtakes_events_and_reaches_idle_watches(self):
        client = self.start_cluster(etcd={"progress_interval": "1s"})
        first = client.revision() + 1
        with client.watch(key="idle", progress_notify=True, start_revision=first) as idle:
            self.assertEqual(idle.next()["header"]["revision"], first - 1)
            threads, written = self.write_concurrently(60)
            while any(thread.is_alive() for thread in threads):
                before = client.revision()
                requests = {"create_request": {**ALL_KEYS, "start_revision": first}}, {"progress_request": {}}
                with self.cluster.gateway(1).stream("watch", *requests) as stream:
                    *responses, progress = stream.until(lambda response: response.get("watch_id") == -1)
                reached = progress["header"]["revision"]
                self.assertGreaterEqual(reached, before)
                self.assertEqual(revisions(event for each in responses for event in each.get("events", [])),
                                 list(range(first, reached + 1)))
            idle.until(lambda response: response["header"]["revision"] == max(written))

    def test_a_watch_at_the_compaction_revision_gets_its_delete(self):
        client = self.start_cluster(1)
        client.put("a", "1")
        deleted = client.call("kv/deleterange", key="a")["header"]["revision"]
        client.put("b", "1")
        client.call("kv/compaction", revision=deleted)
        with client.watch(key="a", start_revision=deleted) as stream:
            self.assertEqual(stream.events(1), [{"type": "DELETE", "kv": {"key": b"a", "mod_revision": deleted}}])
        with client.watch(key="a", start_revision=deleted - 1) as stream:
            self.assertEqual(stream.next()["compact_revision"], deleted)

    def test_a_lagging_watch_gets_every_event_or_compacted(self):
        client = self.start_cluster(1)
        first = client.revision() + 1
        with client.watch(key="big") as kept, client.watch(key="big") as overtaken:
            last = [client.put("big", bytes([number]) * (512 << 10)) for number in range(60)][-1]
            self.assertEqual(revisions(kept.events(60)), list(range(first, last + 1)))
            client.call("kv/compaction", revision=last)
            wait_until(lambda: self.cluster.keyspace()["history_bytes"] < 2 << 20, PATIENCE_S, "no history", 0.1)
            responses = overtaken.until(lambda response: response.get("canceled"))
        seen = revisions(event for each in responses for event in each.get("events", []))
        self.assertEqual(seen, list(range(first, first + len(seen))))
        self.assertEqual(responses[-1]["compact_revision"], last)

    def test_concurrent_writes_never_share_a_revision(self):
        first = self.start_cluster().revision() + 1
        threads, written = self.write_concurrently(80)
        for thread in threads:
            thread.join()
        self.assertEqual(sorted(written), list(range(first, first + 480)))

    def test_compaction_continues_after_its_leader_fails(self):
        client = self.start_cluster()
        for number in range(40):
            client.put_all({f"k{key}": str(number) for key in range(256)})
        last, before = client.put("last"), self.cluster.keyspace()["history_bytes"]
        leader = self.cluster.leader()
        client.call("kv/compaction", revision=last)
        leader.kill()
        leader.start()
        wait_until(lambda: self.cluster.keyspace()["history_bytes"] < before / 5000, PATIENCE_S, "no history", 0.1)
        self.assertEqual(set(retried(client.values).values()), {"39", ""})
        self.assert_error(*COMPACTED, client.items, revision=last - 1)


class Watches(EtcdTest):
    def test_a_watch_survives_a_failover_and_ends_without_a_leader_on_request(self):
        self.start_cluster()
        leader = self.cluster.leader()
        other, third = (node for node in self.cluster.nodes if node is not leader)
        client = self.cluster.gateway(other.index)
        strict = client.stream("watch", {"create_request": {"key": "other"}}, **{"Grpc-Metadata-Hasleader": "true"})
        self.addCleanup(strict.close)
        with client.watch(key="a", prev_kv=True) as stream:
            before = client.call("kv/put", key="a", value="1")["header"]
            leader.kill()
            after = retried(lambda: client.call("kv/put", key="a", value="2"))["header"]
            self.assertEqual(stream.events(2)[1]["prev_kv"]["value"], b"1")
        self.assertGreater(after["raft_term"], before["raft_term"])
        third.kill()
        self.assert_error(14, "etcdserver: no leader", strict.until, lambda _: False)
        self.assertEqual(client.values(serializable=True, key="a", range_end=""), {"a": "2"})
        self.assertEqual(client.request("GET", "/health")[1]["health"], "false")

    def test_ids_cancellation_and_fragments(self):
        client = self.start_cluster(1)
        client.put_all({f"f/{number}": "x" * 700_000 for number in range(4)})
        requests = [{"create_request": fields} for fields in (
            {"key": "a", "watch_id": 1}, {"key": "a", "watch_id": 1}, {"key": "b", "range_end": "a"}, {"key": "a"})]
        requests += [{"cancel_request": {"watch_id": 1}},
                     {"create_request": {**prefix("f/"), "start_revision": 1, "fragment": True}}]
        with client.stream("watch", *requests) as stream:
            responses = [stream.next() for _ in range(8)]
        self.assertEqual([(each.get("watch_id", 0), each.get("cancel_reason", each.get("canceled")),
                           each.get("fragment"), len(each.get("events", []))) for each in responses], [
            (1, None, None, 0), (-1, "mvcc: duplicate watch ID provided on the WatchStream", None, 0),
            (-1, "mvcc: watcher range is empty", None, 0), (0, None, None, 0), (1, True, None, 0), (1, None, None, 0),
            (1, None, True, 2), (1, None, None, 2)])

    def test_many_watches_resume_on_a_stream_that_is_read_slowly(self):
        client = self.start_cluster()
        first = client.revision() + 1
        changes = []
        for number in range(30):
            keys = [f"k/{key:03}" for key in range(number % 3, 300, 3)]
            client.put_all(dict.fromkeys(keys, str(number) * 500))
            changes += [(first + number, key) for key in keys]
        watches = {number + 1: {"key": f"k/{number % 300:03}", "start_revision": first + number % 29,
                                "range_end": f"k/{number % 300 + 3:03}" if number % 2 else "",
                                "prev_kv": number % 5 == 0} for number in range(600)}
        expected = {number: [(revision, key) for revision, key in changes if revision >= each["start_revision"]
                             and each["key"] <= key < (each["range_end"] or each["key"] + "\0")]
                    for number, each in watches.items()}
        seen = {number: [] for number in watches}
        node = self.cluster.nodes[1]
        with Connection(self.cluster.port(node), node.host, window=1 << 16) as connection:
            stream = connection.open("Watch/Watch", *({"create_request": {**each, "watch_id": number}}
                                                      for number, each in watches.items()), end=False)
            missing = sum(map(len, expected.values()))
            while missing > 0:
                response = stream.next()
                for event in response.get("events", []):
                    number, item = response["watch_id"], event["kv"]
                    seen[number].append((item["mod_revision"], item["key"].decode()))
                    self.assertEqual("prev_kv" in event, watches[number]["prev_kv"] and item["version"] > 1)
                    missing -= 1
        self.assertEqual({number: sorted(events) for number, events in seen.items()}, expected)
        self.assertTrue(all(events == sorted(events, key=lambda event: event[0]) for events in seen.values()))

    def test_a_watch_from_the_compaction_revision_has_previous_values_like_etcd(self):
        def previous_values(client):
            _, compacted, _ = (client.put("a", value) for value in "123")
            client.call("kv/compaction", revision=compacted)
            with client.watch(key="a", start_revision=compacted, prev_kv=True) as stream:
                return [event.get("prev_kv", {}).get("value") for event in stream.events(2)]

        self.assertEqual(previous_values(self.start_cluster(1)), [None, b"2"])
        self.assertEqual(previous_values(self.start_etcd()), [None, b"2"])

    def test_history_is_compacted_by_age(self):
        client = self.start_cluster(1, options={"kv": {"keyspace_retention": "1s"}})
        first, last = client.put("a", "1"), client.put("a", "2")
        wait_until(lambda: self.cluster.keyspace()["compacted_revision"] == last, PATIENCE_S, "a compaction", 0.1)
        self.assert_error(*COMPACTED, client.items, revision=first)
        self.assertEqual(client.values(revision=last), {"a": "2"})

    def test_a_write_above_the_history_limit_keeps_its_previous_values(self):
        client = self.start_cluster(1, options={"kv": {"keyspace_history": "64KiB"}})
        client.put_all({f"k/{number}": "x" * 30_000 for number in range(5)})
        with client.watch(**prefix("k/"), prev_kv=True) as stream:
            deleted = client.call("kv/deleterange", **prefix("k/"))["header"]["revision"]
            self.assertEqual([len(event["prev_kv"]["value"]) for event in stream.events(5)], [30_000] * 5)
        self.assertEqual(self.cluster.keyspace()["compacted_revision"], deleted)


class Leases(EtcdTest):
    def test_expiry_deletes_keys_with_events_and_versions(self):
        client = self.start_cluster()
        kept = client.grant(3600)
        client.put("kept", lease=kept)
        with client.watch(**prefix("k/"), prev_kv=True, filters=["NOPUT"]) as stream:
            lease = client.grant(3)
            client.put_all({f"k/{number:03}": "v" for number in range(128)}, lease=lease)
            written = client.revision()
            events = stream.events(128)
        self.assertEqual({(event["prev_kv"]["lease"], event["prev_kv"]["value"]) for event in events}, {(lease, b"v")})
        self.assertEqual(set(revisions(events)), {written + 1})
        self.assertEqual((len(client.items(revision=written)), client.values()), (129, {"kept": ""}))
        self.assertEqual((client.keep_alive(lease), client.keep_alive(kept)), (0, 3600))
        self.assertEqual(client.call("lease/leases")["leases"], [{"ID": kept}])

    def test_a_lease_with_more_keys_than_a_transaction_may_cover(self):
        client = self.start_cluster(1)
        lease = client.grant(3600)
        client.put_all({f"k/{number:05}": "" for number in range(10_300)}, lease=lease)
        self.assert_error(3, "10000 keys", client.call, "kv/txn", success=[{"request_delete_range": ALL_KEYS}])
        self.assertEqual(len(client.call("lease/timetolive", ID=lease, keys=True)["keys"]), 10_300)
        client.call("lease/revoke", ID=lease)
        wait_until(lambda: self.cluster.keyspace()["keys"] == 0, PATIENCE_S, "the rest of the keys", 0.1)


class Listings(EtcdTest):
    def test_a_revision_far_behind_many_versions(self):
        client = self.start_cluster(1)
        keys = [f"k{number}" for number in range(3)]
        for _ in range(1100):
            client.put_all(dict.fromkeys(keys[:2], "before"))
        client.put_all(dict.fromkeys(keys, "then"))
        revision = client.revision()
        for round_number in range(12):
            client.put_all({f"new/{number}": str(round_number) for number in range(1000)})
            client.put_all(dict.fromkeys(keys[1:], "after"))
        self.assertEqual(client.values(revision=revision), dict.fromkeys(keys, "then"))
        read = {"request_range": {**prefix("k"), "revision": revision}}
        self.assert_error(3, "too many keys", client.call, "kv/txn", success=[{"request_put": {"key": "a"}}, read])

    def test_serializable_reads_see_the_nodes_own_writes_and_revisions_from_other_nodes(self):
        self.start_cluster()
        clients = [self.cluster.gateway(index) for index in range(3)]
        for number in range(30):
            revision = clients[0].put("a", str(number))
            self.assertEqual(clients[1 + number % 2].values(revision=revision, serializable=True), {"a": str(number)})
        for number in range(30):
            clients[number % 3].put("a", str(number))
            self.assertEqual(clients[number % 3].values(serializable=True), {"a": str(number)})

    def test_pages_show_one_revision_while_the_keys_change(self):
        client = self.start_cluster()
        expected = {f"k/{number:04}": "old" for number in range(6000)}
        client.put_all(expected)
        revision, listed, start = client.revision(), {}, "k/"
        for number in range(12):
            page = self.cluster.gateway(number % 2).call(
                "kv/range", key=start, range_end="k0", limit=500, revision=revision)
            self.assertEqual((page["count"], page.get("more", False)), (6000 - 500 * number, number < 11))
            listed.update({item["key"].decode(): item["value"].decode() for item in page["kvs"]})
            start = max(listed) + "\0"
            # Later pages have more changes behind them than the change log is used for.
            client.call("kv/deleterange", **prefix(f"k/5{number % 10}"))
            client.put_all({f"k/{key:04}{suffix}": "new" for key in range(number, 6000, 24) for suffix in ("", "+")})
        self.assertEqual(listed, expected)
        self.assertEqual(client.values(revision=revision), expected)


if __name__ == "__main__":
    main()
