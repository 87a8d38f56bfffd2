#!/usr/bin/env python3
"""The life of an installed node on a booted machine: installation, upgrades, a killed dpkg, a downgrade,
removal and purge, from the .deb; and a node from the .rpm. No step may stop the node by itself or lose what it holds."""
import os
import re
import sys
import unittest
from pathlib import Path

import built
import installed

sys.path.insert(0, os.path.join(built.TREE, "tests", "machines"))
import machine  # noqa: E402

CONFIG = "node: {id: node-1, data_dir: /var/lib/grey}\n"
# Without --force-confold: no version may have a question about the configuration.
APT = "DEBIAN_FRONTEND=noninteractive apt-get -q -y --allow-downgrades install"


class Life(unittest.TestCase):
    """One story: the tests run in the order of their names."""

    @classmethod
    def setUpClass(cls):
        cls.machines = machine.Machines(["node-1"], folders=[built.THIS, built.NEXT])
        cls.enterClassContext(cls.machines)
        cls.node = cls.machines["node-1"]
        cls.node.check("apt-get -q update")

    def install(self, version):
        return self.node.check(f"{APT} grey-distributed={version} 2>&1")

    def property(self, name):
        return self.node.check(f"systemctl show -P {name} greyd").strip()

    def restart(self):
        installed.restart(self.node)

    def check_node(self, pid):
        """The same process as before still holds what was written to it."""
        self.assertEqual(self.property("MainPID"), pid)
        self.assertEqual(self.node.check("greyctl kv get key"), "value")

    def check_version(self, version):
        self.assertIn(f"greyd {version} ", self.node.check("greyd --version"))

    def check_restart_pending(self, expected):
        metrics = self.node.check("curl -fs http://127.0.0.1:10080/metrics").split("\n")
        self.assertIn(f"grey_restart_pending {expected}", metrics)

    def test_0_the_client_installs_without_the_server(self):
        self.node.check(f"{APT} grey-distributed-client={built.VERSION} && greyctl --version")
        self.node.check("! command -v greyd && ! id grey && ! ls /etc/grey")

    def test_1_a_first_installation_waits_for_its_operator(self):
        self.assertIn("systemctl start greyd", self.install(built.VERSION))
        self.assertEqual(self.property("ActiveState"), "inactive")
        self.assertEqual(self.property("UnitFileState"), "enabled")
        self.assertEqual(self.node.check("stat -c '%U:%G %a' /var/lib/grey /etc/grey/certs").split("\n"),
                         ["grey:grey 750", "root:grey 750", ""])
        self.node.check(f"{APT} --reinstall grey-distributed-client={built.VERSION} && greyd --version")
        self.node.check("dpkg --purge grey-distributed-client && greyctl --version")

    def test_2_a_wrong_configuration_is_not_tried_again(self):
        self.node.check("echo 'node: {identity: 7}' >/etc/grey/grey.yaml; systemctl start greyd; sleep 7")
        self.assertEqual((self.property("ActiveState"), self.property("NRestarts"),
                          self.property("ExecMainStatus")), ("failed", "0", "78"))
        self.assertIn("WARNING", self.install(built.NEXT_VERSION))

    def test_2_systemctl_reports_what_the_node_did(self):
        listens = "curl -fs http://127.0.0.1:8080/healthz"
        # The first of three peers, whose others never start.
        alone = ("echo '{node: {id: node-1, data_dir: /var/lib/grey/alone}, cluster: {bootstrap_expect: 3, "
                 'bootstrap_peers: ["10.0.0.1:9080", "10.0.0.2:9080", "10.0.0.3:9080"]}}\' >/etc/grey/grey.yaml')
        self.node.check(f"{alone} && systemctl start greyd && {listens}")
        self.node.check(f"systemctl restart greyd && systemctl reload greyd && {listens}")
        pid = self.property("MainPID")
        self.node.check(f"echo 'node: {{identity: 7}}' >/etc/grey/grey.yaml && ! systemctl reload greyd && {listens}")
        self.assertEqual(self.property("MainPID"), pid)
        for verb in ("restart", "start"):
            self.assertEqual(self.node.run(f"systemctl reset-failed; systemctl {verb} greyd")[0], 1)
            self.assertEqual(self.property("ExecMainStatus"), "78")
        self.node.check("rm -r /var/lib/grey/alone")

    def test_3_an_upgrade_restarts_nothing(self):
        self.install(built.VERSION)
        self.node.check(f"echo '{CONFIG}' >/etc/grey/grey.yaml")
        self.restart()
        self.node.check("greyctl kv put key value")
        pid = self.property("MainPID")
        self.check_restart_pending(0)
        self.node.check("systemctl start grey-backup-agent")
        output = self.install(built.NEXT_VERSION)
        self.assertIn("Restart one node at a time", output)
        self.assertIn("systemctl restart grey-backup-agent", output)
        self.node.check("systemctl stop grey-backup-agent")
        self.check_node(pid)
        self.check_restart_pending(1)
        self.check_version(built.NEXT_VERSION)
        self.restart()
        self.check_restart_pending(0)
        self.check_node(self.property("MainPID"))

    def test_4_a_downgrade_restarts_nothing(self):
        pid = self.property("MainPID")
        self.assertNotIn("backup agent", self.install(built.VERSION))
        self.check_node(pid)
        self.restart()
        self.check_node(self.property("MainPID"))
        self.check_version(built.VERSION)

    def interrupt_upgrade(self, package, state):
        """Kills dpkg when it reports the state. Returns whether the upgrade is left unfinished."""
        self.install(built.VERSION)
        status, _ = self.node.run(
            "mkfifo /run/states; exec 3<>/run/states; rm /run/states; "
            f"dpkg --status-fd 3 -i {package} & "
            f"sed '/^status: grey-distributed: {state}/q' <&3; kill -9 $!; wait $!")
        return status == 137 and "installed" not in self.node.check(
            "dpkg-query -W -f '${db:Status-Status}' grey-distributed").split()

    def test_5_a_killed_upgrade_can_be_finished(self):
        package = f"/srv/packages-*/grey-distributed_{built.NEXT_VERSION}_*.deb"
        pid = self.property("MainPID")
        for state in ("half-installed", "unpacked", "half-configured"):
            with self.subTest(state):
                # On a busy machine dpkg can finish before the signal arrives.
                self.assertTrue(any(self.interrupt_upgrade(package, state) for _ in range(5)))
                self.check_node(pid)
                self.node.check("dpkg --configure -a; dpkg -i " + package)
                self.check_node(pid)
                self.check_version(built.NEXT_VERSION)
        self.restart()
        self.check_node(self.property("MainPID"))

    def test_6_the_unit_forbids_nothing_that_a_node_does(self):
        """With this drop-in a forbidden system call ends the process instead of failing."""
        folder = "/run/systemd/system/greyd.service.d"
        self.node.check(f"mkdir -p {folder}; printf '[Service]\\nSystemCallErrorNumber=kill\\n' "
                        f">{folder}/strict.conf; systemctl daemon-reload")
        self.restart()
        self.node.check("head -c 4000000 /dev/urandom | greyctl kv put large - && greyctl kv scan --keys-only && "
                        "greyctl kv del large && systemctl stop greyd")
        self.assertEqual((self.property("Result"), self.property("NRestarts")), ("success", "0"))
        self.node.check(f"rm -r {folder}; systemctl daemon-reload")
        self.restart()

    def test_7_what_a_removal_keeps(self):
        self.node.check("apt-get -q -y remove grey-distributed")
        self.assertEqual(self.node.run("pgrep greyd")[0], 1)
        self.assertEqual(self.node.check("cat /etc/grey/grey.yaml"), CONFIG + "\n")
        self.install(built.VERSION)
        self.restart()
        self.check_node(self.property("MainPID"))

    def test_8_a_purge_says_where_the_data_is(self):
        self.assertIn("rm -r /var/lib/grey", self.node.check("apt-get -q -y purge grey-distributed 2>&1"))
        self.assertEqual(self.node.run("ls /etc/grey")[0], 2)
        self.install(built.VERSION)
        self.node.check(f"echo '{CONFIG}' >/etc/grey/grey.yaml")
        self.restart()
        self.check_node(self.property("MainPID"))

    def test_9_a_purge_names_secrets_and_backups(self):
        installed.check_removal_names_leftovers(self.node, "apt-get -q -y purge grey-distributed")

    def test_9_the_installer_gives_the_step_for_the_guides_unit(self):
        installed.write_own_unit(self.node)
        step, = re.findall(r"WARNING: .* Run: ([^\r\n]*)", self.install(built.VERSION))
        for page in ("installation.md", "deployment.md"):
            self.assertIn(step, Path(built.TREE, "docs", page).read_text("utf-8"))
        self.node.check(f"{step} && {installed.CONFIGURE}")
        self.restart()
        self.check_node(self.property("MainPID"))
        self.assertNotIn("WARNING", self.install(built.NEXT_VERSION))

    def test_9_the_unit_supports_both_key_providers(self):
        installed.check_key_providers(self.node)


class Rpm(unittest.TestCase):
    """The .rpm brings what Debian's packages would, and does the same at each step."""

    def test_a_node_lives(self):
        with machine.Machines(["node-1"], packages=["rpm"], folders=[built.THIS]) as machines:
            node = machines["node-1"]
            node.check("apt-get -q update && apt-get -q -y --no-install-recommends install rpm")
            rpm = "rpm --force-debian --nodeps"
            package = "/srv/packages-*/grey-distributed-[0-9]*.rpm"
            self.assertIn("systemctl start greyd", node.check(f"{rpm} -i {package}"))
            self.assertEqual(node.run("systemctl is-enabled greyd; systemctl is-active greyd"),
                             (3, "enabled\ninactive\n"))
            node.check(f"echo '{CONFIG}' >/etc/grey/grey.yaml; systemctl start greyd; {installed.UNTIL_READY}")
            node.check("greyctl kv put key value")
            pid = node.check("pgrep greyd")
            self.assertIn("Restart one node at a time", node.check(f"{rpm} -U --replacepkgs {package}"))
            self.assertEqual((node.check("pgrep greyd"), node.check("greyctl kv get key")), (pid, "value"))
            self.assertEqual(node.run("systemctl is-enabled grey-backup-agent")[1], "disabled\n")
            node.check("systemctl enable --now grey-backup.timer grey-backup-agent")
            node.check("timeout 60 sh -c 'until greyctl backup verify --from /var/backups/grey/repository; "
                       "do sleep 1; done'")
            installed.check_removal_names_leftovers(node, f"{rpm} -e grey-distributed")
            self.assertEqual(node.check("find /etc/systemd/system -name 'grey*'"), "")
            self.assertEqual(node.run("pgrep greyctl")[0], 1)
            self.assertEqual(node.run("pgrep greyd")[0], 1)
            node.check("ls /var/lib/grey/FORMAT")
            node.check(f"{rpm} -i /srv/packages-*/grey-distributed-client-*.rpm && greyctl --version")


if __name__ == "__main__":
    machine.skip_unless_available()
    unittest.main()
