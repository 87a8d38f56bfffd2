#!/usr/bin/env python3
"""Kubernetes 1.34 on Grey. The class Faults needs root, for network namespaces."""
import json
import subprocess
import sys

import programs
from etcd_fixture import PATIENCE_S, EtcdTest, installed, main, wait_until
from kubernetes import CONFIG_MAPS, Background, Churn, ControlPlane, Informer, versions_of

sys.path.insert(0, str(programs.TREE / "tests/faults"))

import namespaces  # noqa: E402


class KubernetesTest(EtcdTest):
    def start_secured_cluster(self, **named):
        """Returns the apiserver's flags. Its certificate has a role for the keyspace."""
        installed("kubernetes")
        self.start_cluster(client_auth="require", **named)
        self.cluster.set_role("kubernetes", write=["__keyspace__/{default}/"], read=["__keyspace__/{default}/"])
        self.cluster.greyctl("access", "grant", "cert:kubernetes", "--role", "kubernetes")
        self.cluster.enable()
        self.plane = ControlPlane(self, self.directory)
        certificate, key = self.cluster.certificates.issue("kubernetes")
        authority = self.cluster.certificates.ca
        return f"--etcd-cafile={authority}", f"--etcd-certfile={certificate}", f"--etcd-keyfile={key}"

    def start_churn(self):
        self.informers = [Informer(self, api) for api in self.plane.apis]
        self.churn = Churn(self, self.plane.apis)
        self.wait_for_writes()

    def wait_for_writes(self):
        goal = len(self.churn.kept) + 20
        self.plane.servers[0].wait_for(lambda: len(self.churn.kept) >= goal, "more writes", 2 * PATIENCE_S)

    def assert_views_are_current(self):
        self.churn.stopping.set()
        self.churn.join()
        # A list comes from the apiserver's cache, so it is compared with the keys too.
        stored = self.cluster.gateway(client="kubernetes").items(key="/registry/configmaps/default/",
                                                                 range_end="/registry/configmaps/default0")
        expected = {item["key"].decode().rsplit("/")[-1]: str(item["mod_revision"]) for item in stored}
        self.assertLessEqual(self.churn.kept, set(expected))
        for api, informer in zip(self.plane.apis, self.informers):
            self.assertEqual(versions_of(api.request("GET", CONFIG_MAPS)[1]["items"]), expected)
            wait_until(lambda informer=informer: informer.view == expected, PATIENCE_S,
                       lambda informer=informer: f"a view without {set(informer.view.items()) ^ set(expected.items())}")


class OneApiserver(KubernetesTest):
    def test_objects_and_watches_across_a_failover(self):
        flags = self.start_secured_cluster()
        self.plane.start_apiserver(self.cluster.urls(), *flags)
        self.plane.kubectl("create", "secret", "generic", "large", f"--from-literal=a={'x' * 100_000}")
        self.start_churn()
        leader = self.cluster.leader()
        leader.kill()
        self.wait_for_writes()
        leader.start()
        self.cluster.wait_healthy(PATIENCE_S)
        self.assert_views_are_current()
        names = self.plane.kubectl("get", "configmaps", "--chunk-size=7", "-o", "name").split()
        self.assertEqual(names, [f"configmap/{name}" for name in sorted(self.informers[0].view)])
        self.assertEqual(len(self.plane.kubectl("get", "secret", "large", "-o", "jsonpath={.data.a}")), 133_336)


class Migration(KubernetesTest):
    def test_a_control_plane_keeps_its_objects(self):
        def objects():
            listed = self.plane.kubectl("get", "-A", "-o", "json", "configmaps,deployments,clusterroles,namespaces")
            return json.loads(listed)["items"]

        self.start_cluster()
        self.plane, source = ControlPlane(self, self.directory), f"http://127.0.0.1:{self.start_etcd().port}"
        self.plane.start_apiserver([source])
        self.plane.kubectl("create", "deployment", "web", "--image=web")
        self.plane.kubectl("create", "configmap", "settings", "--from-literal=a=b")
        before = objects()
        self.plane.servers[0].kill()
        self.cluster.greyctl("etcd", "migrate", "--from", source)
        self.etcd.kill()
        self.plane.start_apiserver(self.cluster.urls())
        after = objects()
        self.assertEqual([item for item in before if item not in after], [])
        self.plane.kubectl("label", "configmap", "settings", "a=b")
        version = json.loads(self.plane.kubectl("get", "configmap", "settings", "-o", "json"))
        self.assertGreater(int(version["metadata"]["resourceVersion"]), max(map(int, versions_of(before).values())))


class Snapshots(KubernetesTest):
    def objects(self):
        listed = self.plane.kubectl("get", "-A", "-o", "json", "secrets,deployments,clusterroles,namespaces")
        return json.loads(listed)["items"]

    def save(self, url):
        self.plane.servers[-1].kill()
        subprocess.run([installed("etcd") / "etcdctl", f"--endpoints={url}", "snapshot", "save", "etcd.db"],
                       cwd=self.directory, env={}, capture_output=True, check=True)

    def test_a_control_plane_moves_to_etcd_and_back(self):
        self.start_cluster(1)
        self.plane = ControlPlane(self, self.directory)
        self.plane.start_apiserver(self.cluster.urls())
        self.plane.kubectl("create", "deployment", "web", "--image=web")
        before = self.objects()
        self.save(self.cluster.urls()[0])
        subprocess.run([installed("etcd") / "etcdutl", "snapshot", "restore", "etcd.db", "--data-dir=etcd"],
                       cwd=self.directory, env={}, capture_output=True, check=True)
        etcd = f"http://127.0.0.1:{self.start_etcd().port}"
        self.plane.start_apiserver([etcd])
        self.assertEqual(self.objects(), before)

        self.plane.kubectl("scale", "deployment", "web", "--replicas=2")
        self.plane.kubectl("create", "secret", "generic", "from-etcd", "--from-literal=a=b")
        before = self.objects()
        self.save(etcd)
        self.etcd.kill()
        self.cluster.greyctl("etcd", "keyspace", "restore", "default", "--input", "etcd.db")
        self.plane.start_apiserver(self.cluster.urls())
        self.assertEqual(self.objects(), before)


class StrictWriter(Background):
    """Creates config maps, and records the status of each request."""

    def __init__(self, test, api):
        self._api, self.statuses = api, []
        super().__init__(test)

    def step(self):
        self.statuses.append(None)
        body = json.dumps({"metadata": {"name": f"map-{len(self.statuses)}"}})
        self.statuses[-1] = self._api.request("POST", CONFIG_MAPS, body)[0]
        self.stopping.wait(0.05)


class Restore(KubernetesTest):
    def start_plane(self, keyspace):
        (self.directory / keyspace).mkdir()
        plane = ControlPlane(self, self.directory / keyspace)
        return plane, plane.start_apiserver(self.cluster.urls(keyspace))

    def test_a_deleted_namespace_comes_back_while_another_control_plane_sees_no_error(self):
        def shop():
            listed = plane.kubectl("get", "-n", "shop", "-o", "json", "secrets,deployments")
            return [(item["metadata"]["uid"], item.get("data"), item.get("spec"))
                    for item in json.loads(listed)["items"]]

        installed("kubernetes")
        self.start_cluster(shards=1, keyspaces=["other"])
        (plane, api), (_, other) = self.start_plane("default"), self.start_plane("other")
        manager = plane.start_controller_manager()
        plane.kubectl("create", "namespace", "shop")
        plane.kubectl("create", "-n", "shop", "secret", "generic", "password", "--from-literal=a=b")
        plane.kubectl("create", "-n", "shop", "deployment", "web", "--image=web", "--replicas=0")
        before = shop()
        self.cluster.greyctl("snapshot", "create", "--output", "backup.snap")
        plane.kubectl("delete", "namespace", "shop")
        self.assertEqual(shop(), [])
        manager.kill()

        own_view, other_view, writer = Informer(self, api), Informer(self, other), StrictWriter(self, other)
        plane.kubectl("create", "configmap", "later")
        wait_until(lambda: "later" in own_view.view and other_view.view, PATIENCE_S, "both views")
        self.cluster.greyctl("etcd", "keyspace", "restore", "default", "--input", "backup.snap")
        # The apiserver keeps running, so it must notice the compaction and refill its caches.
        wait_until(lambda: "later" not in own_view.view, 2 * PATIENCE_S, "a new list")
        wait_until(lambda: api.request("GET", "/api/v1/namespaces/shop?resourceVersion=0")[0] == 200, 2 * PATIENCE_S,
                   "the namespace in the cache")
        self.assertEqual(shop(), before)
        plane.kubectl("scale", "-n", "shop", "deployment", "web", "--replicas=1")

        writer.stopping.set()
        writer.join()
        self.assertEqual(set(writer.statuses), {201})
        wait_until(lambda: len(other_view.view) == len(writer.statuses), PATIENCE_S, "every config map")
        self.assertEqual(other_view.lists, 1)


class Faults(KubernetesTest):
    def kill_the_leader(self):
        leader = self.cluster.leader()
        leader.kill()
        self.wait_for_writes()
        leader.start()

    def isolate_the_leader(self):
        leader = self.cluster.nodes.index(self.cluster.leader())
        self.network.split([[leader], [index for index in range(self.network.count) if index != leader]])
        self.wait_for_writes()
        self.network.heal()

    def move_the_shard(self):
        def holders():
            shards = self.cluster.administer("GET", "/v1/cluster/replication")["shards"]
            shard, = (each for each in shards if each["shard"] == self.cluster.keyspace()["shard"])
            return {replica["node"] for replica in shard["replicas"]}

        before = holders()
        self.cluster.greyctl("cluster", "remove-member", max(before))
        self.assertTrue(holders() - before)

    def split_the_shard(self):
        for number in range(50):
            self.cluster.put(f"neighbour-{number}", "x" * 100_000)
        before = self.cluster.keyspace()["shard"]
        self.cluster.greyctl("cluster", "split", str(before))
        self.assertNotEqual(self.cluster.keyspace()["shard"], before)

    def restart_each_node(self):
        for node in self.cluster.nodes:
            self.assertEqual(node.stop(), 0)
            node.start()
            self.cluster.wait_healthy(PATIENCE_S)

    def test_two_apiservers_and_the_controller_manager(self):
        installed("kubernetes")
        if reason := namespaces.why_not():
            self.skipTest(reason)
        self.network = namespaces.Namespaces(4)
        flags = self.start_secured_cluster(count=4, shards=1, network=self.network)
        for _ in range(2):
            self.plane.start_apiserver(self.cluster.urls(), *flags, "--etcd-compaction-interval=15s")
        manager = self.plane.start_controller_manager()
        self.plane.kubectl("create", "deployment", "web", "--image=web", "--replicas=0")
        self.start_churn()
        faults = self.kill_the_leader, self.isolate_the_leader, self.split_the_shard, self.restart_each_node
        for replicas, fault in enumerate((*faults, self.move_the_shard), 1):
            self.cluster.wait_healthy(PATIENCE_S)
            fault()
            self.wait_for_writes()
            self.plane.kubectl("scale", "deployment", "web", f"--replicas={replicas}")
            manager.wait_for(lambda replicas=replicas: self.plane.kubectl("get", "pods").count("web-") == replicas,
                             f"the pods after {fault.__name__}")
        self.plane.kubectl("delete", "deployment", "web", "--cascade=foreground")
        self.assertEqual(self.plane.kubectl("get", "pods,replicasets", "-o", "name"), "")
        self.assert_views_are_current()


if __name__ == "__main__":
    main()
