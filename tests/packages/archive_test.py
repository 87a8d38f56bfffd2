#!/usr/bin/env python3
"""The archive and its install.sh on a booted machine. The archive is packed from the ordinary build, so the machine
gets the libraries that the .deb depends on."""
import os
import sys
import unittest

import built
import installed

sys.path.insert(0, os.path.join(built.TREE, "tests", "machines"))
import images  # noqa: E402
import machine  # noqa: E402

APT = "DEBIAN_FRONTEND=noninteractive apt-get -q -y --no-install-recommends"
TOP = "'/home/user/un packed'"
INSTALL = f"{TOP}/install.sh"
AS_USER = "runuser -u user --"


class Archive(unittest.TestCase):
    """The tests run in the order of their names, and build on each other."""

    @classmethod
    def setUpClass(cls):
        cls.node = cls.enterClassContext(machine.Machines(["node-1"], folders=[built.THIS]))["node-1"]
        cls.node.check(f"{APT} update && {APT} install {' '.join(images.needed_by(built.THIS))}")
        cls.node.check(f"useradd -m user && {AS_USER} mkdir {TOP} && "
                       f"{AS_USER} tar -xf /srv/packages-*/grey-distributed-*.tar.gz -C {TOP} --strip-components=1")

    def refused(self, command, reason, status=1):
        actual, output = self.node.run(command)
        self.assertEqual(actual, status, output)
        self.assertIn(reason, output)

    def check_value(self, greyctl="greyctl"):
        self.assertEqual(self.node.check(f"{greyctl} kv get key"), "value")

    def check_nothing_installed(self, directories="/usr/local /etc/systemd"):
        self.assertEqual(self.node.check(f"find {directories} -mindepth 1 -iname '*grey*'"), "")

    def test_0_it_finds_its_plugins_where_it_is_unpacked(self):
        self.node.check("echo 'node: {id: a, data_dir: /home/user/data}' >/tmp/grey.yaml && "
                        f"{AS_USER} {TOP}/bin/greyd --config /tmp/grey.yaml --check")

    def test_1_refusals_change_nothing(self):
        self.assertIn("--client-only", self.node.check(f"{INSTALL} --help"))
        self.refused(f"{INSTALL} --force", "unknown argument", 2)
        self.refused(f"{INSTALL} --prefix --uninstall", "needs a directory", 2)
        self.refused(f"{INSTALL} --prefix /usr/", "package manager")
        self.refused(f"{INSTALL} --prefix /home/grey", "sandbox")
        self.refused(f"{INSTALL} --prefix '/opt/a b'", "only letters")
        self.refused(f"{INSTALL} --uninstall", "installed nothing")
        self.refused(f"{AS_USER} {INSTALL}", "needs root")
        self.refused(f"{AS_USER} {INSTALL} --client-only", "cannot write")
        self.node.check(f"{APT} install grey-distributed-client")
        self.refused(INSTALL, "the package grey-distributed-client is installed")
        self.node.check(f"{APT} remove grey-distributed-client")
        self.check_nothing_installed()

    def test_2_a_user_installs_only_the_client(self):
        prefix = "'/home/user/my tools'"
        self.node.check(f"{AS_USER} {INSTALL} --client-only --prefix {prefix} && {prefix}/bin/greyctl --version")
        self.assertEqual(self.node.check(f"ls {prefix}/bin"), "greyctl\n")
        self.node.check(f"{AS_USER} {prefix}/lib/grey/install.sh --uninstall")
        self.check_nothing_installed(prefix)

    def test_3_the_server_belongs_to_root_and_waits_for_its_operator(self):
        output = self.node.check(f"touch {TOP}/share/grey/obsolete; chmod -R g+w {TOP}; umask 077; {INSTALL}")
        self.assertIn("systemctl start greyd", output)
        self.assertNotIn("WARNING", output)
        self.assertEqual(self.node.run("systemctl is-enabled greyd; systemctl is-active greyd")[1],
                         "enabled\ninactive\n")
        self.assertEqual(self.node.check(
            r"find /usr/local -ipath '*grey*' ! -type l \( ! -user root -o -perm /022 -o ! -perm -004 \)"), "")
        self.node.check(installed.CONFIGURE)
        installed.restart(self.node)
        self.node.check("greyctl kv put key value")
        self.refused(f"{INSTALL} --client-only", "holds the server")
        self.refused(f"{INSTALL} --prefix /opt/grey", "another prefix")

    def test_3_the_users_home_is_outside_the_data_directory(self):
        self.assertEqual(self.node.check("stat -c '%n %U %a' ~grey"), "/var/lib/grey-home grey 700\n")

    def test_4_a_full_disk_leaves_the_old_version(self):
        self.node.check("mount -t tmpfs -o size=4k tmpfs /usr/local/share/man")
        self.addCleanup(self.node.check, "umount /usr/local/share/man")
        self.refused(INSTALL, "No space left")
        self.node.check(f"test /proc/{installed.main_pid(self.node)}/exe -ef /usr/local/bin/greyd")
        self.assertEqual(self.node.check("find /usr/local -name '*.grey-new'"), "")

    def test_5_an_upgrade_keeps_the_node_running(self):
        own_plugin = "/usr/local/lib/grey/plugins/own.so"
        self.node.check(f"systemctl enable --now grey-backup-agent && rm {TOP}/share/grey/obsolete && "
                        f"touch {own_plugin} && cp /etc/grey/grey.yaml edited")
        pid = installed.main_pid(self.node)
        output = self.node.check(INSTALL)
        self.assertIn("systemctl restart greyd", output)
        self.assertIn("systemctl restart grey-backup-agent", output)
        self.check_value()
        self.assertEqual(installed.main_pid(self.node), pid)
        self.assertIn("grey_restart_pending 1\n", self.node.check("curl -fs http://127.0.0.1:10080/metrics"))
        self.node.check(f"cmp /etc/grey/grey.yaml edited && rm {own_plugin} && ! ls /usr/local/share/grey/obsolete")

    def test_6_the_guides_unit_works(self):
        installed.write_own_unit(self.node)
        self.addCleanup(self.node.check, f"rm {installed.OWN_UNIT_PATH} && systemctl daemon-reload")
        installed.restart(self.node)
        self.check_value()

    def test_7_uninstalling_names_what_it_leaves(self):
        installed.check_removal_names_leftovers(self.node, "/usr/local/lib/grey/install.sh --uninstall")
        self.assertEqual(self.node.run("pgrep 'greyd|greyctl'")[0], 1)
        self.check_nothing_installed()

    def test_8_another_prefix_serves_the_same_data(self):
        self.node.check(f"{INSTALL} --prefix /opt/grey")
        installed.restart(self.node)
        self.check_value("/opt/grey/bin/greyctl")
        self.node.check("systemctl reload greyd && systemctl start grey-backup")

    def test_9_a_package_says_how_to_take_over(self):
        self.assertIn("(install.sh --uninstall), then: systemctl enable --now greyd",
                      self.node.check(f"{APT} -o Dpkg::Options::=--force-confold install grey-distributed"))
        self.node.check(f"{INSTALL} --prefix /opt/grey --uninstall && systemctl enable --now greyd && "
                        + installed.UNTIL_READY)
        self.check_nothing_installed("/opt/grey /usr/local")
        self.check_value()


if __name__ == "__main__":
    machine.skip_unless_available()
    unittest.main()
