#!/usr/bin/env python3
"""greyctl doctor passes a healthy cluster and names injected faults. tests/faults/doctor_faults_test.py has those
that need root."""
import os
import pathlib
import shutil
import socket
import tempfile

from doctor_fixture import PATIENCE_S, DoctorTest, faults, results
from harness import Endpoint, Loopback, Ports, Settings, alone, main, shard_of, start_process, wait_until

SHARDS = 6


class FaultyMachines(Loopback):
    """Each node has a clock, a sync delay and a file limit of its own."""

    def __init__(self, directory):
        self.directory = directory
        self.file_limits = {}

    def control_file(self, kind, index):
        path = pathlib.Path(self.directory, f"{kind}-{index}")
        path.touch()
        return path

    def command(self, index, command):
        limit = ["prlimit", f"--nofile={self.file_limits[index]}"] if index in self.file_limits else []
        return [*limit, "env", f"LD_LIBRARY_PATH={Settings.build_dir}/tests/cluster",
                "LD_PRELOAD=libslow_sync.so libshifted_clock.so",
                f"GREY_SYNC_DELAY_FILE={self.control_file('delay', index)}",
                f"GREY_CLOCK_SHIFT_FILE={self.control_file('clock', index)}", *command]

    def delay_syncs(self, index, milliseconds):
        os.truncate(self.control_file("delay", index), milliseconds)

    def advance_clock(self, index, hours):
        os.truncate(self.control_file("clock", index), hours)


class Faults(DoctorTest):
    """The tests share a cluster and run in the order of their numbers."""

    @classmethod
    def setUpClass(cls):
        cls.machines = FaultyMachines(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.share_cluster(3, {"shards: 32": f"shards: {SHARDS}"},
                          "\nplugins: {options: {raft: {slow_disk_cooldown: 1s}}}\n", network=cls.machines)
        cls.cluster.start().wait_healthy(PATIENCE_S)

    def restart(self, node):
        node.kill()
        node.start()
        self.cluster.wait_healthy(PATIENCE_S)

    def write_keys(self):
        with self.cluster.nodes[0].client() as client:
            for number in range(SHARDS):
                client.put(f"key-{number}", "value")

    def test_1_healthy(self):
        def is_clean(report):
            others = {result for check, result in results(report).items()
                      if check not in ("backup", "file_limits", "disk_space", "disk_latency", "shards")}
            return report["result"] == "healthy" and others == {"passed"}

        for node in self.cluster.nodes:
            report = self.wait_for_report(is_clean, node=node)
            self.assertIn(("backup.none", "advice"), [(each["id"], each["severity"]) for each in report["findings"]])
        self.assertRegex(self.greyctl("doctor").stdout, r"(?m)^  links +3 direct links$")

    def test_2_old_backup(self):
        missing = self.expect_fault("backup.none", [], "--max-backup-age", "1h")
        self.assertEqual(self.follow(missing).returncode, 0)
        self.wait_for_report(lambda report: results(report)["backup"] == "passed", node=self.cluster.nodes[2])
        self.expect_fault("backup.old", [], "--max-backup-age", "1ms", node=self.cluster.nodes[2])

    def test_3_clock_offset(self):
        self.machines.advance_clock(1, 1)
        self.addCleanup(self.machines.advance_clock, 1, 0)
        for node in self.cluster.nodes[:2]:
            finding = self.expect_fault("clocks.offset", ["node-2"], node=node, alone=True)
            self.assertRegex(finding["cause"], r"is (1h|59m\d+s) ahead")

    @alone  # the other disks must be fast
    def test_4_slow_disk(self):
        self.machines.delay_syncs(2, 300)
        self.addCleanup(self.machines.delay_syncs, 2, 0)
        self.expect_fault("disk_latency.slow", ["node-3"], meanwhile=self.write_keys, alone=True)

    @alone  # needs a high request rate
    def test_5_hot_shard(self):
        def read_one_key():
            request = b"GET /v1/kv/hot HTTP/1.1\r\nHost: localhost\r\n"
            with socket.create_connection(("127.0.0.1", self.cluster.nodes[0].api_port), PATIENCE_S) as connection:
                for _ in range(50):
                    connection.sendall((request + b"\r\n") * 100)
                    received = b""
                    while received.count(b"HTTP/1.1 ") < 100:
                        chunk = connection.recv(1 << 16)
                        self.assertTrue(chunk)
                        received += chunk

        def names_the_leader(report):
            leader = self.cluster.shard_leaders(self.cluster.nodes[0])[shard]
            return [(each["nodes"], each["cause"].split()[:2]) for each in report["findings"]
                    if each["id"] == "hot_shards.hot"] == [([leader], ["Shard", str(shard)])]

        shard = shard_of("hot", SHARDS)
        self.wait_for_report(names_the_leader, meanwhile=read_one_key, node=self.cluster.nodes[1])

    def test_6_file_limit_config_and_version(self):
        node = self.cluster.nodes[1]
        self.machines.file_limits[node.index] = 512
        config = pathlib.Path(node.config_file)
        config.write_text(config.read_text("utf-8").replace("election_timeout: 1000ms", "election_timeout: 1500ms"))
        node.greyd = Settings.greyd() + "_next"
        self.restart(node)
        self.expect_fault("file_limits.low", ["node-2"])
        self.assertIn("consensus.election_timeout", self.expect_fault("config.differs", ["node-2"])["cause"])
        self.assertEqual(self.follow(self.expect_fault("versions.mixed", ["node-2"])).returncode, 0)

    def test_7_killed_nodes(self):
        def new_faults(report):
            return [fault for fault in faults(report) if fault[0] not in earlier]

        earlier = {"file_limits.low", "config.differs", "versions.mixed", "hot_shards.hot"}
        self.cluster.nodes[2].kill()
        report = self.wait_for_report(lambda report: new_faults(report) == [("nodes.no_response", ["node-3"])])
        self.assertEqual([results(report)[check] for check in ("quorum", "links", "clocks", "certificates")],
                         ["passed", "unknown", "unknown", "unknown"])
        self.assertRegex(report["findings"][0]["cause"], r"^node-3 is down \(no response to node-1 since 2")
        self.assertIn("replace-member", report["findings"][0]["remedy"])

        self.cluster.nodes[1].kill()
        report = self.wait_for_report(lambda report: new_faults(report) == [
            ("nodes.no_response", ["node-2"]), ("nodes.no_response", ["node-3"]),
            ("quorum.lost", ["node-2", "node-3"])])
        self.assertNotIn("replace-member", str(report))
        plan = self.follow(next(each for each in report["findings"] if each["id"] == "quorum.lost"))
        self.assertEqual(plan.returncode, 0, plan.stderr)


class SingleNode(DoctorTest):
    @alone  # its ports are outside the reserved blocks
    def test_development_node(self):
        self.cluster = self.make_cluster(0)
        defaults = (8080, 9080, 7946, 10080, 6379)
        offset = next(offset for offset in (Ports.take() - 8080 for _ in range(100))
                      if all(Ports._is_free(port + offset) for port in defaults))
        with open(os.path.join(self.cluster.directory, "dev.log"), "wb") as log:
            process = start_process([Settings.greyd(), "--dev", "--port-offset", str(offset), "--data-dir",
                                     os.path.join(self.cluster.directory, "dev")], log)
        self.keep_running(process, log.name)
        node = Endpoint("dev", "127.0.0.1", 8080 + offset)
        wait_until(lambda: self.greyctl("doctor", node=node).returncode == 0, PATIENCE_S,
                   lambda: self.greyctl("doctor", node=node))

    def test_no_cluster_yet(self):
        self.cluster = self.make_cluster(3)
        self.assertEqual(self.greyctl("doctor").returncode, 3)
        wait_until(self.cluster.nodes[0].start().has_started, PATIENCE_S, "the node has started")
        report = self.wait_for_report(lambda report: ("quorum.not_formed", []) in faults(report))
        self.assertEqual(results(report)["disk_space"], "unknown")

    def test_pending_restart_and_unfinalized_upgrade(self):
        one_copy = {f"{key}: {value}": f"{key}: 1" for key, value in
                    (("shards", 32), ("replication_factor", 3), ("write_quorum", 2), ("read_quorum", 2))}
        self.cluster = self.make_cluster(1, one_copy, "\nplugins: {options: {kv: {bootstrap_wait: 0s}}}\n")
        prefix, node = pathlib.Path(self.cluster.directory), self.cluster.nodes[0]
        Settings.copy_plugins(prefix)
        (prefix / "bin").mkdir()
        node.greyd = shutil.copy2(Settings.greyd(), prefix / "bin/greyd")
        self.cluster.start().wait_healthy(PATIENCE_S)
        os.replace(shutil.copy2(Settings.greyd() + "_next", prefix / "bin/new"), node.greyd)
        self.expect_fault("versions.restart_pending", ["node-1"], alone=True)

        node.stop()
        self.cluster.start().wait_healthy(PATIENCE_S)
        advice = {each["id"]: each for each in self.expect_healthy()["findings"]}
        self.assertEqual(self.follow(advice["versions.not_finalized"]).returncode, 0)
        self.wait_for_report(lambda report: results(report)["versions"] == "passed")


if __name__ == "__main__":
    main()
