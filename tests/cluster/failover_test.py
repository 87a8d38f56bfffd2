#!/usr/bin/env python3
"""Nodes that die, freeze, stop and come back, under load: what was acknowledged stays, writes go on
within seconds, replicas end up equal, and what clients saw was linearizable."""
import os
import re
import shutil
import time

from case_selection import runs_alone
from harness import (Client, ClusterTest, PATIENCE_S, Settings, SHARDS, Unanswered, alone, main, on_each, report,
                     wait_until)
from workload import InsertLoad, RegisterLoad, check_kept, replica_differences

RESUME_LIMIT_S = 3
SETTLE_S = 3  # after a restart, in which leaderships go back
NOTICED_S = 2.5  # two election timeouts, and some
FROZEN_LIMIT_S = 5  # two election timeouts until it is given up, and an election


class FaultTest(ClusterTest):
    def setUp(self):
        self.cluster = self.make_cluster().start()
        self.cluster.wait_healthy(self.limit_s(20))
        self.nodes = self.cluster.nodes
        self.loads = []

    def limit_s(self, idle_s):
        """A time bound holds only on an idle machine."""
        return idle_s if runs_alone(self) else PATIENCE_S

    def load(self, prefix):
        """(inserts, registers), running until the test ends or end_load()."""
        inserts = InsertLoad(self.nodes, f"{prefix}-inserts")
        registers = RegisterLoad(self.nodes, [f"{prefix}-register-{i}" for i in range(4)])
        for load in (inserts, registers):
            load.__enter__()
            self.addCleanup(load._stop.set)
        wait_until(lambda: min(inserts.acknowledged) >= 5, self.limit_s(20),
                   lambda: f"every shard takes writes: {inserts.acknowledged} {inserts.outcomes}")
        self.loads.append((inserts, registers))
        return inserts, registers

    def end_load(self, what):
        for inserts, registers in self.loads[-1:]:
            inserts.stop()
            registers.stop()
            report(f"{what}: {inserts.total()} writes acknowledged, others {inserts.failures()}; "
                   f"register calls {registers.count()}, {registers.unknown()} of unknown outcome")

    def check_everything(self):
        """Nothing acknowledged is lost, replicas are equal, the registers' history holds."""
        for inserts, registers in self.loads:
            self.assertEqual(check_kept(inserts.expected(), self.nodes, inserts.prefix), [])
            registers.read_everywhere(self.nodes)
            self.assertIsNone(registers.check())
        self.cluster.wait_caught_up(self.limit_s(20))
        wait_until(lambda: self.lag() == 0, self.limit_s(10), lambda: f"nobody lags: {self.lag()}")
        seen = []

        def equal():
            seen[:] = replica_differences(self.nodes)
            return not seen

        wait_until(equal, self.limit_s(10), lambda: f"replicas are equal: {seen}", interval_s=0.2)

    def wait_resumed(self, inserts, begin, end, what, limit_s=RESUME_LIMIT_S):
        """Every shard acknowledges a write that began after the fault was complete, at `end`,
        within the limit after the fault began."""
        wait_until(lambda: None not in inserts.outages(end), 20,
                   lambda: f"writes to every shard after {what}: {inserts.outages(end)}")
        outages = sorted(outage + end - begin for outage in inserts.outages(end))
        report(f"{what}: writes of a shard back after {outages[0]:.2f} s at least, "
               f"{outages[len(outages) // 2]:.2f} s in the middle, {outages[-1]:.2f} s at most")
        self.assertLess(outages[-1], limit_s, what)

    def lag(self):
        """The greatest grey_replication_lag of the nodes that run: that of the slowest replica."""
        def of(node):
            with Client(node.metrics_port) as client:
                text = client.request("GET", "/metrics").body.decode()
            return float(re.search(r"^grey_replication_lag (\S+)$", text, re.M).group(1))

        return max(of(node) for node in self.cluster.running())

    def control_leader(self):
        def known():
            name = self.nodes[0].document("/v1/cluster/leader")["leader"]
            return name and self.cluster.node_named(name)

        return wait_until(known, 10, "a leader of the control group")

    def busiest(self, most=True):
        leaders = self.cluster.shard_leaders(self.nodes[0])
        order = sorted(self.nodes, key=lambda node: leaders.count(node.id), reverse=most)
        report(f"shards led: { {node.id: leaders.count(node.id) for node in self.nodes} }")
        return order[0]


@alone
class KillOne(FaultTest):
    def test_kill_any_one_node(self):
        """In turn the leader of the control group, the leader of most shards, the one of fewest."""
        inserts, _ = self.load("kill")
        for number in range(Settings.rounds):
            what, choose = [("the control leader", self.control_leader),
                            ("the leader of most shards", self.busiest),
                            ("the leader of fewest shards", lambda: self.busiest(False)),
                            ][number % 3]
            victim = choose()
            moment = time.monotonic()
            victim.kill()
            self.wait_resumed(inserts, moment, time.monotonic(), f"kill -9 of {victim.id}, {what}")
            resumed = time.monotonic()
            wait_until(lambda: all(node.state() == "degraded" for node in self.cluster.running()),
                       10, "the others say degraded")
            wait_until(lambda: self.lag() > 10, 10, lambda: f"{victim.id} lags: {self.lag()}")
            victim.start()
            took = self.cluster.wait_healthy(self.limit_s(20))
            report(f"{victim.id} restarted, healthy again after {took:.2f} s")
            # Its return, and leaderships that go back to it, hold nobody up either.
            settled = time.monotonic() + SETTLE_S
            wait_until(lambda: None not in inserts.outages(settled), SETTLE_S + 20,
                       "writes to every shard after the restart")
            stall = inserts.longest_stall(resumed, settled)
            report(f"until {settled - resumed:.2f} s later no shard was without an "
                   f"acknowledgement for more than {stall:.2f} s")
            self.assertLess(stall, RESUME_LIMIT_S)
        self.end_load("kill -9")
        self.check_everything()


@alone
class FreezeOne(FaultTest):
    def test_frozen_leader(self):
        """SIGSTOP: its links stay open, so that only timeouts tell. It comes back believing that it
        leads, and must not serve what is old."""
        inserts, _ = self.load("freeze")
        for number in range(max(1, Settings.rounds // 3)):
            victim = self.busiest()
            # Its own clients hang with it, as they must; the others' writes are what is measured.
            moment = time.monotonic()
            victim.pause()
            try:
                others = [node for node in self.nodes if node is not victim]
                with others[0].client() as client:
                    for shard in range(SHARDS):
                        def written(shard=shard):
                            key = f"frozen/{number}/{inserts.key(shard, 0)}"
                            return client.put(key, "v", "?timeout=1s").status == 200
                        wait_until(written, 10, f"shard {shard} takes writes")
                took = time.monotonic() - moment
                report(f"{victim.id} frozen: every shard took a write through another node within "
                       f"{took:.2f} s")
                self.assertLess(took, FROZEN_LIMIT_S)
            finally:
                victim.resume()
            took = self.cluster.wait_healthy(self.limit_s(20))
            report(f"{victim.id} goes on, healthy again after {took:.2f} s")
        self.end_load("SIGSTOP")
        self.check_everything()


@alone
class KillAll(FaultTest):
    def test_all_at_once(self):
        inserts, _ = self.load("all")
        for _ in range(max(1, Settings.rounds // 3)):
            for node in self.nodes:
                node.process.kill()
            for node in self.nodes:
                node.kill()
            moment = time.monotonic()
            for node in self.nodes:
                node.start()
            took = self.cluster.wait_healthy(self.limit_s(20))
            report(f"all three killed; healthy {took:.2f} s after their restart")
            self.wait_resumed(inserts, moment, moment, "the restart of all", limit_s=10)
        self.end_load("kill -9 of all")
        self.check_everything()


@alone
class NoQuorum(FaultTest):
    def first_moments(self, survivor, keys):
        """Before the loss is noticed a leader takes a write into its log: that may end as unknown,
        at the request's timeout. All else is refused when two election timeouts have passed."""
        def call(index):
            began = time.monotonic()
            with survivor.client(timeout_s=15) as client:
                if index % 2:
                    answer, code = client.get(keys[index]), "no_quorum"
                else:
                    answer, code = client.put(keys[index] + "/lost", "perhaps"), "read_only"
            return answer, code, time.monotonic() - began

        results = on_each(range(len(keys)), call)
        outcomes = {}
        for answer, code, took in results:
            outcome = f"{answer.status} {answer.error_code()}"
            outcomes[outcome] = max(took, outcomes.get(outcome, 0))
            unknown = code == "read_only" and answer.status == 504
            if not unknown:
                self.assertEqual((answer.status, answer.error_code()), (503, code), answer)
            self.assertLess(took, 6 if unknown else 2.5, answer)
        report("calls right after the loss, the longest of each: " +
               ", ".join(f"{outcome} {took:.2f} s" for outcome, took in outcomes.items()))

    def test_two_of_three_down(self):
        inserts, _ = self.load("quorum")
        survivor, *others = self.nodes
        for node in others:
            node.kill()
        keys = [inserts.key(shard, 0) for shard in range(SHARDS)]
        values = [inserts.value(shard, 0) for shard in range(SHARDS)]
        moment = time.monotonic()
        self.first_moments(survivor, keys)
        with survivor.client(timeout_s=15) as client:
            wait_until(lambda: time.monotonic() - moment > NOTICED_S, 10, "the loss is noticed")
            slowest = 0
            for key in keys:
                for call, code in ((lambda: client.put(key, "never"), "read_only"),
                                   (lambda: client.delete(key), "read_only"),
                                   (lambda: client.get(key), "no_quorum")):
                    began = time.monotonic()
                    answer = call()
                    slowest = max(slowest, time.monotonic() - began)
                    self.assertEqual((answer.status, answer.error_code()), (503, code), answer)
            report(f"without quorum the slowest refusal took {slowest * 1000:.0f} ms")
            self.assertLess(slowest, 0.5)
            for key, value in zip(keys, values):
                answer = client.get(key, "?consistency=stale")
                self.assertEqual((answer.status, answer.body.decode()), (200, value))
                age = answer.headers.get("Grey-Age-Ms")
                self.assertTrue(age is None or int(age) >= 0)
            began = time.monotonic()
            status = client.document("/v1/cluster/status")
            took = time.monotonic() - began
            self.assertEqual(status["state"], "read_only")
            self.assertEqual(status["shards"]["with_leader"], 0)
            self.assertTrue(status["problems"])
            self.assertLess(took, 1.0)
            self.assertEqual(client.request("GET", "/readyz").status, 503)
            self.assertEqual(client.request("GET", "/healthz").status, 200)
            self.assertEqual(client.scan(prefix=inserts.prefix).status, 503)
            stale = client.scan(prefix=inserts.prefix, consistency="stale", limit=5)
            self.assertEqual((stale.status, len(stale.json()["items"])), (200, 5))
            moment = time.monotonic()
            others[0].start()
            self.wait_resumed(inserts, moment, moment, "the return of one of two", limit_s=10)
            for key, value in zip(keys, values):
                self.assertEqual(client.get(key).body.decode(), value)
        others[1].start()
        took = self.cluster.wait_healthy(self.limit_s(20))
        report(f"the second is back: healthy after {took:.2f} s")
        self.end_load("two of three down")
        self.check_everything()


class RestoredImage(FaultTest):
    def test_each_node_in_turn(self):
        inserts, _ = self.load("image")
        for victim in self.nodes:
            image = victim.data_dir + ".image"
            victim.stop()
            shutil.copytree(victim.data_dir, image)
            victim.start()
            self.cluster.wait_healthy(self.limit_s(20))
            seen = inserts.total()
            wait_until(lambda: inserts.total() > seen + 200, 60, "writes that the image lacks")
            victim.kill()
            shutil.rmtree(victim.data_dir)
            os.rename(image, victim.data_dir)
            victim.start()
            took = self.cluster.wait_healthy(self.limit_s(20))
            report(f"{victim.id} is set back: healthy after {took:.2f} s")
            problems = self.nodes[0].document("/v1/cluster/status")["problems"]
            self.assertTrue([text for text in problems
                             if victim.id in text and "rolled-back" in text], problems)
        self.end_load("images of all nodes, one after the other")
        self.check_everything()


@alone
class OrderlyStop(FaultTest):
    def test_sigterm_under_load(self):
        inserts, _ = self.load("sigterm")
        for number in range(Settings.rounds):
            victim = self.nodes[number % 3]
            before = dict(inserts.failures())
            moment = time.monotonic()
            status = victim.stop(limit_s=20)
            took = time.monotonic() - moment
            self.assertEqual(status, 0, victim.log()[-2000:])
            self.assertLess(took, 10)
            self.wait_resumed(inserts, moment + took, moment + took, f"SIGTERM of {victim.id}")
            failures = {outcome: count - before.get(outcome, 0)
                        for outcome, count in inserts.failures().items()
                        if count > before.get(outcome, 0)}
            report(f"{victim.id} stopped in {took:.2f} s with exit 0; "
                   f"calls that failed: {failures}")
            # Turned away, before or after the sending; never "perhaps": that is for crashes. A
            # connection may break when a request meets its orderly end half-way.
            for outcome in failures:
                self.assertRegex(outcome, r"\A(?:refused|broken connection|(?:408|429|503) \w+)\Z")
            victim.start()
            self.cluster.wait_healthy(self.limit_s(20))
        self.end_load("SIGTERM")
        self.check_everything()


class OrderlyRestart(FaultTest):
    def test_restart_from_disk_after_quiet(self):
        """All stop in order and start again: everything is there, and nothing else."""
        inserts, _ = self.load("quiet")
        self.end_load("quiet restart")
        ids = {node.document("/v1/cluster/status")["cluster_id"] for node in self.nodes}
        self.assertEqual(set(on_each(self.nodes, lambda node: node.stop())), {0})
        for node in self.nodes:
            with self.assertRaises(Unanswered):
                node.document("/healthz")
            node.start()
        took = self.cluster.wait_healthy(self.limit_s(20))
        report(f"all three stopped and started: healthy after {took:.2f} s")
        self.assertEqual({node.document("/v1/cluster/status")["cluster_id"]
                          for node in self.nodes}, ids)
        with self.nodes[0].client() as client:
            items, _ = client.scan_all(prefix=inserts.prefix, limit=10000)
        self.assertEqual(len(items), inserts.total())
        self.check_everything()


if __name__ == "__main__":
    main()
