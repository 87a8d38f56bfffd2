#!/usr/bin/env python3
"""Generates docs/metrics.md by scraping a temporary cluster that has TLS, encryption at rest, Redis and etcd ports."""
import contextlib
import re
import sys
import tempfile
from pathlib import Path

import generated_page
from generated_page import ROOT

sys.path.insert(0, str(ROOT / "tests/cluster"))
from certificates import Authority  # noqa: E402
from harness import Client, Node, Ports, Settings, wait_until  # noqa: E402
from master_key import master_key_file  # noqa: E402
from tls_test import TlsCluster  # noqa: E402

HEAD = """# Metrics reference

Generated from a running node by `tests/docs/metrics_docs.py`; do not edit. [Observability](observability.md) explains
what to alert on. `grey_resp_*` requires the Redis port and `grey_tls_*` requires TLS. Some series appear on first use.
`grey_encryption_*` requires [encryption at rest](encryption.md), except for `grey_encryption_enabled`.
`grey_etcd_*` is served on the [etcd port](etcd.md), not on the metrics port.

| Metric | Type | Labels | Description |
|---|---|---|---|
"""
NOT_METRICS = {"grey_plugin_create", "grey_plugin_descriptor", "grey_version"}


def names_in_sources() -> set[str]:
    """Guards against omitting a metric that is registered on first use."""
    names = set()
    for path in (*ROOT.glob("kernel/**/*"), *ROOT.glob("plugins/**/*")):
        if path.suffix in (".cc", ".h") and not re.search(r"_test\.|/test|/fake_", str(path.relative_to(ROOT))):
            names.update(re.findall(r'"(grey_\w+)"', path.read_text("utf-8")))
    return names - NOT_METRICS


def table_rows(exposition: str) -> dict[str, str]:
    rows = {}
    families = re.findall(r"(?m)^# HELP (\w+) (.*)\n# TYPE \w+ (\w+)\n((?:\w.*\n)*)", exposition)
    for name, description, kind, samples in families:
        labels = sorted(set(re.findall(r'[{,](\w+)="', samples)) - {"le"})
        cells = [f"`{name}`", kind, ", ".join(f"`{label}`" for label in labels), description.replace("|", "\\|")]
        rows[name] = f"| {' | '.join(cells)} |\n"
    return rows


def scrape_all(node: Node, etcd_port: int) -> dict[str, str]:
    expected = names_in_sources()
    rows: dict[str, str] = {}

    def complete() -> bool:
        with node.client() as api, Client(node.metrics_port) as metrics, Client(etcd_port, tls=node.tls) as etcd:
            api.put("key", "value")
            api.request("POST", "/v1/cluster/quotas", '{"prefix":"quota/","bytes":1}',
                        {"Content-Type": "application/json"})
            etcd.request("POST", "/v3/kv/put", '{"key":"YQ=="}')
            rows.update(table_rows(metrics.request("GET", "/metrics").body.decode()))
            of_etcd_port = table_rows(etcd.request("GET", "/metrics").body.decode())
            rows.update({name: row for name, row in of_etcd_port.items() if name.startswith("grey_")})
        return expected <= rows.keys()

    wait_until(complete, 30, lambda: f"the node exports {sorted(expected - rows.keys())}", interval_s=0.5)
    return rows


def generate(build: Path) -> str:
    Settings.build_dir = str(build)
    with tempfile.TemporaryDirectory() as directory, \
            contextlib.closing(TlsCluster(Authority(f"{directory}/ca"))) as cluster:
        node, etcd_port = cluster.nodes[0], Ports.take()
        with open(node.config_file, "a", encoding="utf-8") as config:
            config.write("\n  encryption: {key_provider: file}\n")  # the file ends in the security section
            config.write(f"\nplugins:\n  api: [http, resp, etcd]\n  authenticator: [jwt]\n  options:\n    resp:\n"
                         f"      address: 127.0.0.1:{Ports.take()}\n    etcd:\n      address: 127.0.0.1:{etcd_port}\n")
            config.write(f"    jwt: {{issuer: issuer, audience: grey, jwks_file: {directory}/keys.json}}\n")
            config.write(f"    file:\n      path: {master_key_file(cluster)}\n")
        cluster.start().wait_healthy(60)
        rows = scrape_all(node, etcd_port)
    return HEAD + "".join(rows[name] for name in sorted(rows))


if __name__ == "__main__":
    sys.exit(generated_page.main(ROOT / "docs/metrics.md", generate))
