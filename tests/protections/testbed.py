"""A cluster with every API, and the base class of the checks."""
import contextlib
import dataclasses
import itertools
import re
from collections.abc import Callable, Iterator
from typing import Any

from etcd_api import GATEWAY, Call
from etcd_table import etcd_operations
from http_api import HTTP, request
from http_table import http_operations
from operation import COSTS, SCOPES, Api, Caller, Operation, Outcome, Reply, Target, Trait
from redis_table import redis_operations
from etcd_fixture import EtcdCluster
from harness import PATIENCE_S, Client, ClusterTest, NotInTime, Settings, Unanswered, wait_until

OPERATIONS = http_operations() + redis_operations() + etcd_operations()
PATIENCE_AFTER_FAILURE_S = 2


def operations(having: Trait = SCOPES, without: Trait = Trait.NO_DATA) -> list[Operation]:
    """Those with any trait of `having`. The ones that destroy other operations' targets come last."""
    selected = (each for each in OPERATIONS if each.has(having) and not each.has(without))
    return sorted(selected, key=lambda each: each.has(Trait.ALL_KEYS) and each.has(Trait.BULK))


def sampled(selected: list[Operation]) -> list[Operation]:
    """For checks that load the node. With --sample, only the first of each API, scope and kind of cost."""
    if not Settings.sample:
        return selected
    kinds: dict[tuple[str, Trait], Operation] = {}
    for each in selected:
        kinds.setdefault((each.api.name, each.traits & (SCOPES | COSTS)), each)
    return list(kinds.values())


def operations_without_data() -> list[Operation]:
    return [each for each in OPERATIONS if each.traits == Trait.NO_DATA]


class Testbed(EtcdCluster):
    """Each node has one event loop, so that its figures are exact."""

    def __init__(self, count: int = 1, shards: int = 2, memory: str = "1GiB", **kv_options: str) -> None:
        self._memory = memory
        self._numbers = itertools.count()
        super().__init__(count, shards, options={"kv": {"bootstrap_wait": "0s", **kv_options}})
        self.node = self.nodes[0]

    def config_of(self, node: Any) -> str:
        self.more = f"runtime: {{loops: 1, memory: {self._memory}}}\n"
        return super().config_of(node)

    def _add_plugin(self, node: Any, sections: dict[str, Any]) -> None:
        super()._add_plugin(node, sections)
        sections["plugins"]["options"]["resp"].update(allow_flush=True, notify_keyspace_events="KA")

    def restart(self) -> None:
        """Clears the nodes' statistics and memory. It sends no request to a client port."""
        def is_ready(node: Any) -> bool:
            with contextlib.suppress(Unanswered), Client(node.metrics_port) as client:
                return client.request("GET", "/readyz").status == 200
            return False

        for node in self.nodes:
            node.kill()
        self.start()
        wait_until(lambda: all(map(is_ready, self.nodes)), PATIENCE_S, "the restart")

    def metric(self, name: str) -> float:
        """The sum of its series."""
        return sum(map(float, re.findall(rf"^{name}(?:{{.*}})? (\S+)$", self.node.metrics(), re.M)))

    def stats(self) -> dict[str, Any]:
        return self.administer("GET", "/v1/cluster/stats")

    def unique(self, stem: str) -> str:
        return f"{stem}-{next(self._numbers)}"

    def identity(self, role: str) -> tuple[str, str]:
        """The name and the secret of a new token."""
        name = self.unique(role)
        return f"token:{name}", self.create_token(name, role)

    def set_prefix_role(self, name: str, read: str | None, write: str | None, **more: object) -> None:
        """The prefixes apply in every API."""
        def everywhere(prefix: str | None) -> list[str]:
            return [] if prefix is None else sorted({each.api.key_prefix + prefix for each in OPERATIONS})

        self.set_role(name, read=everywhere(read), write=everywhere(write), **more)

    def execute(self, api: Api, secret: str | None, request: Any, node: int = 0) -> Reply:
        """Repeats the request while the node is unavailable."""
        replies: list[Reply] = []

        def attempt() -> bool:
            replies[:] = [api.execute(Caller(self.nodes[node], secret), request)]
            return replies[0].outcome != Outcome.UNAVAILABLE

        wait_until(attempt, PATIENCE_S, lambda: str(replies))
        return replies[0]

    def send(self, operation: Operation, secret: str | None, target: Target) -> Reply:
        return self.execute(operation.api, secret, operation.request(target))

    def require(self, api: Api, secret: str | None, request: Any) -> Any:
        """For preparations, which wait while the node is busy. Returns the content."""
        replies: list[Reply] = []

        def attempt() -> bool:
            replies[:] = [self.execute(api, secret, request)]
            return replies[0].outcome != Outcome.RATE_LIMITED

        wait_until(attempt, PATIENCE_S, lambda: str(replies))
        assert replies[0].outcome == Outcome.SERVED, f"a preparation failed: {replies[0]}"
        return replies[0].content

    def grant(self, api: Api, secret: str | None) -> Any:
        if api.is_versioned:
            return self.require(GATEWAY, secret, Call("Lease/LeaseGrant", {"TTL": 3600}))["ID"]
        return self.require(HTTP, secret, request("POST", "/v1/leases", ttl="1h"))["lease"]

    def store(self, api: Api, key: str, value: str, lease: Any = None) -> int:
        """As an administrator. Returns the revision of the keyspace, if the API has one."""
        fields = {"lease": lease} if lease else {}
        if api.is_versioned:
            put = Call("KV/Put", {"key": key, "value": value, **fields})
            return self.require(GATEWAY, self.admin, put)["header"]["revision"]
        self.require(HTTP, self.admin, request("PUT", f"/v1/kv/{key}", value, **fields))
        self.require(HTTP, self.admin, request("GET", f"/v1/kv/{key}"))  # stale reads now find it too
        return 0

    def prepare(self, operation: Operation, parent: str, owner: str | None = None, value: str = "1") -> Target:
        """Stores what the operation needs under a new prefix. `owner` is the secret that gets the lease."""
        target = Target(f"{parent}{self.unique('target')}/", value)
        if operation.has(Trait.LEASE | Trait.ATTACHES):
            target = dataclasses.replace(target, lease=self.grant(operation.api, owner or self.admin))
        if operation.has(Trait.CREATES) or not operation.has(Trait.KEY | Trait.RANGE | Trait.ALL_KEYS | Trait.LEASE):
            return target
        lease = target.lease if operation.has(Trait.LEASE) else None
        return dataclasses.replace(target, revision=self.store(operation.api, target.key, value, lease))

    def stored(self, api: Api, target: Target) -> object:
        """The keys under the target's prefix, with their revisions, and whether they expire."""
        if api.is_versioned:
            return self.gateway(token=self.admin).items(key=target.prefix, range_end=target.prefix[:-1] + "0")
        items = self.require(HTTP, self.admin, request("GET", "/v1/kv", prefix=target.prefix))["items"]
        return [{**item, "ttl": "ttl" in item} for item in items]


class ProtectionTest(ClusterTest):
    """The checks of one protection."""

    protection: str
    patience_s = PATIENCE_S

    def start(self, **options: Any) -> Testbed:
        """Access control is off."""
        bed = self.bed = Testbed(**options)
        self.addCleanup(lambda: bed.close(keep=self._has_failed() or Settings.keep))
        bed.serve()
        return bed

    @contextlib.contextmanager
    def checking(self, operation: object) -> Iterator[None]:
        """A failure names the API, the operation and the protection, and the other checks still run."""
        with self.subTest(f"{operation}: {self.protection}"):
            try:
                yield
            except (AssertionError, OSError) as error:
                raise AssertionError(f"{operation}: {self.protection}: {error}") from None

    def expect(self, reply: Reply, outcome: Outcome, situation: str) -> None:
        assert reply.outcome == outcome, (f"{situation}, it must be {outcome.value}, but was {reply.outcome.value}: "
                                          f"{str(reply.content)[:300]}")

    def eventually(self, condition: Callable[[], object], what: str | Callable[[], str]) -> None:
        """Once the test has failed in this way, it no longer waits long for each further operation."""
        try:
            wait_until(condition, self.patience_s, what)
        except NotInTime:
            self.patience_s = min(self.patience_s, PATIENCE_AFTER_FAILURE_S)
            raise
