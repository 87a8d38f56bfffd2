#!/usr/bin/env python3
"""The target `package` of a project from `greyctl plugin new`, with Grey's packages unpacked in a scratch root.

    plugin_package_test.py TEMPLATE_API_SO

That file replaces the output of the compiler and the linker. plugin_author_test.py compiles every template."""
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import built

PACKAGE = "grey-plugin-my-plugin"
INSTALLED = "/usr/lib/grey/plugins/my_plugin.so"
MAINTAINER = "100% Plugins; Sons & Co <plugins@example.org>"
LAUNCHER = '#!/bin/sh\nwhile [ "$1" != -o ]; do shift; done\ncp "$(dirname "$0")/prebuilt.so" "$2"\n'


def run(*command, **options):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False, **options)
    return done.returncode, done.stdout


def check(*command, **options):
    status, output = run(*command, **options)
    assert status == 0, f"{command}: exit status {status}:\n{output}"
    return output


class PluginPackage(unittest.TestCase):
    prebuilt = None

    @classmethod
    def setUpClass(cls):
        os.umask(0o022)
        cls.work = Path(cls.enterClassContext(tempfile.TemporaryDirectory(dir="/var/tmp")))
        cls.work.chmod(0o755)  # greyd --check may run as the user grey
        cls.root = cls.work / "root"
        for name in "grey-distributed", "grey-distributed-dev":
            package, = Path(built.THIS).glob(f"{name}_*.deb")
            check("dpkg-deb", "-x", package, cls.root)
        launcher = cls.work / "launcher"
        launcher.write_text(LAUNCHER)
        launcher.chmod(0o755)
        shutil.copy(cls.prebuilt, cls.work / "prebuilt.so")
        check(cls.root / "usr/bin/greyctl", "plugin", "new", "api", "my_plugin", cwd=cls.work)
        cls.project = (cls.work / "my_plugin").rename(cls.work / "my project")
        cls.build = cls.project / "build"
        cls.template = (cls.project / "CMakeLists.txt").read_text()
        check("cmake", "-GNinja", "-S", cls.project, "-B", cls.build, f"-DCMAKE_PREFIX_PATH={cls.root}/usr",
              f"-DCMAKE_CXX_COMPILER_LAUNCHER={launcher}", f"-DCMAKE_CXX_LINKER_LAUNCHER={launcher}", umask=0)

    def pack(self, arguments="", without=(), failing=()):
        """Returns the exit status, the output and the packages by suffix. Programs can be hidden or made to fail."""
        (self.project / "CMakeLists.txt").write_text(
            self.template.replace("grey_package_plugin(my_plugin", f"grey_package_plugin(my_plugin {arguments}"))
        for package in self.packages().values():
            package.unlink()
        with tempfile.TemporaryDirectory(dir=self.work) as path:
            for program in Path("/usr/bin").iterdir():
                if program.name not in without:
                    Path(path, program.name).symlink_to("/bin/false" if program.name in failing else program)
            status, output = run(shutil.which("cmake"), "--build", self.build, "--target", "package",
                                 env={**os.environ, "PATH": path}, umask=0)
        return status, " ".join(output.split()), self.packages()

    def packages(self):
        return {path.suffix: path for path in self.build.iterdir() if path.suffix in (".deb", ".rpm")}

    def check_greyd(self):
        (self.work / "grey.yaml").write_text(f"node: {{id: node-1, data_dir: {self.root}/var/lib/grey}}\n"
                                             "plugins: {api: [http, my_plugin]}\n")
        return run(self.root / "usr/bin/greyd", "--config", self.work / "grey.yaml", "--check")

    def check_installation(self, install, remove):
        self.assertNotEqual(self.check_greyd()[0], 0)
        check(*install)
        try:
            status, output = self.check_greyd()
            self.assertEqual(status, 0, output)
            self.assertIn(".debug_line", check("readelf", "-S", f"{self.root}{INSTALLED}"))
        finally:
            check(*remove)
        self.assertNotEqual(self.check_greyd()[0], 0)

    def test_the_deb(self):
        status, output, packages = self.pack(without=["rpmbuild"])
        self.assertEqual((status, list(packages)), (0, [".deb"]), output)
        self.assertIn("Skipping the .rpm: rpmbuild is missing", output)
        self.assertIn("name their maintainer", output)
        deb = packages[".deb"]
        self.assertRegex(deb.name, rf"^{PACKAGE}_1\.0\.0_\w+\.deb$")
        self.assertRegex(check("dpkg-deb", "-f", deb, "Depends"),
                         rf"^grey-distributed \(>= {built.VERSION}\), .*libstdc\+\+6")
        self.assertIn("Line-based text protocol", check("dpkg-deb", "-f", deb, "Description"))
        self.assertEqual({tuple(line.split()[:2]) for line in check("dpkg-deb", "-c", deb).splitlines()},
                         {("drwxr-xr-x", "root/root"), ("-rw-r--r--", "root/root")})
        (self.root / "var/lib/dpkg").mkdir(parents=True)
        dpkg = ["dpkg", f"--root={self.root}", "--log=/dev/null", "--force-depends,not-root"]
        self.check_installation([*dpkg, "-i", deb], [*dpkg, "--purge", PACKAGE])

    def test_the_rpm(self):
        status, output, packages = self.pack(without=["dpkg-shlibdeps"])
        self.assertEqual((status, list(packages)), (0, [".rpm"]), output)
        self.assertIn("Skipping the .deb: dpkg-shlibdeps", output)
        package = packages[".rpm"]
        rpm = ["rpm", f"--root={self.root}", "--dbpath=/var/lib/rpm"]
        self.assertEqual(check(*rpm, "-qp", "--qf", "[%{FILEMODES:perms} %{FILEUSERNAME} %{FILENAMES}\n]", package),
                         f"-rwxr-xr-x root {INSTALLED}\n")
        requires = check(*rpm, "-qp", "--requires", package)
        self.assertIn(f"grey-distributed >= {built.VERSION}\n", requires)
        self.assertIn("libstdc++.so.6", requires)
        self.check_installation([*rpm, "-i", "--force-debian", "--nodeps", package], [*rpm, "-e", PACKAGE])

    def test_a_plugin_that_needs_a_newer_libstdcxx(self):
        plugin, prebuilt = self.build / "lib/grey/plugins/my_plugin.so", self.work / "prebuilt.so"
        plugin.unlink(missing_ok=True)
        self.addCleanup(plugin.unlink)
        self.addCleanup(shutil.copy, self.prebuilt, prebuilt)
        prebuilt.write_bytes(prebuilt.read_bytes().replace(b"GLIBCXX_3.4.", b"GLIBCXX_9.4."))
        private = self.root / "usr/lib/grey/lib/libstdc++.so.6"
        if private.exists():  # Grey's compiler is not the distribution's
            status, output, packages = self.pack()
            self.addCleanup(private.rename(private.with_name("hidden")).rename, private)
            self.assertEqual((status, len(packages)), (0, 2), output)
            self.assertIn("loads only in a build of Grey that includes one", output)
            self.assertNotIn("GLIBCXX", check("rpm", f"--root={self.root}", "-qp", "--requires", packages[".rpm"]))
        status, output, packages = self.pack()
        self.assertEqual((bool(status), packages), (True, {}), output)
        self.assertIn("needs a newer libstdc++ than this distribution has, so greyd could not load it", output)

    def test_arguments(self):
        status, output, packages = self.pack(f'MAINTAINER "{MAINTAINER}" PACKAGE_NAME acme-lines '
                                             'DEB_DEPENDS "jq (>= 1.6)" RPM_REQUIRES "jq >= 1.6"')
        self.assertEqual(status, 0, output)
        self.assertRegex(check("dpkg-deb", "-W", "--showformat=${Package}|${Maintainer}|${Depends}", packages[".deb"]),
                         rf"^acme-lines\|{MAINTAINER}\|grey-distributed .*, jq \(>= 1\.6\)$")
        self.assertRegex(check("rpm", f"--root={self.root}", "-qp", "--qf", "%{NAME}|%{PACKAGER}|[%{REQUIRENEVRS},]",
                               packages[".rpm"]), rf"^acme-lines\|{MAINTAINER}\|.*jq >= 1\.6,")

    def test_a_failed_format_fails_the_target_but_not_the_other_format(self):
        status, output, packages = self.pack(failing=["dpkg-shlibdeps"])
        self.assertEqual((status, list(packages)), (1, [".rpm"]), output)
        self.assertIn("Cannot build the .deb", output)

    def test_refusals(self):
        for options, message in (({"without": ["dpkg-shlibdeps", "rpmbuild"]}, "Cannot build any package"),
                                 ({"arguments": "VERSION 2.0"}, "in the plugin's descriptor"),
                                 ({"arguments": "MAINTAINER me"}, "expected 'Name <mail@example.org>'"),
                                 ({"arguments": "PACKAGE_NAME a_b"}, "not a valid package name")):
            with self.subTest(message):
                status, output, packages = self.pack(**options)
                self.assertEqual((status, packages), (1, {}), output)
                self.assertIn(message, output)


if __name__ == "__main__":
    PluginPackage.prebuilt = sys.argv.pop(1)
    unittest.main()
