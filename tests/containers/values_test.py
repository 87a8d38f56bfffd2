"""Renders zones, ports, pod settings and upgrades from the released chart. Needs helm: run_mocked.py --helm"""
import shutil
from pathlib import Path

import yaml

import released
from template_test import API, CHART, TLS, TemplateCase, nested

ZONE = "topology.kubernetes.io/zone"
NODES, DRAIN, AGENTS = ("StatefulSet", "grey"), ("Job", "grey-drain"), ("Deployment", "grey-backup")
BACKUP = {"backup": {"repository": "s3://bucket/grey"}}
ENCRYPTION = {"encryption": {"secretName": "grey-key"}}
ADDITIONS = {
    "commonLabels": {"team": "1"}, "podLabels": {"tier": "true"}, "extraEnv": [{"name": "LEVEL", "value": "info"}],
    "extraVolumes": [{"name": "extra", "configMap": {"name": "extra"}}],
    "extraVolumeMounts": [{"name": "extra", "mountPath": "/extra"}],
    "serviceAccount": {"create": True, "annotations": {"role": "backups"}},
    "etcd": {"enabled": True, "keyspacePorts": [2479]}, "redis": {"enabled": True},
    "affinity": {
        "nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [
            {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}]}},
        "podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
            {"topologyKey": "rack", "labelSelector": {"matchLabels": {"app": "other"}}}]}},
}


def pod_spec(objects, key=NODES):
    return objects[key]["spec"]["template"]["spec"]


def names(items):
    return {item["name"] for item in items}


def kinds(objects):
    return {kind for kind, _ in objects}


class ZonesTest(TemplateCase):
    def source(self, values, *flags):
        return self.render(values, *flags)["ConfigMap", "grey"]["data"]["zoneSource"]

    def test_default_needs_no_permission_and_no_label(self):
        objects = self.render({})
        self.assertFalse(kinds(objects) & {"ClusterRole", "ServiceAccount"})
        self.assertIn({"name": "POD_ZONE", "valueFrom": {"fieldRef": {"fieldPath": f"metadata.labels['{ZONE}']"}}},
                      pod_spec(objects)["containers"][0]["env"])
        spread, = pod_spec(objects)["topologySpreadConstraints"]
        self.assertEqual((spread["topologyKey"], spread["whenUnsatisfiable"]), (ZONE, "ScheduleAnyway"))
        config = objects[NODES]["spec"]["template"]["metadata"]["annotations"]["grey/config"]
        self.assertRegex(config, r"\nnode:\n  \w")  # where node.sh inserts the zone

    def test_lookup_gives_only_the_init_container_a_token(self):
        objects = self.render({"zones": {"nodeLookup": True, "label": "rack", "spread": "required"}})
        pod = pod_spec(objects)
        self.assertEqual(objects["ClusterRole", "grey.default.zones"]["rules"],
                         [{"apiGroups": [""], "resources": ["nodes"], "verbs": ["get"]}])
        self.assertIn(("ServiceAccount", pod["serviceAccountName"]), objects)
        self.assertIn("account", names(pod["initContainers"][0]["volumeMounts"]))
        self.assertNotIn("account", names(pod["containers"][0]["volumeMounts"]))
        spread, = pod["topologySpreadConstraints"]
        self.assertEqual((spread["topologyKey"], spread["whenUnsatisfiable"]), ("rack", "DoNotSchedule"))

    def test_administrator_can_provide_the_account_and_role(self):
        objects = self.render({"zones": {"nodeLookup": True, "createClusterRole": False},
                               "serviceAccount": {"name": "123"}})
        self.assertFalse(kinds(objects) & {"ClusterRole", "ClusterRoleBinding", "ServiceAccount"})
        self.assertEqual({pod_spec(objects, key)["serviceAccountName"] for key in (NODES, DRAIN)}, {"123"})

    def test_own_zone_and_constraints_win(self):
        self.assertEqual(self.source(nested("config.node.zone", "a")), "")
        own = [{"topologyKey": "rack"}]
        self.assertEqual(self.pod({"topologySpreadConstraints": own})["spec"]["topologySpreadConstraints"], own)

    def test_auto_keeps_what_is_deployed(self):
        self.deploy({})
        self.assertEqual(self.source({}, "--is-upgrade"), "pod")
        self.deploy(nested("zones.enabled", False))
        self.assertEqual(self.source({}, "--is-upgrade"), "")
        self.assertEqual(self.source(nested("zones.enabled", True), "--is-upgrade"), "pod")
        self.assertEqual(self.source({}), "pod")  # the claims were deleted
        self.server.objects[f"{API}/persistentvolumeclaims/data-grey-0"] = {
            "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data-grey-0"}}
        self.assertEqual(self.source({}), "")


class ValuesTest(TemplateCase):
    def test_app_version_is_the_release(self):
        version = yaml.safe_load((CHART / "Chart.yaml").read_text())["appVersion"]
        self.assertIn(f'GREY_RELEASE_VERSION "{version}"', (released.TREE / "sdk/include/grey/version.h").read_text())

    def test_protocols_get_their_plugins_and_ports(self):
        plugins = {"api": ["http", "resp", "own"], "options": {"etcd": {"address": "0.0.0.0:12379"}}}
        values = {**ADDITIONS, "config": {"plugins": plugins}}
        self.assertEqual(self.config(values)["plugins"]["api"], ["http", "resp", "own", "etcd"])
        objects = self.render(values)
        ports = {port["name"]: port["containerPort"] for port in pod_spec(objects)["containers"][0]["ports"]}
        for service in ("grey", "grey-peers"):
            routes = {(port["port"], ports.get(port["targetPort"], port["targetPort"]))
                      for port in objects["Service", service]["spec"]["ports"]}
            self.assertLessEqual({(8080, 8080), (6379, 6379), (2379, 12379), (2479, 2479)}, routes)

    def test_additions_reach_the_pods(self):
        objects = self.render({**ADDITIONS, **BACKUP})
        self.assertEqual({item["metadata"]["labels"]["team"] for item in objects.values()}, {"1"})
        self.assertEqual(objects["ServiceAccount", "grey"]["metadata"]["annotations"], {"role": "backups"})
        for key, account, tier in [(NODES, "grey", "true"), (AGENTS, "grey", None), (DRAIN, None, None)]:
            with self.subTest(key):
                pod, labels = pod_spec(objects, key), objects[key]["spec"]["template"]["metadata"]["labels"]
                self.assertEqual((labels["team"], labels.get("tier")), ("1", tier))
                self.assertEqual(pod.get("serviceAccountName"), account)
                self.assertIn("LEVEL", names(pod["containers"][0]["env"]))
                self.assertIn("extra", names(pod["containers"][0]["volumeMounts"]) & names(pod["volumes"]))
                self.assertEqual(pod["affinity"]["nodeAffinity"], ADDITIONS["affinity"]["nodeAffinity"])
        terms, = pod_spec(objects)["affinity"]["podAntiAffinity"].values()
        self.assertEqual([term["topologyKey"] for term in terms], ["rack", "kubernetes.io/hostname"])

    def test_service_monitor_scrapes_each_pod_once(self):
        objects = self.render({**TLS, **nested("config.security.tls.metrics", "require"),
                               "serviceMonitor": {"enabled": True, "labels": {"release": "prometheus"}}})
        monitor = objects["ServiceMonitor", "grey"]
        self.assertEqual(monitor["metadata"]["labels"]["release"], "prometheus")
        service, = (item for (kind, _), item in objects.items() if kind == "Service" and
                    monitor["spec"]["selector"]["matchLabels"].items() <= item["metadata"]["labels"].items())
        endpoint, = monitor["spec"]["endpoints"]
        self.assertIn(endpoint["port"], names(service["spec"]["ports"]))
        self.assertIn({"action": "replace", "targetLabel": "job", "replacement": "grey"}, endpoint["relabelings"])
        self.assertEqual((endpoint["scheme"], endpoint["tlsConfig"]["serverName"]),
                         ("https", "grey-peers.default.svc.cluster.local"))

    def test_one_replica_cannot_be_scaled(self):
        config = self.config({"replicas": 1})
        self.assertEqual((config["storage"]["replication_factor"], len(config["cluster"]["bootstrap_peers"])), (1, 1))
        for old, new in [(1, 3), (3, 1)]:
            self.deploy({"replicas": old})
            self.render({"replicas": old}, "--is-upgrade")
            self.assertIn(f"keep replicas: {old}", self.refusal({"replicas": new}, "--is-upgrade"))

    def test_volume_size_is_compared_by_value(self):
        deployed = self.render(nested("persistence.size", "1Ti"))[NODES]
        self.server.objects["/apis/apps/v1/namespaces/default/statefulsets/grey"] = deployed
        self.render(nested("persistence.size", "1024Gi"), "--is-upgrade")
        self.assertIn("--cascade=orphan", self.refusal(nested("persistence.size", "1.5Ti"), "--is-upgrade"))
        self.assertIn("cannot shrink; set it to 1Ti", self.refusal(nested("persistence.size", "1T"), "--is-upgrade"))

    def test_conflicts_are_refused(self):
        for values, message in [
                ({"replicas": 2}, "at least replicationFactor"), ({"replicationFactor": 1}, "unless replicas is 1"),
                ({"podLabels": {"app.kubernetes.io/name": "a"}}, "podLabels sets"),
                ({"extraEnv": [{"name": "GREY_CONFIG"}]}, "extraEnv sets"),
                ({"extraVolumes": [{"name": "data"}]}, "extraVolumes lists data"),
                ({"extraVolumeMounts": [{"name": "a"}]}, "add that volume"),
                (nested("serviceAccount.annotations.a", "b"), "needs serviceAccount.create"),
                (nested("etcd.keyspacePorts", [2479]), "needs etcd.enabled"),
                ({"etcd": {"enabled": True, "keyspacePorts": [9080]}}, "another port"),
                (nested("zones.label", "rack"), "needs zones.nodeLookup"),
                ({"zones": {"enabled": False, "spread": "required"}}, "no effect"),
                ({**nested("zones.enabled", True), **nested("config.node.zone", "a")}, "conflicts")]:
            with self.subTest(values):
                self.assertIn(message, self.refusal(values))


class EncryptionTest(TemplateCase):
    def test_only_the_nodes_get_the_key_and_it_follows_the_secret(self):
        values = {**ENCRYPTION, **TLS, **BACKUP}
        config, objects = self.config(values), self.render(values)
        self.assertEqual(config["security"]["encryption"], {"key_provider": "file"})
        self.assertTrue(config["security"]["tls"]["enabled"] and config["plugins"]["options"]["http"])
        path, pod = Path(config["plugins"]["options"]["file"]["path"]), pod_spec(objects)
        mount, = (item for item in pod["containers"][0]["volumeMounts"] if path.is_relative_to(item["mountPath"]))
        self.assertEqual(mount, {"name": "master-key", "mountPath": str(path.parent), "readOnly": True})
        self.assertIn({"name": "master-key", "secret": {
            "secretName": "grey-key", "items": [{"key": "master.key", "path": path.name}], "defaultMode": 0o440}},
            pod["volumes"])
        for key in (DRAIN, AGENTS):
            self.assertNotIn("grey-key", str(objects[key]))

    def test_bad_values_are_refused(self):
        for values, message in [
                ({"encryption": {"secret": "a"}}, "secret"), (nested("encryption.secretName", "A b"), "secretName"),
                (nested("encryption.secretName", "ab" * 32), "looks like a key"),
                (nested("config.storage.engine", "lmdb"), "needs the engine rocksdb"),
                (nested("config.security.encryption.key_provider", "command"), "conflicts"),
                (nested("config.plugins.options.file.path", "/var/lib/grey/key"), "conflicts"),
                ({"extraVolumes": [{"name": "master-key"}]}, "another name"),
                ({"extraVolumes": [{"name": "a"}],
                  "extraVolumeMounts": [{"name": "a", "mountPath": "/etc/grey/encryption/"}]}, "another path")]:
            with self.subTest(values):
                self.assertIn(message, self.refusal({**ENCRYPTION, **values}))

    def test_it_can_be_enabled_but_not_dropped(self):
        own_provider = nested("config.security.encryption.key_provider", "command")
        self.assertNotIn("keyProvider", self.deploy({})["data"])
        self.render(ENCRYPTION, "--is-upgrade")
        for old, new in [(ENCRYPTION, own_provider), (own_provider, ENCRYPTION)]:
            self.deploy(old)
            self.render(new, "--is-upgrade")
            self.assertIn("the volumes are encrypted", self.refusal({}, "--is-upgrade"))
        self.render({})  # the claims were deleted


class ReleasedChartTest(TemplateCase):
    def setUp(self):
        super().setUp()
        self.old_chart = released.unpack_chart(Path(self.home))
        # With --reuse-values, the new templates get the old defaults.
        self.reusing = shutil.copytree(CHART, Path(self.home) / "reusing")
        shutil.copy(self.old_chart / "values.yaml", self.reusing)

    def install_old(self, values):
        self.chart = self.old_chart
        self.deploy(values)
        return self.render(values)

    def test_upgrade_changes_only_the_script_in_the_pods(self):
        for values in (BACKUP, {**BACKUP, **TLS, "replicas": 5, "redis": {"enabled": True}, "antiAffinity": "preferred",
                                "config": {"node": {"zone": "a"}, "plugins": {"api": ["http", "resp", "etcd"]}}}):
            old = self.install_old(values)
            script = (CHART / "files/node.sh").read_text()
            old[NODES]["spec"]["template"]["metadata"]["annotations"]["grey/script"] = script
            for self.chart in (CHART, self.reusing):
                new = self.render(values, "--is-upgrade")
                self.assertEqual(set(new), set(old))
                for key in (NODES, DRAIN, AGENTS, ("Service", "grey")):
                    self.assertEqual(new[key], old[key])

    def test_new_values_change_no_immutable_field(self):
        old = self.install_old(BACKUP)
        for self.chart in (CHART, self.reusing):
            new = self.render({**BACKUP, **ADDITIONS, **ENCRYPTION, "zones": {"nodeLookup": True},
                               "serviceMonitor": {"enabled": True}}, "--is-upgrade")
            self.assertIn("ClusterRole", kinds(new))
            for key in (NODES, AGENTS):
                self.assertEqual({**new[key]["spec"], "template": None}, {**old[key]["spec"], "template": None})
