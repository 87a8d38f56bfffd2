"""Zones, a single replica, and the upgrade of a released chart on the real control plane. Run through run.py."""
import json
import re
import socket

import image
import released
from control_plane import CHART
from kubernetes_test import Release
from runtime import scratch, wait_for
from values_test import ADDITIONS, ENCRYPTION, ZONE


class ZonedRelease(Release):
    def label_machines(self, label, zones):
        self.zone_of = {f"machine-{number}": zone for number, zone in enumerate(zones)}
        for machine, zone in self.zone_of.items():
            self.plane.call("PATCH", f"/api/v1/nodes/{machine}", {"metadata": {"labels": {label: zone}}})

    def zones(self):
        return {member["id"]: member.get("zone") for member in self.greyctl("cluster", "members")["members"]}

    def wait_for_zones(self):
        expected = {name: self.zone_of[pod["spec"]["nodeName"]] for name, pod in self.pods().items()}
        wait_for(f"the zones {expected}", lambda: self.zones() == expected)


class ZonesTest(ZonedRelease):
    def test_pods_and_replicas_follow_the_zones_by_default(self):
        self.prepare("zones")
        self.label_machines(ZONE, "aaabc")
        with self.step("install"):
            self.upgrade()
            self.settle(3)
            self.start_client()
            self.wait_for_zones()
            self.assertEqual(sorted(self.zones().values()), ["a", "b", "c"])

        with self.step("with two pods in one zone, no shard depends on it"):
            self.upgrade(replicas=4)
            self.settle(4)
            self.wait_for_zones()
            wait_for("every zone to be dispensable", lambda: [
                zone["would_stop"] for zone in self.greyctl("cluster", "status")["zones"]] == [0, 0, 0])


class UpgradeTest(ZonedRelease):
    def test_released_chart_upgrades_and_gains_zones_and_larger_volumes(self):
        self.prepare("upgrade", storage_class="expandable")
        self.plane.call("POST", "/apis/storage.k8s.io/v1/storageclasses", {
            "metadata": {"name": "expandable"}, "provisioner": "grey.test/none", "allowVolumeExpansion": True})
        self.values["persistence"] = {"storageClass": "expandable"}
        self.label_machines(ZONE, "abcde")
        self.label_machines("rack", "12345")
        with self.step("install the released chart"):
            self.helm("install", "grey", released.unpack_chart(scratch("chart")), "--values=-")
            three = self.settle(3)
            self.start_client()

        with self.step("upgrade with the same values"):
            self.helm("upgrade", "grey", CHART, "--reuse-values")
            self.assertEqual(self.settle(3), three)
            self.assertEqual(set(self.zones().values()), {None})

        with self.step("enlarge the volumes without a restart"):
            containers = [self.container(name) for name in three]
            documented = re.search(r"```sh\n(kubectl get pvc.*?)\nhelm",
                                   (image.TREE / "docs/containers.md").read_text(), re.S)[1]
            self.enlarge("200Gi", documented.replace("kubectl", "kubectl --namespace upgrade"))
            refusal = self.helm("upgrade", "grey", CHART, "--values=-", "--set=persistence.size=300Gi", succeeds=False)
            self.enlarge("300Gi", re.search(r"kubectl .*orphan", refusal, re.S)[0])
            self.assertTrue(all(container.running() for container in containers))

        with self.step("a lookup without permission stops at the first pod"):
            self.upgrade(zones={"nodeLookup": True, "label": "rack", "createClusterRole": False}, wait=False)
            wait_for("the refusal", lambda: any("403" in run.log() and "permission to get nodes" in run.log()
                                                for run in self.kubelet.pod("grey-2").containers))

        with self.step("with the role, the members get their zones"):
            self.upgrade(zones={"nodeLookup": True, "label": "rack"}, wait=False)
            self.assertEqual(self.settle(3), three)
            self.wait_for_zones()

    def enlarge(self, size, commands):
        done = self.plane.run("sh", "-ec", commands)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.upgrade(persistence={**self.values["persistence"], "size": size})
        self.settle(3)
        claims = self.plane.call("GET", f"{self.kubelet.api}/persistentvolumeclaims")["items"]
        claims += json.loads(self.kubectl("get", "statefulset/grey", "-ojson").stdout)["spec"]["volumeClaimTemplates"]
        self.assertEqual([claim["spec"]["resources"]["requests"]["storage"] for claim in claims], [size] * 4)


class EncryptedTest(Release):
    def set_keys(self, method, path, *keys):
        self.plane.call(method, f"{self.kubelet.api}/{path}",
                        {"metadata": {"name": "grey-key"}, "stringData": {"master.key": "\n".join(keys)}})

    def master_keys(self):
        return {node["master_key"] for node in self.greyctl("encryption", "status")["nodes"]}

    def test_a_running_release_is_encrypted_and_changes_its_key(self):
        self.prepare("encrypted")
        old, new = "ab" * 32, "cd" * 32
        with self.step("install"):
            self.upgrade()
            three = self.settle(3)
            self.start_client()

        with self.step("enable encryption"):
            self.set_keys("POST", "secrets", old)
            self.upgrade(**ENCRYPTION)
            self.assertEqual(self.settle(3), three)
            self.assertEqual(self.container("grey-0").exec("greyctl", "encryption", "rewrite").returncode, 0)
            self.assertEqual(self.greyctl("encryption", "status")["state"], "encrypted")
            self.assertEqual(self.container("grey-0").exec("grep", "-r", old, "/var/lib/grey").returncode, 1)
            self.assertNotIn("master key", str(self.greyctl("cluster", "status")["problems"]))
            first, = self.master_keys()

        with self.step("change the key; this kubelet updates a secret only in new pods"):
            self.set_keys("PUT", "secrets/grey-key", new, old)
            self.upgrade(podLabels={"key": "new"})
            self.assertEqual(self.settle(3), three)
            second, = self.master_keys()
            self.assertNotEqual(first, second)
            self.set_keys("PUT", "secrets/grey-key", new)

        with self.step("check a volume with the new key alone"):
            self.upgrade(maintenance=["grey-2"], wait=False)
            self.kubectl("delete", "pod", "grey-2")
            wait_for("maintenance", lambda: any("greyd does not run" in run.log() for pod in self.kubelet.history
                                                for run in pod.containers))
            done = self.container("grey-2").exec("greyctl", "fsck")
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            self.upgrade(succeeds=False, encryption={})


class DevelopmentTest(Release):
    admin_pod = "grey-0"

    def test_one_replica_without_zone_labels_serves_every_protocol(self):
        self.prepare("development")
        self.plane.call("POST", f"{self.kubelet.api}/configmaps", {"metadata": {"name": "extra"}, "data": {"a": "b"}})
        self.values["config"]["log"] = {"level": "${LEVEL}"}
        with self.step("install"):
            self.upgrade(replicas=1, **ADDITIONS)
            one = self.settle(1)
            self.start_client()
            self.assertIn("starting without a zone", self.container("grey-0").log())
            self.assertEqual(self.container("grey-0").exec("cat", "/extra/a").stdout, "b")

        with self.step("the service's ports respond"):
            self.greyctl("etcd", "keyspace", "create", "staging", "--port", "2479")
            endpoints, = json.loads(self.kubectl("get", "endpointslices", "-ojson",
                                                 "-lkubernetes.io/service-name=grey").stdout)["items"]
            ports = {port["name"]: port["port"] for port in endpoints["ports"]}
            put = b'POST /v3/kv/put HTTP/1.1\r\nHost: grey\r\nContent-Length: 14\r\n\r\n{"key":"YQ=="}'
            for name, request, response in [("redis", b"PING\r\n", b"+PONG"), ("etcd", put, b" 200 "),
                                            ("etcd-2479", put, b" 200 ")]:
                with socket.create_connection((self.kubelet.ready_addresses[0], ports[name]), 60) as connection:
                    connection.sendall(request)
                    self.assertIn(response, connection.makefile("rb").readline())

        with self.step("an upgrade keeps the data", outage=True):
            self.upgrade(podLabels={"tier": "other"})
            self.assertEqual(self.settle(1), one)
