"""Clients that use all features of one cluster at once, and check every response."""
from __future__ import annotations

import collections
import contextlib
import itertools
import os
import random
import sys
import threading
from collections.abc import Callable, Iterator
from typing import Any, cast

sys.path.append(os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "cluster"))
from access_fixture import AccessCluster, AccessNode, error_code  # noqa: E402
from bank_fixture import PATIENCE_S, RETRYABLE_REDIS_ERRORS, RETRYABLE_STATUSES  # noqa: E402
from harness import Answer, Unanswered, shard_tags, wait_until  # noqa: E402
from resp_client import RespClient  # noqa: E402
from watch_follower import Follower, current_token  # noqa: E402

SHARDS = 4
# One for each shard, as a hash tag or as a whole key.
TAGS = shard_tags(SHARDS)
WATCHED = "watched/"
SET_SCRIPT = "return redis.call('SET', KEYS[1], cjson.decode(ARGV[1]):match('%d+'))"


class Unavailable(Exception):
    """A temporary failure, which ends a client's step."""


def account(tag: str) -> str:
    return f"account/{{{tag}}}"


def mixed_cluster(engine: str, extend: Callable[[AccessNode, dict[str, Any]], None] | None = None) -> AccessCluster:
    """Three nodes with four event loops each and small budgets, not started. `extend` may change a configuration."""
    options = {"raft": {"log_budget": "16MiB", "segment_size": "1MiB"},
               "resp": {"notify_keyspace_events": "KEA", "script_timeout": "1m"},
               "kv": {"watch_history": "4MiB", "watch_retention": "10m", "wiped_after": "1s"}}

    if engine == "rocksdb":
        # The default cache fills for over an hour, and default write buffers vary by 50 MiB. Both would hide a leak.
        options["rocksdb"] = {"block_cache": "4MiB", "write_buffer": "4MiB"}

    def configure(node: AccessNode, sections: dict[str, Any]) -> None:
        for plugin, values in options.items():
            sections["plugins"]["options"].setdefault(plugin, {}).update(values)
        if extend:
            extend(node, sections)

    cluster = AccessCluster(3, SHARDS, configure=configure)
    cluster.replace["engine: rocksdb"] = f"engine: {engine}"
    set_loops(cluster, 4)
    return cluster


def set_loops(cluster: AccessCluster, loops: int) -> None:
    """Takes effect at each node's next start."""
    cluster.more = f"\nruntime: {{loops: {loops}, memory: 256MiB}}\n"
    for node in cluster.nodes:
        node.write_config()


class MixedLoad:
    """Enables access control. It remembers revisions and lease ids across runs, and so across restores."""

    def __init__(self, cluster: AccessCluster, pause_s: float) -> None:
        self.cluster, self.pause_s = cluster, pause_s
        self.nodes = cast(list[AccessNode], cluster.nodes)
        self.clients = [self.use_register, self.use_redis, self.use_transactions, self.use_lease, self.use_token]
        self.steps: collections.Counter[str] = collections.Counter()
        self._numbers = itertools.count(1)
        self._revisions: dict[str, int] = {}
        self._leases: set[str] = set()
        self._redis_values: set[str] = set()  # acknowledged in this run
        self._errors: list[Exception] = []
        self._last_failures: dict[str, Exception] = {}
        cluster.set_role("watcher", read=[WATCHED])
        cluster.administer("POST", "/v1/access/grants", {"identity": "anonymous", "roles": ["watcher"]})
        cluster.enable()

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        """The cluster must not lose writes meanwhile."""
        self._redis_values.clear()
        since = current_token(self.cluster.running()[0], prefix=WATCHED)
        follower = Follower("follower", self.cluster.nodes, {"prefix": WATCHED, "since": since}, hop_after=50)
        stopping = threading.Event()
        threads = [threading.Thread(target=self._repeat, args=(client, stopping)) for client in self.clients]
        with contextlib.ExitStack() as cleanup:
            cleanup.callback(follower.stop)
            cleanup.callback(stopping.set)
            for thread in threads:
                thread.start()
            self.await_progress()
            yield
            self.await_progress()
            stopping.set()
            for thread in threads:
                thread.join()
            self._wait(lambda: self._missed_by(follower), "events for the Redis writes")

    def await_progress(self) -> None:
        """Waits until every client has completed several more steps."""
        goals = {client.__name__: self.steps[client.__name__] + 2 * SHARDS for client in self.clients}
        self._wait(lambda: {name: self._last_failures.get(name) for name in goals if self.steps[name] < goals[name]},
                   "progress of")

    def _wait(self, missing: Callable[[], object], what: str) -> None:
        wait_until(lambda: self._errors or not missing(), PATIENCE_S, lambda: f"{what} {missing()}", 0.1)
        if self._errors:
            raise self._errors[0]

    def _missed_by(self, follower: Follower) -> set[str]:
        assert not follower.error, follower.error
        values = [event.value for events in follower.events.copy().values() for event in events if event.value]
        assert len(values) == len(set(values)), "an event was delivered twice"
        return self._redis_values.difference(values)

    def _repeat(self, client: Callable[[str], None], stopping: threading.Event) -> None:
        while not stopping.wait(self.pause_s) and not self._errors:
            try:
                client(TAGS[self.steps[client.__name__] % SHARDS])
                self.steps[client.__name__] += 1
            except (Unavailable, Unanswered, OSError) as failure:
                self._last_failures[client.__name__] = failure
            except Exception as error:
                self._errors.append(error)

    def _any_node(self) -> AccessNode:
        return random.choice([node for node in self.nodes if node.process])

    def call(self, method: str, target: str, body: Any = None, expected: tuple[int, ...] = (200,)) -> Answer:
        node = self._any_node()
        response = node.call(self.cluster.admin, method, target, body)
        if response.status in RETRYABLE_STATUSES:
            raise Unavailable(response)
        assert response.status in expected, f"{method} {target} on {node.id}: {response}"
        return response

    @staticmethod
    def _pipe(client: RespClient, *commands: tuple[object, ...]) -> list[Any]:
        replies = client.pipe(*commands)
        if error := next(filter(error_code, replies), None):
            assert error.code in RETRYABLE_REDIS_ERRORS, replies
            raise Unavailable(error)
        return replies

    def use_register(self, tag: str) -> None:
        target = f"/v1/kv/{tag}"
        revision = int(self.call("PUT", target, "value").etag.strip('"'))
        assert revision > self._revisions.get(tag, 0), f"revision {revision} follows {self._revisions[tag]}"
        self._revisions[tag] = revision
        for _ in self.nodes:
            read = int(self.call("GET", target).etag.strip('"'))
            assert read >= revision, f"a read returned revision {read} after {revision}"

    def use_redis(self, tag: str) -> None:
        key, values = WATCHED + tag, [str(next(self._numbers)) for _ in range(6)]
        with RespClient(self._any_node().redis_port) as client:
            self._pipe(client, ("AUTH", self.cluster.admin), ("SET", key, values[0]), ("SET", key, values[1]),
                       *(("EVAL", SET_SCRIPT, 1, key, f'"{value}"') for value in values[2:4]),
                       ("MULTI",), ("SET", key, values[4], "PX", 50), ("SET", WATCHED + "other", values[5]), ("EXEC",),
                       ("PUBLISH", "news", "message"))
        self._redis_values.update(values)

    def use_transactions(self, tag: str) -> None:
        transfer = [{"add": {"key": account(each), "by": by}} for each, by in ((tag, 1), (random.choice(TAGS), -1))]
        receipt = {"put": {"key": f"receipt/{next(self._numbers)}", "value": "paid", "ttl": "1s"}}
        self.call("POST", "/v1/txn", {"on_error": "abort", "then": [*transfer, receipt]})
        read = self.call("POST", "/v1/txn", {"then": [{"get": {"key": account(each)}} for each in TAGS]}).json()
        assert sum(int(result.get("value", 0)) for result in read["results"]) == 0, read

    def use_lease(self, tag: str) -> None:
        lease = self.call("POST", "/v1/leases?ttl=10m", expected=(201,)).json()["lease"]
        assert lease not in self._leases, f"lease {lease} was granted twice"
        self._leases.add(lease)
        target = f"/v1/kv/leased/{tag}{lease}"
        self.call("PUT", f"{target}?lease={lease}", "held")
        self.call("POST", f"/v1/leases/{lease}")
        self.call("DELETE", f"/v1/leases/{lease}", expected=(204,))
        self.call("GET", target, expected=(404,))

    def use_token(self, tag: str) -> None:
        name = f"token-{next(self._numbers)}"
        token = self.call("POST", "/v1/access/tokens", {"name": name, "roles": ["admin"]}).json()
        node = self._any_node()
        with RespClient(node.redis_port) as subscriber:
            subscriber.pipe(("AUTH", token["secret"]), ("SUBSCRIBE", "news"), ("PSUBSCRIBE", "__key*:watched/*"))
            warnings = self.call("DELETE", f"/v1/access/tokens/{name}").json()["warnings"]
        if node.id not in str(warnings):
            assert node.call(token["secret"], "PUT", f"/v1/kv/no/{tag}", "value").status != 200, f"{name} still works"
