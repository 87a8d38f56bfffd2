#!/usr/bin/env python3
"""Checks the artifacts of packaging/build-release.sh, for every architecture in a directory.

    tests/release/packages_test.py --dist DIR [unittest arguments]

The upgrade tests boot machines, and compile release 0.3.0 once, into build/released-deb.
"""
import argparse
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(TREE / "tests/machines"), str(TREE / "tests/packages")]
import images  # noqa: E402
import installed  # noqa: E402
import machine  # noqa: E402
from built import VERSION  # noqa: E402

PREVIOUS = "b81b5d11"
SERVER, CLIENT, DEV = PACKAGES = ("grey-distributed", "grey-distributed-client", "grey-distributed-dev")
RPM_ARCH = {"amd64": "x86_64", "arm64": "aarch64"}
ELF_MACHINE = {"amd64": "X86-64", "arm64": "AArch64"}
GLIBC = r"(ld-linux-(x86-64|aarch64)|lib(c|m|dl|rt|pthread|resolv))\.so\.\d"
# What a minimal EL 8 provides, with rpm 4.14.
EL8 = "|".join([GLIBC + r"\((GLIBC_2\.(1?\d|2[0-8])(\.\d+)?)?\)\(64bit\)", r"libgcc_s\.so\.1\(\)\(64bit\)",
                r"rpmlib\((CompressedFileNames|FileDigests|PayloadFilesHavePrefix)\) .*", r"rtld\(GNU_HASH\)",
                "/bin/sh", "/bin/bash", "/sbin/ldconfig", "gzip", "systemd", "tar", "util-linux"])
APT = "DEBIAN_FRONTEND=noninteractive apt-get -q -y --no-install-recommends"


def output(*command, **options):
    return subprocess.check_output(command, text=True, **options)


def architectures():
    found = [arch for arch in RPM_ARCH if (dist / f"{SERVER}-{VERSION}-linux-{arch}.tar.gz").exists()]
    assert found, f"{dist} has no archive of version {VERSION}"
    return found


def deb(name, arch):
    return dist / f"{name}_{VERSION}_{arch}.deb"


def rpm(name, arch):
    return dist / f"{name}-{VERSION}-1.{RPM_ARCH[arch]}.rpm"


def unpack(package, root):
    if package.suffix == ".deb":
        output("dpkg-deb", "-x", package, root)
    else:
        output("bash", "-c", 'set -o pipefail; rpm2archive -n - <"$0" | tar -x -C "$1"', package, root)


class Files(unittest.TestCase):
    def test_the_checksums_cover_every_artifact(self):
        self.assertCountEqual(output("sha256sum", "--check", "SHA256SUMS", cwd=dist).splitlines(),
                              [f"{path.name}: OK" for path in dist.glob(f"{SERVER}*") if path.is_file()])

    def test_debian_10_has_what_the_debs_need(self):
        common = ["libc6 (>= 2.28)", "libgcc-s1 | libgcc1"]
        for arch in architectures():
            for name, more in {SERVER: ["systemd"], CLIENT: [], DEV: [f"{SERVER} (= {VERSION})"]}.items():
                depends = output("dpkg-deb", "-f", deb(name, arch), "Depends", "Pre-Depends")
                self.assertCountEqual(depends.removeprefix("Depends:").strip().split(", "), common + more)
                self.assertRegex(output("ar", "t", deb(name, arch)), r"control\.tar\.[gx]z\ndata\.tar\.[gx]z\n")

    def test_el_8_has_what_the_rpms_need(self):
        for package in (rpm(name, arch) for arch in architectures() for name in PACKAGES):
            with self.subTest(package.name):
                requires = output("rpm", "-qp", "--requires", package).splitlines()
                self.assertIn("libc.so.6()(64bit)", requires)
                self.assertEqual([each for each in requires if SERVER not in each and not re.fullmatch(EL8, each)], [])
                self.assertNotIn(".so", output("rpm", "-qp", "--provides", package))

    def check_binary(self, path, arch):
        text = output("readelf", "-W", "--file-header", "--sections", "--dynamic", "--version-info", path)
        self.assertRegex(text, f"Machine:.*{ELF_MACHINE[arch]}", path)
        self.assertNotIn(".debug_info", text, path)
        self.assertLessEqual(max(map(int, re.findall(r"GLIBC_2\.(\d+)", text))), 28, path)
        directories = [entry for entries in re.findall(r"path: \[(.*)\]", text) for entry in entries.split(":")]
        self.assertTrue(all(entry.startswith("$ORIGIN") for entry in directories), (path, directories))
        for library in re.findall(r"Shared library: \[(.*)\]", text):
            bundled = any(Path(entry.replace("$ORIGIN", str(path.parent)), library).exists() for entry in directories)
            self.assertTrue(bundled or re.fullmatch(GLIBC, library), (path, library))

    def check_prefix(self, prefix, arch, server):
        for name in ("bin/greyctl", f"share/doc/{SERVER}/third-party/versions.txt"):
            self.assertTrue((prefix / name).exists(), name)
        for name in ("bin/greyd", "lib/grey/plugins/storage_rocksdb.so", f"share/doc/{SERVER}/docs/runbook.md",
                     "include/grey/version.h"):
            self.assertEqual((prefix / name).exists(), server, name)
        for path in prefix.rglob("*"):
            if path.is_file() and path.read_bytes().startswith(b"\x7fELF"):
                self.check_binary(path, arch)
        if arch == native:
            self.assertIn(VERSION, output(prefix / "bin/greyctl", "--version"))
            if server:
                config = prefix / "grey.yaml"
                config.write_text(f"node: {{id: a, data_dir: {prefix}/data}}\n")
                output(prefix / "bin/greyd", "--config", config, "--check")

    def test_the_packages_are_self_contained(self):
        for arch in architectures():
            for file, names in ((deb, [SERVER, DEV]), (deb, [CLIENT]), (rpm, [SERVER, DEV]), (rpm, [CLIENT])):
                with self.subTest(file(names[0], arch).name), tempfile.TemporaryDirectory() as root:
                    for name in names:
                        unpack(file(name, arch), root)
                    self.check_prefix(Path(root, "usr"), arch, SERVER in names)

    def test_the_archive_and_its_client_are_self_contained(self):
        for arch in architectures():
            with self.subTest(arch), tempfile.TemporaryDirectory() as root:
                top = Path(root, f"{SERVER}-{VERSION}-linux-{arch}")
                output("tar", "-xf", dist / f"{top.name}.tar.gz", "-C", root)
                self.check_prefix(top, arch, server=True)
                if arch == native:
                    output(top / "install.sh", "--client-only", "--prefix", Path(root, "client"))
                    self.check_prefix(Path(root, "client"), arch, server=False)


class Debian12(unittest.TestCase):
    suite, number = "bookworm", "12"

    def setUp(self):
        if reason := machine.why_not():
            self.skipTest(f"machines cannot be booted here: {reason}")

    def boot(self, *folders):
        node = self.enterContext(machine.Machines(["node-1"], folders=folders, suite=self.suite))["node-1"]
        node.check(f"grep '^{self.number}[.]' /etc/debian_version")
        node.put(deb(SERVER, native), "/tmp/server.deb")
        return node

    def test_installation_needs_no_other_package(self):
        node = self.boot()
        node.put(deb(CLIENT, native), "/tmp/client.deb")
        node.check("dpkg -i /tmp/client.deb && greyctl --version && ! id grey")
        self.assertNotIn("WARNING", node.check("dpkg -i /tmp/server.deb"))
        node.check(installed.CONFIGURE)
        installed.restart(node)
        node.check("greyctl kv put key value && systemctl reload greyd && systemctl start grey-backup")
        installed.check_key_providers(node)
        installed.check_removal_names_leftovers(node, f"dpkg --purge {SERVER}")

    def boot_with_previous_release(self):
        previous = TREE / "build/released-deb" / PREVIOUS
        subprocess.run([TREE / "tests/packages/released-deb.sh", PREVIOUS, previous], check=True)
        images.index(previous)
        # A machine that was upgraded to Debian 13 keeps these Debian 12 libraries.
        libraries = Path(images.repository(images.needed_by(previous)))
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        folder.chmod(0o755)
        for package in [*previous.glob("*.deb"), *libraries.glob("*.deb")]:
            shutil.copy(package, folder)
        node = self.boot(folder)
        node.check(f"{APT} update && {APT} install {SERVER}=0.3.0")
        return node

    def test_an_upgrade_from_the_previous_release_keeps_the_data(self):
        node = self.boot_with_previous_release()
        node.check(installed.CONFIGURE)
        for batch in ("flushed", "recent"):
            installed.restart(node)
            node.check(f"set -e; for n in $(seq 40); do greyctl kv put {batch}/$n value-$n; done")
        node.check("systemctl start grey-backup-agent")
        pid = installed.main_pid(node)

        messages = node.check(f"{APT} install /tmp/server.deb && {APT} autoremove")
        self.assertNotIn("WARNING", messages)
        self.assertIn("systemctl restart greyd", messages)
        self.assertIn("systemctl restart grey-backup-agent", messages)
        self.assertIn("Removing librocksdb", messages)
        node.check("systemctl reload greyd")  # the new unit, with the old process
        self.assertEqual((node.check("greyctl kv get recent/1"), installed.main_pid(node)), ("value-1", pid))

        installed.restart(node)
        self.assertIn(f"greyd {VERSION} ", node.check(f"/proc/{installed.main_pid(node)}/exe --version"))
        values = node.check("for key in {flushed,recent}/{1..40}; do greyctl kv get $key; echo; done")
        self.assertEqual(values.split(), [f"value-{n}" for n in range(1, 41)] * 2)
        node.check("greyctl kv put new value && systemctl restart grey-backup-agent")
        node.check("until greyctl backup verify --from /var/backups/grey/repository; do sleep 1; done")


class Debian13(Debian12):
    suite, number = "trixie", "13"


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--dist", type=Path, required=True, metavar="DIR", help="the output of build-release.sh")
    arguments, rest = parser.parse_known_args()
    dist = arguments.dist.resolve()
    native = output("dpkg", "--print-architecture").strip()
    unittest.main(argv=[sys.argv[0], *rest], verbosity=2)
