#!/usr/bin/env python3
"""Runs the release archives of $GREY_DIST (default: dist/) on other systems. Needs root."""
import json
import os
import re
import shutil
import socket
import subprocess
import sys
from pathlib import Path
from unittest import mock

from roots import PREFIX, TREE, Root, isolate, run, unpack

sys.path[:0] = [str(TREE / "tests/cluster"), str(TREE / "tests/backups")]
from backup_fixture import isolated_environment  # noqa: E402
from certificates import Authority, ClientTls  # noqa: E402
from harness import Client, ClusterTest, Node, Ports, Settings, main, make_directory, wait_until  # noqa: E402
from master_key import enable_encryption  # noqa: E402
from s3_server import S3Server, find_rclone  # noqa: E402
from workload import check_kept, replica_differences  # noqa: E402

LIMIT_S = 180
SMALL = {"shards: 32": "shards: 4", r"election_timeout: \S+": "election_timeout: 3s"}
EXPECTED = {f"app/{number}": f"välue {number}" * 50 for number in range(100)}
GLIBC = re.compile(r"(ld-linux-.*|lib(c|m|dl|rt|pthread))\.so\.\d")


class ReleaseTest(ClusterTest):
    def setUp(self):
        self.directory = Path(make_directory("release-"))
        self.addCleanup(shutil.rmtree, self.directory)
        self.environment = isolated_environment(self.directory)

    def make_root(self, system, arch="amd64"):
        root = Root(system, arch, self.directory / f"{system}-{arch}", self.directory.parent)
        self.addCleanup(root.close)
        return root

    def greyctl(self, root, node, *arguments, status=0):
        done = subprocess.run([root.program("greyctl"), "--timeout", "60s", *arguments], capture_output=True,
                              text=True, timeout=LIMIT_S, env={**self.environment, "GREY_CONFIG": node.config_file})
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def write(self, node, values):
        with node.client(LIMIT_S) as client:
            for key, value in values.items():
                client.put_retrying(key, value, limit_s=LIMIT_S)


class Binaries(ReleaseTest):
    def test_amd64(self):
        self.check("amd64")

    def test_arm64(self):
        self.check("arm64")

    def check(self, arch):
        prefix = unpack(arch, self.directory / arch)
        private = prefix / "lib/grey/lib"
        binaries = [path for path in prefix.rglob("*") if path.is_file() and path.read_bytes()[:4] == b"\x7fELF"]
        self.assertGreater(len(binaries), 15)
        for path in binaries:
            with self.subTest(path.name):
                text = run("readelf", "--wide", "--dynamic", "--version-info", "--segments", path)
                self.assertLessEqual(max(map(int, re.findall(r"GLIBC_2\.(\d+)", text))), 28)
                self.assertNotRegex(text, r"GLIBCXX|GLIBC_ABI|\(RPATH\)|GNU_STACK.* RWE")
                bundled = [name for name in re.findall(r"NEEDED.*\[(.*)\]", text) if not GLIBC.fullmatch(name)]
                self.assertEqual([name for name in bundled if not (private / name).exists()], [])
                run_paths = [Path(entry.replace("$ORIGIN", str(path.parent))).resolve()
                             for entry in re.findall(r"RUNPATH.*\[(.*)\]", text)]
                if bundled or run_paths:
                    self.assertEqual(run_paths, [private])
                self.assertFalse(bytes(TREE) in path.read_bytes(), "it names the build machine's directory")
                if arch == "arm64":  # for kernels with 64 KiB pages
                    self.assertEqual(set(re.findall(r"LOAD .* (0x\w+)$", text, re.M)), {"0x10000"})
        notices = prefix / "share/doc/grey-distributed/third-party"
        versions = dict(map(str.split, (notices / "versions.txt").read_text().splitlines()))
        for name, pin in json.loads((TREE / "packaging/release/sources.json").read_text()).items():
            if name != "googletest":
                self.assertEqual(versions[name], pin["version"])
                self.assertIn("copyright", (notices / f"{name}.txt").read_text().lower())

    def test_plugins_allocate_through_greyd(self):
        """Its operators return large blocks to the system, on which the memory limits depend."""
        prefix = unpack("amd64", self.directory / "amd64")
        node = self.make_cluster(3, greyd=prefix / "bin/greyd").nodes[0]
        with mock.patch.dict(os.environ, LD_DEBUG="bindings"):
            node.start()
        wait_until(node.has_started, LIMIT_S, "the node starts")
        owners = dict(re.findall(r"binding file \S+/plugins/(\S+) \[0\] to \S+/(\S+) .*`_ZdlPvm'", node.log()))
        self.assertIn("storage_rocksdb.so", owners)
        self.assertEqual(set(owners.values()), {"greyd"})


class Systems(ReleaseTest):
    def test_only_glibc_2_28(self):
        self.exercise(self.make_root("glibc"), "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem")

    def test_debian_12(self):
        self.exercise(self.make_root("bookworm"), "/etc/ssl/certs/ca-certificates.crt")

    def test_debian_13(self):
        self.exercise(self.make_root("trixie"), "/etc/ssl/certs/ca-certificates.crt")

    def test_arm64_with_only_glibc_2_28(self):
        self.exercise(self.make_root("glibc", "arm64"), "/etc/ssl/ca-bundle.pem")

    def exercise(self, root, ca_store):
        self.authority = Authority(self.directory / "ca")
        self.client = self.authority.issue("client", "client")
        run(root.program("greyctl"), "plugin", "new", "api", "lines")
        root.build_plugin("/lines")
        shutil.copy(root.outside("/lines/build/lib/grey/plugins/lines.so"), root.outside(f"{PREFIX}/lib/grey/plugins"))
        for engine in ("lmdb", "rocksdb"):
            cluster = self.make_cluster(3, {**SMALL, "engine: rocksdb": f"engine: {engine}"},
                                        greyd=root.program("greyd"))
            for node in cluster.nodes:
                self.configure(node, encrypts=engine == "rocksdb")
            cluster.start().wait_healthy(LIMIT_S)
            first, second, third = cluster.nodes
            self.write(first, EXPECTED)
            self.use_other_apis(second)
            if engine == "rocksdb":
                self.greyctl(root, first, "encryption", "rotate")
                self.assertIn("All data is encrypted", self.greyctl(root, first, "encryption", "rewrite"))
            first.kill()
            first.start()
            cluster.wait_healthy(LIMIT_S)
            self.assertEqual(check_kept(EXPECTED, cluster.nodes, "app"), [])
            self.undo_a_delete_from_s3(root, third, root.outside(ca_store))
            self.assertEqual([node.stop(LIMIT_S) for node in cluster.nodes], [0, 0, 0])

    def configure(self, node, encrypts):
        pair = self.authority.issue(node.id)
        node.tls = ClientTls(self.authority.file, f"{node.id}.grey.internal", self.client)
        node.ports = {name: Ports.take() for name in ("resp", "etcd", "lines")}
        tls = {"enabled": True, "cert_file": pair.certificate, "key_file": pair.key, "ca_file": self.authority.file}
        plugins = {"api": ["http", *node.ports],
                   "options": {name: {"address": f"127.0.0.1:{port}"} for name, port in node.ports.items()}}
        security = {"tls": tls}
        if encrypts:
            enable_encryption(node, {"security": security, "plugins": plugins})
        text = node.cluster.config_of(node).replace("- 127.0.0.1:", "- localhost:")
        Path(node.config_file).write_text(f"{text}security: {json.dumps(security)}\n"
                                          f"plugins: {json.dumps(plugins)}\n")

    def ask(self, node, api, request):
        with socket.create_connection(("127.0.0.1", node.ports[api]), LIMIT_S) as plain:
            with node.tls.context.wrap_socket(plain, server_hostname=node.tls.name) as connection:
                connection.sendall(request)
                with connection.makefile("rb") as replies:
                    return replies.readline().strip()

    def use_other_apis(self, node):
        self.assertEqual(self.ask(node, "lines", b"SET json [40]\n"), b"OK")
        script = b"return bit.bor(cjson.decode(redis.call('GET',KEYS[1]))[1],#cjson.encode({}))"
        self.assertEqual(self.ask(node, "resp", b'EVAL "%s" 1 json\r\n' % script), b":42")
        with Client(node.ports["etcd"], LIMIT_S, tls=node.tls) as etcd:
            self.assertEqual(etcd.request("POST", "/v3/kv/put", '{"key":"YQ==","value":"Yg=="}').status, 200)
            self.assertEqual(etcd.request("POST", "/v3/kv/range", '{"key":"YQ=="}').json()["kvs"][0]["value"], "Yg==")

    def undo_a_delete_from_s3(self, root, node, ca_store):
        """Only the root's resolver knows the server's name, and only its CA store the certificate."""
        directory = Path(node.cluster.directory)
        s3 = S3Server(find_rclone(), directory)
        self.addCleanup(s3.close)
        authority = Authority(directory / "s3-ca")
        pair = authority.issue("s3", "s3.grey.test")
        url = s3.require_tls(pair.certificate, pair.key).replace("127.0.0.1", "s3.grey.test")
        self.environment.update(s3.environment, AWS_ENDPOINT_URL=url)
        repository, file = "s3://bucket/a+b", directory / "backup.snap"
        self.assertIn("AWS_CA_BUNDLE", self.greyctl(root, node, "backup", "run", "--to", repository, status=1))
        ca_store.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(authority.file, ca_store)
        self.greyctl(root, node, "backup", "run", "--to", repository)
        self.greyctl(root, node, "kv", "del", "app/7")
        self.greyctl(root, node, "backup", "fetch", "--from", repository, "--output", file)
        self.greyctl(root, node, "kv", "import", file, "--prefix", "app/")
        self.assertEqual(check_kept(EXPECTED, [node], "app"), [])
        self.assertEqual(s3.problems, [])
        shutil.copy(self.client.certificate, ca_store)  # the next CA has the same name


class MixedBuilds(ReleaseTest):
    def test_an_arm64_node_joins_x86_64_nodes(self):
        x86, arm = self.make_root("glibc"), self.make_root("glibc", "arm64")
        cluster = self.make_cluster(3, SMALL, "\nplugins: {options: {raft: {log_budget: 16MiB, segment_size: 1MiB}}}\n",
                                    greyd=x86.program("greyd"))
        first, second, third = cluster.nodes
        second.greyd = Settings.greyd()
        cluster.start().wait_healthy(LIMIT_S)
        self.write(first, EXPECTED | {f"large/{number}": os.urandom(200_000) for number in range(120)})
        cluster.wait_logs_truncated(16)  # so the new node needs a snapshot
        joiner = Node(cluster, 3)
        joiner.greyd = arm.program("greyd")
        joiner.write_config()
        cluster.nodes.append(joiner.start())
        wait_until(joiner.has_started, LIMIT_S, "the arm64 node starts")
        self.greyctl(arm, first, "cluster", "add-member", f"{joiner.host}:{joiner.raft_port}")
        self.greyctl(arm, first, "cluster", "remove-member", third.id)
        cluster.wait_healthy(LIMIT_S, [first, second, joiner])
        self.greyctl(x86, joiner, "cluster", "verify")
        first.kill()  # every commit now needs the arm64 node
        changed = {key: value.upper() for key, value in EXPECTED.items()}
        self.write(joiner, changed)
        self.assertEqual(check_kept(changed, [second, joiner], "app"), [])
        wait_until(lambda: not replica_differences([second, joiner], "app"), LIMIT_S, "equal replicas")

    def test_data_moves_between_the_builds(self):
        roots = [self.make_root("glibc", arch) for arch in ("amd64", "arm64")]
        for root in roots:
            root.share(str(TREE / "build"))
        run(sys.executable, TREE / "tests/rocksdb_versions/data_exchange_test.py", Settings.build_dir,
            *(root.directory for root in roots))


if __name__ == "__main__":
    isolate()
    main()
