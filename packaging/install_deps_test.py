#!/usr/bin/env python3
"""Runs install-deps.sh against mock package tools and a mock root directory."""
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

SCRIPT = Path(__file__).resolve().with_name("install-deps.sh")
MOCKS = {
    "id": "echo 1000",
    "sudo": 'echo "$*" >>calls; exec "$@"',
    "dpkg-query": '[[ $4 =~ $MISSING ]] || echo installed',
    "apt-get": 'usr/sbin/policy-rc.d; echo "policy $?" >>calls; [[ $* != *"$UNAVAILABLE"* ]]',
    "update-rc.d": "",
    "c++": "echo 16.2.0",
    "cmake": "echo cmake version 4.10.0",
    "node": "echo v26.0.0",
}
SYSTEM_TOOLS = ("bash", "cat", "chmod", "env", "grep", "rm", "sort", "tee")


class InstallDepsTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.policy = self.root / "usr/sbin/policy-rc.d"
        for directory in ("bin", "etc", "usr/sbin"):
            (self.root / directory).mkdir(parents=True)
        for name, body in MOCKS.items():
            (self.root / "bin" / name).write_text(f"#!/bin/bash\n{body}\n")
            (self.root / "bin" / name).chmod(0o755)
        for name in SYSTEM_TOOLS:
            (self.root / "bin" / name).symlink_to(shutil.which(name))

    def install(self, *arguments, system="bookworm", missing=".", unavailable="nothing", status=0):
        """Returns the commands that were run as root."""
        (self.root / "etc/os-release").write_text(f"VERSION_CODENAME={system}\n")
        (self.root / "calls").write_text("")
        environment = {"PATH": f"{self.root}/bin", "GREY_TEST_ROOT": str(self.root),
                       "MISSING": missing, "UNAVAILABLE": unavailable}
        done = subprocess.run([SCRIPT, *arguments], cwd=self.root, env=environment,
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        self.output = done.stdout + done.stderr
        return (self.root / "calls").read_text()

    def test_boost_version_follows_the_system(self):
        for system, version in (("bookworm", "1.81"), ("trixie", "1.83"), ("noble", "1.83")):
            self.assertIn(f"libboost-url{version}-dev", self.install(system=system))

    def test_unknown_system_gets_a_list(self):
        self.assertEqual(self.install("--tests", system="other"), "")
        self.assertRegex(self.output, "(?s)RocksDB.*haproxy")

    def test_optional_packages_are_required_only_for_packaging(self):
        self.assertEqual(self.install(missing="mold|ccache|mimalloc|uring"), "")
        self.assertIn("liburing-dev", self.install(unavailable="mold"))
        self.install("--packages", unavailable="mold", status=1)

    def test_quick_tests_are_a_subset(self):
        self.assertEqual(self.install("--quick-tests", missing="debootstrap|iptables"), "")
        self.assertIn("haproxy debootstrap", self.install("--tests", missing="haproxy|debootstrap"))

    def test_the_core_tests_need_no_browser_npm_clang_or_server(self):
        calls = self.install("--core-tests")
        self.assertIn("libgtest-dev", calls)
        self.assertNotRegex(calls, "chromium|npm|nodejs|clang|nginx|redis-server")
        self.assertEqual(self.install("--full-tests"), self.install("--quick-tests"))

    def test_only_the_container_tests_need_buildah(self):
        self.assertEqual(self.install("--tests", missing="buildah"), "")
        self.assertIn("buildah debootstrap", self.install("--containers", missing="buildah|debootstrap"))

    def test_only_the_full_tests_need_node(self):
        (self.root / "bin/node").unlink()
        for tier in ([], ["--core-tests"], ["--packages"], ["--containers"]):
            self.install(*tier)
        for tier in ("--full-tests", "--quick-tests", "--tests"):
            self.assertEqual(self.install(tier, status=1), "")
            self.assertIn("needs Node.js 26 or later, but none was found", self.output)

    def test_an_old_tool_is_refused_before_anything_is_installed(self):
        for name, version in (("node", "18.19.0"), ("cmake", "4.3.9"), ("c++", "9")):
            (self.root / "bin" / name).write_text(f"#!/bin/bash\necho {version}\n")
            self.assertEqual(self.install("--tests", status=1), "")
            self.assertIn(f"but {name} is version {version}.", self.output)

    def test_chromium_is_installed_only_on_debian(self):
        self.assertIn("install chromium chromium-driver", self.install("--quick-tests", missing="chromium"))
        self.assertEqual(self.install("--quick-tests", system="noble", missing="chromium"), "")

    def test_new_servers_are_neither_started_nor_enabled(self):
        calls = self.install("--quick-tests", missing="nginx")
        self.assertIn("install nginx\npolicy 101\nupdate-rc.d nginx disable", calls)
        self.assertNotIn("haproxy", calls)
        self.assertFalse(self.policy.exists())

    def test_policy_is_removed_after_a_failure(self):
        self.install(unavailable="ninja", status=1)
        self.assertFalse(self.policy.exists())

    def test_a_failure_on_ubuntu_names_universe(self):
        self.install(system="noble", unavailable="ninja", status=1)
        self.assertIn("add-apt-repository universe", self.output)

    def test_existing_policy_is_kept(self):
        self.policy.write_text("exit 0")
        self.install()
        self.assertEqual(self.policy.read_text(), "exit 0")


if __name__ == "__main__":
    unittest.main()
