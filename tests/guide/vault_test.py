#!/usr/bin/env python3
"""Runs docs/vault.md word for word on a booted machine, against a real Vault on another one."""
import argparse
import json
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

import blocks
import run

TREE = Path(__file__).resolve().parents[2]
sys.path += [str(TREE / "tests" / name) for name in ("applications", "machines")]
import machine  # noqa: E402
from install import execute, install_once  # noqa: E402

VAULT = "vault=2.0.1"
PREFIX = TREE / "build/vault"
PAGE = blocks.read(TREE / "docs/vault.md")
PACKAGES = None

SERVER = """set -e; mkdir /srv/vault; cd /srv/vault
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=vault -keyout key -out crt \
  -addext subjectAltName=DNS:vault.grey.internal
cat >config.hcl <<EOF
disable_mlock = true
storage "file" { path = "/srv/vault/data" }
listener "tcp" {
  address = "0.0.0.0:8200"
  tls_cert_file = "/srv/vault/crt"
  tls_key_file = "/srv/vault/key"
}
EOF"""
FORGET_STARTS = "systemctl reset-failed greyd"  # the tests exceed systemd's rate limit


def setUpModule():
    install_once(PREFIX, VAULT, lambda: execute(
        "micromamba", "create", "--yes", "--prefix", PREFIX, "--override-channels", "--channel", "conda-forge", VAULT))


class VaultPage(unittest.TestCase):
    """One story: the tests run in the order of their names."""

    @classmethod
    def setUpClass(cls):
        repository = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="grey-repository-"))
        Path(repository).chmod(0o755)
        run.build_package(repository, PACKAGES)
        # The machines mount each folder, which saves copying a program of 400 MB.
        machines = machine.Machines(["node-1", "vault"], folders=[repository, PREFIX / "bin"])
        cls.node, cls.server = cls.enterClassContext(machines)
        for each in machines:
            each.check("ln -s /srv/packages-*/vault /usr/local/bin/vault")
        cls.node.check("apt-get -q update && apt-get -q -y install grey-distributed")
        cls.server.check(SERVER)
        cls.node.check("scp vault:/srv/vault/crt /etc/grey/vault-ca.crt && chmod 644 /etc/grey/vault-ca.crt")
        cls.start_vault()
        cls.secrets = json.loads(cls.vault("operator init -key-shares=1 -key-threshold=1 -format=json"))
        cls.unseal()
        cls.vault(f"login {cls.secrets['root_token']}")
        cls.vault("secrets enable -path=secret kv-v2")

    @classmethod
    def vault(cls, arguments):
        return cls.node.check(f"{PAGE[0].text}vault {arguments}")

    @classmethod
    def start_vault(cls):
        cls.server.check("systemd-run --collect --unit vault vault server -config=/srv/vault/config.hcl")
        cls.node.check("until curl -so /dev/null --cacert /etc/grey/vault-ca.crt https://vault.grey.internal:8200/; "
                       "do sleep 0.2; done")

    @classmethod
    def unseal(cls):
        cls.vault(f"operator unseal {cls.secrets['unseal_keys_hex'][0]}")

    def type_blocks(self, chosen):
        """Runs the blocks in one shell, which ends at the first block or command that fails."""
        script = "set -eo pipefail\n"
        for block in chosen:
            if block.language == "yaml":
                script += f"cat >{block.path()} <<'END'\n{block.text}END\n"
            else:
                script += f"eval \"$(cat <<'END'\n{block.text}END\n)\"\n"  # eval fails if an && list does
        return self.node.check(script, 900)

    def fails(self, command, pattern):
        status, output = self.node.run(command)
        self.assertNotIn(status, (0, 124), output)
        self.assertRegex(output, pattern)

    def await_problem(self, pattern):
        """A node limits how often it repeats its check."""
        self.node.check(f"until greyctl encryption status 2>&1 | grep -q 'do not restart.*{pattern}'; do sleep 2; done")
        self.assertEqual(self.node.check("greyctl kv get greeting"), "hello")

    def await_recovery(self):
        self.node.check("until greyctl cluster wait; do sleep 1; done")
        self.assertEqual(self.node.check("greyctl kv get greeting"), "hello")

    def test_1_the_page(self):
        output = self.type_blocks(PAGE)
        print(output)
        self.assertIn("grey.yaml: ok\n", output)
        self.assertTrue(output.rstrip().endswith("hello"), output)
        node, = json.loads(self.node.check("greyctl encryption status -o json"))["nodes"]
        self.vault("kv get -mount=secret -field=keys -version=1 grey >first.key")
        self.vault("kv get -mount=secret -field=keys grey >last.key")
        first, last = (self.node.check(f"greyd --fingerprint {name}.key").split() for name in ("first", "last"))
        self.assertEqual((node["state"], [node["master_key"]]), ("encrypted", last))
        self.assertNotEqual(first, last)
        self.node.check("! grep -rE 'hello|hvs[.]' /var/lib/grey && ! ls -d /var/lib/grey/.[!.]*")
        self.assertNotIn("master key", self.node.run("greyctl doctor")[1])

    def test_2_the_service_user_and_a_misleading_shell(self):
        self.node.check("systemctl reload greyd && systemctl stop greyd")
        for caller in ("runuser -u grey --", "VAULT_ADDR=wrong VAULT_TOKEN=wrong"):
            self.assertIn("grey.yaml: ok\n", self.node.check(f"{caller} greyctl config check"))
            self.node.check(f"{caller} greyctl fsck")
        self.node.check(f"greyctl repair && {FORGET_STARTS} && systemctl start greyd")
        self.await_recovery()

    def test_3_sealed(self):
        self.vault("operator seal")
        self.await_problem("Vault is sealed")
        self.fails("greyctl doctor", "Vault is sealed")
        self.fails("greyctl encryption rotate", "Vault is sealed")
        self.fails("greyctl cluster wait --wait 5s", "do not restart")
        self.assertIn("unverified", self.node.check("greyctl config check"))
        self.node.check("systemctl reload greyd && systemctl stop greyd")
        self.fails("greyctl fsck", "Vault is sealed")
        self.fails(f"{FORGET_STARTS}; systemctl start greyd", "greyd.service")
        self.unseal()
        self.await_recovery()

    def test_4_down(self):
        self.server.check("systemctl stop vault")
        self.await_problem("connection refused")
        self.start_vault()
        self.unseal()
        self.await_recovery()

    def test_5_an_expired_token_is_replaced_without_a_restart(self):
        pid = self.node.check("systemctl show -P MainPID greyd")
        token = self.vault("token create -policy=grey-key -explicit-max-ttl=1s -field=token").split()[-1]
        self.node.check(f"echo VAULT_TOKEN={token} >>/etc/grey/vault.env")
        self.await_problem("Code: 403.*permission denied")
        self.type_blocks([PAGE[0], *(block for block in PAGE if block.heading == "Create a policy and a token")])
        self.await_recovery()
        self.assertEqual(self.node.check("systemctl show -P MainPID greyd"), pid)

    def test_6_an_installation_of_0_4_keeps_working_and_can_move_its_token(self):
        self.node.check(f"""set -e; systemctl stop greyd; usermod --home /var/lib/grey grey; . /etc/grey/vault.env
            printf %s "$VAULT_TOKEN" | install -m 600 -o grey /dev/stdin /var/lib/grey/.vault-token
            mkdir /etc/systemd/system/greyd.service.d
            sed '/TOKEN/d; s/^/Environment=/; 1i [Service]' /etc/grey/vault.env \
              >/etc/systemd/system/greyd.service.d/vault.conf
            sed -i.new /environment_file/d /etc/grey/grey.yaml; systemctl daemon-reload; {FORGET_STARTS}""")
        restore = [block for block in PAGE if block.heading in ("Check the data", "Restore a backup")]
        self.node.check("rm -r /var/lib/grey.old /var/backups/grey/*.snap && systemctl start greyd")
        self.await_recovery()
        self.type_blocks([PAGE[0], *restore])
        self.fails("greyctl doctor", "/var/lib/grey/.vault-token .* inside the data directory")
        self.node.check(f"set -e; mv /etc/grey/grey.yaml.new /etc/grey/grey.yaml; {FORGET_STARTS}; "
                        "systemctl restart greyd; rm -r /var/lib/grey/.vault-token /var/lib/grey/.cache")
        self.await_recovery()
        self.assertNotIn("master key", self.node.run("greyctl doctor")[1])
        self.node.check("! ls -d /var/lib/grey/.[!.]*")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--packages", metavar="DIR", help="use the .deb in this directory instead of building one")
    PACKAGES = parser.parse_args().packages
    machine.skip_unless_available()
    if not shutil.which("micromamba"):
        print("skipped: Vault is installed with micromamba, which is not on PATH")
        sys.exit(machine.SKIPPED)
    unittest.main(argv=sys.argv[:1], verbosity=2, failfast=True)
