"""Runs the entry point, the zone handling of node.sh and the image's choice of artifact against mock commands."""
import json
import subprocess

import yaml

from script_test import PACKAGING, ScriptCase


class StartupCase(ScriptCase):
    def run_script(self, script, *arguments, status=0, **variables):
        """Returns its standard error."""
        text = (PACKAGING / script).read_text()
        for directory in ("/tmp", "/var/lib/grey", "/etc/grey/account"):
            text = text.replace(f"={directory}", f"={self.root}")
        text = text.replace("rm -f /tmp", f"rm -f {self.root}")
        done = subprocess.run(["bash", "-c", text, script, *arguments], env={**self.environment, **variables},
                              capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stderr


class EntryPointTest(StartupCase):
    def generate(self, **variables):
        return self.run_script("container/grey-entrypoint", "true", **variables)

    def test_variables_of_greyctl_are_accepted(self):
        self.generate(GREY_CACERT="ca.crt", GREY_CERT="a.crt", GREY_KEY="a.key", GREY_ENDPOINTS="localhost",
                      GREY_TOKEN="a", GREY_TOKEN_FILE="token")
        self.assertIn("unknown variable GREY_CERTS", self.generate(GREY_CERTS="a", status=78))

    def test_protocols(self):
        for redis, etcd, plugins in [("false", "false", []), ("true", "false", ["resp"]), ("false", "true", ["etcd"]),
                                     ("true", "true", ["resp", "etcd"])]:
            self.generate(GREY_REDIS=redis, GREY_ETCD=etcd)
            config = yaml.safe_load((self.root / "grey.yaml").read_text())
            self.assertEqual(config["plugins"]["api"], ["http", *plugins])
        self.assertIn("GREY_ETCD must be true or false, not 'yes'", self.generate(GREY_ETCD="yes", status=78))

    def test_encryption_with_and_without_tls(self):
        for tls in ({}, {f"GREY_TLS_{name}_FILE": "/file" for name in ("CERT", "KEY", "CA")}):
            self.generate(GREY_MASTER_KEY_FILE="/run/key", **tls)
            config = yaml.safe_load((self.root / "grey.yaml").read_text())
            self.assertEqual(config["security"]["encryption"], {"key_provider": "file"})
            self.assertEqual(config["plugins"]["options"]["file"], {"path": "${GREY_MASTER_KEY_FILE}"})
            self.assertEqual("tls" in config["security"], bool(tls))
        refusal = self.generate(GREY_MASTER_KEY_FILE="ab" * 32, status=78)
        self.assertIn("must be the absolute path", refusal)
        self.assertNotIn("abab", refusal)


class ZoneTest(StartupCase):
    def setUp(self):
        super().setUp()
        (self.root / "data").mkdir()
        (self.root / "data/identity").write_text("number 2\n")
        (self.root / "token").write_text("secret")
        (self.root / "grey.yaml").write_text("log:\n  level: info\nnode:\n  id: a\n")
        self.mock("sleep", "exit 1")  # ends the script's background loop
        self.mock("grey-entrypoint", f'cp "$GREY_CONFIG" {self.root}/used')
        self.environment.update(MAINTENANCE="", GREY_CONFIG=str(self.root / "grey.yaml"), ZONE_LABEL="a.test/rack",
                                NODE_NAME="machine", KUBERNETES_SERVICE_HOST="::1", KUBERNETES_SERVICE_PORT="443")

    def start(self, **variables):
        self.log = self.run_script("helm/grey/files/node.sh", "start", **variables)
        return yaml.safe_load((self.root / "used").read_text())["node"]

    def look_up(self, labels, status=0):
        """Without labels, the request fails."""
        response = json.dumps({"metadata": {"labels": labels}})
        self.mock("curl", f"cd {self.root}; cat >header; echo \"$@\" >arguments; " +
                  (f"echo '{response}'" if labels else "exit 22"))
        return self.run_script("helm/grey/files/node.sh", "look-up-zone", status=status)

    def test_zone_of_the_pod_is_text(self):
        for zone in ("eu-west-1a", "1", "null"):
            self.assertEqual(self.start(POD_ZONE=zone), {"id": "a", "zone": zone})

    def test_node_starts_without_a_label(self):
        self.assertEqual(self.start(POD_ZONE=""), {"id": "a"})
        self.look_up({"other": "label"})
        self.assertEqual(self.start(), {"id": "a"})
        self.assertIn("starting without a zone", self.log)

    def test_lookup_must_succeed_once(self):
        self.assertIn("permission to get nodes", self.look_up(None, status=1))
        self.look_up({"a.test/rack": "r1"})
        self.assertEqual((self.root / "header").read_text(), "Authorization: Bearer secret")
        self.assertIn("https://[::1]:443/api/v1/nodes/machine", (self.root / "arguments").read_text())
        self.look_up(None)
        self.assertEqual(self.start()["zone"], "r1")


class ArtifactTest(StartupCase):
    def test_dist_must_hold_one_version_for_the_architecture(self):
        self.mock("dpkg", "echo arm64")
        self.mock("groupadd", "exit 42")  # the first step after the check
        archive, package = "-0.4.1-linux-arm64.tar.gz", "_0.4.1_arm64.deb"
        others = ["-0.3.0-linux-amd64.tar.gz", "-client-0.4.1-linux-arm64.tar.gz", "-dev_0.4.1_arm64.deb"]
        for number, (names, status) in enumerate([
                ([archive], 42), ([package], 42), ([archive, package], 42), ([archive, "_0.4.1-1_arm64.deb"], 42),
                ([], 1), ([archive, "-0.4.0-linux-arm64.tar.gz"], 1), ([package, "_0.3.0_arm64.deb"], 1),
                ([archive, "_0.4.10_arm64.deb"], 1)]):
            with self.subTest(names):
                dist = self.root / f"{number}/dist"
                dist.mkdir(parents=True)
                for name in names + others:
                    (dist / f"grey-distributed{name}").touch()
                log = self.run_script("container/grey-install", dist.parent, status=status)
                self.assertEqual("exactly one version" in log, status == 1)
