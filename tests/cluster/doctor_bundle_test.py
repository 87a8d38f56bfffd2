#!/usr/bin/env python3
"""greyctl doctor on a cluster with TLS and access control: certificates, denials and the support bundle."""
import base64
import json
import os
import pathlib
import re
import shutil
import signal
import tarfile

from access_fixture import AccessCluster
from certificates import ClientTls
from doctor_fixture import PATIENCE_S, DoctorTest, results, run
from harness import Settings, main, wait_until

DOCUMENTS = ["diagnostics.json", "encryption.json", "jobs.json", "keyspaces.json", "members.json", "quotas.json",
             "reserved-keys.json", "stats.json", "status.json"]
OWN_FILES = ["README.txt", "findings.json", "findings.txt"]


def enable_tls(node, sections):
    directory = node.cluster.directory
    sections["security"] = {"tls": {"enabled": True, "ca_file": f"{directory}/ca.crt",
                                    "cert_file": f"{directory}/{node.id}.crt",
                                    "key_file": f"{directory}/{node.id}.key"}}


def gossip_key_candidates(node):
    """The random-looking 32-byte windows of the control state's gossip record, one of which is the key."""
    windows = set()
    for path in pathlib.Path(node.data_dir).rglob("*"):
        data = path.read_bytes() if path.is_file() else b""
        for record in re.finditer(b"keys/gossip", data):
            windows.update(data[at:at + 32] for at in range(record.end(), record.end() + 64))
    return [window for window in windows if len(set(window)) >= 24]


class Secured(DoctorTest):
    @classmethod
    def setUpClass(cls):
        cluster = cls.cluster = AccessCluster(configure=enable_tls)
        cls.addClassCleanup(lambda: cluster.close(keep=cls.failed or Settings.keep))
        cls.directory = pathlib.Path(cluster.directory)
        cls.issue(*cluster.nodes)
        for node in cluster.nodes:
            node.tls = ClientTls(str(cls.directory / "ca.crt"), node.id)
        cluster.start().wait_healthy(PATIENCE_S)
        cluster.put("canary-key", "canary-value")
        cluster.create_identity("canary-role", read=["canary-prefix/"])
        (cls.directory / "denied").write_text(cluster.secrets[-1])
        (cls.directory / "monitor").write_text(cluster.create_identity("monitor", cluster="read"))
        for name in ("denied", "monitor"):
            (cls.directory / name).chmod(0o600)
        cluster.enable()

    @classmethod
    def issue(cls, *nodes, days=365):
        for node in nodes:
            for suffix in ("crt", "key"):
                (cls.directory / f"{node.id}.{suffix}").unlink(missing_ok=True)
        done = run([Settings.greyctl(), "certs", "create", "--days", str(days),
                    *(f"{node.id},127.0.0.1" for node in nodes)], cls.directory)
        assert done.returncode == 0, done.stderr

    def setUp(self):
        self.token_file = "monitor"

    def connection_flags(self, node):
        return ["--endpoint", f"https://127.0.0.1:{node.api_port}", "--cacert", "ca.crt",
                "--token-file", self.token_file]

    def read_bundle(self, name):
        self.assertEqual((self.directory / name).stat().st_mode & 0o777, 0o600)
        with tarfile.open(self.directory / name, "r:gz") as archive:
            return {member.name.removeprefix("grey-support/"): archive.extractfile(member).read()
                    for member in archive if member.isfile()}

    def test_bundle_has_no_secrets_or_user_data(self):
        self.expect_healthy()
        self.doctor("--bundle", "./host:a b.tar.gz")
        files = self.read_bundle("host:a b.tar.gz")
        self.assertCountEqual(files, OWN_FILES + DOCUMENTS)
        self.assertEqual(len(json.loads(files["diagnostics.json"])["nodes"]), 3)
        self.assertRegex(files["README.txt"].decode(), r"greyctl: \d.*\n  node-1: \d")

        gossip_keys = wait_until(lambda: gossip_key_candidates(self.cluster.nodes[0]), PATIENCE_S, "a gossip key")
        private_key = (self.directory / "node-1.key").read_text().splitlines()[2]
        contents = b"".join(files.values())
        for secret in (b"canary", private_key.encode(), *(each.encode() for each in self.cluster.secrets),
                       *gossip_keys):
            for form in (secret, secret.hex().encode(), base64.b64encode(secret[:len(secret) // 3 * 3])):
                self.assertNotIn(form, contents)

    def test_denied_checks_are_unknown(self):
        self.token_file = "denied"
        report = self.wait_for_report(lambda report: "403" in str(report["checks"][0]["unknown"]))
        self.assertEqual((report["result"], set(results(report).values())), ("incomplete", {"unknown"}))
        self.doctor("--bundle", "denied.tar.gz")
        files = self.read_bundle("denied.tar.gz")
        self.assertCountEqual(files, OWN_FILES)
        self.assertRegex(files["README.txt"].decode(), "status.json: missing: .*403")
        self.assertNotIn(b"canary-prefix", b"".join(files.values()))

    def test_expiring_certificate(self):
        node = self.cluster.nodes[2]
        for days, expect in ((3, self.expect_expiry), (365, self.expect_healthy)):
            self.issue(node, days=days)
            node.process.send_signal(signal.SIGHUP)
            expect()

    def expect_expiry(self):
        self.assertEqual(self.expect_fault("certificates.expiring", ["node-3"], alone=True)["severity"], "critical")
        self.doctor("--bundle", "faults.tar.gz")
        self.assertIn(b"certificates.expiring (node-3)", self.read_bundle("faults.tar.gz")["findings.txt"])

    def test_failed_bundle_leaves_nothing(self):
        output = self.directory / "output"
        tools = self.directory / "tools"
        output.mkdir()
        tools.mkdir()
        (output / "old").write_text("kept")

        def expect_failure(name, message, **variables):
            done = self.greyctl("doctor", "--bundle", f"output/{name}", **variables)
            self.assertEqual(done.returncode, 1)
            self.assertIn(message, done.stderr)
            self.assertEqual((os.listdir(output), (output / "old").read_text()), (["old"], "kept"))

        expect_failure("old", "already exists")
        expect_failure("missing/new", "No such file or directory")
        expect_failure("new", "tar is not in PATH", PATH=str(tools))
        (tools / "tar").symlink_to(shutil.which("tar"))  # but no gzip
        expect_failure("new", "tar exited with status", PATH=str(tools))


if __name__ == "__main__":
    main()
