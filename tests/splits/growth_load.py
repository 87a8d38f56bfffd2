"""The clients of the growth test, and what an application keeps from before the upgrade."""
from __future__ import annotations

import collections
import os
import random
import time
from typing import Any

from split_cluster import BULK_PREFIX, SplitCluster
from access_fixture import AccessNode
from bank_fixture import ACCOUNTS, Bank, Snapshot
from coordination_clients import LOCK_PREFIX, LockHolder, RetryingClient, Shared
from feature_load import FeatureLoad
from harness import PATIENCE_S, Answer, Node, quote, shard_tags, wait_until
from watch_follower import Follower

TAGS = shard_tags(64)  # one in each shard of the largest cluster
JOURNALS = [f"journal/{{{tag}}}" for tag in TAGS[::21]]
OLD_TTL_S = 6 * 3600
CHECKED_AUDITS = 50  # checking one replays the ledgers


class OldState:
    """ETags, sessions, TTLs, a lease, a held lock and a listing's cursor, in every future shard."""

    def __init__(self, cluster: SplitCluster) -> None:
        self._cluster = cluster
        self._client_ids = {tag: os.urandom(16).hex() for tag in TAGS}
        self._etags = {tag: self._put("etag", tag).etag for tag in TAGS}
        self._lease = self._call("POST", f"/v1/leases?ttl={OLD_TTL_S}s", 201).json()["lease"]
        self._ttl_began = time.monotonic()
        for tag in TAGS:
            self._put("ttl", tag, f"?ttl={OLD_TTL_S}s")
        self._ttl_ended = time.monotonic()
        for tag in TAGS:
            self._put("leased", tag, f"?lease={self._lease}")
            assert not self._increment(tag).get("repeated")
        self._fencing_token = self._put("lock/holder", "held", f"?lease={self._lease}").etag.strip('"')
        cursor = self._call("GET", f"/v1/kv?prefix={BULK_PREFIX}&limit=100").json()["next"]
        self._next_page = f"/v1/kv?prefix={BULK_PREFIX}&limit=100&cursor={quote(cursor)}"
        self._next_items = self._call("GET", self._next_page).json()["items"]

    def check(self) -> None:
        """Only once, because it uses the ETags and revokes the lease."""
        assert self._call("GET", self._next_page).json()["items"] == self._next_items
        for tag, etag in self._etags.items():
            newer = self._put("etag", tag, headers={"If-Match": etag}).etag
            assert int(newer.strip('"')) > int(etag.strip('"')), f"ETag {newer} follows {etag}"
            self._call("PUT", self._target("etag", tag), 412, "stale", {"If-Match": etag})
            assert self._increment(tag).get("repeated"), f"the session of {tag} is forgotten"
            assert self._call("GET", self._target("session", tag)).body == b"1"
            self._check_ttl(tag)
        self._check_lease_and_lock()

    def _check_ttl(self, tag: str) -> None:
        """A shard's time stops while it has no leader, so it may pass slower but never faster."""
        least_s = (time.monotonic() - self._ttl_ended) / 2
        used_s = OLD_TTL_S - int(self._call("GET", self._target("ttl", tag)).headers["Grey-Ttl-Ms"]) / 1000
        most_s = time.monotonic() - self._ttl_began + 1
        assert least_s <= used_s <= most_s, f"{tag} has used {used_s} s of its TTL, not {least_s} to {most_s}"

    def _check_lease_and_lock(self) -> None:
        def fenced_write() -> bool:
            body = {"if": [{"key": "old/lock/holder/{held}", "revision": self._fencing_token}],
                    "then": [{"put": {"key": "old/fenced", "value": self._fencing_token}}]}
            return bool(self._call("POST", "/v1/txn", body=body).json()["succeeded"])

        def leased_keys() -> int:
            return len(self._call("GET", "/v1/kv?prefix=old/leased/").json()["items"])

        self._call("POST", f"/v1/leases/{self._lease}")
        assert leased_keys() == len(TAGS), f"the lease has {leased_keys()} keys"
        assert fenced_write(), "the holder has lost its lock"
        successor = self._put("lock/successor", "held").etag.strip('"')
        assert int(successor) > int(self._fencing_token), f"token {successor} follows {self._fencing_token}"
        self._call("DELETE", f"/v1/leases/{self._lease}", 204)
        assert leased_keys() == 0, f"{leased_keys()} keys outlive their lease"
        assert not fenced_write(), "the lock outlives its lease"

    def _increment(self, tag: str) -> Any:
        body = {"then": [{"add": {"key": f"old/session/{{{tag}}}", "by": 1}}]}
        return self._call("POST", "/v1/txn", 200, body,
                          {"Grey-Client-Id": self._client_ids[tag], "Grey-Serial": "1"}).json()

    def _put(self, kind: str, tag: str, query: str = "", headers: dict[str, str] | None = None) -> Answer:
        return self._call("PUT", self._target(kind, tag) + query, 200, kind, headers)

    def _call(self, method: str, target: str, status: int = 200, body: Any = None,
              headers: dict[str, str] | None = None) -> Answer:
        node = random.choice(self._cluster.nodes)
        with node.client(PATIENCE_S) as client:
            response: Answer = client.request(method, target, body, headers)
        assert response.status == status, f"{method} {target} on {node.id}: {response}"
        return response

    @staticmethod
    def _target(kind: str, tag: str) -> str:
        return "/v1/kv/" + quote(f"old/{kind}/{{{tag}}}")


class Incrementer(RetryingClient):
    """Each increment uses a session, and leaves a receipt that must expire."""

    def __init__(self, shared: Shared) -> None:
        super().__init__(shared, "incrementer")
        self.counts: collections.Counter[str] = collections.Counter()

    def step(self) -> None:
        tag = random.choice(TAGS)
        receipt = {"key": f"receipt/{{{tag}}}{self.steps}", "value": "paid", "ttl": "3s"}
        assert self.transact({"then": [{"add": {"key": f"count/{{{tag}}}", "by": 1}}, {"put": receipt}]})
        self.counts[f"count/{{{tag}}}"] += 1
        time.sleep(0.03)


class GrowthLoad(FeatureLoad):
    """Adds bank transfers, lock contenders, increments and a watch that stays on one connection."""

    def __init__(self, cluster: SplitCluster) -> None:
        super().__init__(cluster.nodes)
        self._cluster = cluster
        self._bank = Bank(cluster.nodes, max_pause_s=0.3)
        # An audit locks keys in most shards, and all eight clients would starve each other on a busy machine.
        del self._bank.tellers[2:5], self._bank.auditors[1:]
        self._bank.clients = [*self._bank.tellers, *self._bank.auditors]
        self._unwatched = Shared(cluster.nodes)
        self._incrementer = Incrementer(self._unwatched)
        self._holders = [LockHolder(self._unwatched, f"holder-{number}", JOURNALS, "unfenced") for number in range(2)]
        self._more: list[RetryingClient] = [self._incrementer, *self._holders]
        self._forbids_failures = False

    def __enter__(self) -> GrowthLoad:
        super().__enter__()
        self._followers.append(Follower("open", self._shared.nodes, self._from_start))
        self._bank.__enter__()
        for client in self._more:
            client.thread.start()
        return self

    def __exit__(self, *failure: object) -> None:
        for event in (self._unwatched.stopping, self._unwatched.aborted, self._bank.closing, self._bank.aborted):
            event.set()
        super().__exit__(*failure)

    def use_node(self, node: AccessNode) -> None:
        for nodes in (self._shared.nodes, self._unwatched.nodes, self._bank.nodes):
            nodes.append(node)

    def forbid_failures(self) -> None:
        """From now on, anything that makes a client retry or a watch reconnect fails the test."""
        for client in self._everyone():
            client.last_failure = None
        self._forbids_failures = True

    def check_progress(self, node: Node) -> None:
        writes, increments = len(self._unwatched.fenced_writes), self._incrementer.steps

        def advanced() -> bool:
            self._raise_errors()
            return len(self._unwatched.fenced_writes) > writes and self._incrementer.steps > increments

        super().check_progress(node)
        self._bank.wait_for_progress(1, "growth")
        wait_until(advanced, PATIENCE_S, "progress of the lock holders and the incrementer")

    def finish(self) -> None:
        """Stops the clients, and compares the cluster's contents with their records."""
        self._unwatched.stopping.set()
        self._bank.__exit__(None)
        wait_until(lambda: not any(each.thread.is_alive() for each in self._more), PATIENCE_S, "the clients stop")
        super().finish()
        wait_until(lambda: not any(key.startswith(("receipt/", LOCK_PREFIX)) for key in self._cluster.other_values()),
                   PATIENCE_S, "the receipts and the locks expire", 0.3)
        values = self._cluster.other_values()
        counts = {key: int(value) for key, value in values.items() if key.startswith("count/")}
        assert counts == self._incrementer.counts, f"{counts} instead of {self._incrementer.counts}"
        for journal in JOURNALS:
            tokens = [int(token) for token in values[journal].split()]
            assert tokens == sorted(self._unwatched.fenced_writes), f"{journal} has the tokens {tokens}"
        self._check_bank(values)

    def summary(self) -> str:
        return (f"{sum(self._bank.acknowledged().values())} transfers, {self._incrementer.steps} increments, "
                f"{len(self._unwatched.fenced_writes)} fenced writes, {self._followers[1].received} events on each of "
                f"{len(self._followers)} watches")

    def _check_bank(self, values: dict[str, str]) -> None:
        counters = self._bank.acknowledged()
        final = {key: int(values[key]) for key in [*ACCOUNTS, *counters]}
        self._bank.check(Snapshot("the final state", final, counters))
        audits = [snapshot for auditor in self._bank.auditors for snapshot in auditor.snapshots]
        for snapshot in random.sample(audits, min(len(audits), CHECKED_AUDITS)):
            self._bank.check(snapshot)

    def _everyone(self) -> list[Any]:
        return [*self._clients, *self._more, *self._bank.clients, *self._followers]

    def _raise_errors(self) -> None:
        for client in self._everyone():
            if client.error:
                raise AssertionError(f"{client.name}: {client.error!r}") from client.error
            assert not (self._forbids_failures and client.last_failure), f"{client.name}: {client.last_failure!r}"
