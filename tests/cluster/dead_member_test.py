#!/usr/bin/env python3
"""The replicas of a member that stays down are rebuilt on the others, without an operator."""
import json

from harness import ClusterTest, main, wait_until
from members_test import as_documented, greyctl, members_of, shares_of
from workload import InsertLoad, check_kept

PATIENCE_S = 180


def rebuild_of(asked, dead):
    rebuilds = asked.document("/v1/cluster/status")["rebuilds"]
    return next((rebuild for rebuild in rebuilds if rebuild["node"] == dead.id), {})


def wait_for_phase(asked, dead, phase):
    def reached():
        rebuild = rebuild_of(asked, dead)
        return rebuild.get("phase") == phase and rebuild
    return wait_until(reached, PATIENCE_S, lambda: f"{phase}: {asked.document('/v1/cluster/jobs')}", 0.2)


def event_types(node):
    return [event["type"] for event in node.document("/v1/cluster/events")["events"]]


class DeadMember(ClusterTest):
    def start(self, count):
        cluster = self.make_cluster(count).start()
        cluster.wait_healthy()
        return cluster

    def set_delay(self, node, delay):
        status, output = greyctl(node, "cluster", "set", f"rebuild_after={delay}")
        self.assertEqual(status, 0, output)
        self.assertRegex(output, f"rebuild_after.* {delay}")

    def wait_for_writes(self, load):
        before = load.total()
        wait_until(lambda: load.total() > before + 20, PATIENCE_S, "more writes")

    def test_five_nodes_lose_two_in_turn_and_both_return(self):
        cluster = self.start(5)
        *survivors, frozen, killed = cluster.nodes
        asked = survivors[0]
        self.set_delay(asked, "10s")
        with InsertLoad(survivors, "healing", pace_s=0.5) as load:
            self.wait_for_writes(load)
            for dead, fail in ((killed, killed.kill), (frozen, frozen.pause)):
                fail()
                wait_for_phase(asked, dead, "done")
                wait_until(lambda: asked.document("/v1/cluster/status")["fault_tolerance"] == 1, PATIENCE_S,
                           "the fault tolerance is restored")
                member = members_of(asked)[dead.id]
                self.assertEqual((member["state"], member["shards"]), ("active", 0))
                self.assertEqual(asked.state(), "degraded")
                self.wait_for_writes(load)
            killed.start()
            frozen.resume()
            status, output = greyctl(asked, "cluster", "wait", "--balanced", "--limit", "3m", limit_s=200)
            self.assertEqual(status, 0, output)
        self.assertEqual(check_kept(load.expected(), cluster.nodes, load.prefix), [])
        self.assertLessEqual(max(shares_of(asked)) - min(shares_of(asked)), 1)
        jobs = asked.document("/v1/cluster/jobs")["jobs"]
        self.assertEqual([(job["kind"], job["member"], job["phase"]) for job in jobs],
                         [("rebuild", frozen.id, "done"), ("rebuild", killed.id, "done")])

    def test_the_countdown_and_an_obstacle_are_reported(self):
        cluster = self.start(3)
        asked, _, dead = cluster.nodes
        for invalid, code in (("30", 2), ("1500ms", 2), ("soon", 2), ("", 2), ("9s", 1), ("366d", 1)):
            self.assertEqual(greyctl(asked, "cluster", "set", f"rebuild_after={invalid}")[0], code, invalid)
        as_documented("Rebuilding a dead node's replicas", asked)  # ends with the default
        dead.kill()
        self.assertIn(wait_for_phase(asked, dead, "waiting")["starts_in_s"], range(1600, 1801))
        self.assertIn("Unless node-3 returns", greyctl(asked, "doctor")[1])
        self.set_delay(asked, "10s")
        self.assertIn("add a node", wait_for_phase(asked, dead, "blocked")["message"])
        findings = json.loads(greyctl(asked, "doctor", "-o", "json")[1])["findings"]
        self.assertIn("members.rebuild_blocked", [finding["status_id"] for finding in findings])
        self.assertIn("rebuild_blocked", event_types(asked))
        self.assertEqual(greyctl(asked, "cluster", "jobs", "--cancel", "1")[0], 0)
        wait_for_phase(asked, dead, "cancelled")
        self.set_delay(asked, "11s")
        self.assertEqual(wait_for_phase(asked, dead, "blocked")["job"], 2)
        dead.start()
        wait_until(lambda: asked.document("/v1/cluster/jobs")["jobs"][0].get("note") == "node-3 has returned",
                   PATIENCE_S, "the end of the job")
        cluster.wait_healthy()


if __name__ == "__main__":
    main()
