#!/usr/bin/env python3
"""Watches and leases where a cluster's history has a break: recovery, restore, accepted loss and finalize."""
import contextlib
import json
import os
import pathlib
import shutil
import subprocess

from backup_test import ONE_COPY, restore
from harness import SOURCE_DIR, ClusterTest, main, shard_tags, wait_until
from members_test import greyctl
from recover_test import served
from watch_follower import PATIENCE_S, WatchError, current_token, open_stream

SHARDS = 5
PREFIX = "app/"
KEYS = [f"{PREFIX}{{{tag}}}" for tag in shard_tags(SHARDS)]
LEASED_KEYS = [f"leased/{{{tag}}}" for tag in shard_tags(SHARDS)]
SCOPES = ({"prefix": PREFIX}, {"key": KEYS[0]})


def request(node, method, target):
    return served(node, "request", method, target)


def listing(node, prefix):
    return {item["key"]: item["value"] for item in request(node, "GET", f"/v1/kv?prefix={prefix}").json()["items"]}


def read_until(stream, done):
    """Returns the events up to the first line after which done(line, events) holds."""
    events = []

    def read_line():
        line = stream.next_line()
        events.extend(line.get("events", []))
        return done(line, events)

    wait_until(read_line, PATIENCE_S, lambda: f"more lines after {events}", 0)
    return events


class HistoryTest(ClusterTest):
    def start(self, count, engine="rocksdb"):
        replace = {"shards: 32": f"shards: {SHARDS}", "engine: rocksdb": f"engine: {engine}"}
        self.cluster = self.make_cluster(count, replace={**replace, **(ONE_COPY if count == 1 else {})}).start()
        self.cluster.wait_healthy(PATIENCE_S)
        self.administer(self.cluster.nodes[0], "cluster", "finalize")
        return self.cluster.nodes

    def administer(self, node, *arguments):
        status, output = greyctl(node, *arguments)
        self.assertEqual(status, 0, f"greyctl {arguments}: {output}")
        return output

    def write_keys(self, node, value):
        for key in KEYS:
            self.assertEqual(served(node, "put", key, value).status, 200)

    def attach_keys(self, node, ttl):
        """Returns a new lease with a key in each shard, or None if it expired meanwhile."""
        granted = request(node, "POST", f"/v1/leases?ttl={ttl}")
        self.assertEqual(granted.status, 201, granted)
        lease = granted.json()["lease"]
        statuses = {served(node, "put", key, "leased", f"?lease={lease}").status for key in LEASED_KEYS}
        self.assertLessEqual(statuses, {200, 412})
        return lease if statuses == {200} else None

    def valid_tokens(self, node, value):
        """Writes `value`, and returns watch parameters that are seen to resume before those writes."""
        watches = [{**scope, "since": current_token(node, **scope)} for scope in SCOPES]
        self.write_keys(node, value)
        for watch, keys in zip(watches, (KEYS, KEYS[:1])):
            with contextlib.closing(open_stream(node, **watch)) as stream:
                events = read_until(stream, lambda _, events: {event["key"] for event in events} == set(keys))
            self.assertEqual({event["value"] for event in events}, {value})
        return watches

    def assert_refused(self, node, watches, status, code):
        for watch in watches:
            with self.assertRaises(WatchError, msg=f"{watch} on {node.id}") as raised:
                open_stream(node, **watch).close()
            self.assertEqual((raised.exception.status, raised.exception.code), (status, code), raised.exception)
        return raised.exception.message

    def assert_history_restarts(self, node, old_watches):
        """Old tokens stay invalid when the new history has grown past their positions, and new ones work."""
        self.assert_refused(node, old_watches, 410, "compacted")
        with contextlib.closing(open_stream(node, prefix=PREFIX, initial="true")) as stream:
            listed = read_until(stream, lambda line, _: line.get("synced"))
        self.assertEqual({event["key"]: event["value"] for event in listed}, listing(node, PREFIX))
        for number in range(2 * len(old_watches) + 10):
            self.write_keys(node, f"filler {number}")
        new_watches = self.valid_tokens(node, "after")
        self.assert_refused(node, old_watches, 410, "compacted")
        return new_watches

    def assert_needs_finalize(self, node):
        messages = [self.assert_refused(node, [*SCOPES, {"prefix": PREFIX, "initial": "true"}], 501, "not_implemented")]
        lease = "0123456789abcdef" * 2
        for method, target in (("POST", "/v1/leases?ttl=1h"), ("POST", f"/v1/leases/{lease}"),
                               ("GET", f"/v1/leases/{lease}"), ("DELETE", f"/v1/leases/{lease}"),
                               ("PUT", f"/v1/kv/leased/refused?lease={lease}")):
            response = request(node, method, target)
            self.assertEqual((response.status, response.error_code()), (501, "not_implemented"), (target, response))
            messages.append(response.json()["error"]["message"])
        for message in messages:
            self.assertIn("greyctl cluster finalize", message)
        self.assertEqual(listing(node, "leased/"), {})

    def assert_features_work(self, node):
        self.valid_tokens(node, "finalized")
        wait_until(lambda: self.attach_keys(node, "1s"), PATIENCE_S, "keys with a lease")
        self.wait_for_expiry(node)

    def wait_for_expiry(self, node):
        wait_until(lambda: not listing(node, "leased/"), PATIENCE_S, "the leased keys expire", 0.1)


class LostHistory(HistoryTest):
    def test_recover(self):
        survivor, *lost = self.start(3)
        watches = self.valid_tokens(survivor, "before")
        lease = self.attach_keys(survivor, "1h")
        self.cluster.wait_caught_up(PATIENCE_S)
        streams = [self.enterContext(contextlib.closing(open_stream(survivor, **scope))) for scope in SCOPES]
        for node in lost:
            node.kill()
        plan = os.path.join(self.cluster.directory, "plan.json")
        self.administer(survivor, "recover", "plan", "--lost", ",".join(node.id for node in lost), "--output", plan,
                        "--timeout", "30s")
        digest = json.loads(pathlib.Path(plan).read_text())["digest"]
        self.administer(survivor, "recover", "apply", plan, "--confirm", digest)

        for stream in streams:
            with self.assertRaises(WatchError) as raised:
                read_until(stream, lambda _, events: events)
            self.assertEqual(raised.exception.code, "compacted", raised.exception)
        self.assert_history_restarts(survivor, watches)
        self.assertEqual(request(survivor, "POST", f"/v1/leases/{lease}").status, 200)
        self.assertEqual(set(listing(survivor, "leased/")), set(LEASED_KEYS))
        self.assertIn(request(survivor, "DELETE", f"/v1/leases/{lease}").status, (204, 404))  # 404: a retry after 504
        self.wait_for_expiry(survivor)

    def restore_in_place(self, backup):
        for node in self.cluster.nodes:
            node.kill()
            shutil.rmtree(node.data_dir)
            node.write_config()
            done = restore(node, backup)
            self.assertEqual(done.returncode, 0, done.stderr)
        self.cluster.start().wait_healthy(PATIENCE_S)

    def test_restore(self):
        first, second, _ = self.start(3)
        watches = self.valid_tokens(first, "in the backup")
        backup = os.path.join(self.cluster.directory, "backup.snap")

        def back_up_live_lease():
            lease = self.attach_keys(first, "3s")
            keys = request(first, "GET", "/v1/kv?count_only=true&timeout=30s").json()["count"]
            pathlib.Path(backup).unlink(missing_ok=True)
            created = json.loads(self.administer(first, "-o", "json", "snapshot", "create", "--output", backup))
            if not lease or request(first, "POST", f"/v1/leases/{lease}").status != 200:
                return None
            self.assertEqual(created["keys"], keys, "the backup has the leased keys")
            return lease

        lease = wait_until(back_up_live_lease, PATIENCE_S, "a backup within a lease's TTL")
        watches += self.valid_tokens(first, "not in the backup")
        for _ in range(2):  # the second restore also gets the tokens of the first
            self.restore_in_place(backup)
            self.assertEqual(listing(second, PREFIX), dict.fromkeys(KEYS, "in the backup"))
            self.assertEqual(request(second, "POST", f"/v1/leases/{lease}").status, 404)
            watches += self.assert_history_restarts(second, watches)
        self.wait_for_expiry(second)


class AcceptedLoss(HistoryTest):
    def accept_loss(self, engine):
        node, = self.start(1, engine)
        watches = self.valid_tokens(node, "before")
        self.assertEqual(node.stop(), 0)
        with open(os.path.join(node.data_dir, "raft/lane-0/segment-000001"), "r+b") as segment:
            segment.seek(60)
            segment.write(b"corruption")
        self.administer(node, "repair", "--config", node.config_file, "--accept-loss")
        node.start()
        self.cluster.wait_healthy(PATIENCE_S)
        self.assert_history_restarts(node, watches)

    def test_rocksdb(self):
        self.accept_loss("rocksdb")

    def test_lmdb(self):
        self.accept_loss("lmdb")


class Finalize(HistoryTest):
    def test_data_of_the_last_release(self):
        self.cluster = self.make_cluster(1, replace={"shards: 32": f"shards: {SHARDS}", **ONE_COPY})
        node, = self.cluster.nodes
        os.mkdir(node.data_dir)
        subprocess.run(["tar", "--extract", "--no-same-owner", "--directory", node.data_dir,
                        "--file", os.path.join(SOURCE_DIR, "tests/compat/c485336/rocksdb.tar.xz")], check=True)
        self.cluster.start().wait_healthy(PATIENCE_S)
        self.assert_needs_finalize(node)
        self.administer(node, "cluster", "finalize")
        self.assert_features_work(node)


if __name__ == "__main__":
    main()
