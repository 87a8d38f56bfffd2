#!/usr/bin/env python3
"""Runs the Grafana dashboard's queries and the alert rules in a Prometheus that scrapes a real cluster."""
import itertools
import json
import math
import re
import shutil
import unittest
from pathlib import Path
from urllib.parse import urlencode

from access_fixture import Redis
from certificates import Authority
from harness import Client, ClusterTest, Ports, Settings, Unanswered, main, make_directory, start_process, wait_until
from master_key import master_key_file
from tls_test import TlsCluster

CONFIG = Path(__file__).resolve().parents[2] / "config"
DASHBOARD = json.loads((CONFIG / "grafana-dashboard.json").read_text())
PANELS = [panel for panel in DASHBOARD["panels"] if panel["type"] != "row"]
TARGETS = [(panel["title"], target) for panel in PANELS for target in panel["targets"]]
PATIENCE_S = 90


class DashboardFile(unittest.TestCase):
    def test_panels_have_a_description_a_unit_and_the_chosen_data_source(self):
        for panel in PANELS:
            with self.subTest(panel["title"]):
                self.assertTrue(panel["description"] and panel["fieldConfig"]["defaults"]["unit"] and panel["targets"])
                self.assertEqual(panel["datasource"]["uid"], "${datasource}")

    def test_panels_have_distinct_ids_and_do_not_overlap(self):
        self.assertEqual(len({panel["id"] for panel in DASHBOARD["panels"]}), len(DASHBOARD["panels"]))
        cells = [cell for box in (panel["gridPos"] for panel in DASHBOARD["panels"]) for cell in itertools.product(
            range(box["x"], box["x"] + box["w"]), range(box["y"], box["y"] + box["h"]))]
        self.assertEqual(len(cells), len(set(cells)))
        self.assertLess(max(x for x, _ in cells), 24)


class LivePrometheus(ClusterTest):
    @classmethod
    def setUpClass(cls):
        cls.directory = Path(make_directory("prometheus-"))
        cls.addClassCleanup(shutil.rmtree, cls.directory)
        cls.cluster = TlsCluster(Authority(str(cls.directory / "ca")))
        cls.addClassCleanup(lambda: cls.cluster.close(keep=cls.failed or Settings.keep))
        for node in cls.cluster.nodes:
            node.redis_port = Ports.take()
            plugins = {"api": ["http", "resp"], "options": {"resp": {"address": f"127.0.0.1:{node.redis_port}"}}}
            plugins["options"]["file"] = {"path": master_key_file(cls.cluster)}
            config = Path(node.config_file)
            text = config.read_text().replace("\nsecurity:\n", "\nsecurity:\n  encryption: {key_provider: file}\n")
            config.write_text(f"{text}\nplugins: {json.dumps(plugins)}\n")
        cls.cluster.start().wait_healthy(PATIENCE_S)
        cls.instances = [f"127.0.0.1:{node.metrics_port}" for node in cls.cluster.nodes]
        cls.start_prometheus()

    @classmethod
    def start_prometheus(cls):
        config = (CONFIG / "prometheus.yml").read_text().replace("_interval: 15s", "_interval: 1s")
        config = re.sub(r"node-(\d)\.grey\.internal:10080", lambda name: cls.instances[int(name[1]) - 1], config)
        (cls.directory / "prometheus.yml").write_text(config)
        shutil.copy(CONFIG / "alerts.yml", cls.directory)
        cls.port = Ports.take()
        with open(cls.directory / "log", "wb") as log:
            process = start_process(["prometheus", f"--config.file={cls.directory}/prometheus.yml",
                                     f"--storage.tsdb.path={cls.directory}/data",
                                     f"--web.listen-address=127.0.0.1:{cls.port}"], log)
        cls.addClassCleanup(process.wait)
        cls.addClassCleanup(process.kill)

        def scrapes_all():
            try:
                with Client(cls.port) as client:
                    ready = client.request("GET", "/-/ready").status == 200
                return ready and len(cls.query("up == 1")) == len(cls.instances)
            except Unanswered:
                return False

        wait_until(scrapes_all, PATIENCE_S, (cls.directory / "log").read_text, 0.2)

    @classmethod
    def api(cls, path, **parameters):
        with Client(cls.port, PATIENCE_S) as client:
            response = client.request("GET", f"/api/v1/{path}?{urlencode(parameters)}")
        assert response.status == 200, f"{parameters}: {response.body}"
        return response.json()["data"]

    @classmethod
    def query(cls, expression, instance=".*"):
        """Substitutes the variables as Grafana does."""
        for name, value in (("$job", "grey"), ("$instance", instance), ("$__rate_interval", "1m")):
            expression = expression.replace(name, value)
        return cls.api("query", query=expression)["result"]

    def send_traffic(self):
        transfer = json.dumps({"then": [{"add": {"key": "ann", "by": -1}}, {"add": {"key": "bob", "by": 1}}]})
        for node in self.cluster.running():
            with node.client(PATIENCE_S) as http, Redis(node, tls=node.tls) as redis:
                http.put("key", "value")
                http.get("key")
                http.request("POST", "/v1/txn", transfer, {"Content-Type": "application/json"})
                redis("SET", "key", "value")

    def wait_for_no(self, problems):
        """`problems` generates messages. Rates need traffic between two scrapes, so it is sent on every try."""
        found = []

        def none_left():
            self.send_traffic()
            found[:] = problems()
            return not found

        wait_until(none_left, PATIENCE_S, lambda: "\n".join(found), 1)

    def test_every_panel_query_returns_numbers_and_the_labels_of_its_legend(self):
        def problems():
            for (title, target), instance in itertools.product(TARGETS, (".*", self.instances[1])):
                series = self.query(target["expr"], instance)
                if not series or not all(math.isfinite(float(each["value"][1])) for each in series):
                    yield f"{title}: {target['expr']} returns {series} for {instance}"
                labels = re.findall(r"{{(\w+)}}", target.get("legendFormat", ""))
                legends = [tuple(each["metric"].get(label) for label in labels) for each in series]
                if any(None in legend for legend in legends) or len(set(legends)) < len(legends):
                    yield f"{title}: the legend does not tell the series apart: {legends}"

        self.wait_for_no(problems)

    def test_every_metric_in_a_panel_or_an_alert_exists(self):
        """A query can return data although one of its operands is misspelt."""
        expressions = [target["expr"] for _, target in TARGETS] + [rule["query"] for rule in self.rules()]
        names = set(re.findall(r"\b(?:grey|process)_\w+", " ".join(expressions)))

        def missing():
            with self.cluster.running()[0].client(PATIENCE_S) as http:  # each quota has its own series
                http.request("POST", "/v1/cluster/quotas", json.dumps({"prefix": "key", "bytes": 1 << 30}),
                             {"Content-Type": "application/json"})
            return sorted(names - set(self.api("label/__name__/values")))

        self.wait_for_no(missing)

    def test_the_variables_offer_the_job_and_its_instances(self):
        offered = {}
        for variable in DASHBOARD["templating"]["list"]:
            if variable["type"] == "query":
                selector, label = re.fullmatch(r"label_values\((.+), (\w+)\)", variable["query"]).groups()
                offered[variable["name"]] = {series["metric"][label] for series in self.query(selector)}
        self.assertEqual(offered, {"job": {"grey"}, "instance": set(self.instances)})

    def rules(self):
        return self.api("rules")["groups"][0]["rules"]

    def active_alerts(self):
        """Includes alerts that still wait for their `for` period."""
        return {(alert["labels"]["alertname"], alert["labels"].get("instance"))
                for rule in self.rules() for alert in rule["alerts"]}

    def test_alerts_follow_the_loss_and_return_of_a_quorum(self):
        survivor, *others = self.cluster.nodes
        expected = {("GreyNoLeader", self.instances[0]), ("GreyRequestsFailing", self.instances[0]),
                    *(("GreyNodeDown", instance) for instance in self.instances[1:])}
        for node in others:
            node.kill()

        def all_active():
            with survivor.client(PATIENCE_S) as client:
                client.put("key", "value", "?timeout=100ms")
            return expected <= self.active_alerts()

        try:
            wait_until(all_active, PATIENCE_S, self.active_alerts, 0.2)
        finally:
            for node in others:
                node.start()
            self.cluster.wait_healthy(PATIENCE_S)
        wait_until(lambda: not {"GreyNoLeader", "GreyNodeDown"} & dict(self.active_alerts()).keys(),
                   PATIENCE_S, self.active_alerts, 0.2)
        self.assertEqual([rule for rule in self.rules() if rule["health"] != "ok"], [])


if __name__ == "__main__":
    main()
