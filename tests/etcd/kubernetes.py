"""A Kubernetes control plane without nodes, and clients that change and watch its objects."""
import http.client
import itertools
import json
import secrets
import ssl
import subprocess
import threading
import time
import unittest
from collections.abc import Sequence
from pathlib import Path

from etcd_fixture import PATIENCE_S, Certificates, Ports, Program, installed, openssl
from gateway import Gateway, Object

CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
CLIENT_ERRORS = (OSError, ValueError, http.client.HTTPException)


class ControlPlane:
    def __init__(self, test: unittest.TestCase, directory: Path) -> None:
        self._test, self._directory, self._programs = test, directory, installed("kubernetes")
        self._certificates = Certificates(directory / "kubernetes")
        self._token = secrets.token_hex()
        self.servers: list[Program] = []
        self.apis: list[Gateway] = []
        (directory / "tokens").write_text(f"{self._token},admin,admin,system:masters\n")
        openssl(directory, "genrsa", "-out", "accounts.key", "2048")

    def start_apiserver(self, urls: Sequence[str], *flags: str) -> Gateway:
        """Returns its client once it is ready."""
        port, accounts = Ports.take(), self._directory / "accounts.key"
        certificate, key = self._certificates.issue("apiserver", "127.0.0.1")
        server = Program(
            self._test, self._directory / f"apiserver-{port}.log", self._programs / "kube-apiserver",
            f"--etcd-servers={','.join(urls)}", "--bind-address=127.0.0.1", f"--secure-port={port}",
            "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", f"--tls-cert-file={certificate}",
            f"--tls-private-key-file={key}", f"--token-auth-file={self._directory}/tokens", "--authorization-mode=RBAC",
            f"--service-account-key-file={accounts}", f"--service-account-signing-key-file={accounts}",
            "--service-account-issuer=https://kubernetes.test", "--service-cluster-ip-range=10.78.0.0/24", *flags,
            environment={})
        api = Gateway("127.0.0.1", port, ssl.create_default_context(cafile=self._certificates.ca),
                      f"Bearer {self._token}")
        server.wait_for(lambda: api.request("GET", "/readyz")[0] == 200, "its readiness", 5 * PATIENCE_S)
        self.servers.append(server)
        self.apis.append(api)
        return api

    def _kubeconfig(self) -> str:
        path = self._directory / "kubeconfig"
        cluster = {"server": f"https://127.0.0.1:{self.apis[-1].port}", "certificate-authority": self._certificates.ca}
        path.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": cluster}],
            "users": [{"name": "test", "user": {"token": self._token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))
        return f"--kubeconfig={path}"

    def start_controller_manager(self) -> Program:
        """It ends if it loses its leader election lease."""
        return Program(self._test, self._directory / "controller-manager.log",
                       self._programs / "kube-controller-manager", self._kubeconfig(), "--secure-port=0",
                       "--controllers=deployment,replicaset,garbagecollector,namespace,serviceaccount", environment={})

    def kubectl(self, *arguments: str) -> str:
        """Uses the apiserver that was started last."""
        done = subprocess.run([str(self._programs / "kubectl"), self._kubeconfig(), *arguments], capture_output=True,
                              env={"HOME": str(self._directory)}, text=True, timeout=3 * PATIENCE_S, check=False)
        assert done.returncode == 0, f"kubectl {arguments}: {done.stdout}{done.stderr}"
        return done.stdout


def versions_of(items: list[Object]) -> dict[str, str]:
    return {item["metadata"]["name"]: item["metadata"]["resourceVersion"] for item in items}


class Background(threading.Thread):
    """Repeats step() until the test ends."""

    def __init__(self, test: unittest.TestCase) -> None:
        super().__init__(daemon=True)
        self.stopping = threading.Event()
        test.addCleanup(self.stopping.set)
        self.start()

    def run(self) -> None:
        while not self.stopping.is_set():
            try:
                self.step()
            except CLIENT_ERRORS:
                time.sleep(0.1)

    def step(self) -> None:
        raise NotImplementedError


class Churn(Background):
    """Creates, replaces and deletes config maps. Those in `kept` were acknowledged and are never deleted."""

    def __init__(self, test: unittest.TestCase, apis: Sequence[Gateway]) -> None:
        self._apis, self._numbers = itertools.cycle(apis), itertools.count()
        self.kept: set[str] = set()
        super().__init__(test)

    def step(self) -> None:
        api, number = next(self._apis), next(self._numbers)
        kept, changing = f"kept-{number}", f"changing-{number % 23}"

        def body(name: str) -> str:
            return json.dumps({"metadata": {"name": name}, "data": {"number": str(number)}})

        if api.request("POST", CONFIG_MAPS, body(kept))[0] == 201:
            self.kept.add(kept)
        if api.request("POST", CONFIG_MAPS, body(changing))[0] == 409:
            api.request("PUT" if number % 3 else "DELETE", f"{CONFIG_MAPS}/{changing}",
                        body(changing) if number % 3 else None)
        time.sleep(0.02)


class Informer(Background):
    """Lists once and then watches, as Kubernetes' controllers do. It lists again only if it is told to."""

    def __init__(self, test: unittest.TestCase, api: Gateway) -> None:
        self._api, self._version = api, ""
        self.view: dict[str, str] = {}
        self.lists = 0
        super().__init__(test)

    def step(self) -> None:
        if not self._version:
            status, listed = self._api.request("GET", CONFIG_MAPS)
            if status != 200:
                return
            self.view, self._version = versions_of(listed["items"]), listed["metadata"]["resourceVersion"]
            self.lists += 1
        connection = self._api.connect()
        try:
            connection.request("GET", f"{CONFIG_MAPS}?watch=1&resourceVersion={self._version}", None, self._api.headers)
            for line in connection.getresponse():
                self._apply(json.loads(line))
        finally:
            connection.close()

    def _apply(self, event: Object) -> None:
        if event.get("type", "ERROR") == "ERROR":
            if event.get("object", event).get("code") == 410:
                self._version = ""
            return
        (name, self._version), = versions_of([event["object"]]).items()
        if event["type"] == "DELETED":
            del self.view[name]
        else:
            self.view[name] = self._version
