#!/usr/bin/env python3
"""Tokens of a real kube-apiserver, with the options that docs/containers.md gives the Helm chart."""
import json
import re

from add_on_fixture import PATIENCE_S, TESTS, AddOnTest, main, wait_until
from access_fixture import Redis, error_code
from etcd_fixture import installed
from kubernetes import ControlPlane

PERMISSION_DENIED = 7
KEYSPACE = "__keyspace__/{default}/"
ACCOUNTS = "/api/v1/namespaces/default/serviceaccounts"


def documented_options():
    page = (TESTS.parent / "docs/containers.md").read_text()
    block = re.search(r"^      jwt:\n((?:        .*\n)+)", page, re.M)[1]
    return dict(re.findall(r"(\w+): (\S+)", block))


class ServiceAccounts(AddOnTest):
    def token_of(self, account, *audiences):
        self.api.request("POST", ACCOUNTS, json.dumps({"metadata": {"name": account}}))
        request = json.dumps({"spec": {"audiences": audiences}})
        status, reply = self.api.request("POST", f"{ACCOUNTS}/{account}/token", request)
        self.assertEqual(status, 201, reply)
        return reply["status"]["token"]

    def test_a_service_account_reads_its_roles_keys_and_no_others(self):
        installed("kubernetes")
        cluster = self.create(1, {})
        storage = self.start_etcd()
        self.api = ControlPlane(self, self.directory).start_apiserver([f"http://127.0.0.1:{storage.port}"])
        wait_until(lambda: self.api.request("GET", "/api/v1/namespaces/default")[0] == 200, PATIENCE_S, "a namespace")
        (self.directory / "token").write_text(self.token_of("grey"))

        options = documented_options()
        self.assertEqual(set(options), {"issuer", "audience", "jwks_url", "ca_file", "token_file"})
        options.update(issuer=self.api.request("GET", "/.well-known/openid-configuration")[1]["issuer"],
                       jwks_url=options["jwks_url"].replace("kubernetes.default.svc", f"127.0.0.1:{self.api.port}"),
                       ca_file=str(self.directory / "kubernetes/ca.crt"), token_file=str(self.directory / "token"))
        cluster.plugins = {"authenticator": ["jwt"], "options": {"jwt": options}}
        node = cluster.nodes[0]
        node.write_config()
        cluster.serve()
        cluster.set_role("shop", read=["shop/", KEYSPACE + "shop/"])
        cluster.greyctl("access", "grant", "user:system:serviceaccount:default:shop", "--role", "shop")
        cluster.enable()
        for key in ("shop/apples", "payroll"):
            cluster.put(key, "3")
            cluster.gateway(token=cluster.admin).put(key, "3")

        token = self.token_of("shop", "grey")
        self.assertEqual(node.served(token, "GET", "/v1/kv/shop/apples").body, b"3")
        self.assertEqual(node.served(token, "GET", "/v1/kv/payroll").status, 403)
        with Redis(node, token) as redis:
            self.assertEqual(redis("GET", "shop/apples"), "3")
            self.assertEqual(error_code(redis("GET", "payroll")), "NOPERM")
        etcd = cluster.gateway(token=token)
        self.assertEqual(etcd.call("kv/range", key="shop/apples")["kvs"][0]["value"], b"3")
        self.assert_error(PERMISSION_DENIED, "permission denied", etcd.call, "kv/range", key="payroll")

        self.assertEqual(node.served(self.token_of("blog", "grey"), "GET", "/v1/kv/shop/apples").status, 403)
        self.assertIn(b"another audience", node.served(self.token_of("shop"), "GET", "/v1/kv/shop/apples").body)


if __name__ == "__main__":
    main()
