#!/usr/bin/env python3
"""One node whose transport, membership, consensus, storage and metrics all come from `greyctl plugin new`."""
import itertools
import json
import os
import pathlib
import re
import shutil
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

from harness import (SOURCE_DIR, ClusterTest, Node, Settings, Unanswered, main, make_directory, shard_tags,
                     start_process, wait_until)
from members_test import greyctl, members_of

SHARDS = 4
LOG_SIZE = 4096
KINDS = ("transport", "membership", "consensus", "storage", "metrics")
plugins = None  # the directory with the built plugins


def generate(kind, name, edit=lambda text: text):
    subprocess.run([Settings.greyctl(), "plugin", "new", kind, name], cwd=plugins, stdout=subprocess.DEVNULL,
                   check=True)
    project = plugins / name
    entry = project / "plugin.cc"
    entry.write_text(edit(entry.read_text()))
    # One translation unit parses the SDK headers only once.
    source = "".join(f'#include "{path}"\n' for path in sorted(project.glob("*.cc")))
    subprocess.run(["g++", "-std=c++20", "-O0", "-fPIC", "-shared", "-fvisibility=hidden",
                    f"-I{SOURCE_DIR}/sdk/include", "-o", plugins / f"{name}.so", "-x", "c++", "-",
                    *(["-lsqlite3"] if kind == "storage" else [])], input=source, text=True, check=True)


def without_optional_interfaces(text):
    text = re.sub(r" *expose\(grey::(Maintenance|LogRecord)::.*\n", "", text)
    return text.replace(', "grey.maintenance/1", "grey.log_record/1"', "")


def without_partitions(text):
    return text.replace("return engine_.open_partition(partition, state);",
                        "return grey::make_status(grey::StatusCode::unsupported);")


def setUpModule():
    global plugins
    plugins = pathlib.Path(make_directory("assembled-"))
    with ThreadPoolExecutor(2) as pool:
        builds = [pool.submit(generate, kind, f"my_{kind}") for kind in KINDS]
        builds.append(pool.submit(generate, "consensus", "bare_consensus", without_optional_interfaces))
        builds.append(pool.submit(generate, "storage", "broken_storage", without_partitions))
    for build in builds:
        build.result()


def tearDownModule():
    shutil.rmtree(plugins)


def offline(node, *arguments):
    """(exit status, output with its line breaks undone)"""
    done = subprocess.run([Settings.greyctl(), *arguments, "--config", node.config_file], stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120, check=False)
    return done.returncode, " ".join(done.stdout.split())


def log_of(node, shard):
    return pathlib.Path(node.data_dir, "my_consensus", f"group-{shard + 1}.log")


class Writer(threading.Thread):
    """Puts new keys until the node is gone, and records the revisions that were acknowledged."""

    def __init__(self, node, prefix):
        super().__init__(daemon=True)
        self.node, self.prefix, self.acknowledged = node, prefix, {}

    def run(self):
        with self.node.client(60) as client:
            for number in range(100_000):
                key = f"{self.prefix}/{number}"
                try:
                    answer = client.put(key, key * 10)
                except Unanswered:
                    return
                if answer.status in (200, 201, 204):
                    self.acknowledged[key] = answer.etag


class AssembledNode(ClusterTest):
    def assemble(self, count=1, consensus="my_consensus", storage="my_storage", log_size=LOG_SIZE):
        options = "" if consensus == "raft" else f"{consensus}: {{log_size: {log_size}B, min_free: 1MiB}}"
        return self.make_cluster(count, {
            "engine: rocksdb": f"engine: {storage}", "shards: 32": f"shards: {SHARDS}",
            "consensus:": f"consensus:\n  engine: {consensus}",
            r"  replication_factor: 3\n  write_quorum: 2\n  read_quorum: 2\n": ""}, more=f"""
runtime: {{loops: 3}}
plugins:
  path: [{plugins}]
  transport: my_transport
  membership: my_membership
  metrics: [my_metrics]
  options:
    {options}
    my_metrics: {{period: 200ms}}
    kv: {{bootstrap_wait: 0s}}
""")

    def start(self, node):
        node.start().cluster.wait_healthy(60, [node])
        return node

    def restart_unhealthy(self, node):
        node.start()
        wait_until(lambda: node.has_started() and node.log().count(f"serving {SHARDS} shards") == 2, 60, "a restart")

    def start_newcomer(self, node, edit=lambda text: text):
        other = Node(node.cluster, 1)
        pathlib.Path(other.config_file).write_text(edit(node.cluster.config_of(other)))
        self.addCleanup(other.start().kill)
        return other

    def begin_adding(self, node, other):
        with open(os.devnull, "wb") as discard:
            adding = start_process([Settings.greyctl(), "--endpoint", f"http://{node.host}:{node.api_port}",
                                    "cluster", "add-member", f"{other.host}:{other.raft_port}"], discard)
        self.addCleanup(adding.wait)
        self.addCleanup(adding.kill)

    def run_ok(self, node, *arguments):
        status, output = greyctl(node, *arguments)
        self.assertEqual(status, 0, output)
        return output.strip()

    def fill(self, node, count):
        """Writes `count` keys to each shard."""
        with node.client(60) as client:
            for tag, number in itertools.product(shard_tags(SHARDS), range(count)):
                self.assertLess(client.put(f"{{{tag}}}{number}", "v" * 500).status, 300)

    def kill_under_load(self, node, times):
        acknowledged = {}
        for life in range(times):
            writers = [Writer(node, f"{life}/{number}") for number in range(6)]
            for writer in writers:
                writer.start()
            wait_until(lambda: all(len(writer.acknowledged) >= 20 for writer in writers), 120, "some writes")
            node.kill()
            for writer in writers:
                writer.join()
                acknowledged.update(writer.acknowledged)
            with self.start(node).client(60) as client:
                for key, revision in acknowledged.items():
                    answer = client.get(key)
                    self.assertEqual((answer.status, answer.body, answer.etag), (200, key.encode() * 10, revision))

    def test_acknowledged_writes_survive_kills_under_load(self):
        node = self.start(self.assemble().nodes[0])
        loaded = {plugin["name"] for plugin in node.document("/v1/plugins")["plugins"]}
        self.assertEqual(loaded, {"kv", "http", *(f"my_{kind}" for kind in KINDS)})
        self.kill_under_load(node, Settings.rounds + 2)
        metrics = pathlib.Path(node.data_dir, "my_metrics/metrics.txt")
        wait_until(lambda: metrics.exists() and "grey_my_transport_accepted_total" in metrics.read_text(), 60,
                   "the transport's counter in the exporter's file")
        self.assertEqual(node.stop(), 0)

    def test_the_log_alone_restores_a_volatile_engine(self):
        """SQLite loses nothing in a kill, so only this test depends on a complete replay."""
        self.kill_under_load(self.start(self.assemble(storage="memory").nodes[0]), 2)

    def test_the_log_is_truncated(self):
        node = self.start(self.assemble().nodes[0])
        self.fill(node, 40)
        wait_until(lambda: all(log_of(node, shard).stat().st_size < 2 * LOG_SIZE for shard in range(SHARDS)), 60,
                   "short logs")

    def test_a_torn_append_is_ignored(self):
        node = self.start(self.assemble().nodes[0])
        self.fill(node, 2)
        node.kill()
        with log_of(node, 0).open("ab") as file:
            file.write(b"\xff" * 700)
        self.assertEqual(offline(node, "fsck")[0], 0)
        self.fill(self.start(node), 3)
        node.kill()
        self.assertEqual(self.run_ok(self.start(node), "kv", "count"), str(3 * SHARDS))

    def test_corruption_is_reported_and_fails_only_its_shard(self):
        node = self.start(self.assemble(log_size=1 << 20).nodes[0])
        self.fill(node, 3)
        node.kill()
        for shard, offset in ((0, 300), (1, -1)):
            content = bytearray(log_of(node, shard).read_bytes())
            content[offset] ^= 1
            log_of(node, shard).write_bytes(content)
        status, output = offline(node, "fsck")
        self.assertEqual(status, 2, output)
        self.assertRegex(output, r"group-1\.log.*entry is corrupt.*group-2\.log.*entry is corrupt")
        self.assertEqual(offline(node, "repair")[0], 1)

        self.restart_unhealthy(node)
        tags = shard_tags(SHARDS)
        with node.client(60) as client:
            self.assertEqual(client.get(f"{{{tags[2]}}}0").status, 200)
            self.assertEqual(client.get(f"{{{tags[0]}}}0", "?timeout=200ms").status, 503)
        self.assertIn("group-1.log", self.run_ok(node, "cluster", "status"))

    def test_a_lost_log_or_engine_is_not_served_as_empty(self):
        for lost, message in (("my_consensus", "has lost this group's log"),
                              ("my_storage", "lacks entries that were truncated")):
            with self.subTest(lost):
                node = self.start(self.assemble().nodes[0])
                self.fill(node, 10)
                wait_until(lambda: log_of(node, 0).stat().st_size < LOG_SIZE, 60, "a truncated log")
                self.assertEqual(node.stop(), 0)
                shutil.rmtree(os.path.join(node.data_dir, lost))
                status, output = offline(node, "fsck")
                self.assertEqual(status, 2, output)
                self.assertIn(lost, output)
                self.assertNotIn("raft", output)
                self.assertNotIn("other replicas", output)
                self.restart_unhealthy(node)
                self.assertIn(message, self.run_ok(node, "cluster", "status", "-o", "json"))
                with node.client(60) as client:
                    self.assertEqual(client.get(f"{{{shard_tags(SHARDS)[0]}}}0", "?timeout=200ms").status, 503)

    def test_a_missing_log_is_corruption_even_if_the_engine_is_not_ahead(self):
        """RocksDB loses its unflushed writes in a kill, so only the log had them."""
        for lost in ("group-1.log", "*", "."):
            with self.subTest(lost):
                node = self.start(self.assemble(storage="rocksdb", log_size=1 << 20).nodes[0])
                self.fill(node, 5)
                node.kill()
                directory = log_of(node, 0).parent
                if lost == ".":
                    shutil.rmtree(directory)
                else:
                    for path in list(directory.glob(lost)):
                        path.unlink()
                self.assertEqual(offline(node, "fsck")[0], 2)
                self.restart_unhealthy(node)
                tags = shard_tags(SHARDS)
                with node.client(60) as client:
                    self.assertEqual(client.get(f"{{{tags[0]}}}0", "?timeout=200ms").status, 503)
                    if lost == "group-1.log":
                        self.assertEqual(client.get(f"{{{tags[1]}}}0").status, 200)
                node.kill()
                self.assertEqual(offline(node, "fsck")[0], 2, "the start hid the loss")

    def test_a_log_that_was_never_listed_is_created(self):
        """The state after a crash between joining the cluster and creating the logs."""
        node = self.start(self.assemble(storage="memory").nodes[0])
        node.kill()
        for path in log_of(node, 0).parent.glob("*.log"):
            path.unlink()
        log_of(node, 0).with_name("groups").write_bytes(b"")
        self.assertEqual(offline(node, "fsck")[0], 0)
        self.fill(self.start(node), 1)

    def destroy_lmdb(self, node):
        """Stops the node when its logs are truncated, and returns the corrupted file."""
        self.fill(node, 10)
        wait_until(lambda: log_of(node, 0).stat().st_size < LOG_SIZE, 60, "a truncated log")
        self.assertEqual(node.stop(), 0)
        database = pathlib.Path(node.data_dir, "lmdb/data.mdb")
        with database.open("r+b") as file:
            file.write(b"\xff" * 2 * os.sysconf("SC_PAGESIZE"))
        return database

    def test_the_remedies_for_the_only_copy_promise_nothing_impossible(self):
        node = self.start(self.assemble(storage="lmdb").nodes[0])
        self.destroy_lmdb(node)
        for command, expected in (("fsck", 2), ("repair", 1)):
            status, output = offline(node, command)
            self.assertEqual(status, expected, output)
            self.assertIn("restore a backup", output)
            for promise in ("--accept-loss", "other replicas"):
                with self.subTest(command=command, promise=promise):
                    self.assertNotIn(promise, output)

    def test_a_refused_node_does_not_count_as_a_copy(self):
        node = self.start(self.assemble(storage="lmdb").nodes[0])
        other = self.start_newcomer(node)
        self.assertEqual(greyctl(node, "cluster", "add-member", f"{other.host}:{other.raft_port}")[0], 1)
        database = self.destroy_lmdb(node)
        self.assertEqual(offline(node, "fsck")[0], 2)
        self.assertEqual(offline(node, "repair")[0], 1)
        self.assertTrue(database.exists())

    def test_a_node_that_never_finished_joining_does_not_count_as_a_copy(self):
        node = self.start(self.assemble(consensus="raft").nodes[0])
        other = self.start_newcomer(node, lambda text: text.replace("my_storage", "broken_storage"))
        self.begin_adding(node, other)
        wait_until(lambda: "joining" in [member["state"] for member in members_of(node).values()], 60, "an admission")
        self.run_ok(node, "cluster", "jobs", "--cancel", "1")
        self.assertEqual(node.stop(), 0)
        shutil.rmtree(os.path.join(node.data_dir, "raft"))
        status, output = offline(node, "fsck")
        self.assertEqual(status, 2, output)
        self.assertIn("--accept-loss", output)
        status, output = offline(node, "repair", "--accept-loss")
        self.assertEqual(status, 0, output)

    def test_an_empty_replica_is_refused_with_its_own_message(self):
        node = self.start(self.assemble(consensus="raft").nodes[0])
        other = self.start_newcomer(node, lambda text: text.replace("engine: raft", "engine: my_consensus"))
        self.begin_adding(node, other)
        wait_until(lambda: "supports only one node" in other.log(), 60, other.log)
        self.assertIn("cannot receive a replica from another node", other.log())

    def test_the_consensus_plugin_is_not_blamed_for_the_engine(self):
        node = self.assemble(storage="broken_storage").nodes[0].start()
        wait_until(lambda: "the storage engine cannot open the shard" in node.log(), 60, "the engine's failure")
        node.stop()
        self.assertNotIn("the consensus plugin cannot run", node.log())

    def test_repair_keeps_the_only_copy_if_the_log_cannot_be_checked(self):
        node = self.start(self.assemble(consensus="bare_consensus").nodes[0])
        self.fill(node, 10)
        self.assertEqual(node.stop(), 0)
        status, output = offline(node, "fsck")
        self.assertEqual(status, 0, output)
        self.assertIn("the log was not checked", output)
        database = max(pathlib.Path(node.data_dir, "my_storage").iterdir(), key=lambda path: path.stat().st_size)
        database.write_bytes(b"\xff" * database.stat().st_size)
        self.assertEqual(offline(node, "fsck")[0], 2)
        status, output = offline(node, "repair")
        self.assertEqual(status, 1, output)
        self.assertTrue(database.exists())

    def test_a_nearly_full_disk_refuses_puts_but_not_deletes(self):
        node = self.start(self.assemble().nodes[0])
        self.run_ok(node, "kv", "put", "old", "value")
        self.assertEqual(node.stop(), 0)
        if shutil.disk_usage(node.data_dir).free > 1 << 40:
            self.skipTest("the disk has more free space than min_free can demand")
        node.cluster.more = node.cluster.more.replace("min_free: 1MiB", "min_free: 1TiB")
        node.write_config()
        self.restart_unhealthy(node)
        wait_until(lambda: "nearly full" in greyctl(node, "cluster", "status")[1], 60, "the problem in the status")
        with node.client(60) as client:
            self.assertEqual(client.put("new", "value").status, 507)
            self.assertEqual(client.delete("old").status, 204)

    def test_three_bootstrap_peers_are_refused(self):
        cluster = self.assemble(3).start()
        first = cluster.nodes[0]
        self.assertEqual([node.wait_exit() for node in cluster.nodes], [1, 1, 1])
        self.assertRegex(first.log(), "requested shutdown: .* supports only one node: .*cluster.bootstrap_peers")
        for node in cluster.nodes:
            self.assertEqual(list(pathlib.Path(node.data_dir).glob("my_consensus/*.log")), [])

    def test_a_second_node_is_refused(self):
        node = self.start(self.assemble().nodes[0])
        self.run_ok(node, "kv", "put", "before", "1")
        for index, command in enumerate((["add-member"], ["replace-member", node.id]), 1):
            other = Node(node.cluster, index)
            other.write_config()
            self.addCleanup(other.start().kill)
            status, output = greyctl(node, "cluster", *command, f"{other.host}:{other.raft_port}")
            self.assertEqual(status, 1, output)
            self.assertIn("my_consensus supports only one node", " ".join(output.split()))
            node.cluster.wait_healthy(60)
        self.run_ok(node, "kv", "put", "after", "2")
        node.kill()
        self.assertEqual(self.run_ok(self.start(node), "kv", "count"), "2")
        members = node.document("/v1/cluster/members")["members"]
        self.assertEqual([(member["id"], member["state"]) for member in members], [(node.id, "active")])

    def test_status_and_doctor(self):
        node = self.start(self.assemble().nodes[0])
        self.assertIn("healthy", self.run_ok(node, "cluster", "status"))
        self.run_ok(node, "cluster", "verify")
        # Findings about this machine, such as its free space, may make doctor exit with 1.
        checks = json.loads(greyctl(node, "doctor", "-o", "json")[1])["checks"]
        passed = {check["id"] for check in checks if check["result"] == "passed"}
        self.assertLessEqual({"nodes", "quorum", "links", "status"}, passed, checks)
        self.assertEqual(node.document("/v1/cluster/diagnostics")["nodes"][0]["disk"]["min_free_bytes"], 1 << 20)

    def test_backup_and_restore(self):
        node = self.start(self.assemble().nodes[0])
        self.fill(node, 3)
        backup = os.path.join(node.cluster.directory, "backup.snap")
        self.run_ok(node, "snapshot", "create", "--consistency", "stale", "--output", backup)
        self.run_ok(node, "snapshot", "create", "--output", backup)
        restored = self.assemble().nodes[0]
        status, output = offline(restored, "snapshot", "restore", "--input", backup)
        self.assertEqual(status, 0, output)
        self.run_ok(self.start(restored), "kv", "put", "later", "1")
        restored.kill()
        self.assertEqual(offline(restored, "fsck")[0], 0)
        self.assertEqual(self.run_ok(self.start(restored), "kv", "count"), str(3 * SHARDS + 1))

    def test_watch_transaction_and_lease(self):
        node = self.start(self.assemble().nodes[0])
        first, second = (f"k/{{{tag}}}" for tag in shard_tags(SHARDS)[:2])
        self.run_ok(node, "kv", "put", first, "10")
        events = pathlib.Path(node.cluster.directory, "events")
        with events.open("wb") as file:
            watch = start_process([Settings.greyctl(), "--endpoint", f"http://{node.host}:{node.api_port}",
                                   "kv", "watch", "--prefix", "k/", "--initial"], file)
        self.addCleanup(watch.wait)
        self.addCleanup(watch.kill)

        def expect_event(pattern):
            wait_until(lambda: re.search(pattern, events.read_text(), re.M), 60, events.read_text)

        expect_event(r"\t10$")
        self.run_ok(node, "kv", "txn", "--if", f"{first} >= 3", "--then", f"add {first} -3",
                    "--then", f"add {second} 3")
        expect_event(r"\t7$")
        expect_event(r"\t3$")
        lease = self.run_ok(node, "lease", "grant", "--ttl", "1h")
        self.run_ok(node, "kv", "put", "k/leased", "held", "--lease", lease)
        self.run_ok(node, "kv", "put", "k/brief", "gone", "--ttl", "1s")
        node.kill()
        self.assertEqual(self.run_ok(self.start(node), "kv", "get", "k/leased"), "held")
        self.run_ok(node, "lease", "revoke", lease)
        expect_event(r"^(delete|expired)\tk/leased")
        expect_event(r"^expired\tk/brief")


if __name__ == "__main__":
    main()
