"""Drives the real greyctl against servers that speak TLS: whom it believes, and what it says otherwise."""

import contextlib
import os
import shutil
import socket
import ssl
import tempfile
import threading
import unittest

from tls_node import DEADLINE_S, GREYCTL, TlsNode, make_authority, make_certificate, run

FOLDER = tempfile.mkdtemp(prefix="greyctl_tls_test.")


def path(name):
    return os.path.join(FOLDER, name)


def setUpModule():
    unittest.addModuleCleanup(shutil.rmtree, FOLDER)
    for authority in ("ca", "second"):
        make_authority(FOLDER, authority)
    make_certificate(FOLDER, "ca", "local", "localhost")
    make_certificate(FOLDER, "second", "local-2", "localhost")
    make_certificate(FOLDER, "ca", "node-1", "node-1.grey.internal")
    make_certificate(FOLDER, "ca", "node-2", "node-2.grey.internal")
    make_certificate(FOLDER, "ca", "old", "localhost", days=-1)
    with open(path("both.crt"), "w", encoding="ascii") as both:
        for name in ("ca.crt", "second.crt"):
            with open(path(name), encoding="ascii") as one:
                both.write(one.read())


class TlsTest(unittest.TestCase):
    def start(self, name, **options):
        node = TlsNode(path(name + ".crt"), path(name + ".key"), **options)
        self.addCleanup(node.stop)
        return node

    def ask(self, url, *words, ca="ca", **options):
        return run("cluster", "leader", "--endpoint", url, "--cacert", path(ca + ".crt"), *words, **options)

    def assert_works(self, result):
        self.assertEqual((result.returncode, result.stderr), (0, ""))
        self.assertIn("node-1", result.stdout)

    def assert_fails(self, result, *texts, code=3):
        self.assertEqual((result.returncode, result.stdout), (code, ""), result.stderr)
        self.assertRegex(result.stderr, r"\Agreyctl: [^\n]+\n\Z")
        for text in texts:
            self.assertIn(text, result.stderr)

    def configure(self, port, **files):
        """A node's configuration, as the guide has it; the environment that makes greyctl use it."""
        with open(path(f"{port}.yaml"), "w", encoding="utf-8") as file:
            file.write(f"network: {{api_addr: '0.0.0.0:{port}'}}\nsecurity:\n  tls:\n    enabled: true\n")
            for key, name in files.items():
                file.write(f"    {key}: {path(name)}\n")
        return {"GREY_CONFIG": path(f"{port}.yaml")}


class ServerTest(TlsTest):
    def test_believes_what_the_authority_has_signed(self):
        node = self.start("local")
        self.assert_works(self.ask(node.url))
        self.assertEqual(run("kv", "put", "k", "v", "--endpoint", node.url, "--cacert",
                             path("ca.crt")).returncode, 0)

    def test_believes_each_of_two_authorities_of_one_name(self):
        for name in ("local", "local-2"):
            self.assert_works(self.ask(self.start(name).url, ca="both"))

    def test_names_an_authority_that_it_does_not_know(self):
        node = self.start("local-2")
        self.assert_fails(self.ask(node.url), node.url, "not signed by a CA", "Internet Widgits",
                          path("ca.crt") + "' (--cacert)")
        self.assertEqual(node.requests, [])

    def test_tells_for_whom_the_certificate_is(self):
        self.assert_fails(self.ask(self.start("node-1").url), "is for node-1.grey.internal, not for localhost")

    def test_tells_when_the_certificate_has_expired(self):
        self.assert_fails(self.ask(self.start("old").url), "has expired (valid until 20")

    def test_needs_an_authority(self):
        self.assert_fails(run("cluster", "leader", "--endpoint", "https://localhost:1"), "--cacert FILE", code=2)
        self.assert_fails(self.ask("https://localhost:1", ca="none"), "No such file", code=1)
        self.assert_fails(run("cluster", "leader", "--endpoint", "https://localhost:1", "--cacert",
                              path("ca.key")), "contains no PEM certificate", code=1)


class ClientTest(TlsTest):
    def client(self, name, key=None):
        return "--cert", path(name + ".crt"), "--key", path((key or name) + ".key")

    def test_shows_its_certificate(self):
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            node = self.start("local", client_ca=path("ca.crt"), version=version)
            self.assert_works(self.ask(node.url, *self.client("node-1")))
            self.assertEqual(node.requests[0][2]["subject"], ((("commonName", "node-1.grey.internal"),),))

    def test_variables_name_the_files_and_a_bare_address_means_https(self):
        node = self.start("local", client_ca=path("ca.crt"))
        bare = node.url.removeprefix("https://")
        env = {"GREY_CACERT": path("ca.crt"), "GREY_CERT": path("node-1.crt"), "GREY_KEY": path("node-1.key")}
        self.assert_works(run("cluster", "leader", "--endpoint", bare, env=env))
        self.assert_works(self.ask(bare, *self.client("node-2"), env=env | {"GREY_CACERT": path("second.crt")}))
        self.assertEqual([request[2]["subject"][0][0][1] for request in node.requests],
                         ["node-1.grey.internal", "node-2.grey.internal"])
        self.assert_fails(run("cluster", "leader", "--endpoint", bare, env=env | {"GREY_KEY": path("node-2.key")}),
                          "(GREY_KEY) does not match", code=1)
        # An explicit http:// contradicts a flag, but overrides the variables.
        self.assert_fails(self.ask("http://" + bare), "requires an https endpoint", code=2)
        self.assert_fails(run("cluster", "leader", "--endpoint", "http://" + bare, env=env), "this port requires TLS")

    def test_tells_that_one_is_demanded(self):
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            node = self.start("local", client_ca=path("ca.crt"), version=version)
            self.assert_fails(self.ask(node.url), "requires a client certificate", "--cert FILE and --key FILE")
            # Nobody has read the request, so there is no doubt about the change.
            self.assert_fails(run("kv", "put", "k", "v", "--endpoint", node.url, "--cacert", path("ca.crt")),
                              "requires a client certificate")
            self.assertEqual(node.requests, [])

    def test_tells_that_its_own_is_refused(self):
        node = self.start("local", client_ca=path("ca.crt"))
        self.assert_fails(self.ask(node.url, *self.client("local-2")), "rejected the certificate",
                          path("local-2.crt"))

    def test_refuses_files_that_do_not_fit(self):
        url = "https://localhost:1"
        self.assert_fails(self.ask(url, *self.client("local", key="node-1")), "(--key) does not match", code=1)
        self.assert_fails(self.ask(url, *self.client("old")), "(--cert) has expired", code=1)
        self.assert_fails(self.ask(url, "--key", path("local.key")), "--cert", code=2)


class NodeTest(TlsTest):
    """On a node, without flags."""

    FILES = {"cert_file": "node-1.crt", "key_file": "node-1.key", "ca_file": "ca.crt"}

    def test_works_as_the_configuration_says(self):
        node = self.start("node-1", client_ca=path("ca.crt"))
        self.assert_works(run("cluster", "leader", env=self.configure(node.port, **self.FILES)))
        self.assertEqual(len(node.requests), 1)
        # A node that verifies nobody needs no ca_file.
        own = {"cert_file": "node-1.crt", "key_file": "node-1.key"}
        self.assert_works(run("cluster", "leader", env=self.configure(self.start("node-1").port, **own)))

    def test_is_not_taken_in_by_another_certificate_of_the_authority(self):
        env = self.configure(self.start("node-2").port, **self.FILES)
        self.assert_fails(run("cluster", "leader", env=env), "is for node-2.grey.internal, not for 127.0.0.1",
                          "node-1.crt")

    @unittest.skipIf(os.geteuid() != 0 or not shutil.which("setpriv"), "needs root, to be somebody else")
    def test_says_sudo_to_who_may_not_read_the_key(self):
        os.chmod(FOLDER, 0o755)
        node = self.start("node-1", client_ca=path("ca.crt"))
        env = self.configure(node.port, **self.FILES)
        with tempfile.TemporaryDirectory() as readable:
            os.chmod(readable, 0o755)
            greyctl = shutil.copy2(GREYCTL, readable)
            nobody = ("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", greyctl)
            self.assert_fails(run("cluster", "leader", env=env, greyctl=nobody), "requires a client certificate",
                              "node-1.key", "Permission denied", "sudo", "--cert")
            os.chmod(path("ca.crt"), 0o600)
            self.addCleanup(os.chmod, path("ca.crt"), 0o644)
            self.assert_fails(run("cluster", "leader", env=env, greyctl=nobody), "ca.crt", "Permission denied",
                              "sudo", "--cacert", code=1)


class WrongSchemeTest(TlsTest):
    def test_plain_http_to_a_port_with_tls(self):
        node = self.start("local")
        for words in (("cluster", "leader"), ("kv", "put", "k", "v")):
            result = run(*words, "--endpoint", node.url.replace("https", "http"))
            # That one hangs up without a word, so it may have read the request; greyd says why.
            self.assert_fails(result, "this port requires TLS: use " + node.url, code=1 if "put" in words else 3)
        self.assertEqual(node.requests, [])

    def test_tls_to_a_plain_port(self):
        for answer, expected in ((b"HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n", "not use TLS: use http://"),
                                 (b"", "if this port does not use TLS, use http://")):
            with socket.create_server(("127.0.0.1", 0)) as listener:

                def serve():
                    connection, _ = listener.accept()
                    with connection, contextlib.suppress(OSError):
                        connection.recv(65536)
                        connection.sendall(answer)

                thread = threading.Thread(target=serve, daemon=True)
                thread.start()
                self.assert_fails(self.ask("https://localhost:%d" % listener.getsockname()[1]), expected)
                thread.join(DEADLINE_S)


if __name__ == "__main__":
    unittest.main()
