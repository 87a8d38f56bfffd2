#!/usr/bin/env python3
"""Members come and go while clients write: nothing that was acknowledged is lost, and every shard has
its replicas in the end."""
import os
import re
import shlex
import shutil
import subprocess
import time

from harness import SHARDS, SOURCE_DIR, Client, ClusterTest, Node, Settings, main, quick, report, wait_until
from workload import InsertLoad, ListLoad, RegisterLoad, check_kept


def greyctl(node, *arguments, limit_s=120):
    """(exit status, output)"""
    done = subprocess.run([Settings.greyctl(), "--endpoint", f"http://{node.host}:{node.api_port}", *arguments],
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          timeout=limit_s, check=False)
    return done.returncode, done.stdout


def as_documented(heading, asked, named=None, page="docs/operations.md"):
    """Types the commands of that section of the page at a node, where `named` says what each of
    its addresses is here. All must succeed."""
    with open(os.path.join(SOURCE_DIR, page), encoding="utf-8") as file:
        section = re.search(rf"(?ms)^###? {re.escape(heading)}$(.*?)(?=^##)", file.read()).group(1)
    commands = re.findall(r"(?m)^greyctl (.*)$", section)
    assert commands, f"'{heading}' has no commands"
    for command in commands:
        for name, address in (named or {}).items():
            command = command.replace(name, address)
        status, output = greyctl(asked, *shlex.split(command, comments=True), limit_s=600)
        assert status == 0, f"greyctl {command}: {status}: {output}"


def members_of(node):
    return {member["id"]: member for member in node.document("/v1/cluster/members")["members"]}


def shares_of(node):
    return [member["shards"] for member in members_of(node).values()]


def places_of(node):
    """For each shard the term, and the role of each node that has a replica."""
    return [(shard["term"], sorted((replica["node"], replica["role"]) for replica in shard["replicas"]))
            for shard in node.document("/v1/cluster/replication")["shards"]]


def leaderless_groups(node):
    with Client(node.metrics_port) as client:
        return float(re.search(rb"^grey_raft_leaderless_groups (\S+)", client.request("GET", "/metrics").body, re.M)[1])


class Members(ClusterTest):
    def new_node(self, cluster, peers=None):
        """One more, whose bootstrap_peers are the nodes that there are, or `peers`."""
        node = Node(cluster, len(cluster.nodes))
        everybody, cluster.nodes = cluster.nodes, peers or cluster.nodes
        node.write_config()
        cluster.nodes = everybody
        cluster.nodes.append(node)
        return node

    def add(self, cluster, node):
        status, output = greyctl(cluster.nodes[0], "cluster", "add-member", f"{node.host}:{node.raft_port}")
        self.assertEqual(status, 0, output)

    def wait_balanced(self, nodes, limit_s=60):
        """Until the nodes hold equally many replicas, within one, and all is healthy."""
        seen = {}

        def balanced():
            members = members_of(nodes[0])
            seen.update({name: member["shards"] for name, member in members.items()})
            shares = [members[node.id]["shards"] for node in nodes if node.id in members]
            return (len(shares) == len(members) == len(nodes) and max(shares) - min(shares) <= 1 and
                    nodes[0].state() == "healthy")

        wait_until(balanced, limit_s, lambda: f"an even share for {[node.id for node in nodes]}; seen: {seen}")

    def wait_still(self, node, still_s):
        """Until no shard has changed its replicas or its leader for so long."""
        seen = {"places": None, "since": 0, "changes": -1}

        def still():
            places = places_of(node)
            if places != seen["places"]:
                seen.update(places=places, since=time.monotonic(), changes=seen["changes"] + 1)
            return time.monotonic() - seen["since"] >= still_s

        wait_until(still, 5 * still_s, lambda: f"{still_s} s without a change; seen: {seen['changes']} changes",
                   interval_s=0.5)

    def test_a_preview_of_an_addition_starts_no_job(self):
        cluster = self.make_cluster(3).start()
        cluster.wait_healthy()
        node = self.new_node(cluster)
        body = f'{{"address": "{node.host}:{node.raft_port}", "plan": true}}'
        with cluster.nodes[0].client() as client:
            earlier_jobs = {job["job"] for job in client.document("/v1/cluster/jobs")["jobs"]}
            answer = client.request("POST", "/v1/cluster/members?timeout=2s", body,
                                    {"Content-Type": "application/json"})
            self.assertEqual(answer.status, 400, answer)
            self.assertEqual({job["job"] for job in client.document("/v1/cluster/jobs")["jobs"]}, earlier_jobs)

    def test_replicas_removed_while_their_node_was_down_are_not_leaderless(self):
        cluster = self.make_cluster(3).start()
        cluster.wait_healthy()
        first, _, down = cluster.nodes
        down.kill()
        status, output = greyctl(first, "cluster", "set", "replication_factor=2")
        self.assertEqual(status, 0, output)
        wait_until(lambda: any(len(shard["replicas"]) == 2
                               for shard in first.document("/v1/cluster/replication")["shards"]), 60, "a removal")
        down.start()
        cluster.wait_healthy(60)
        wait_until(lambda: leaderless_groups(down) == 0, 60, "no leaderless groups")

    def test_one_comes_and_goes_again(self):
        cluster = self.make_cluster(3, more="\nruntime: {loops: 3}\n").start()
        cluster.wait_healthy()
        founders = list(cluster.nodes)
        with InsertLoad(founders, "members") as load, ListLoad(cluster.nodes) as lists:
            node = self.new_node(cluster)
            node.start()
            as_documented("Adding a node", founders[0],
                          {"node-4.grey.internal:9080": f"{node.host}:{node.raft_port}"})
            # Another node may hear of it a moment later.
            wait_until(lambda: members_of(founders[1])["node-4"]["state"] == "active", 60, "node-4 active")
            self.add(cluster, node)  # again: it is so already
            self.wait_balanced(cluster.nodes)
            as_documented("Removing a node", founders[2])
            wait_until(lambda: "node-4" not in members_of(founders[0]), 60, "node-4 gone")
            self.wait_balanced(founders)
        self.assertTrue(node.running(), node.log()[-2000:])
        report(f"{load.total()} writes acknowledged, others {load.failures()}; lists: {lists.outcomes}")
        self.assertEqual(check_kept(load.expected(), founders, load.prefix), [])
        self.assertEqual(sum(member["shards"] for member in members_of(founders[0]).values()), 3 * SHARDS)

    def test_one_node_grows_to_seven_and_shrinks_to_three(self):
        # What the configuration does not say grows with the members.
        unsaid = {r"  replication_factor: 3\n": "", r"  write_quorum: 2\n": "", r"  read_quorum: 2\n?": ""}
        cluster = self.make_cluster(1, replace=unsaid).start()
        cluster.wait_healthy()
        founder = cluster.nodes[0]
        registers = RegisterLoad([founder], [f"register/{number}" for number in range(8)], clients=8,
                                 pace_s=0.1 if Settings.sample else 0.015)
        with InsertLoad([founder], "growth") as load, registers:
            for size in (3, 5, 7):
                while len(cluster.nodes) < size:
                    self.add(cluster, self.new_node(cluster, [founder]).start())
                self.wait_balanced(cluster.nodes)
                self.assertEqual(sum(shares_of(founder)), 3 * SHARDS)
            as_documented("Replicas and quorums", founder)
            wait_until(lambda: sum(shares_of(founder)) == 5 * SHARDS, 60, "five replicas of each shard")
            status, output = greyctl(founder, "cluster", "set", "replication_factor=3")
            self.assertEqual(status, 0, output)
            rest = [node for node in cluster.nodes if node.id in ("node-1", "node-3", "node-5")]
            for node in cluster.nodes:
                if node not in rest:
                    status, output = greyctl(founder, "cluster", "remove-member", node.id)
                    self.assertEqual(status, 0, output)
            self.wait_balanced(rest)
            status, output = greyctl(founder, "cluster", "remove-member", "node-3")
            self.assertEqual(status, 1, output)
            self.assertIn("409 unsafe", output)
            self.wait_still(founder, 30)
        report(f"{load.total()} writes acknowledged, others {load.failures()}; {registers.count()} calls to "
               f"registers, {registers.unknown()} without an answer")
        self.assertEqual(check_kept(load.expected(), rest, load.prefix), [])
        registers.read_everywhere(rest)
        self.assertIsNone(registers.check())
        status, output = greyctl(founder, "cluster", "verify")
        self.assertEqual(status, 0, output)

        # What its founder loses the others have, though its configuration knows of none.
        self.assertEqual(founder.stop(60), 0)
        for member in ("raft", "service_kv/members"):
            path = os.path.join(founder.data_dir, member)
            shutil.rmtree(path) if os.path.isdir(path) else os.remove(path)
        refusal = subprocess.run([Settings.greyctl(), "repair", "--data-dir", founder.data_dir, "--accept-loss"],
                                 capture_output=True, text=True, check=False, timeout=60)
        self.assertEqual(refusal.returncode, 1, refusal.stdout)
        self.assertRegex(refusal.stdout + refusal.stderr, "the cluster has had (other|2) nodes")

    @quick
    def test_a_dead_node_is_given_up(self):
        cluster = self.make_cluster(4, more="\nruntime: {loops: 2}\n").start()
        cluster.wait_healthy()
        with InsertLoad(cluster.nodes[:3], "dead") as load:
            status, output = greyctl(cluster.nodes[0], "cluster", "remove-member", "node-4", "--force")
            self.assertEqual(status, 1, output)
            self.assertIn("node-4 is still running: stop it first", output)
            dead = cluster.nodes.pop()
            dead.kill()
            as_documented("Force-removing a dead node", cluster.nodes[0])
            self.wait_balanced(cluster.nodes)
            dead.start()  # it has to hear that it does not belong any more
            wait_until(lambda: "removed" in dead.log(), 60, lambda: dead.log()[-2000:])
            dead.kill()
        report(f"{load.total()} writes acknowledged, others {load.failures()}")
        self.assertEqual(check_kept(load.expected(), cluster.nodes, load.prefix), [])


if __name__ == "__main__":
    main()
