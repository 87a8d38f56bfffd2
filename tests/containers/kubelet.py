"""Stands in for the kubelet and the cluster DNS: runs one namespace's pods with runtime.py, and reports their status.

Probes run five times as often as specified, and a failed container restarts after a fixed delay. Mounted secrets
are not updated.
"""
import base64
import contextlib
import http.client
import os
import ssl
import threading
import time
import traceback
import urllib.error
from datetime import datetime, timezone
from pathlib import Path

from control_plane import HOST, PORT, ControlPlane, Object
from runtime import Container, Hosts, Network, scratch, wait_for

PROBE_SPEEDUP = 5
RESTART_DELAY_S = 3
CONFIG_MAP_PERIOD_S = 8


class Kubelet:
    def __init__(self, plane: ControlPlane, namespace: str, machines: int, storage_class: str = "") -> None:
        self.plane, self.namespace, self.api = plane, namespace, f"/api/v1/namespaces/{namespace}"
        self.hosts = Hosts()
        self.history: list[Pod] = []
        self.errors: list[str] = []
        self.ready_addresses: list[str] = []  # the endpoints of services with a cluster IP
        self.mounted_config_maps: list[tuple[str, Path]] = []
        self._config_maps_due = 0.0
        self.stopping = threading.Event()
        capacity = {"cpu": "64", "memory": "256Gi", "pods": "100"}
        plane.call("DELETE", "/api/v1/nodes")  # those of an earlier test
        for name in (f"machine-{number}" for number in range(machines)):
            plane.call("POST", "/api/v1/nodes", {"metadata": {"name": name, "labels": {"kubernetes.io/hostname": name}},
                                                 "status": {"capacity": capacity, "allocatable": capacity}})
        for number in range(machines + 1):
            plane.call("POST", "/api/v1/persistentvolumes", {"metadata": {"name": f"{namespace}-{number}"}, "spec": {
                "capacity": {"storage": "1Ti"}, "accessModes": ["ReadWriteOnce"], "storageClassName": storage_class,
                "hostPath": {"path": str(scratch("volume"))}}})
        self._thread = threading.Thread(target=self._watch, daemon=True)
        self._thread.start()

    def pod(self, name: str) -> "Pod":
        return next(pod for pod in reversed(self.history) if pod.pod_name == name)

    def volume(self, claim: str) -> Path:
        name = self.plane.call("GET", f"{self.api}/persistentvolumeclaims/{claim}")["spec"]["volumeName"]
        return Path(self.plane.call("GET", f"/api/v1/persistentvolumes/{name}")["spec"]["hostPath"]["path"])

    def close(self) -> None:
        self.stopping.set()
        self._thread.join()
        for pod in self.history:
            pod.deleted.set()
        for pod in self.history:
            pod.join()

    def _watch(self) -> None:
        while not self.stopping.wait(0.5):
            try:
                self._sync_pods()
                self._sync_names()
                self._sync_config_maps()
            except Exception:
                self.errors.append(traceback.format_exc())

    def _sync_pods(self) -> None:
        known = {pod.uid: pod for pod in self.history}
        for item in self.plane.call("GET", f"{self.api}/pods")["items"]:
            pod = known.get(item["metadata"]["uid"])
            if not pod and "nodeName" in item["spec"]:
                pod = Pod(self, item)
                self.history.append(pod)
                pod.start()
            if pod and "deletionTimestamp" in item["metadata"]:
                pod.deleted.set()

    def _sync_config_maps(self) -> None:
        if time.monotonic() < self._config_maps_due:
            return
        self._config_maps_due = time.monotonic() + CONFIG_MAP_PERIOD_S
        current = {item["metadata"]["name"]: item for item in self.plane.call("GET", f"{self.api}/configmaps")["items"]}
        for name, directory in list(self.mounted_config_maps):
            for key, text in current.get(name, {}).get("data", {}).items():
                if (directory / key).read_text() != text:
                    (directory / ".new").write_text(text)
                    (directory / ".new").rename(directory / key)

    def _sync_names(self) -> None:
        names, ready = [], []
        slices = self.plane.call("GET", f"/apis/discovery.k8s.io/v1/namespaces/{self.namespace}/endpointslices")
        for item in slices["items"]:
            labels = item["metadata"]["labels"]
            domain = f"{labels['kubernetes.io/service-name']}.{self.namespace}.svc.cluster.local"
            for endpoint in item["endpoints"] or []:
                if not endpoint["conditions"]["ready"]:
                    continue
                address = endpoint["addresses"][0]
                if "service.kubernetes.io/headless" not in labels:
                    ready.append(address)
                else:
                    names.append((f"{endpoint['hostname']}.{domain}" if "hostname" in endpoint else domain, address))
        self.hosts.publish(names)
        self.ready_addresses = ready


class Pod(threading.Thread):
    def __init__(self, kubelet: Kubelet, item: Object) -> None:
        super().__init__(daemon=True)
        self.pod_name, self.uid = item["metadata"]["name"], item["metadata"]["uid"]
        self.containers: list[Container] = []  # one per start
        self.deleted = threading.Event()
        self.network = Network()
        self._kubelet, self._plane, self._spec = kubelet, kubelet.plane, item["spec"]
        self._item = item
        self._container, = self._spec["containers"]
        self._path = f"{kubelet.api}/pods/{self.pod_name}"
        self._reported: tuple[str, bool] | None = None

    def run(self) -> None:
        try:
            self._run_containers()
            self.network.close()
            self.deleted.wait()
            if not self._kubelet.stopping.is_set() and self._plane.find(self._path):
                self._plane.call("DELETE", self._path, {"gracePeriodSeconds": 0, "preconditions": {"uid": self.uid}})
        except urllib.error.HTTPError as error:
            if error.code not in (404, 409):  # the pod is gone already
                self._kubelet.errors.append(traceback.format_exc())
        except Exception:
            self._kubelet.errors.append(traceback.format_exc())

    def _run_containers(self) -> None:
        volumes = {volume["name"]: self._volume(volume) for volume in self._spec["volumes"]}
        for spec in self._spec.get("initContainers", []):
            while not self.deleted.is_set():
                if (container := self._start(spec, volumes)) and container.process.wait() == 0:
                    break
                self.deleted.wait(RESTART_DELAY_S)
        status = 1
        while not self.deleted.is_set():
            if container := self._start(self._container, volumes):
                self._report("Running", ready=False)
                self._probe(container)
                if "lifecycle" in self._container and not self._kubelet.stopping.is_set():
                    container.exec(*self._container["lifecycle"]["preStop"]["exec"]["command"])
                grace = 0 if self._kubelet.stopping.is_set() else self._spec["terminationGracePeriodSeconds"]
                status = container.stop(grace=grace)
                if self._spec["restartPolicy"] == "Never":
                    break
                self._report("Running", ready=False)
            self.deleted.wait(RESTART_DELAY_S)
        self._report("Succeeded" if status == 0 else "Failed", ready=False)

    def _start(self, spec: Object, volumes: dict[str, Path]) -> Container | None:
        if (environment := self._environment(spec)) is None:
            return None
        mounts = {mount["mountPath"]: volumes[mount["name"]] for mount in spec["volumeMounts"]}
        mounts["/etc/hosts"] = self._kubelet.hosts.path
        user = "{runAsUser}:{runAsGroup}".format(**self._spec["securityContext"])
        self.containers.append(Container(self.pod_name, spec["command"], environment, mounts, self.network, user))
        return self.containers[-1]

    def _probe(self, container: Container) -> None:
        """Returns when the container has exited or must be stopped."""
        failures = {kind: 0 for kind in ("startupProbe", "livenessProbe", "readinessProbe") if kind in self._container}
        due = dict.fromkeys(failures, 0.0)
        while container.running() and not self.deleted.wait(0.2):
            for kind in ["startupProbe"] if "startupProbe" in failures else list(failures):
                probe = self._container[kind]
                if time.monotonic() < due[kind]:
                    continue
                passed = self._passes(probe, container)
                due[kind] = time.monotonic() + probe["periodSeconds"] / PROBE_SPEEDUP
                failures[kind] = 0 if passed else failures[kind] + 1
                failed = failures[kind] >= probe["failureThreshold"]
                if kind == "readinessProbe":
                    if passed or failed:
                        self._report("Running", ready=passed)
                elif failed:
                    return
                elif kind == "startupProbe" and passed:
                    del failures[kind]

    def _passes(self, probe: Object, container: Container) -> bool:
        if "exec" in probe:
            return container.exec(*probe["exec"]["command"]).returncode == 0
        get, timeout = probe["httpGet"], probe["timeoutSeconds"]
        port, = (port["containerPort"] for port in self._container["ports"] if port["name"] == get["port"])
        connection = http.client.HTTPConnection(self.network.address, port, timeout)
        if get["scheme"] == "HTTPS":
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE  # as in the kubelet
            connection = http.client.HTTPSConnection(self.network.address, port, timeout=timeout, context=tls)
        try:
            with contextlib.closing(connection):
                connection.request("GET", get["path"])
                return 200 <= connection.getresponse().status < 400
        except (OSError, http.client.HTTPException):
            return False

    def _report(self, phase: str, ready: bool) -> None:
        if self._reported == (phase, ready):
            return
        self._reported = (phase, ready)
        now = datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")
        self._plane.call("PATCH", f"{self._path}/status", {"status": {
            "phase": phase, "podIP": self.network.address, "podIPs": [{"ip": self.network.address}],
            "conditions": [{"type": "Ready", "status": str(ready), "lastTransitionTime": now}]}})

    def _field(self, reference: Object) -> str:
        path, _, key = reference["fieldPath"].removesuffix("']").partition("['")
        section, field = path.split(".")
        value = self._item[section][field]
        return value.get(key, "") if key else value

    def _projected_files(self, source: Object) -> dict[str, str]:
        api = self._kubelet.api
        if "configMap" in source:
            return self._plane.call("GET", f"{api}/configmaps/{source['configMap']['name']}")["data"]
        path = f"{api}/serviceaccounts/{self._spec['serviceAccountName']}/token"
        return {source["serviceAccountToken"]["path"]: self._plane.call("POST", path, {"spec": {}})["status"]["token"]}

    def _environment(self, spec: Object) -> dict[str, str] | None:
        """None while a required ConfigMap is missing."""
        values = {"KUBERNETES_SERVICE_HOST": HOST, "KUBERNETES_SERVICE_PORT": PORT}
        for variable in spec["env"]:
            if "value" in variable:
                values[variable["name"]] = variable["value"]
            elif reference := variable["valueFrom"].get("configMapKeyRef"):
                if found := self._plane.find(f"{self._kubelet.api}/configmaps/{reference['name']}"):
                    values[variable["name"]] = found["data"][reference["key"]]
                elif not reference.get("optional"):
                    return None
            else:
                values[variable["name"]] = self._field(variable["valueFrom"]["fieldRef"])
        return values

    def _volume(self, volume: Object) -> Path:
        api, group = self._kubelet.api, self._spec["securityContext"]["fsGroup"]
        if "persistentVolumeClaim" in volume:
            directory = self._kubelet.volume(volume["persistentVolumeClaim"]["claimName"])
        else:
            directory = scratch(volume["name"])
        os.chown(directory, 0, group)
        source = volume.get("configMap") or volume.get("secret")
        directory.chmod(0o755 if source else 0o2775)
        if source:
            path = f"secrets/{source['secretName']}" if "secret" in volume else f"configmaps/{source['name']}"
            for name, text in (wait_for(path, lambda: self._plane.find(f"{api}/{path}")) or {})["data"].items():
                (directory / name).write_bytes(base64.b64decode(text) if "secret" in volume else text.encode())
                (directory / name).chmod(source["defaultMode"])
                os.chown(directory / name, 0, group)
        for item in volume.get("downwardAPI", {}).get("items", []):
            (directory / item["path"]).write_text(self._field(item["fieldRef"]))
        for item in volume.get("projected", {}).get("sources", []):
            for name, text in self._projected_files(item).items():
                (directory / name).write_text(text)
        if "configMap" in volume:
            self._kubelet.mounted_config_maps.append((volume["configMap"]["name"], directory))
        return directory
