"""Grey clusters with the etcd plugin, and a real etcd to compare them with."""
import os
import ssl
import subprocess
import sys
import unittest
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, TypeVar

import programs
from gateway import UNAVAILABLE, Gateway, RpcError

sys.path.insert(0, str(programs.TREE / "tests/cluster"))

import harness  # noqa: E402
from access_fixture import PATIENCE_S, AccessCluster, AccessNode  # noqa: E402
from certificates import ClientTls, openssl  # noqa: E402
from harness import ClusterTest, Ports, Settings, retry, start_process, wait_until  # noqa: E402

__all__ = ["PATIENCE_S", "Ports", "Settings", "harness", "openssl", "wait_until"]
main = harness.main
Result = TypeVar("Result")


def installed(name: str) -> Path:
    """The directory of a program. Without the tools to install it, the test is skipped."""
    try:
        return programs.directory_of(name)
    except programs.InstallError as error:
        if "is not on PATH" in str(error):
            raise unittest.SkipTest(str(error)) from error
        raise


def retried(request: Callable[[], Result]) -> Result:
    """Repeats an idempotent request while the cluster is unavailable."""
    results: list[Result] = []

    def attempt() -> Exception | None:
        try:
            results.append(request())
        except (RpcError, OSError) as error:
            if isinstance(error, RpcError) and error.code != UNAVAILABLE:
                raise
            return error
        return None

    retry(attempt, "a response", PATIENCE_S, 0.1)
    return results[0]


class Certificates:
    """A CA whose certificates have the subject alternative names that Go requires."""

    NEW_KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")

    def __init__(self, directory: Path) -> None:
        directory.mkdir()
        self.directory, self.ca = directory, str(directory / "ca.crt")
        openssl(directory, "req", "-x509", *self.NEW_KEY, "-keyout", "ca.key", "-out", "ca.crt", "-subj", "/CN=CA",
                "-addext", "keyUsage=keyCertSign")

    def issue(self, name: str, host: str | None = None, common_name: str | None = None) -> tuple[str, str]:
        """Returns the certificate's file and the key's."""
        files = str(self.directory / f"{name}.crt"), str(self.directory / f"{name}.key")
        if not os.path.exists(files[0]):
            openssl(self.directory, "req", "-x509", *self.NEW_KEY, "-keyout", files[1], "-out", files[0],
                    "-CA", "ca.crt", "-CAkey", "ca.key", "-subj", f"/CN={common_name or name}",
                    "-addext", "basicConstraints=CA:FALSE",
                    "-addext", f"subjectAltName=DNS:{name}" + (f",IP:{host}" if host else ""))
        return files

    def context(self, client: str | None = None) -> ssl.SSLContext:
        context = ssl.create_default_context(cafile=self.ca)
        if client:
            context.load_cert_chain(*self.issue(client))
        return context


class EtcdCluster(AccessCluster):
    """Each node serves the keyspace default and `keyspaces`. `client_auth` turns TLS on."""

    def __init__(self, count: int = 3, shards: int = 2, keyspaces: Sequence[str] = (), client_auth: str | None = None,
                 engine: str = "rocksdb", etcd: dict[str, Any] | None = None, **named: Any) -> None:
        self.keyspaces, self.client_auth, self.engine, self.etcd = ["default", *keyspaces], client_auth, engine, etcd
        self.ports: dict[tuple[str, str], int] = {}
        self.certificates: Certificates | None = None
        super().__init__(count, shards, configure=self._add_plugin, **named)

    def _add_plugin(self, node: AccessNode, sections: dict[str, Any]) -> None:
        first, *others = (f"{node.host}:{self.port(node, name)}" for name in self.keyspaces)
        sections["plugins"]["api"].append("etcd")
        sections["plugins"]["options"]["etcd"] = {
            "address": first, "keyspaces": [f"{name}={address}" for name, address in zip(self.keyspaces[1:], others)],
            **(self.etcd or {})}
        self.replace["engine: rocksdb"] = f"engine: {self.engine}"
        if not self.client_auth:
            return
        self.certificates = self.certificates or Certificates(Path(self.directory, "certificates"))
        certificate, key = self.certificates.issue(node.id, node.host)
        sections["security"] = {"tls": {"enabled": True, "cert_file": certificate, "key_file": key,
                                        "ca_file": self.certificates.ca, "client_auth": self.client_auth}}
        node.tls = ClientTls(self.certificates.ca, node.id)
        node.tls.context.load_cert_chain(*self.certificates.issue("operator"))

    def port(self, node: AccessNode, keyspace: str = "default") -> int:
        if (node.id, keyspace) not in self.ports:
            self.ports[node.id, keyspace] = Ports.take()
        return self.ports[node.id, keyspace]

    def urls(self, keyspace: str = "default") -> list[str]:
        scheme = "https" if self.client_auth else "http"
        return [f"{scheme}://{node.host}:{self.port(node, keyspace)}" for node in self.nodes]

    def gateway(self, index: int = 0, keyspace: str = "default", token: str | None = None,
                client: str | None = None) -> Gateway:
        node = self.nodes[index]
        tls = self.certificates.context(client) if self.certificates else None
        return Gateway(node.host, self.port(node, keyspace), tls, token)

    def greyctl(self, *arguments: str, status: int = 0, index: int = 0) -> str:
        """Returns both outputs."""
        node = self.nodes[index]
        environment = node.environment(self.admin)
        if self.client_auth:
            environment["GREY_ENDPOINTS"] = f"https://{node.host}:{node.api_port}"
        done = subprocess.run([Settings.greyctl(), *arguments], env=environment, stdin=subprocess.DEVNULL,
                              cwd=self.directory, capture_output=True, text=True, timeout=4 * PATIENCE_S, check=False)
        assert done.returncode == status, f"greyctl {arguments}: {done.returncode}: {done.stdout}{done.stderr}"
        return done.stdout + done.stderr

    def keyspace(self, name: str = "default") -> dict[str, Any]:
        found, = (each for each in self.administer("GET", "/v1/cluster/keyspaces")["keyspaces"] if each["name"] == name)
        return found

    def leader(self, keyspace: str = "default") -> AccessNode:
        def find() -> str | None:
            shards = self.administer("GET", "/v1/cluster/replication")["shards"]
            return next(each["leader"] for each in shards if each["shard"] == self.keyspace(keyspace)["shard"])

        return self.node_named(wait_until(find, PATIENCE_S, "a leader", 0.1))

    def serve(self) -> "EtcdCluster":
        """Starts the nodes, and creates the keyspaces."""
        self.start().wait_healthy(PATIENCE_S)
        for name in self.keyspaces:
            self.administer("POST", "/v1/cluster/keyspaces", {"name": name})
        return self


class Program:
    """A process that ends with the test."""

    def __init__(self, test: unittest.TestCase, log: Path, *command: object,
                 environment: dict[str, str] | None = None) -> None:
        self.log = log
        with log.open("ab") as output:
            self.process = start_process([str(word) for word in command], output, environment)
        test.addCleanup(self.kill)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def output(self) -> str:
        return self.log.read_text(errors="replace")

    def wait_for(self, condition: Callable[[], Result], what: str, limit_s: float = PATIENCE_S) -> Result:
        def check() -> Result | None:
            assert self.process.poll() is None, f"{self.log.stem} has ended:\n{self.output()[-3000:]}"
            try:
                return condition()
            except (OSError, RpcError):
                return None

        return wait_until(check, limit_s, lambda: f"{what}:\n{self.output()[-3000:]}", 0.1)


class EtcdTest(ClusterTest):
    cluster: EtcdCluster

    def start_cluster(self, *arguments: Any, **named: Any) -> Gateway:
        """Returns a client of the first node."""
        cluster = self.cluster = EtcdCluster(*arguments, **named)
        self.addCleanup(lambda: cluster.close(keep=self._has_failed() or Settings.keep))
        self.directory = Path(cluster.directory)
        return cluster.serve().gateway()

    def start_etcd(self, *flags: str) -> Gateway:
        """One etcd 3.5. It needs a cluster's directory."""
        port, peer = Ports.take(), f"http://127.0.0.1:{Ports.take()}"
        url = f"http://127.0.0.1:{port}"
        self.etcd = Program(
            self, self.directory / "etcd.log", installed("etcd") / "etcd", f"--data-dir={self.directory}/etcd",
            f"--listen-client-urls={url}", f"--advertise-client-urls={url}", f"--listen-peer-urls={peer}",
            f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}", "--unsafe-no-fsync", *flags)
        client = Gateway("127.0.0.1", port)
        self.etcd.wait_for(client.revision, "etcd's start")
        return client

    def assert_error(self, code: int, message: str, call: Callable[..., object], *arguments: Any, **named: Any) -> None:
        with self.assertRaises(RpcError) as raised:
            call(*arguments, **named)
        self.assertEqual(raised.exception.code, code, raised.exception)
        self.assertIn(message, raised.exception.message)
