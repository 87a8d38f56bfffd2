#!/usr/bin/env python3
"""Recovery from a permanently lost quorum, with the commands of docs/disaster-recovery.md."""
import concurrent.futures
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import threading
import time

from backup_test import ONE_COPY
from corrupt_replica_test import flip_bit, put_together
from harness import SOURCE_DIR, Client, ClusterTest, Settings, main, quick, shard_tags, wait_until

SHARDS = 5
KEYS = [f"{{{tag}}}key" for tag in shard_tags(SHARDS)]
SMALL_LOGS = "\nplugins:\n  options:\n    raft:\n      log_budget: 16MiB\n      segment_size: 1MiB\n"
PATIENCE_S = 90


def documented_commands(heading):
    with open(os.path.join(SOURCE_DIR, "docs/disaster-recovery.md"), encoding="utf-8") as file:
        section = re.search(rf"(?ms)^##+ {heading}$(.*?)(?=^##|\Z)", file.read()).group(1)
    commands = re.findall(r"(?m)^greyctl (.*)$", section)
    assert commands, heading
    return commands


def served(node, method, *arguments):
    """The first response that is not a temporary failure."""
    def attempt():
        with node.client(30) as client:
            response = getattr(client, method)(*arguments)
        return response if response.status not in (429, 503, 504) else None
    return wait_until(attempt, PATIENCE_S, f"{method} {arguments[0]} on {node.id}", 0.1)


def write_all(node, value):
    """Writes one key in each shard and returns the revisions."""
    return [int(served(node, "put", key, value).etag.strip('"')) for key in KEYS]


def read_all(node):
    responses = [served(node, "get", key) for key in KEYS]
    return [response.body.decode() if response.status == 200 else response.status for response in responses]


def restart(node):
    if node.running():
        node.kill()
    starts = node.log().count("] serving ")
    node.start()
    wait_until(lambda: node.has_started() and node.log().count("] serving ") > starts, PATIENCE_S, "a start")


def terms(node):
    def known():
        found = [shard["term"] for shard in node.document("/v1/cluster/replication")["shards"]]
        return found if all(found) else None
    return wait_until(known, PATIENCE_S, "the terms of all shards")


def problems(node):
    return " ".join(node.document("/v1/cluster/status")["problems"])


def combined_transactions(nodes):
    total = 0.0
    for node in nodes:
        with Client(node.metrics_port) as client:
            metrics = client.request("GET", "/metrics").body
        total += sum(map(float, re.findall(rb"\ngrey_txn_combined_total (\S+)", metrics)))
    return total


class Recover(ClusterTest):
    def start(self, count, more="", replace=None):
        self.cluster = self.make_cluster(count, {"shards: 32": f"shards: {SHARDS}", **(replace or {})}, more).start()
        self.cluster.wait_healthy(PATIENCE_S)
        self.greyctl(self.cluster.nodes[0], "cluster finalize")
        self.revisions = write_all(self.cluster.nodes[0], "kept")
        self.cluster.wait_caught_up(PATIENCE_S)
        return self.cluster.nodes

    def truncate_logs(self):
        for number in range(400):
            served(self.cluster.nodes[0], "put", f"bulk/{number}", os.urandom(200_000))
        self.cluster.wait_caught_up(PATIENCE_S)
        self.cluster.wait_logs_truncated(16)

    def greyctl(self, node, command, status=0):
        done = subprocess.run(
            [Settings.greyctl(), "--endpoint", f"http://{node.host}:{node.api_port}", *shlex.split(command)],
            cwd=self.cluster.directory, capture_output=True, text=True, timeout=2 * PATIENCE_S, check=False)
        self.assertEqual(done.returncode, status, f"greyctl {command}: {done.stdout}{done.stderr}")
        return done.stderr if status else done.stdout

    def follow(self, heading, node, digest=""):
        """Runs the commands of a section of the page and returns their output."""
        names = {f"{each.id}.grey.internal:9080": f"{each.host}:{each.raft_port}" for each in self.cluster.nodes}
        names.update({"DIGEST": digest, "/etc/grey/grey.yaml": node.config_file})
        return "".join(self.greyctl(node, re.sub("|".join(names), lambda name: names[name.group()], command))
                       for command in documented_commands(heading))

    def plan(self, node, lost):
        names = ", ".join(each.id for each in lost)
        plan = self.greyctl(node, f"recover plan --lost '{names}' --output plan.json -o json --timeout 30s")
        saved = pathlib.Path(self.cluster.directory, "plan.json")
        saved.write_text(saved.read_text(), encoding="utf-8-sig", newline="\r\n")  # as a Windows editor saves it
        return json.loads(plan)

    def assert_new_revisions(self, node):
        before, self.revisions = self.revisions, write_all(node, "new")
        for old, new in zip(before, self.revisions):
            self.assertGreater(new, old)

    def lose_log_and_repair(self, node):
        """Returns the lowest term that a shard is in afterwards."""
        self.assertEqual(node.stop(), 0)
        for lane in pathlib.Path(node.data_dir).glob("raft/lane-*"):
            shutil.rmtree(lane)
        self.greyctl(node, f"repair --config {shlex.quote(node.config_file)}")
        node.start()
        self.cluster.wait_healthy(PATIENCE_S)
        return min(terms(node))

    def test_repair_does_not_start_a_new_range_of_revisions(self):
        """Release 0.1.0 uses the log index as the revision, also in the high terms that repair chooses."""
        node = self.start(3)[0]
        self.assertGreater(self.lose_log_and_repair(node), 1 << 24)
        self.assertLess(max(write_all(node, "new")), 1000)

    def test_a_majority_loses_its_log_while_it_runs(self):
        survivor, *lost = self.start(3)
        shutil.rmtree(pathlib.Path(lost[0].data_dir, "raft/lane-0"))
        for segment in pathlib.Path(lost[1].data_dir).glob("raft/lane-*/segment-*"):
            segment.unlink()
        for node in lost:
            wait_until(lambda: "log files were deleted" in node.log(), PATIENCE_S, f"a report from {node.id}")
            wait_until(lambda: "log files were deleted" in problems(node), PATIENCE_S, f"the status of {node.id}")
            self.assertNotEqual(node.state(), "healthy")
        for node in lost:
            node.kill()
        self.follow("Apply the plan", survivor, self.plan(survivor, lost)["digest"])
        self.assertEqual(read_all(survivor), ["kept"] * SHARDS)

    def test_repair_after_a_recovery_chooses_a_later_term(self):
        survivor, *lost = self.start(3)
        for node in lost:
            node.kill()
            shutil.rmtree(node.data_dir)
        self.follow("Apply the plan", survivor, self.plan(survivor, lost)["digest"])
        self.assertIn("no such member", self.greyctl(survivor, "cluster remove-member node-2 --force --plan", 4))
        for node in lost:
            node.start()
        self.follow("Restore redundancy", survivor)
        self.assert_new_revisions(survivor)
        self.cluster.wait_caught_up(PATIENCE_S)
        before = max(terms(survivor))
        self.assertGreater(self.lose_log_and_repair(survivor), before + 1000)
        self.assertEqual(read_all(survivor), ["new"] * SHARDS)
        self.assert_new_revisions(survivor)

    @quick
    def test_the_documented_recovery_with_truncated_logs(self):
        survivor, *lost = self.start(3, SMALL_LOGS)
        self.truncate_logs()
        for node in lost:
            node.kill()
        self.follow("Take a stale backup", survivor)
        self.assertIn("is not a recovery plan",
                      self.greyctl(survivor, "recover plan --lost node-2,node-3 --output stale.snap", 1))
        output = self.follow("Make a plan", survivor)
        self.assertEqual(output.count("complete up to"), SHARDS + 1, output)
        for command in ("kv get key", "kv put key value"):
            self.assertRegex(self.greyctl(survivor, command, 1), "greyctl recover.*--consistency stale")
        self.assertIn("does not match", self.greyctl(survivor, "recover apply plan.json --confirm 0", 1))
        pathlib.Path(self.cluster.directory, "typo.json").write_text('{"digest": ?}')
        self.assertIn("at byte offset 11", self.greyctl(survivor, "recover apply typo.json --confirm 0", 1))
        self.follow("Apply the plan", survivor, re.search(r"--confirm (\w+)", output).group(1))
        self.assertEqual(read_all(survivor), ["kept"] * SHARDS)
        self.assert_new_revisions(survivor)

        for node in lost:
            node.start()
            wait_until(lambda: "empty its data directory" in node.log(), PATIENCE_S, f"{node.id} is expelled")
            node.kill()
            shutil.rmtree(node.data_dir)
            node.start()
        self.follow("Restore redundancy", survivor)
        self.assertIn("may be missing", self.follow("Acknowledge the report", survivor))
        self.assertNotIn("may be missing", problems(survivor))

        # A second disaster, survived by a node that was built from snapshots.
        self.assertRegex(lost[1].log(), "control group: .*snapshot")
        self.cluster.wait_caught_up(PATIENCE_S)
        survivor.kill()
        lost[0].kill()
        self.follow("Apply the plan", lost[1], self.plan(lost[1], [survivor, lost[0]])["digest"])
        self.assertEqual(read_all(lost[1]), ["new"] * SHARDS)
        self.assert_new_revisions(lost[1])
        with lost[1].client(30) as client:
            self.assertEqual(len(client.scan_all(prefix="bulk/", keys_only="true")[0]), 400)

    def test_a_survivor_that_lacks_writes_and_crashes_after_each_step(self):
        *lost, survivor = self.start(3, replace={"engine: rocksdb": "engine: lmdb"})
        survivor.kill()
        for _ in range(10):
            self.revisions = write_all(lost[0], "lost")
        for node in lost:
            node.kill()
        restart(survivor)
        plan = self.plan(survivor, lost)
        self.assertEqual({group["complete_until_ms"] for group in plan["groups"]}, {None})
        body = json.dumps({"plan": plan, "confirm": plan["digest"]})
        for step in ("recovering the control group", "may be missing", "recovering shard"):
            def reached():
                with survivor.client() as client:
                    client.request("POST", "/v1/cluster/recover/apply?timeout=50ms", body)
                time.sleep(0.2)
                return step in survivor.log() + problems(survivor)
            wait_until(reached, PATIENCE_S, step)
            restart(survivor)
        self.follow("Apply the plan", survivor, plan["digest"])
        self.assertEqual(read_all(survivor), ["kept"] * SHARDS)
        self.assert_new_revisions(survivor)
        self.assertIn("unknown period", problems(survivor))

    def test_needless_and_outdated_plans_are_refused(self):
        survivor, second, third = self.start(3)
        third.kill()
        self.assertIn("remove-member --force", self.greyctl(survivor, "recover plan --lost node-3", 1))
        self.assertIn("reachable", self.greyctl(survivor, "recover plan --lost node-1,node-3", 1))
        self.assertIn("no member named x", self.greyctl(survivor, "recover plan --lost x", 1))
        second.kill()
        digest = self.plan(survivor, [second, third])["digest"]
        restart(second)
        write_all(survivor, "later")
        second.kill()
        self.assertIn("outdated", self.greyctl(survivor, f"recover apply plan.json --confirm {digest}", 1))
        restart(third)
        self.assertEqual(read_all(survivor), ["later"] * SHARDS)

    def leave_a_lock(self, key):
        """Kills a majority of shard 0, its leader included, while a transaction has locked `key` in another
        shard and waits for shard 0 to decide. Returns a survivor, the lost nodes and the other shard."""
        def attempt():
            self.cluster.wait_healthy(PATIENCE_S)
            home, *others = self.cluster.nodes[0].document("/v1/cluster/replication")["shards"]
            hosts = [{replica["node"] for replica in shard["replicas"]} for shard in (home, *others)]
            ids = {home["leader"], min(hosts[0] - {home["leader"]})}
            other = next((shard["shard"] for shard in others
                          if shard["leader"] not in ids and len(hosts[shard["shard"]] & ids) < 2), None)
            if other is None:
                return None
            survivor = next(node for node in self.cluster.nodes if node.id not in hosts[0])
            served(survivor, "get", KEYS[0])  # so that it knows the leader
            lost = [self.cluster.node_named(each) for each in ids]
            for node in lost:
                node.pause()
            puts = [{"put": {"key": each, "value": "new"}} for each in (KEYS[0], KEYS[other] + key)]
            with survivor.client(30) as client:
                status = client.request("POST", "/v1/txn?timeout=2s", json.dumps({"then": puts}),
                                        {"Content-Type": "application/json"}).status
            for node in lost:
                node.kill() if status == 504 else node.resume()
            return (survivor, lost, other) if status == 504 else None
        return wait_until(attempt, PATIENCE_S, "a transaction with an unknown outcome")

    def test_an_open_transaction_is_reported_at_every_step(self):
        self.start(5)
        survivor, lost, shard = self.leave_a_lock("/secret\x1b")
        stuck = rf"shard {shard}: transaction locks older than 10 s: 1\..* waits for shard 0\."
        wait_until(lambda: re.search(stuck, problems(survivor)), PATIENCE_S, "a stuck lock in the status", 0.5)

        named = rf'(transaction \S+ in shard {shard}), key "\S+/secret%1B"'
        output = self.follow("Take a stale backup", survivor)
        self.assertEqual(output.count("transactions that may be partial: 1."), 2, output)
        transaction = re.search(named, output).group(1)
        target = self.make_cluster(1, ONE_COPY).nodes[0]
        self.assertRegex(self.follow("Restore into a new cluster", target), named)

        plan = self.plan(survivor, lost)
        self.assertIn("transaction may be partial", plan["report"])
        self.follow("Apply the plan", survivor, plan["digest"])
        wait_until(lambda: transaction in problems(survivor), PATIENCE_S, "the transaction in the status")
        self.assertRegex("".join(node.log() for node in self.cluster.running()), rf"{transaction} .*/secret%1B")
        for node in self.cluster.running():
            restart(node)
        wait_until(lambda: transaction in problems(survivor), PATIENCE_S, "the report after a restart")
        self.assertNotIn("secret", problems(survivor))
        self.assertEqual(served(survivor, "get", KEYS[shard] + "/secret\x1b").status, 404)
        self.greyctl(survivor, "recover acknowledge --timeout 60s")
        self.assertNotIn("transaction", problems(survivor))

    def test_shared_commits_outlive_a_shard_that_they_do_not_use(self):
        """Each client raises a key of its own, and then a common counter. Half of those keys are in the lost shard."""
        nodes = self.start(5)
        shards = nodes[0].document("/v1/cluster/replication")["shards"]
        hosts = [{replica["node"] for replica in shard["replicas"]} for shard in shards]
        lost_ids = {shards[0]["leader"], min(hosts[0] - {shards[0]["leader"]})}
        intact = next(shard for shard in range(SHARDS) if len(hosts[shard] & lost_ids) < 2)
        counter = KEYS[next(shard for shard in range(1, SHARDS) if shard != intact)] + "/total"
        lost = [node for node in nodes if node.id in lost_ids]
        survivor = next(node for node in nodes if node.id not in lost_ids)
        keys = [f"{KEYS[home]}/{number}" for home in (intact, 0) for number in range(6)]
        acknowledged = dict.fromkeys(keys, 0)
        stopping = threading.Event()

        def add(key):
            body = json.dumps({"then": [{"add": {"key": each, "by": 1}} for each in (key, counter)]})
            with survivor.client(30) as client:
                while not stopping.is_set():
                    response = client.request("POST", "/v1/txn?timeout=5s", body)
                    if response.status == 200:
                        acknowledged[key] = int(response.json()["results"][0]["value"])

        with concurrent.futures.ThreadPoolExecutor(len(keys)) as pool:
            clients = [pool.submit(add, key) for key in keys]
            try:
                wait_until(lambda: all(acknowledged.values()) and combined_transactions(nodes) >= 50, PATIENCE_S,
                           "shared commits", 0.1)
                for node in lost:
                    node.kill()
            finally:
                stopping.set()
            for client in clients:
                client.result()

        def read_intact_keys():
            return {key: int(served(survivor, "get", key).body) for key in keys[:6]}

        before = read_intact_keys()
        self.follow("Apply the plan", survivor, self.plan(survivor, lost)["digest"])
        for key, value in read_intact_keys().items():
            self.assertGreaterEqual(value, max(acknowledged[key], before[key]), key)

    def test_a_shard_without_replicas_needs_accept_empty(self):
        nodes = self.start(5)
        replicas = nodes[0].document("/v1/cluster/replication")["shards"][0]["replicas"]
        lost = [self.cluster.node_named(replica["node"]) for replica in replicas]
        for node in lost:
            node.kill()
        first, second = self.cluster.running()
        digest = self.plan(first, lost)["digest"]
        self.assertIn("Shards [0] stay unavailable", self.follow("Apply the plan", second, digest))
        self.assertEqual({served(first, "get", key).body for key in KEYS[1:]}, {b"kept"})
        self.greyctl(first, f"kv get {KEYS[0]}", 1)
        self.follow("Shards without a replica", first, digest)
        self.assertEqual(read_all(second), [404] + ["kept"] * (SHARDS - 1))
        self.assert_new_revisions(second)
        self.greyctl(first, "cluster set replication_factor=2")
        self.cluster.wait_healthy(PATIENCE_S, [first, second])
        self.greyctl(first, "cluster verify")

    def test_a_discarded_replica_stays_closed_when_its_log_returns(self):
        intact, failing, lost = self.start(3, "\nplugins: {options: {raft: {lanes: 2}}}\n", ONE_COPY)
        lane = pathlib.Path(failing.data_dir, "raft/lane-1")  # with the only replica of shard 4
        unmounted = lane.rename(pathlib.Path(self.cluster.directory, "lane"))
        wait_until(lambda: "log files were deleted" in problems(failing), PATIENCE_S, "a failed log")
        lost.kill()
        self.follow("Shards without a replica", intact, self.plan(intact, [lost])["digest"])
        self.assert_new_revisions(intact)
        failing.kill()
        unmounted.rename(lane)
        earlier = len(failing.log())
        restart(failing)

        def healthy_without_old_values():
            self.assertEqual(read_all(failing), ["new"] * SHARDS)
            return failing.state() == "healthy"

        wait_until(healthy_without_old_values, PATIENCE_S, lambda: problems(failing))
        self.assertNotRegex(failing.log()[earlier:], r"shard 4: became leader in term \d{1,3}\b")
        write_all(failing, "newer")
        self.assertEqual(read_all(intact), ["newer"] * SHARDS)

    def test_a_survivor_with_unusable_replicas_is_rebuilt(self):
        emptied, intact, lost = self.start(3, SMALL_LOGS)
        self.truncate_logs()
        lost.kill()
        emptied.kill()
        shutil.rmtree(os.path.join(emptied.data_dir, "rocksdb"))
        restart(intact)
        restart(emptied)
        plan = self.plan(emptied, [lost])
        self.assertRegex(plan["warnings"][0], "control.* on node-1, unusable")
        self.follow("Apply the plan", emptied, plan["digest"])
        self.greyctl(intact, "cluster set replication_factor=2")
        self.cluster.wait_healthy(PATIENCE_S, [emptied, intact])
        self.assertEqual(read_all(emptied), ["kept"] * SHARDS)

    def test_writes_that_only_a_corrupt_survivor_has_are_kept(self):
        five = {"replication_factor: 3": "replication_factor: 5", r" *write_quorum:.*\n": "", r" *read_quorum:.*\n": ""}
        corrupt, behind, *lost = self.start(5, "\nplugins:\n  options:\n    rocksdb: {compression: none}\n", five)
        values = {f"{KEYS[0]}/{number:02}": os.urandom(8000).hex() for number in range(20)}
        with corrupt.client() as client:
            put_together(client, values)
        self.greyctl(corrupt, "cluster verify")
        self.assertEqual(behind.stop(), 0)
        write_all(corrupt, "later")
        self.assertEqual(corrupt.stop(), 0)
        victim = f"{KEYS[0]}/10"
        flip_bit(corrupt, values[victim][:40])
        for node in lost:
            node.kill()
        restart(corrupt)
        with corrupt.client() as client:
            wait_until(lambda: client.get(victim, "?consistency=stale").status == 500, PATIENCE_S, "a read error")
        restart(behind)
        self.follow("Apply the plan", behind, self.plan(behind, lost)["digest"])
        wait_until(lambda: "was rebuilt" in corrupt.log(), PATIENCE_S, lambda: problems(corrupt))
        self.assertEqual(read_all(behind), ["later"] * SHARDS)
        self.assertEqual(served(corrupt, "get", victim).body.decode(), values[victim])

    def test_the_documented_stale_backup_and_restore(self):
        survivor, *lost = self.start(3)
        for node in lost:
            node.kill()
        self.follow("Take a stale backup", survivor)
        survivor.kill()
        for node in self.cluster.nodes:
            shutil.rmtree(node.data_dir)
            self.follow("Restore into a new cluster", node)
        self.cluster.start().wait_healthy(PATIENCE_S)
        self.assertEqual(read_all(survivor), ["kept"] * SHARDS)


if __name__ == "__main__":
    main()
