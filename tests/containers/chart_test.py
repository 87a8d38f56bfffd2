"""Renders the chart and validates it with kube-apiserver. Run through run.py."""
import json
import unittest

import control_plane
from control_plane import CHART
from runtime import Container, scratch
from values_test import ADDITIONS, BACKUP

TEXT = 'a: "b"\n{{ .Release.Name }} #c'
EVERYTHING = {
    **ADDITIONS, **BACKUP, "zones": {"nodeLookup": True},
    "replicas": 7, "replicationFactor": 5, "shards": 64, "redis": {"enabled": True}, "antiAffinity": "preferred",
    "config": {"storage": {"engine": "lmdb"}, "plugins": {"options": {"http": {"max_connections": 1000000}}}},
    "service": {"type": "LoadBalancer", "annotations": {"note": TEXT}}, "podAnnotations": {"note": TEXT},
    "maintenance": ["grey-1"],
    "extraHosts": ["grey.example.org"], "clusterDomain": "k8s.example", "imagePullSecrets": [{"name": "123"}],
    "persistence": {"size": "1Ti", "storageClass": "123"}, "nodeSelector": {"disk": "true"}, "scaleGuard": False,
    "tolerations": [{"operator": "Exists"}], "priorityClassName": "high", "podSecurityContext": None,
    "topologySpreadConstraints": [{"maxSkew": 1, "topologyKey": "zone", "whenUnsatisfiable": "ScheduleAnyway",
                                   "labelSelector": {"matchLabels": {"app.kubernetes.io/name": "grey"}}}],
}


class ChartTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.plane = control_plane.shared()
        cls.plane.create_namespace("1234")  # a name that YAML would read as a number

    def render(self, values, release="grey"):
        return self.plane.run("helm", "template", release, CHART, "--namespace", "1234", "--values", "-",
                              stdin=json.dumps({"image": "localhost/grey", **values}))

    def admit(self, values, release="grey"):
        """Returns the objects as the server would store them, by kind and name."""
        rendered = self.render(values, release)
        self.assertEqual(rendered.returncode, 0, rendered.stderr)
        done = self.plane.run("kubectl", "create", "--dry-run=server", "--validate=strict", "--warnings-as-errors",
                              "--filename=-", "--output=jsonpath={@}{'\\n'}", stdin=rendered.stdout)
        self.assertEqual(done.returncode, 0, done.stderr)
        return {(item["kind"], item["metadata"]["name"]): item for item in map(json.loads, done.stdout.splitlines())}

    def test_lint(self):
        done = self.plane.run("helm", "lint", "--strict", CHART, "--set", "image=localhost/grey")
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_server_admits_tls_and_the_longest_name(self):
        self.assertIn(("StatefulSet", "x" * 47 + "-grey"), self.admit({"tls": {"secretName": "123"}}, "x" * 47))

    def test_every_value_is_admitted_and_greyd_accepts_the_configuration(self):
        objects = self.admit(EVERYTHING)
        self.assertEqual(objects["Service", "grey"]["metadata"]["annotations"]["note"], TEXT)
        annotations = objects["StatefulSet", "grey"]["spec"]["template"]["metadata"]["annotations"]
        self.assertEqual(annotations["note"], TEXT)
        directory = scratch("config")
        (directory / "grey.yaml").write_text(annotations["grey/config"])
        variables = {"GREY_NODE_ID": "grey-6", "BOOTSTRAP_WAIT": objects["ConfigMap", "grey"]["data"]["bootstrapWait"]}
        check = Container("check", ["greyd", "--config", "/config/grey.yaml", "--check"], variables,
                          {"/config": directory, "/var/lib/grey": scratch("data", 10001)})
        self.assertEqual(check.process.wait(60), 0, check.log())

    def test_configuration_restarts_pods_and_scaling_does_not(self):
        def template(values):
            return self.admit(values)["StatefulSet", "grey"]["spec"]["template"]

        default = template({})
        self.assertEqual(template({"replicas": 5}), default)
        self.assertNotEqual(template({"config": {"log": {"level": "debug"}}}), default)

    def test_bad_values_are_refused(self):
        for values, message in [
                ({"image": ""}, "set image to"),
                ({"replicas": 2}, "replicas"),
                ({"replicas": 4, "replicationFactor": 5}, "must be at least replicationFactor"),
                ({"replica": 5}, "replica"),
                ({"extraHosts": ["a\nb: c"]}, "extraHosts"),
                ({"config": {"cluster": {"bootstrap_peers": ["a:1"]}}}, "cluster"),
                ({"config": {"node": {"data_dir": "/tmp"}}}, "data_dir")]:
            with self.subTest(values):
                done = self.render(values)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(message, done.stderr)
        self.assertIn("at most 47", self.render({}, "x" * 48).stderr)
