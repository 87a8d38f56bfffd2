#!/usr/bin/env python3
"""A machine that has the packages and nothing of this tree: the plugin template and its test are built
there, and the tools for authors judge plugins."""
import os
import sys
import unittest

import built

sys.path.insert(0, os.path.join(built.TREE, "tests", "machines"))
import machine  # noqa: E402


PACKAGES = ["clang", "cmake", "curl", "dpkg-dev", "g++", "libc++-14-dev", "libc++abi-14-dev", "libsqlite3-dev", "make"]


class PluginAuthor(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        machines = machine.Machines(["author"], folders=[built.THIS],
                                    packages=PACKAGES)
        cls.enterClassContext(machines)
        cls.author = machines["author"]
        cls.author.check("apt-get -q update && DEBIAN_FRONTEND=noninteractive apt-get -q -y --no-install-recommends install "
                         f"grey-distributed grey-distributed-dev {' '.join(PACKAGES)}")

    def test_a_new_plugin_of_each_kind_works(self):
        """With g++, and with clang and its own library in a greyd that was built by g++."""
        compilers = {"": "", "-DCMAKE_CXX_COMPILER=clang++ -DCMAKE_CXX_FLAGS=-stdlib=libc++": "-R cluster"}
        for kind in ("storage", "api", "metrics", "transport", "membership", "consensus", "key_provider", "authenticator",
                     "extension"):
            self.author.check(f"greyctl plugin new {kind} new_{kind}")
            for compiler, tests in compilers.items():
                with self.subTest(kind=kind, compiler=compiler):
                    output = self.author.check(f"cd new_{kind} && rm -rf build && cmake -B build {compiler} && "
                                               "cmake --build build -j 2 && "
                                               f"ctest --test-dir build --output-on-failure {tests}")
                    self.assertIn("100% tests passed, 0 tests failed", output)
                    self.install_and_remove_package(kind)

    def install_and_remove_package(self, kind):
        package = f"grey-plugin-new-{kind.replace('_', '-')}"
        self.author.check(f"cd new_{kind} && cmake --build build --target package && "
                          f"apt-get -q -y install ./build/{package}_*.deb && "
                          f"greyctl plugin inspect /usr/lib/grey/plugins/new_{kind}.so && dpkg --purge {package}")

    def test_the_example_of_an_engine_builds(self):
        self.author.check("cp -r /usr/share/grey/examples/storage_memory . && cd storage_memory && cmake -B build && "
                          "cmake --build build && "
                          "greyctl plugin test --volatile --only reads build/lib/grey/plugins/storage_memory.so")

    def test_plugins_are_judged(self):
        check, plugins = "greyctl plugin test", "/usr/lib/grey/plugins"
        for words in ("storage_rocksdb.so", "storage_lmdb.so", "storage_memory.so --volatile", "transport_tls.so",
                      "membership_swim.so", "metrics_prometheus.so",
                      "api_http.so --say 'GET /v1/kv/a HTTP/1.1\\r\\nHost: a\\r\\n\\r\\n'"):
            self.assertIn(" 0 wrong", self.author.check(f"{check} {plugins}/{words}"))
        self.assertEqual(self.author.run(f"{check} {plugins}/storage_memory.so")[0], 1,
                         "an engine that forgets is not one that keeps")

    def test_greysim_runs_installed_plugins(self):
        self.author.check("greysim --seeds 1..2 --plugins /usr/lib/grey/plugins")


if __name__ == "__main__":
    machine.skip_unless_available()
    unittest.main()
