"""Installs the chart with Helm and operates it under writes. The Kubernetes controllers are real, and kubelet.py runs
the pods. Run through run.py."""
import base64
import contextlib
import http.client
import json
import random
import shutil
import signal
import socket
import ssl
import sys
import threading
import time
import unittest
import urllib.error

import control_plane
from control_plane import CHART
from kubelet import Kubelet
from runtime import Container, scratch, wait_for

MACHINES = 5
MAX_WRITES = 20000


class Client(threading.Thread):
    """Writes ten new keys a second through the endpoints of the client service, without retries."""

    def __init__(self, kubelet, tls):
        super().__init__(daemon=True)
        self.kubelet, self.tls, self.host = kubelet, tls, f"grey.{kubelet.namespace}.svc"
        self.acknowledged, self.failures, self.stopping = [], [], threading.Event()

    def request(self, method, path, body=None, host=None):
        with contextlib.closing(http.client.HTTPConnection(host or self.host)) as connection:
            connection.sock = socket.create_connection((random.choice(self.kubelet.ready_addresses), 8080), 30)
            if self.tls:
                connection.sock = self.tls.wrap_socket(connection.sock, server_hostname=self.host)
            connection.request(method, path, body)
            response = connection.getresponse()
            return response.status, response.read().decode()

    def run(self):
        for key in map(str, range(MAX_WRITES)):
            if self.stopping.wait(0.1):
                return
            try:
                status, text = self.request("PUT", f"/v1/kv/{key}?timeout=20s", key)
            except (OSError, IndexError, http.client.HTTPException) as error:
                status, text = 0, repr(error)
            if status == 200:
                self.acknowledged.append(key)
            else:
                self.failures.append(f"{time.strftime('%T')} {status} {text}")

    def missing(self):
        expected, stored, cursor = set(self.acknowledged), set(), ""
        while True:
            page = json.loads(self.request("GET", f"/v1/kv?timeout=20s{cursor}")[1])
            stored |= {item["key"] for item in page["items"] if item["value"] == item["key"]}
            if "next" not in page:
                return expected - stored
            cursor = f"&cursor={page['next']}"


class Release(unittest.TestCase):
    admin_pod = "grey-1"

    def prepare(self, namespace, storage_class=""):
        self.plane, self.namespace = control_plane.shared(), namespace
        self.plane.create_namespace(namespace)
        self.kubelet = Kubelet(self.plane, namespace, MACHINES, storage_class)
        self.addCleanup(self.kubelet.close)
        self.values = {"image": "localhost/grey", "shards": 4, "config": {
            "runtime": {"loops": 1}, "plugins": {"options": {"kv": {"wiped_after": "5s"}}}}}
        self.client = None

    def start_client(self, tls=None):
        wait_for("the client service", lambda: self.kubelet.ready_addresses)
        self.client = Client(self.kubelet, tls)
        self.addCleanup(self.client.stopping.set)
        self.client.start()

    @contextlib.contextmanager
    def step(self, name, outage=False):
        """No acknowledged write may be lost, and unless there is an outage no write may fail."""
        print(f"\n  {time.strftime('%T')} {name}", end=" ", file=sys.stderr, flush=True)
        try:
            yield
            self.assertEqual(self.kubelet.errors, [])
            count = len(self.client.acknowledged)
            wait_for("more writes", lambda: len(self.client.acknowledged) > count + 5)
            self.assertEqual(self.client.missing(), set())
            if outage:
                self.client.failures.clear()
            self.assertEqual(self.client.failures, [])
        except Exception:
            print(*self.kubelet.errors, self.kubectl("get", "pods").stdout, sep="\n", file=sys.stderr)
            for pod in self.kubelet.history[-8:]:
                for container in pod.containers[-2:]:
                    print(f"-- {pod.pod_name}", *container.log().splitlines()[-15:], sep="\n", file=sys.stderr)
            raise

    def kubectl(self, *arguments):
        return self.plane.run("kubectl", "--namespace", self.namespace, *arguments)

    def helm(self, *arguments, succeeds=True):
        done = self.plane.run("helm", "--namespace", self.namespace, *arguments, stdin=json.dumps(self.values))
        self.assertEqual(done.returncode == 0, succeeds, done.stderr)
        return done.stderr

    def upgrade(self, wait=True, succeeds=True, **values):
        self.values.update(values)
        self.helm("upgrade", "--install", "grey", CHART, "--values=-", "--timeout=4m", *["--wait"] * wait,
                  succeeds=succeeds)

    def container(self, name):
        return self.kubelet.pod(name).containers[-1]

    def greyctl(self, *arguments):
        done = self.container(self.admin_pod).exec("greyctl", *arguments, "-o", "json")
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout or "null")

    def members(self):
        """Member numbers by id. A node that is removed and added again gets a new number."""
        return {member["id"]: member["number"] for member in self.greyctl("cluster", "members")["members"]}

    def pods(self):
        pods = self.plane.call("GET", f"{self.kubelet.api}/pods?labelSelector=app.kubernetes.io/component=node")
        return {pod["metadata"]["name"]: pod for pod in pods["items"]}

    def settle(self, replicas):
        def rolled_out():
            item = self.plane.call("GET", f"/apis/apps/v1/namespaces/{self.namespace}/statefulsets/grey")
            counts = {item["status"].get(key) for key in ("replicas", "availableReplicas", "updatedReplicas")}
            return (item["status"].get("observedGeneration") == item["metadata"]["generation"] and
                    counts == {replicas} and not any("deletionTimestamp" in pod["metadata"]
                                                     for pod in self.pods().values()))

        wait_for(f"{replicas} available pods", rolled_out)
        self.greyctl("cluster", "wait", "--balanced", "--limit", "2m")
        members = self.members()
        self.assertEqual(sorted(members), [f"grey-{ordinal}" for ordinal in range(replicas)])
        return members


class ScalingTest(Release):
    def create_secret(self):
        """Follows docs/containers.md."""
        directory, peers = scratch("certificates", 10001), f"grey-peers.{self.namespace}.svc.cluster.local"
        pods = [f"grey-{ordinal}.{domain}" for domain in (peers, "grey-peers") for ordinal in range(3)]
        service = f"grey.{self.namespace}"
        names = ",".join([peers, *pods, "grey", service, f"{service}.svc", f"{service}.svc.cluster.local"])
        create = Container("certs", ["greyctl", "certs", "create", "--output", "/tls", "--client", "app", names], {},
                           {"/tls": directory})
        self.assertEqual(create.process.wait(60), 0, create.log())
        files = {"ca.crt": "ca.crt", "tls.crt": "grey-peers.crt", "tls.key": "grey-peers.key"}
        self.plane.call("POST", f"{self.kubelet.api}/secrets", {"metadata": {"name": "grey-tls"}, "data": {
            key: base64.b64encode((directory / name).read_bytes()).decode() for key, name in files.items()}})
        tls = ssl.create_default_context(cafile=directory / "ca.crt")
        tls.load_cert_chain(directory / "app.crt", directory / "app.key")
        return tls

    def evict(self, name):
        self.plane.call("POST", f"{self.kubelet.api}/pods/{name}/eviction",
                        {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}})

    def test_scaling_and_restarts_with_tls_fail_no_write(self):
        self.prepare("scaling")
        with self.step("install"):
            tls = self.create_secret()
            self.upgrade(tls={"secretName": "grey-tls"})
            three = self.settle(3)
            self.start_client(tls)
            self.assertEqual(self.client.request("GET", "/v1/kv/0", host="rebound.example")[0], 421)
            with self.assertRaises(OSError):
                anonymous = ssl.create_default_context(cadata=tls.get_ca_certs(binary_form=True)[0])
                Client(self.kubelet, anonymous).request("GET", "/v1/kv/0")
            first_containers = [self.container(name) for name in three]

        with self.step("an upgrade cannot drop TLS"):
            self.assertIn("would disable TLS", self.helm("upgrade", "grey", CHART, "--set=image=a", succeeds=False))

        with self.step("scale up to 5"):
            self.upgrade(replicas=5)
            five = self.settle(5)
            self.assertTrue(all(member["shards"] for member in self.greyctl("cluster", "members")["members"]))
            self.assertEqual(len({pod["spec"]["nodeName"] for pod in self.pods().values()}), 5)

        with self.step("kubectl cannot scale down"):
            self.assertIn("helm upgrade", self.kubectl("scale", "statefulset/grey", "--replicas=3").stderr)
            self.assertIn("helm upgrade",
                          self.kubectl("patch", "statefulset/grey", "--patch", '{"spec":{"replicas":3}}').stderr)

        with self.step("one eviction at a time"):
            self.evict("grey-4")
            with self.assertRaisesRegex(urllib.error.HTTPError, "429"):
                self.evict("grey-3")
            self.assertEqual(self.settle(5), five)

        with self.step("scale down to 3"):
            self.upgrade(replicas=3)
            self.assertEqual(self.settle(3), three)
            self.assertTrue(all(container.running() for container in first_containers))

        with self.step("roll back to 5, onto the leftover volumes"):
            self.helm("rollback", "grey", "--wait")
            again = self.settle(5)
            self.assertGreater(min(again["grey-3"], again["grey-4"]), max(five.values()))
            self.assertTrue((self.kubelet.volume("data-grey-4") / "removed/identity").exists())

        with self.step("rolling update"):
            before = len(self.kubelet.history)
            self.upgrade(replicas=5, config={**self.values["config"], "log": {"format": "json"}})
            self.assertEqual(self.settle(5), again)
            self.assertLessEqual(set(again), {pod.pod_name for pod in self.kubelet.history[before:]})
            self.assertEqual(self.greyctl("cluster", "verify")["shards"]["equal"], 4)


class FailureTest(Release):
    def test_failures_lose_no_write(self):
        self.prepare("failures")
        with self.step("install with more pods than bootstrap peers"):
            self.upgrade(replicas=5)
            five = self.settle(5)
            self.start_client()

        with self.step("roll back a scale-up whose pod is pending"):
            self.upgrade(replicas=6, wait=False)
            wait_for("anti-affinity to leave grey-5 pending",
                     lambda: "anti-affinity" in json.dumps(self.pods().get("grey-5", {}).get("status")))
            self.invite("grey-5")
            self.helm("rollback", "grey", "--wait")
            self.assertEqual(self.settle(5), five)
            self.assertEqual(self.greyctl("cluster", "jobs")["jobs"][0]["phase"], "cancelled")

        with self.step("stop all pods and start them again", outage=True):
            self.assertEqual(self.kubectl("scale", "statefulset/grey", "--replicas=0").stderr, "")
            wait_for("the pods to stop", lambda: not self.pods())
            self.assertEqual(self.kubectl("scale", "statefulset/grey", "--replicas=5").stderr, "")
            self.assertEqual(self.settle(5), five)

        with self.step("a bad configuration reaches only one pod", outage=True):
            good, survivor = self.values["config"], self.container("grey-0")
            self.upgrade(replicas=5, config={**good, "log": {"level": "loud"}}, wait=False)
            wait_for("grey-4 to fail",
                     lambda: any("log.level" in run.log() for run in self.kubelet.pod("grey-4").containers))
            survivor.stop()
            wait_for("grey-0 to restart", lambda: self.container("grey-0") is not survivor and
                     self.container("grey-0").exec("grey-probe", "live").returncode == 0)
            self.helm("rollback", "grey")
            self.values["config"] = good
            self.assertEqual(self.settle(5), five)

        with self.step("a reinstall keeps the data, and cannot skip the drain", outage=True):
            self.helm("uninstall", "grey")
            wait_for("the pods to stop", lambda: not self.pods())
            self.assertIn("cluster of 5 nodes", self.helm("install", "grey", CHART, "--set=image=a", succeeds=False))
            self.upgrade(replicas=5)
            self.assertEqual(self.settle(5), five)

        with self.step("check a volume in maintenance", outage=True):
            self.upgrade(maintenance=["grey-2"], wait=False)
            self.recreate("grey-2")
            wait_for("grey-2 to pause", lambda: "greyd does not run" in self.container("grey-2").log())
            check = self.container("grey-2").exec("greyctl", "fsck")
            self.assertEqual(check.returncode, 0, check.stdout + check.stderr)
            self.upgrade(maintenance=[], wait=False)
            self.recreate("grey-2")
            self.assertEqual(self.settle(5), five)

        with self.step("a bootstrap peer loses its volume", outage=True):
            volume = self.kubelet.volume("data-grey-0")
            self.container("grey-0").stop(signal.SIGKILL)
            shutil.rmtree(volume / "data")
            wait_for("grey-0 to rejoin", lambda: self.members().get("grey-0", 0) > 5)
            self.settle(5)

        with self.step("a refused drain deletes no pod, and a drained pod stays out", outage=True):
            self.greyctl("cluster", "set", "replication_factor=4")
            self.upgrade(replicas=3, succeeds=False)
            self.assertEqual(len(self.pods()), 5)
            wait_for("one removal", lambda: len(self.members()) == 4)
            drained, = set(five) - set(self.members())
            wait_for(f"{drained} to restart", lambda: "does not join" in self.container(drained).log())
            self.assertEqual(len(self.members()), 4)

        with self.step("a rollback adds the drained pod again"):
            self.helm("rollback", "grey")
            wait_for(f"{drained} to rejoin", lambda: drained in self.members())
            self.settle(5)

    def recreate(self, name):
        old = self.kubelet.pod(name)
        self.assertEqual(self.kubectl("delete", "pod", name, "--wait=false").returncode, 0)
        wait_for(f"a new {name}", lambda: self.kubelet.pod(name) is not old and self.kubelet.pod(name).containers)

    def invite(self, name):
        """Leaves the invitation of a pod that asked to join and then went away."""
        address = f"{name}.grey-peers.{self.namespace}.svc.cluster.local:9080"
        self.client.request("POST", "/v1/cluster/members?timeout=1s", json.dumps({"address": address}))
        wait_for("the invitation", lambda: self.greyctl("cluster", "jobs")["jobs"][0]["subject"] == address)
