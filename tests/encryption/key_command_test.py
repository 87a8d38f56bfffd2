#!/usr/bin/env python3
"""A key command has one environment for starts, checks and offline commands. tests/guide/vault_test.py uses Vault."""
import os
import shutil
import subprocess
import unittest
from pathlib import Path

from encrypted_cluster import EncryptionTest
from harness import PATIENCE_S, Settings, main, run_greyd

UID = 54321
# Like Vault's client, it needs an address and a token, and creates ~/.cache.
CLIENT = """#!/bin/sh -e
mkdir -p ~/.cache
[ "${TOKEN:-$(cat ~/.vault-token)}" = valid ]
cat "$ADDRESS"
"""


@unittest.skipUnless(os.geteuid() == 0 and subprocess.run(["unshare", "-m", "true"], check=False).returncode == 0,
                     "needs root and mount namespaces")
class ServiceUser(EncryptionTest):
    """The account is that of 0.4.0, whose home is the data directory."""

    def setUp(self):
        cluster = self.start(1, encrypted=False)
        self.top = top = Path(cluster.directory, "machine")
        for name in ("lib/grey", "lib/grey-home", "root"):
            (top / name).mkdir(0o700, parents=True)
        cluster.greyctl("snapshot", "create", "--output", str(top / "backup"))
        cluster.nodes[0].stop()
        shutil.copy(cluster.key_file, top / "key")
        (top / "client").write_text(CLIENT)
        (top / "passwd").write_text(f"root:x:0:0::/srv/root:/bin/sh\ngrey:x:{UID}:{UID}::/var/lib/grey:/bin/false\n")
        (top / "variables").write_text("ADDRESS=/srv/key\nTOKEN=valid\n")
        self.configure("environment_file: /srv/variables")
        self.shell(f"chmod 755 . lib client; chmod 644 passwd backup; chown {UID}:{UID} lib/* key variables")

    def configure(self, options):
        (self.top / "grey.yaml").write_text(
            "node: {id: a, data_dir: /var/lib/grey}\nstorage: {shards: 2}\nruntime: {loops: 1}\n"
            "security: {encryption: {key_provider: command}}\n"
            f"plugins: {{options: {{command: {{command: [/srv/client], {options}}}}}}}\n")
        (self.top / "grey.yaml").chmod(0o644)

    def shell(self, command):
        script = f"""mount --bind . /srv; mount --bind lib /var/lib; mount --bind "$0" /mnt
                     mount --bind passwd /etc/passwd; cd /srv; {command}"""
        done = subprocess.run(["unshare", "-m", "sh", "-ec", script, os.path.abspath(Settings.build_dir)], cwd=self.top,
                              env={"PATH": f"/mnt/bin:{os.environ['PATH']}", "HOME": "/srv/root",
                                   "GREY_CONFIG": "/srv/grey.yaml"},
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def run_offline_commands(self, caller):
        self.shell(f"rm -rf /var/lib/grey/*; {caller} greyctl snapshot restore --input backup; {caller} greyctl fsck")
        self.assertIn("grey.yaml: ok\n", self.shell(f"{caller} greyctl config check"))

    def test_root_and_the_service_user_need_only_the_environment_file(self):
        self.assertIn("grey.yaml: ok\n", self.shell("greyctl config check"))
        self.assertEqual(os.listdir(self.top / "lib/grey"), [])
        for caller in ("TOKEN=wrong", f"setpriv --reuid {UID} --regid {UID} --clear-groups"):
            self.run_offline_commands(caller)
        self.assertEqual(list(self.top.rglob(".cache")), [self.top / "lib/grey-home/.cache"])

    def test_a_token_in_the_data_directory_or_a_chosen_home_keeps_working(self):
        self.configure("")
        self.shell("echo valid | install -m 600 -o grey /dev/stdin /var/lib/grey/.vault-token")
        self.run_offline_commands("ADDRESS=/srv/key")
        self.shell("install -d -o grey other; mv /var/lib/grey/.vault-token other; "
                   "HOME=/srv/other ADDRESS=/srv/key greyctl fsck")


class RunningNode(EncryptionTest):
    def test_the_environment_file_is_read_at_each_run(self):
        cluster = self.create(1)
        node, = cluster.nodes
        client, variables = (Path(cluster.directory, name) for name in ("client", "variables"))
        client.write_text(CLIENT)
        variables.write_text(f"HOME={cluster.directory}\nADDRESS={cluster.key_file}\nTOKEN=valid\n")
        cluster.set_provider(node, command={"command": ["sh", "-e", str(client)], "environment_file": str(variables)})
        cluster.start().wait_healthy()
        cluster.greyctl("cluster", "finalize")
        self.assertEqual(run_greyd("--reload", str(node.process.pid)), (0, ""))
        valid = variables.read_text()
        variables.write_text(valid + "TOKEN=expired")
        self.assertIn("exited with status 1", cluster.greyctl("encryption", "rotate", succeeds=False))
        variables.write_text(valid)
        cluster.add_key()
        cluster.greyctl("encryption", "rotate")

    def test_no_file_of_greyd_makes_the_data_directory_the_home(self):
        cluster = self.start(1)
        node, = cluster.nodes
        cluster.add_key()
        cluster.greyctl("encryption", "rotate")
        command = ["sh", "-c", f'test ! ~ -ef "{node.data_dir}" && cat "{cluster.key_file}"']
        cluster.set_provider(node, command={"command": command})
        _, output = run_greyd("--config", node.config_file, "--check", env={**os.environ, "HOME": node.data_dir})
        self.assertIn(": ok\n", output, os.listdir(node.data_dir))


if __name__ == "__main__":
    main()
