"""Creates and removes every kind of object. Each round uses new names, and leaves the live data as it was."""
import os
import shutil
from collections.abc import Callable
from typing import Any

from stepped_cluster import PATIENCE_S, AccessNode, SteppedCluster, harness
from gateway import Gateway, prefix
from resp_client import RespClient
from access_fixture import RedisError, TokenClient
from watch_http_client import WatchClient

# Every short-lived name contains it, so a metric label that has it belongs to a removed object.
MARKER = "job-"
# A shard's clock ignores a step that costs it its leader, so keys and leases must expire in real time.
TTL_S = 5
# They leave about 1 KiB of the access rules, which two expired tokens with all of them exceed.
LARGE_ROLES = [f"role-{number}-".ljust(64, "x") for number in range(10)]
LARGE_ROLE_PREFIXES = [str(number).ljust(1020, "x") for number in range(51)]


class Churn:
    """`jobs`: how many objects of each cheap kind a round makes."""

    def __init__(self, cluster: SteppedCluster, jobs: int) -> None:
        self.cluster, self.jobs = cluster, jobs
        self.number = 0
        self.node: AccessNode = cluster.nodes[0]

    def prepare(self) -> None:
        """Stores the live data, and retires a shard."""
        self.cluster.administer("POST", "/v1/batch", {"ops": [
            {"put": {"key": f"live/{number}", "value": os.urandom(500).hex()}} for number in range(100)]})
        for role in LARGE_ROLES:
            self.cluster.set_role(role, read=LARGE_ROLE_PREFIXES)
        self.finish_job("POST", "/v1/cluster/split", {"shard": 0})

    def run_round(self) -> None:
        self.number += 1
        self.node = self.cluster.nodes[self.number % len(self.cluster.nodes)]
        names = [f"{MARKER}{self.number}-{job}" for job in range(self.jobs)]
        with TokenClient(self.node, None, PATIENCE_S) as http, RespClient(self.node.redis_port) as redis:
            for name in names:
                self._use_http(http, name)
                self._use_redis(redis, name)
                self._use_etcd(self.cluster.gateway(self.node.index), name)
        for use in (self._use_keyspace, self._use_access_rules, self._use_quota, self._use_backups):
            use(names[0])
        self._use_member()

    def finish_job(self, method: str, target: str, body: Any = None) -> None:
        number = self.cluster.administer(method, f"{target}?timeout=100ms", body)["job"]
        job = self._await(lambda: self.cluster.administer("GET", f"/v1/cluster/jobs/{number}?timeout=1s"), target)
        assert job["phase"] == "done", job

    @staticmethod
    def _await(ask: Callable[[], dict[str, Any]], what: str) -> dict[str, Any]:
        return harness.wait_until(lambda: (state := ask())["done"] and state, PATIENCE_S, what)

    def _use_http(self, client: TokenClient, name: str) -> None:
        def call(method: str, target: str, body: Any = None, **headers: str) -> Any:
            response = client.request(method, target, body, headers)
            assert response.status in (200, 201, 204), f"{method} {target}: {response}"
            return response

        watch = WatchClient(self.node.api_port, f"prefix={name}/")
        assert watch.status == 200 and watch.line()
        call("PUT", f"/v1/kv/{name}/plain", os.urandom(20_000),
             **{"Grey-Client-Id": os.urandom(16).hex(), "Grey-Serial": "1"})
        call("POST", "/v1/txn", {"then": [{"put": {"key": f"{name}/{part}", "value": "1"}} for part in "abcd"]})
        revoked, expiring = (call("POST", f"/v1/leases?ttl={TTL_S}s").json()["lease"] for _ in range(2))
        call("PUT", f"/v1/kv/leased/{name}/revoked?lease={revoked}", "1")
        call("PUT", f"/v1/kv/leased/{name}/expiring?lease={expiring}", "1")
        call("DELETE", f"/v1/leases/{revoked}")
        call("PUT", f"/v1/kv/expiring/{name}?ttl={TTL_S}s", "1")
        assert not call("DELETE", f"/v1/kv?prefix={name}/").json()["more"]
        watch.close()

    def _use_redis(self, client: RespClient, name: str) -> None:
        with RespClient(self.node.redis_port) as subscriber:
            subscriber.pipe(("SUBSCRIBE", name), ("PSUBSCRIBE", f"{name}.*"), ("CLIENT", "SETNAME", name))
            script = client("SCRIPT", "LOAD", f"return redis.call('INCR', KEYS[1]) -- {name}")
            replies = client.pipe(
                ("SET", f"redis:{name}:expiring", 1, "EX", TTL_S), ("WATCH", f"redis:{name}"), ("MULTI",),
                ("EVALSHA", script, 1, f"redis:{name}"), ("PUBLISH", name, "done"), ("EXEC",),
                ("EVAL", f"return '{name}'", 0), ("SCAN", 0, "COUNT", 1), ("DEL", f"redis:{name}"))
        assert not any(isinstance(reply, RedisError) for reply in replies), replies

    @staticmethod
    def _use_etcd(etcd: Gateway, name: str) -> None:
        with etcd.watch(**prefix(f"{name}/")) as watch:
            revoked = etcd.grant(3600)
            etcd.put(f"{name}/revoked", "1", lease=revoked)
            etcd.put(f"expiring/{name}", "1", lease=etcd.grant(TTL_S))
            etcd.put_all({f"{name}/{part}": "1" for part in "abcd"})
            watch.events(5)
        etcd.call("lease/revoke", ID=revoked)
        etcd.call("kv/deleterange", **prefix(f"{name}/"))

    def _use_keyspace(self, name: str) -> None:
        port = harness.Ports.take()
        # The nodes share one address, so only one of them can listen on the port.
        self.cluster.administer("POST", "/v1/cluster/keyspaces", {"name": name, "port": port})

        def put() -> bool:
            try:
                return Gateway(self.node.host, port).put("key", "value") > 0
            except ConnectionRefusedError:
                return False

        harness.wait_until(put, PATIENCE_S, f"the port of {name}")
        self._await(lambda: self.cluster.administer("DELETE", f"/v1/cluster/keyspaces/{name}"), f"deleting {name}")

    def _use_access_rules(self, name: str) -> None:
        administer = self.cluster.administer
        self.cluster.set_role(name, read=[""], rate=1000)
        secret = self.cluster.create_token(name, name)
        assert self.node.served(secret, "GET", "/v1/access/whoami").status == 200
        administer("POST", "/v1/access/grants", {"identity": f"cert:{name}", "roles": [name]})
        for target in (f"grants/cert:{name}", f"tokens/{name}", f"roles/{name}"):
            administer("DELETE", f"/v1/access/{target}")
        administer("POST", "/v1/access/tokens", {"name": name, "roles": LARGE_ROLES, "ttl": "1h"})

    def _use_quota(self, name: str) -> None:
        self.cluster.administer("POST", "/v1/cluster/quotas", {"prefix": f"{name}/", "bytes": 1000})
        harness.wait_until(lambda: f'prefix="{name}/"' in self.node.metrics(), PATIENCE_S, "the quota's series", 0.1)
        self.cluster.administer("DELETE", f"/v1/cluster/quotas?prefix={name}/")

    def _use_backups(self, name: str) -> None:
        assert self.node.served(None, "GET", "/v1/snapshot").status == 200
        self.cluster.administer("POST", "/v1/cluster/backups",
                                {"name": name, "repository": f"/backups/{name}", "newest_ms": self.cluster.now_ms()})
        self.cluster.administer("DELETE", f"/v1/cluster/backups/{name}")

    def _use_member(self) -> None:
        node = self.cluster.new_node().start()
        harness.wait_until(node.has_started, PATIENCE_S, "the new node's start")
        self.finish_job("POST", "/v1/cluster/members", {"address": f"{node.host}:{node.raft_port}"})
        self.finish_job("DELETE", f"/v1/cluster/members/{node.id}")
        self.cluster.nodes.remove(node)
        node.kill()
        shutil.rmtree(node.data_dir)
