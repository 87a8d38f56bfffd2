#!/usr/bin/env python3
"""greyctl fsck and repair, and what they stand on: greyd --offline."""
import glob
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
from harness import SOURCE_DIR, ClusterTest, Settings, main, quick, make_directory, wait_until  # noqa: E402

SEGMENT = "raft/lane-0/segment-000001"


def documented(section):
    """The commands in a section of docs/repair.md."""
    with open(os.path.join(SOURCE_DIR, "docs/repair.md"), encoding="utf-8") as file:
        text = re.search(rf"^## {section}$(.*?)(?=^## |\Z)", file.read(), re.M | re.S).group(1)
    blocks = re.findall(r"^```sh\n(.*?)^```$", text, re.M | re.S)
    return [line for block in blocks for line in block.splitlines()]


def run(program, *arguments):
    done = subprocess.run([program, *arguments], stdin=subprocess.DEVNULL, capture_output=True,
                          text=True, timeout=60, check=False)
    return done.returncode, done.stdout, done.stderr


def flip(path, at, bits=1):
    with open(path, "r+b") as file:
        file.seek(at)
        byte = file.read(1)[0]
        file.seek(at)
        file.write(bytes([byte ^ bits]))


class Offline(ClusterTest):
    def directory_of(self, nodes, writes=20, engine="rocksdb"):
        """The first of `nodes`, stopped, with data."""
        replace = {"shards: 32": "shards: 4", "engine: rocksdb": f"engine: {engine}"}
        if nodes == 1:
            replace.update({"replication_factor: 3": "replication_factor: 1",
                            "write_quorum: 2": "write_quorum: 1", "read_quorum: 2": "read_quorum: 1"})
        self.cluster = self.make_cluster(nodes, replace=replace).start()
        self.cluster.wait_healthy()
        node = self.cluster.nodes[0]
        with node.client() as client:
            for number in range(writes):
                self.assertEqual(client.put(f"key{number}", "value").status, 200)
        return node

    def digest(self, node):
        hashes = {}
        for folder, _, names in os.walk(node.data_dir):
            for name in names:
                if name.endswith(".trash"):
                    continue  # what RocksDB has deleted goes bit by bit
                path = os.path.join(folder, name)
                with open(path, "rb") as file:
                    hashes[os.path.relpath(path, node.data_dir)] = hashlib.sha256(
                        file.read()).hexdigest()
        hashes.pop("LOCK")  # holds the pid of whoever looked last
        return hashes

    def ctl(self, verb, node, *more):
        status, out, err = run(Settings.greyctl(), verb, "--data-dir", node.data_dir, *more)
        return status, out + err

    def findings(self, verb, node):
        status, out, err = run(Settings.greyctl(), verb, "--config", node.config_file, "-o", "json")
        document = json.loads(out)
        self.assertEqual(document["exit"], status, err)
        return status, document["findings"]

    def path(self, node, name):
        return os.path.join(node.data_dir, name)

    def test_greyd_offline_looks_at_a_stopped_node_and_changes_nothing(self):
        node = self.directory_of(1)
        status, out, _ = run(Settings.greyd(), "--offline", "fsck", "--data-dir", node.data_dir)
        last = json.loads(out.splitlines()[-1])
        self.assertEqual((status, last["event"], last["exit"]), (65, "end", 65))
        self.assertIn(f"in use by the process with pid {node.process.pid}", last["message"])
        node.stop()
        before = self.digest(node)
        for which in (["--data-dir", node.data_dir], ["--config", node.config_file]):
            status, out, err = run(Settings.greyd(), "--offline", "fsck", *which)
            lines = [json.loads(line) for line in out.splitlines()]
            self.assertEqual(status, 0, out + err)
            self.assertEqual(lines[-1], {"event": "end", "exit": 0, "message": "clean"})
            self.assertIn("progress", {line["event"] for line in lines})
        self.assertEqual(self.digest(node), before)
        node.start()
        self.cluster.wait_healthy()

    def test_missing_plugins_are_listed_and_config_is_suggested(self):
        with tempfile.TemporaryDirectory() as directory:
            with open(os.path.join(directory, "FORMAT"), "w", encoding="ascii") as file:
                file.write("grey-data 1\nsdk 1.0\ncreated_by greyd 0.1.0\nconsensus my_log\nstorage my_engine\n")
            status, _, err = run(Settings.greyctl(), "fsck", "--data-dir", directory)
        self.assertEqual(status, 65)
        self.assertRegex(err, r'\A.*"my_log" was not found.*\n.*"my_engine" was not found.*\n.*use --config.*\n\Z')

    def test_wrong_usage_and_what_is_no_data_directory(self):
        folder = make_directory("empty-")
        self.addCleanup(os.rmdir, folder)  # fails unless it stays empty
        for arguments, expected, text in (
                (["fsck"], 64, "specify either --config FILE or --data-dir DIR"),
                (["tidy", "--data-dir", folder], 64, "unknown offline operation: tidy"),
                (["fsck", "--data-dir", folder, "more"], 64, "fsck: unexpected argument"),
                (["repair", "--data-dir", folder], 65, "is not a greyd data directory"),
                (["fsck", "--data-dir", folder + "/none"], 65, "no such directory")):
            status, out, err = run(Settings.greyd(), "--offline", *arguments)
            self.assertEqual(status, expected, out + err)
            self.assertIn(text, out)

    def test_a_node_alone_is_not_repaired_by_forgetting(self):
        node = self.directory_of(1)
        node.stop()
        flip(self.path(node, SEGMENT), 60)
        before = self.digest(node)
        status, text = self.ctl("fsck", node)
        self.assertEqual(status, 2, text)
        self.assertIn("no other node has a replica: restore a backup", text)
        self.assertRegex(text, SEGMENT + r", offset \d+: ")
        status, text = self.ctl("repair", node)
        self.assertEqual(status, 1, text)
        self.assertIn("nothing was changed", text)
        self.assertEqual(self.digest(node), before)

    def accept_loss(self, node):
        """What `greyctl repair --accept-loss` prints; the node runs again."""
        before = self.digest(node)
        status, text = self.ctl("repair", node, "--accept-loss", "--dry-run")
        self.assertEqual((status, self.digest(node)), (0, before), text)
        status, text = self.ctl("repair", node, "--accept-loss")
        self.assertEqual(status, 0, text)
        self.assertEqual(self.findings("fsck", node), (0, []))
        node.start()
        self.cluster.wait_healthy()
        return text

    def test_a_node_alone_goes_on_without_what_is_lost_when_it_is_told_to(self):
        node = self.directory_of(1)
        with node.client() as client:
            revision = client.get("key7").etag
        node.stop()
        flip(self.path(node, SEGMENT), 60)
        text = self.accept_loss(node)
        self.assertNotIn("are lost", text, "the engine had everything, which the log cannot know")
        self.assertIn("writes may be lost in shards 0, 1, 2, 3", text)
        with node.client() as client:
            for number in range(20):
                self.assertEqual(client.get(f"key{number}").body, b"value")
            changed = client.put("key7", "new")
            self.assertEqual(changed.status, 200)
            self.assertGreater(int(changed.etag.strip('"')), int(revision.strip('"')) + 2**32,
                               "a revision of a lost write may be known to somebody")
        node.kill()
        shutil.rmtree(self.path(node, "rocksdb"))
        status, text = self.ctl("repair", node)
        self.assertEqual(status, 1, text)
        self.assertIn("greyctl repair --accept-loss", text)
        text = self.accept_loss(node)
        self.assertRegex(text, r"writes before \d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC are lost in "
                               r"shards 0, 1, 2, 3")
        with node.client() as client:
            self.assertEqual(client.get("key7").body, b"new", "the log still has it")
            self.assertEqual(client.get("key8").status, 404)
            self.assertEqual(client.put("key8", "again").status, 200)

    def test_a_loss_that_was_half_accepted_is_accepted_again(self):
        for engine in ("rocksdb", "lmdb"):
            node = self.directory_of(1, engine=engine)
            node.stop()
            flip(self.path(node, SEGMENT), 60)
            raft = self.path(node, "raft")
            shutil.copytree(raft, raft + ".before")
            self.assertEqual(self.ctl("repair", node, "--accept-loss")[0], 0)
            # As if it had been killed when the engine was done and the log was not.
            shutil.rmtree(raft)
            os.rename(raft + ".before", raft)
            self.accept_loss(node)
            with node.client() as client:
                self.assertEqual(client.get("key7").body, b"value", engine)

    def test_where_others_have_it_no_loss_is_accepted(self):
        node = self.directory_of(3)
        node.stop()
        flip(self.path(node, SEGMENT), 60)
        before = self.digest(node)
        status, text = self.ctl("repair", node, "--accept-loss")
        self.assertEqual((status, self.digest(node)), (1, before), text)
        self.assertIn("the cluster has had 3 nodes", text)

    def test_a_node_alone_keeps_the_tables_that_can_be_read(self):
        more = ("plugins: {options: {rocksdb: {write_buffer: 1MiB, compression: none}, "
                "raft: {log_budget: 16MiB, segment_size: 1MiB}}}\n")
        values = {f"key{number}": os.urandom(16_000) for number in range(2500)}
        self.cluster = self.make_cluster(1, replace={
            "shards: 32": "shards: 4", "replication_factor: 3": "replication_factor: 1",
            "write_quorum: 2": "write_quorum: 1", "read_quorum: 2": "read_quorum: 1"}, more=more).start()
        self.cluster.wait_healthy()
        node = self.cluster.nodes[0]
        with node.client() as client:
            for key, value in values.items():
                self.assertEqual(client.put(key, value).status, 200)
        self.cluster.wait_logs_truncated(16)
        node.stop()
        tables = sorted(glob.glob(self.path(node, "rocksdb/*.sst")), key=os.path.getsize)
        self.assertGreater(len(tables), 3)
        damaged = tables[len(tables) // 2]
        flip(damaged, os.path.getsize(damaged) // 2)
        text = self.accept_loss(node)
        with node.client() as client:
            found = {key: client.get(key) for key in values}
        kept = [key for key, answer in found.items() if answer.status == 200]
        self.assertGreater(len(kept), len(values) // 2, text)
        for key in kept:
            self.assertEqual(found[key].body, values[key], key)

    def test_what_the_directory_knows_twice_is_mended_without_help(self):
        node = self.directory_of(1)
        node.stop()
        lane = "raft/lane-0/manifest"
        for name, damage in (("FORMAT", os.remove), ("identity", os.remove), ("identity", flip),
                             ("service_kv/genesis", os.remove), ("raft/FORMAT", os.remove),
                             (lane, os.remove)):
            path = self.path(node, name)
            with open(path, "rb") as file:
                whole = file.read()
            damage(path, *([30] if damage is flip else []))
            status, findings = self.findings("fsck", node)
            self.assertEqual(status, 1, findings)
            self.assertEqual([(each["damage"], each["file"]) for each in findings],
                             [("mendable", name)])
            before = self.digest(node)
            status, text = self.ctl("repair", node, "--dry-run")
            self.assertEqual((status, self.digest(node)), (0, before), text)
            status, text = self.ctl("repair", node)
            self.assertEqual(status, 0, text)
            self.assertEqual(self.findings("fsck", node), (0, []))
            if name not in ("FORMAT", lane):  # these say more than who and where
                with open(path, "rb") as file:
                    self.assertEqual(file.read(), whole, name)
        node.start()
        self.cluster.wait_healthy()
        with node.client() as client:
            self.assertEqual(client.get("key7").body, b"value")

    def test_what_is_lost_comes_from_the_others_and_stays_in_the_quarantine(self):
        node = self.directory_of(3)
        node.stop()
        table = glob.glob(self.path(node, "rocksdb/*.sst"))[0]
        flip(table, 10)  # in the first data block; the middle of a small table may be its properties
        flip(self.path(node, SEGMENT), 60)
        status, findings = self.findings("fsck", node)
        self.assertEqual(status, 1, findings)
        self.assertEqual({each["file"] for each in findings if each["damage"] != "marked"},
                         {os.path.relpath(table, node.data_dir), SEGMENT})
        status, text = self.ctl("repair", node)
        self.assertEqual(status, 0, text)
        folder = re.search(r"is in (\S+)", text).group(1)
        self.assertTrue(os.path.exists(os.path.join(folder, os.path.relpath(table, node.data_dir))))
        self.assertTrue(os.path.exists(os.path.join(folder, SEGMENT)))
        with open(os.path.join(folder, "report"), encoding="utf-8") as file:
            self.assertIn(SEGMENT, file.read())
        status, text = self.ctl("fsck", node)
        self.assertEqual(status, 0, text)
        self.assertIn("the node catches up from other replicas", text)
        node.start()
        self.cluster.wait_healthy(limit_s=60)
        with node.client() as client:
            wait_until(lambda: client.get("key7", "?consistency=stale").body == b"value", 60,
                       "the value on the node that was repaired")


    def test_what_only_another_node_has_is_asked_of_a_person(self):
        node = self.directory_of(3)
        node.stop()
        record = "service_kv/genesis"
        shutil.rmtree(self.path(node, "service_kv"))
        node.start()
        self.assertEqual(node.wait_exit(), 65, "a service must not try again and again")
        status, findings = self.findings("fsck", node)
        self.assertEqual(status, 2)
        remedy = findings[0]["remedy"]
        self.assertIn("copy the file from another node", remedy)
        self.assertIn(remedy, node.log(), "greyd says the same")
        self.assertEqual(self.ctl("repair", node)[0], 1)
        # The command as it is told, but for the way between two machines.
        command = remedy[remedy.index("mkdir "):].replace("scp", "cp", 1)
        other = self.path(self.cluster.nodes[1], "service_kv")
        command = re.sub(r"\S+:\S*service_kv", other, command, count=1)
        subprocess.run(command, shell=True, check=True, timeout=10)
        self.assertTrue(os.path.exists(self.path(node, record)))
        self.assertEqual(self.ctl("fsck", node)[0], 0)
        node.start()
        self.cluster.wait_healthy()

    @unittest.skipUnless(os.geteuid() == 0, "only root works on what is another user's")
    def test_what_root_repairs_stays_the_property_of_the_service(self):
        nobody = 65534
        node = self.directory_of(3)
        node.stop()
        os.chmod(self.cluster.directory, 0o755)
        everything = [node.data_dir]
        for folder, folders, names in os.walk(node.data_dir):
            everything += [os.path.join(folder, name) for name in folders + names]
        for path in everything:
            os.chown(path, nobody, nobody)
        flip(self.path(node, SEGMENT), 60)
        os.remove(self.path(node, "service_kv/genesis"))
        status, text = self.ctl("repair", node)
        self.assertEqual(status, 0, text)
        for folder, folders, names in os.walk(node.data_dir):
            for name in folders + names:
                self.assertEqual(os.lstat(os.path.join(folder, name)).st_uid, nobody, name)

    def carry_out(self, section, node, damaged):
        """What docs/repair.md says, on a node that is damaged when it has been stopped."""
        commands = documented(section)
        self.assertTrue(commands, section)
        for command in commands:
            if command == "systemctl stop greyd":
                node.stop()
                if damaged:
                    flip(self.path(node, SEGMENT), 60)
            elif command == "systemctl start greyd":
                node.start()
                self.cluster.wait_healthy(limit_s=60)
            else:
                words = command.replace("/var/lib/grey", node.data_dir).split()
                self.assertEqual(words[0], "greyctl", command)
                done = subprocess.run(
                    [Settings.greyctl(), *words[1:]], capture_output=True, text=True, timeout=60,
                    check=False,
                    env={**os.environ, "GREY_ENDPOINTS": f"http://127.0.0.1:{node.api_port}"})
                self.assertEqual(done.returncode, 0, f"{command}: {done.stdout}{done.stderr}")

    @quick
    def test_the_documented_commands_work_as_written(self):
        node = self.directory_of(3)
        self.carry_out("Checking a node", node, damaged=False)
        self.carry_out("Repairing a node", node, damaged=True)

    def test_the_documented_commands_for_a_node_alone_work_as_written(self):
        self.carry_out("Accepting data loss on a single node", self.directory_of(1), damaged=True)


if __name__ == "__main__":
    main()
