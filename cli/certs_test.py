"""greyctl certs create and certs status, and that what one makes is of use."""

import json
import os
import resource
import socket
import stat
import subprocess
import tempfile
import unittest

from tls_node import GREYCTL, TlsNode, make_authority, make_certificate, openssl, run


class CertsTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="greyctl_certs_test.")
        self.addCleanup(folder.cleanup)
        self.folder = folder.name

    def path(self, name):
        return os.path.join(self.folder, name)

    def contents(self):
        found = {}
        for name in os.listdir(self.folder):
            with open(self.path(name), "rb") as file:
                found[name] = file.read()
        return found

    def create(self, *words, code=0):
        result = run("certs", "create", "--output", self.folder, *words)
        self.assertEqual(result.returncode, code, result.stderr)
        return result.stdout if code == 0 else result.stderr


class CreateTest(CertsTest):
    def test_its_files_make_a_node_and_a_client(self):
        self.create("node-1.grey.internal,localhost", "--client", "backup")
        self.assertEqual(sorted(self.contents()), ["backup.crt", "backup.key", "ca.crt", "ca.key", "node-1.crt",
                                                   "node-1.key"])
        node = TlsNode(self.path("node-1.crt"), self.path("node-1.key"), client_ca=self.path("ca.crt"))
        self.addCleanup(node.stop)
        result = run("cluster", "leader", "--endpoint", node.url, "--cacert", self.path("ca.crt"), "--cert",
                     self.path("backup.crt"), "--key", self.path("backup.key"))
        self.assertEqual((result.returncode, result.stderr), (0, ""))
        self.assertEqual(node.requests[0][2]["subject"], ((("commonName", "backup"),),))
        openssl(self.folder, "verify", "-x509_strict", "-CAfile", "ca.crt", "ca.crt", "node-1.crt", "backup.crt")

    def test_signs_with_the_authority_that_is_there(self):
        make_authority(self.folder, "ca")
        before = self.contents()
        made = json.loads(self.create("node-1", "-o", "json"))["created"]
        self.assertEqual([one["cert_file"] for one in made], [self.path("node-1.crt")])
        openssl(self.folder, "verify", "-CAfile", "ca.crt", "node-1.crt")
        self.assertEqual(before.items() - self.contents().items(), set())
        # It is valid for a year, as the guide makes it, and nothing that it signs for longer.
        self.assertIn("reduce --days", self.create("node-2", "--days", "366", code=1))

    def test_keys_are_for_their_owner_alone(self):
        for umask, folder in ((0o077, "strict"), (0, "open")):
            before = os.umask(umask)
            try:
                run("certs", "create", "--output", self.path(folder), "node-1")
            finally:
                os.umask(before)
            modes = {name: stat.S_IMODE(os.stat(os.path.join(self.folder, folder, name)).st_mode)
                     for name in ("ca.key", "ca.crt", "node-1.key", "node-1.crt")}
            self.assertEqual(modes, {"ca.key": 0o600, "ca.crt": 0o644, "node-1.key": 0o600, "node-1.crt": 0o644})

    def test_replaces_nothing(self):
        self.create("node-2")
        os.remove(self.path("node-2.crt"))
        before = self.contents()
        self.assertIn("node-2.key' already exists; move old files away first. Nothing was written",
                      self.create("node-1", "node-2", code=1))
        self.assertEqual(self.contents(), before)
        os.remove(self.path("ca.key"))
        self.assertIn("ca.key' cannot be read", self.create("node-1", code=1))
        self.assertIn("ca.crt", self.contents())

    def test_leaves_nothing_behind_when_it_cannot_write(self):
        """A key has room here, a certificate has not."""
        result = subprocess.run(
            [GREYCTL, "certs", "create", "--output", self.folder, "node-1"], capture_output=True, text=True,
            restore_signals=False, check=False,
            preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (400, 400)))
        self.assertEqual(result.returncode, 1)
        self.assertIn("ca.crt' cannot be written: File too large", result.stderr)
        self.assertEqual(self.contents(), {})


class RenewTest(CertsTest):
    def setUp(self):
        super().setUp()
        self.create("node-1.test,balancer.test,10.0.0.1", "--client", "Shop")

    def certs(self, line, code=0):
        result = subprocess.run([os.path.abspath(GREYCTL), "certs", *line.split()], cwd=self.folder,
                                capture_output=True, text=True, check=False)
        self.assertEqual(result.returncode, code, result.stderr)
        return result.stderr

    def identity(self, file):
        return subprocess.check_output(["openssl", "x509", "-in", self.path(file), "-noout", "-subject", "-ext",
                                        "subjectAltName,extendedKeyUsage"], text=True)

    def test_keeps_subject_names_and_purposes_under_either_ca(self):
        openssl(self.folder, "req", "-x509", "-newkey", "ed25519", "-nodes", "-keyout", "app.key", "-out", "app.crt",
                "-subj", "/O=Shop/CN=app", "-addext", "basicConstraints=CA:FALSE",
                "-addext", "subjectAltName=URI:spiffe://shop/app,DNS:app.test")
        self.certs("create --output next")
        for directory, authority in (("renewed", "ca.crt"), ("next", "next/ca.crt")):
            self.certs(f"renew node-1.crt Shop.crt app.crt --output {directory}")
            for file in ("node-1.crt", "Shop.crt", "app.crt"):
                self.assertEqual(self.identity(f"{directory}/{file}"), self.identity(file))
                openssl(self.folder, "verify", "-x509_strict", "-CAfile", authority, f"{directory}/{file}")

    def test_a_refusal_writes_nothing(self):
        before = self.contents()
        for rest, code in (("", 2), ("--output .", 1), ("ca.crt --output new", 1), ("none.crt --output new", 1),
                           ("Shop.key --output new", 1), ("./node-1.crt --output new", 2)):
            self.certs(f"renew node-1.crt {rest}", code)
            self.assertEqual(self.contents(), before)

    def test_create_loses_no_name_silently(self):
        for directory in ("same", "exact", "listed"):
            os.mkdir(self.path(directory))
            for file in ("ca.crt", "ca.key"):
                os.link(self.path(file), self.path(f"{directory}/{file}"))
        self.certs("create --output same node-1.test")
        self.assertEqual(self.identity("same/node-1.crt"), self.identity("node-1.crt"))
        self.assertEqual(self.certs("create --output exact node-1.test --exact-names"), "")
        self.assertRegex(self.certs("create --output listed node-1.test,10.0.0.2"), "lacks.*balancer.test")
        self.assertRegex(self.certs("create --output other-ca node-1.test"), "lacks.*balancer.test")
        for directory in ("exact", "listed", "other-ca"):
            self.assertNotIn("balancer", self.identity(f"{directory}/node-1.crt"))


class StatusTest(CertsTest):
    def status(self, *words, env=None):
        result = run("certs", "status", *words, "-o", "json", env=env)
        self.assertEqual((result.returncode, result.stderr), (0, ""))
        document = json.loads(result.stdout)
        return [(os.path.basename(one["file"]), one["state"]) for one in document["certificates"]], document["problems"]

    def test_warns_a_month_before_the_end(self):
        self.create("node-1", "--days", "31")
        self.create("node-2", "--days", "29")
        make_authority(self.folder, "other")
        make_certificate(self.folder, "other", "old", "old", days=-1)
        states, problems = self.status(*(self.path(name + ".crt") for name in ("node-1", "node-2", "old")))
        self.assertEqual(states, [("node-1.crt", "valid"), ("node-2.crt", "expiring"), ("old.crt", "expired")])
        self.assertEqual(len(problems), 2)
        self.assertRegex(problems[0], "CN=node-2 expires in 2[89] days")
        self.assertIn("CN=old has expired", problems[1])

    def test_judges_the_files_of_the_configuration_together(self):
        self.create("node-1", "node-2")
        for key, expected in (("node-1", []), ("node-2", ["greyd would reject these files: security.tls.key_file does "
                                                          "not match the certificate for CN=node-1"])):
            with open(self.path("grey.yaml"), "w", encoding="utf-8") as file:
                file.write("security: {tls: {cert_file: %s, key_file: %s, ca_file: %s}}" % tuple(
                    map(self.path, ("node-1.crt", key + ".key", "ca.crt"))))
            states, problems = self.status(env={"GREY_CONFIG": self.path("grey.yaml")})
            self.assertEqual((states, problems), ([("node-1.crt", "valid"), ("ca.crt", "valid")], expected))

    def test_shows_a_table(self):
        self.create("node-1.grey.internal,10.0.0.1")
        text = run("certs", "status", self.path("node-1.crt"), self.path("none")).stdout.splitlines()
        self.assertRegex(text[0], "FILE +SUBJECT +NAMES +ISSUER +EXPIRES +STATE")
        self.assertRegex(text[1], "CN=node-1.grey.internal +node-1.grey.internal, 10.0.0.1 +CN=Grey CA .* valid")
        self.assertIn("none' cannot be read: No such file", text[2])

    def test_says_where_it_looked(self):
        result = run("certs", "status")
        self.assertEqual(result.returncode, 1)
        self.assertIn("/nonexistent", result.stderr)

    def test_uses_the_endpoints_of_the_environment(self):
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            endpoint = "127.0.0.1:%d" % closed.getsockname()[1]
            self.assertIn(endpoint, run("certs", "status", env={"GREY_ENDPOINTS": endpoint}).stderr)


if __name__ == "__main__":
    unittest.main()
