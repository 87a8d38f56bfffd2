#!/usr/bin/env python3
"""Copies each shipped plugin's directory, builds it against the -dev package, and runs clusters on the results.

The builds run in a mount namespace in which the source tree is an empty directory."""
import glob
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

import built

sys.path[:0] = [os.path.join(built.TREE, "tests", directory) for directory in ("cluster", "etcd", "add_ons")]
from access_fixture import PATIENCE_S, AccessCluster, AccessTest, Redis  # noqa: E402
from certificates import Authority, ClientTls  # noqa: E402
from etcd_fixture import EtcdCluster  # noqa: E402
from harness import Settings  # noqa: E402
from issuer import Issuer  # noqa: E402

PLUGINS = sorted(path.parent.name for path in pathlib.Path(built.TREE, "plugins").glob("*/CMakeLists.txt"))
# The work directory as the builds see it. A constant path lets ccache reuse the results of earlier runs.
MOUNT = "/media" if built.TREE.startswith("/mnt/") else "/mnt"
UNSHARE = ["unshare", "--mount", *([] if os.geteuid() == 0 else ["--map-root-user"])]
SKIPPED = 77
ISOLATE = f'mount -t tmpfs none "$1" && mount --bind "$2" {MOUNT} && cd {MOUNT} && shift 2 && exec "$@"'
SDK = f"-DCMAKE_PREFIX_PATH={MOUNT}/dev/usr"
# Without a build type the compiler does not optimize.
FAST = ["-GNinja", "-DCMAKE_UNITY_BUILD=ON", "-DCMAKE_UNITY_BUILD_BATCH_SIZE=24",
        *(["-DCMAKE_CXX_COMPILER_LAUNCHER=ccache"] if shutil.which("ccache") else [])]


class JwtEtcdCluster(EtcdCluster):
    def _add_plugin(self, node, sections):
        super()._add_plugin(node, sections)
        sections["plugins"]["authenticator"] = ["jwt"]


class OutOfTree(AccessTest):
    @classmethod
    def setUpClass(cls):
        os.umask(0o022)  # greyd refuses group-writable plugins
        cls.work = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(dir="/var/tmp")))
        for package, directory in (("grey-distributed", "runtime"), ("grey-distributed-dev", "dev")):
            file, = glob.glob(f"{built.THIS}/{package}_*.deb")
            subprocess.run(["dpkg-deb", "-x", file, cls.work / directory], check=True)
        Settings.build_dir = str(cls.work / "runtime/usr")
        cls.plugin_directory = cls.work / "runtime/usr/lib/grey/plugins"
        cls.shipped = sorted(os.listdir(cls.plugin_directory))
        shutil.rmtree(cls.plugin_directory)
        for name in PLUGINS:
            cls.build_and_install(name)

    @classmethod
    def run_isolated(cls, *command):
        return subprocess.run([*UNSHARE, "sh", "-c", ISOLATE, "sh", built.TREE, cls.work, *command],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)

    @classmethod
    def build_and_install(cls, name):
        shutil.copytree(os.path.join(built.TREE, "plugins", name), cls.work / name)
        build = f"{name}.build"
        for arguments in (["-S", name, "-B", build, SDK, *FAST],
                          ["--build", build, "-j", str(len(os.sched_getaffinity(0)))],
                          ["--install", build, "--prefix", f"{MOUNT}/runtime/usr"]):
            done = cls.run_isolated("cmake", *arguments)
            if done.returncode != 0:
                raise AssertionError(f"cmake {' '.join(arguments)}:\n{done.stdout[-8000:]}")

    def configure_project(self, request, *options):
        """Configures a project that only calls find_package(GreyDistributed REQUEST)."""
        source = pathlib.Path(tempfile.mkdtemp(dir=self.work))
        (source / "CMakeLists.txt").write_text("cmake_minimum_required(VERSION 4.4)\nproject(p LANGUAGES CXX)\n"
                                               f"find_package(GreyDistributed {request})\n", encoding="utf-8")
        done = self.run_isolated("cmake", "-GNinja", "-S", source.name, "-B", f"{source.name}/build", SDK, *options)
        return done.returncode, " ".join(done.stdout.split())

    def loaded_files(self, cluster):
        return {pathlib.Path(plugin["file"]) for plugin in cluster.administer("GET", "/v1/plugins")["plugins"]}

    def test_the_builds_cannot_see_the_tree(self):
        done = self.run_isolated("ls", "-A", built.TREE)
        self.assertEqual((done.returncode, done.stdout), (0, ""))

    def test_every_shipped_plugin_is_built(self):
        self.assertEqual(sorted(os.listdir(self.plugin_directory)), self.shipped)

    def test_only_components_need_other_libraries(self):
        missing = ["-DCMAKE_DISABLE_FIND_PACKAGE_OpenSSL=ON", "-DCMAKE_DISABLE_FIND_PACKAGE_zstd=ON"]
        for request in ("REQUIRED", "REQUIRED COMPONENTS testkit OPTIONAL_COMPONENTS common backup"):
            status, output = self.configure_project(request, *missing)
            self.assertEqual(status, 0, output)
        for component, message in (("credentials", "needs OpenSSL 3"), ("backup", "needs zstd"),
                                   ("cipher", "needs OpenSSL 3"), ("comon", "does not exist")):
            status, output = self.configure_project(f"REQUIRED COMPONENTS {component}", *missing)
            self.assertNotEqual(status, 0, output)
            self.assertIn(f"The component {component} {message}", output)

    def test_clusters_run_on_the_results(self):
        loaded = set()
        for engine, tls, provider in (("rocksdb", False, "file"), ("lmdb", True, None), ("memory", False, None),
                                      ("rocksdb", False, "command")):
            with self.subTest(engine=engine, tls=tls):
                cluster = self.start_nodes(engine, tls, provider)
                self.write_and_read(cluster)
                loaded |= self.loaded_files(cluster)
                for node in cluster.nodes:
                    self.assertEqual(node.stop(PATIENCE_S), 0, node.log())
        loaded |= self.loaded_files(self.use_etcd_with_a_web_token())
        self.assertEqual(loaded, {self.plugin_directory / name for name in self.shipped})

    def use_etcd_with_a_web_token(self):
        issuer = Issuer(pathlib.Path(tempfile.mkdtemp(dir=self.work)))
        self.addCleanup(issuer.close)
        cluster = JwtEtcdCluster(1, options={"jwt": {"issuer": issuer.url, "audience": "grey"}})
        self.own(cluster)
        cluster.serve()
        cluster.greyctl("access", "grant", "user:Alice", "--role", "admin")
        cluster.enable()
        gateway = cluster.gateway(token=issuer.token("Alice"))
        gateway.put("greeting", "hello")
        self.assertEqual(gateway.call("kv/range", key="greeting")["kvs"][0]["value"], b"hello")
        return cluster

    def start_nodes(self, engine, tls, provider):
        cluster = AccessCluster(3)
        self.own(cluster)
        cluster.replace["engine: rocksdb"] = f"engine: {engine}"
        if provider:
            keys = os.path.join(built.TREE, "tests/sdk/master_keys.txt")
            cluster.options[provider] = {"path": keys} if provider == "file" else {"command": ["cat", keys]}
            cluster.configure = lambda _, sections: sections.update(security={"encryption": {"key_provider": provider}})
        if tls:
            ca = Authority(os.path.join(cluster.directory, "ca"))

            def enable_tls(node, sections):
                pair = ca.issue(node.id)
                node.tls = ClientTls(ca.file, f"{node.id}.grey.internal")
                sections["security"] = {"tls": {"enabled": True, "cert_file": pair.certificate, "key_file": pair.key,
                                                "ca_file": ca.file}}

            cluster.configure = enable_tls
        for node in cluster.nodes:
            node.write_config()
        cluster.start().wait_healthy(PATIENCE_S)
        return cluster

    def write_and_read(self, cluster):
        _, second, third = cluster.nodes
        cluster.put("greeting", "hello")
        self.assertEqual(second.served(None, "GET", "/v1/kv/greeting").body, b"hello")
        with Redis(third, tls=third.tls) as redis:
            self.assertEqual(redis("EVAL", "return redis.call('GET', KEYS[1])", 1, "greeting"), "hello")
        self.assertEqual(second.served(None, "GET", "/v1/openapi.json").status, 200)
        if not third.tls:
            self.assertIn("grey_", third.metrics())


if __name__ == "__main__":
    if subprocess.run([*UNSHARE, "true"], check=False).returncode != 0:
        print("skipped: mount namespaces are not available")
        sys.exit(SKIPPED)
    unittest.main()
