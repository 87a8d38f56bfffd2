"""Renders the chart against a mock API server. Needs only helm on PATH: python3 -m unittest template_test"""
import http.server
import json
import os
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path

import yaml

CHART = Path(__file__).resolve().parents[2] / "packaging/helm/grey"
KINDS = {"v1": ["ConfigMap", "PersistentVolumeClaim", "Service", "ServiceAccount"],
         "apps/v1": ["Deployment", "StatefulSet"], "monitoring.coreos.com/v1": ["ServiceMonitor"],
         "rbac.authorization.k8s.io/v1": ["ClusterRole", "ClusterRoleBinding"],
         "batch/v1": ["Job"], "policy/v1": ["PodDisruptionBudget"]}
DISCOVERY = {
    "/version": {"major": "1", "minor": "30", "gitVersion": "v1.30.0"},
    "/api": {"versions": ["v1"]},
    "/apis": {"groups": [{"name": group.split("/")[0], "versions": [{"groupVersion": group, "version": "v1"}]}
                         for group in KINDS if "/" in group]},
    **{f"/apis/{group}" if "/" in group else "/api/v1": {"groupVersion": group, "resources": [
        {"name": f"{kind.lower()}s", "kind": kind, "namespaced": True, "verbs": ["get"]} for kind in kinds]}
       for group, kinds in KINDS.items()},
}
API = "/api/v1/namespaces/default"
TLS = {"tls": {"secretName": "grey-tls"}}
OPTIONAL_TLS = {**TLS, "config": {"security": {"tls": {"plaintext": "accept"}}}}


class ApiServer(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        found = {**DISCOVERY, **self.server.objects}.get(self.path.split("?")[0])
        self.send_response(200 if found else 404)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(found).encode() if found else b"")

    def log_message(self, *arguments):
        pass


def nested(key, value):
    for part in reversed(key.split(".")):
        value = {part: value}
    return value


class TemplateCase(unittest.TestCase):
    chart = CHART

    def setUp(self):
        self.server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), ApiServer))
        self.server.objects = {}
        threading.Thread(target=self.server.serve_forever, args=[0.05], daemon=True).start()
        self.addCleanup(self.server.shutdown)
        self.home = self.enterContext(tempfile.TemporaryDirectory())

    def helm(self, values, *flags):
        return subprocess.run(
            ["helm", "template", "grey", self.chart, "--values=-", "--dry-run=server", "--disable-openapi-validation",
             f"--kube-apiserver=http://127.0.0.1:{self.server.server_port}", *flags],
            input=json.dumps({"image": "localhost/grey", "scaleGuard": False, **values}),
            env={"PATH": os.environ["PATH"], "HOME": self.home}, capture_output=True, text=True, check=False)

    def render(self, values, *flags):
        done = self.helm(values, *flags)
        self.assertEqual(done.returncode, 0, done.stderr)
        return {(item["kind"], item["metadata"]["name"]): item for item in yaml.safe_load_all(done.stdout) if item}

    def refusal(self, values, *flags):
        done = self.helm(values, *flags)
        self.assertNotEqual(done.returncode, 0)
        return done.stderr

    def deploy(self, values):
        self.server.objects = {}
        record = self.render(values)["ConfigMap", "grey"]
        record["metadata"].setdefault("annotations", {}).update({
            "meta.helm.sh/release-name": "grey", "meta.helm.sh/release-namespace": "default"})
        self.server.objects = {f"{API}/configmaps/grey": record}
        return record

    def pod(self, values):
        return self.render(values)["StatefulSet", "grey"]["spec"]["template"]

    def config(self, values):
        return yaml.safe_load(self.pod(values)["metadata"]["annotations"]["grey/config"])

    def variable(self, name, values):
        objects = self.render(values)
        container, = objects["StatefulSet", "grey"]["spec"]["template"]["spec"]["containers"]
        reference, = (item["valueFrom"]["configMapKeyRef"] for item in container["env"] if item["name"] == name)
        return objects["ConfigMap", reference["name"]]["data"][reference["key"]]


class TemplateTest(TemplateCase):
    def test_backup_agents_are_optional_and_restart_no_node(self):
        plain = self.render(TLS)
        self.assertNotIn(("Deployment", "grey-backup"), plain)
        self.assertNotIn(("Deployment", "grey-backup"), self.render({"backup": None}))
        backup = {"repository": "s3://bucket/grey", "continuous": True, "envSecret": "aws", "tokenSecret": "agent",
                  "encryptionKeySecret": "key", "extraArgs": ["--interval=1m"]}
        objects = self.render({**TLS, "backup": backup})
        self.assertEqual(objects["StatefulSet", "grey"], plain["StatefulSet", "grey"])
        pod = objects["Deployment", "grey-backup"]["spec"]["template"]
        self.assertEqual(pod["metadata"]["labels"]["app.kubernetes.io/component"], "backup")
        (container,) = pod["spec"]["containers"]
        for flag in ("--to=s3://bucket/grey", "--every=24h", "--keep=14", "--continuous", "--interval=1m",
                     "--token-file=/etc/grey/backup-token/token", "--encryption-key-file=/etc/grey/backup-key/key",
                     "--endpoint=https://grey-2.grey-peers.default.svc.cluster.local:8080"):
            self.assertIn(flag, container["args"])
        self.assertEqual(container["envFrom"], [{"secretRef": {"name": "aws"}}])
        self.assertEqual({mount["name"] for mount in container["volumeMounts"]},
                         {volume["name"] for volume in pod["spec"]["volumes"]})

    def test_a_backup_directory_needs_a_claim(self):
        self.assertIn("existingClaim", self.refusal({"backup": {"repository": "/backups/grey"}}))
        objects = self.render({"backup": {"repository": "/backups/grey", "existingClaim": "nfs"}})
        self.assertIn({"name": "backups", "persistentVolumeClaim": {"claimName": "nfs"}},
                      objects["Deployment", "grey-backup"]["spec"]["template"]["spec"]["volumes"])

    def test_pod_carries_its_configuration_and_script(self):
        pod = self.pod({"config": {"log": {"level": "debug"}}, "podAnnotations": {"grey/config": "other"}})
        volume, = (volume for volume in pod["spec"]["volumes"] if volume["name"] == "chart")
        files = {item["path"]: pod["metadata"]["annotations"][item["fieldRef"]["fieldPath"].split("'")[1]]
                 for item in volume["downwardAPI"]["items"]}
        self.assertEqual(yaml.safe_load(files["grey.yaml"])["log"], {"level": "debug"})
        self.assertEqual(files["node.sh"], (CHART / "files/node.sh").read_text())

    def test_bootstrap_outwaits_dns_caches_if_other_members_can_exist(self):
        self.assertEqual(self.config({})["plugins"]["options"]["kv"]["bootstrap_wait"], "${BOOTSTRAP_WAIT}")
        self.assertEqual(self.variable("BOOTSTRAP_WAIT", {}), "3s")
        self.assertEqual(self.variable("BOOTSTRAP_WAIT", {"replicas": 4}), "3m")

    def test_maintenance_and_scaling_restart_no_pod(self):
        values = {"replicas": 5, "maintenance": ["grey-1", "grey-4"]}
        self.assertEqual(self.pod(values), self.pod({}))
        self.assertEqual(self.variable("MAINTENANCE", values), "grey-1 grey-4")
        self.assertIn("such as grey-0", self.refusal({"maintenance": ["node-1"]}))

    def test_probes_that_restart_a_pod_need_no_certificate(self):
        tls_only = nested("config.security.tls.metrics", "require")
        for values, scheme in [(TLS, "HTTP"), ({**TLS, **tls_only}, "HTTPS"), (tls_only, "HTTP")]:
            container, = self.pod(values)["spec"]["containers"]
            for probe in ("startupProbe", "livenessProbe"):
                self.assertEqual(container[probe]["httpGet"], {"path": "/healthz", "port": "metrics", "scheme": scheme})

    def test_token_secret_reaches_the_nodes_and_the_drain_job(self):
        token = nested("access.tokenSecret", "123")
        for values in (token, {**TLS, **token}):
            objects = self.render(values)
            for key in [("StatefulSet", "grey"), ("Job", "grey-drain")]:
                with self.subTest(values=values, key=key):
                    pod = objects[key]["spec"]["template"]["spec"]
                    container, = pod["containers"]
                    path, = (Path(item["value"]) for item in container["env"] if item["name"] == "GREY_TOKEN_FILE")
                    name, = (item["name"] for item in container["volumeMounts"]
                             if Path(item["mountPath"]) == path.parent)
                    secret, = (volume["secret"] for volume in pod["volumes"] if volume["name"] == name)
                    self.assertEqual(secret, {"secretName": "123", "items": [{"key": "token", "path": path.name}],
                                              "defaultMode": 0o440})
        self.assertIn("tokenSecret", self.refusal(nested("access.tokenSecret", "a\nb: c")))

    def test_no_token_is_mounted_by_default(self):
        for values in ({}, {"access": None}):
            self.assertNotRegex(str(self.render(values)), "GREY_TOKEN|'access'")

    def test_managed_keys_are_refused_with_advice(self):
        for key, value, advice in [
                ("network.api_addr", "0.0.0.0:1", "use service"), ("network.metrics_addr", "0.0.0.0:1", "is fixed"),
                ("plugins.options.http.hosts", [], "use extraHosts"), ("storage.shards", 1, "use shards"),
                ("security.tls.peer_names", ["a"], "tls.secretName"), ("plugins.options", "a", "must be a map"),
                ("plugins.metrics", [], "includes prometheus"), ("plugins.api", "http", "a list that includes http")]:
            with self.subTest(key):
                self.assertRegex(self.refusal({"config": nested(key, value)}), f"config.{key} .*{advice}")

    def test_memory_follows_the_request_unless_there_is_a_limit(self):
        for values, memory in [
                ({}, "1024MiB"), ({"resources": None}, "1024MiB"), (nested("resources.limits.memory", "8Gi"), None),
                (nested("resources.requests.memory", "1.5Gi"), "768MiB"),
                (nested("resources.requests.memory", "1G"), "476MiB"),
                (nested("resources.requests.memory", 2**32), "2048MiB"),
                (nested("resources.requests.memory", "100Mi"), "64MiB"),
                (nested("config.runtime.memory", "3GiB"), "3GiB")]:
            with self.subTest(values):
                self.assertEqual(self.config(values)["runtime"].get("memory"), memory)

    def test_tls_changes_in_steps(self):
        for old, new, message in [(TLS, {}, "would disable TLS"), ({}, TLS, "to enable TLS")]:
            self.deploy(old)
            self.assertIn(message, self.refusal(new, "--is-upgrade"))
            self.render(OPTIONAL_TLS, "--is-upgrade")
            self.deploy(OPTIONAL_TLS)
            self.render(new, "--is-upgrade")

    def test_replication_factor_cannot_change(self):
        self.deploy({"replicas": 5})
        self.assertIn("greyctl cluster set replication_factor=5",
                      self.refusal({"replicas": 5, "replicationFactor": 5}, "--is-upgrade"))

    def test_reinstall_on_old_volumes_cannot_skip_the_drain(self):
        record = self.deploy({"replicas": 5})
        self.render({"replicas": 3})  # the claims were deleted
        self.server.objects[f"{API}/persistentvolumeclaims/data-grey-4"] = {
            "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data-grey-4"}}
        self.assertIn("install with replicas: 5", self.refusal({"replicas": 3}))
        self.render({"replicas": 5})
        self.render({"replicas": 3}, "--is-upgrade")
        self.assertEqual(record["metadata"]["annotations"]["helm.sh/resource-policy"], "keep")
