"""etcd, kube-apiserver, kube-controller-manager and kube-scheduler in the tests' network namespace."""
import functools
import json
import os
import secrets
import ssl
import subprocess
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any

import image
from runtime import SUBNET, scratch, sh, wait_for

CHART = image.TREE / "packaging/helm/grey"
HOST, PORT = f"{SUBNET}.1", "6443"  # on the bridge, where pods reach it
SERVER = f"https://{HOST}:{PORT}"
CONTROLLERS = ("statefulset,job,endpointslice,disruption,garbagecollector,serviceaccount,persistentvolume-binder,"
               "pvc-protection,root-ca-cert-publisher")
Object = dict[str, Any]


class ControlPlane:
    """Its processes end with the PID namespace of run.py."""

    def __init__(self) -> None:
        self._directory = directory = scratch("control-plane")
        self._token = secrets.token_hex()
        self._processes: list[subprocess.Popen[bytes]] = []
        key, certificate, kubeconfig = directory / "key", directory / "certificate", directory / "kubeconfig"
        sh("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-out", certificate,
           "-subj", "/CN=apiserver", "-addext", f"subjectAltName=IP:{HOST}")
        self._tls = ssl.create_default_context(cafile=certificate)
        (directory / "tokens").write_text(f"{self._token},admin,admin,system:masters\n")
        kubeconfig.touch(0o600)
        kubeconfig.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": SERVER, "certificate-authority": str(certificate)}}],
            "users": [{"name": "test", "user": {"token": self._token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))
        self._environment = {"PATH": os.environ["PATH"], "HOME": str(directory), "KUBECONFIG": str(kubeconfig)}

        self._start("etcd", f"--data-dir={directory}/etcd", "--listen-client-urls=http://127.0.0.1:2379",
                    "--advertise-client-urls=http://127.0.0.1:2379", "--listen-peer-urls=http://127.0.0.1:2380")
        self._start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", f"--bind-address={HOST}",
                    "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none",
                    f"--tls-cert-file={certificate}", f"--tls-private-key-file={key}",
                    f"--token-auth-file={directory}/tokens", "--authorization-mode=RBAC",
                    f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}",
                    f"--service-account-issuer={SERVER}", "--service-cluster-ip-range=10.78.0.0/24",
                    "--feature-gates=PodTopologyLabelsAdmission=true",  # the default from Kubernetes 1.35
                    "--disable-admission-plugins=TaintNodesByCondition")
        wait_for("kube-apiserver", self._ready, 300)
        common = [f"--kubeconfig={kubeconfig}", "--leader-elect=false", "--secure-port=0"]
        self._start("kube-controller-manager", *common, f"--controllers={CONTROLLERS}",
                    "--pvclaimbinder-sync-period=2s", f"--root-ca-file={certificate}")
        self._start("kube-scheduler", *common)

    def _start(self, *command: str) -> None:
        with (self._directory / f"{command[0]}.log").open("w") as log:
            self._processes.append(subprocess.Popen(command, env=self._environment, stdout=log, stderr=log))

    def _ready(self) -> bool:
        if any(process.poll() is not None for process in self._processes):
            raise RuntimeError("\n".join(path.read_text()[-2000:] for path in self._directory.glob("*.log")))
        try:
            self.call("GET", "/readyz")
        except OSError:
            return False
        return True

    def call(self, method: str, path: str, body: Object | None = None) -> Object:
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        request = urllib.request.Request(SERVER + path, json.dumps(body).encode() if body else None, method=method,
                                         headers={"Authorization": f"Bearer {self._token}", "Content-Type": kind})
        with urllib.request.urlopen(request, context=self._tls, timeout=60) as response:
            return json.load(response) if response.headers.get_content_type() == "application/json" else {}

    def find(self, path: str) -> Object | None:
        try:
            return self.call("GET", path)
        except urllib.error.HTTPError as error:
            if error.code != 404:
                raise
            return None

    def run(self, *command: str | Path, stdin: str = "") -> subprocess.CompletedProcess[str]:
        """Runs helm or kubectl."""
        return subprocess.run(command, env=self._environment, input=stdin, capture_output=True, text=True, check=False)

    def create_namespace(self, name: str) -> None:
        """The namespace admits only pods that meet the strictest Pod Security Standard."""
        labels = {f"pod-security.kubernetes.io/{mode}": "restricted" for mode in ("enforce", "warn")}
        self.call("POST", "/api/v1/namespaces", {"metadata": {"name": name, "labels": labels}})


@functools.cache
def shared() -> ControlPlane:
    return ControlPlane()
