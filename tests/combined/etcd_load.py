"""Clients of the etcd port for a MixedLoad: Lock, Election, Snapshot and a list that is streamed in parts."""
from __future__ import annotations

import contextlib
import hashlib
import http.client
import itertools
import json
import os
import random
import re
import sys
from collections.abc import Iterator
from typing import Any

from mixed_load import TAGS, MixedLoad, Unavailable
from access_fixture import AccessNode
from harness import Ports

sys.path.append(os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "etcd"))
from etcd_fixture import retried  # noqa: E402
from gateway import UNAVAILABLE, Gateway, RpcError, prefix  # noqa: E402

LEASE_TTL_S = 5
LEASE_ENDED = ("requested lease not found", "session is expired", "election: not leader")
LOCK = b"job"
# One transaction writes both stamps. The other keys lie between them, and fill several parts of a list.
STAMPS = ("list/!first", "list/~last")
FILLING = {f"list/{number:02}": f"<{number:02}>" * 12_000 for number in range(32)}


class EtcdPorts(dict[str, int]):
    """By node id."""

    def configure(self, node: AccessNode, sections: dict[str, Any]) -> None:
        if node.id not in self:
            self[node.id] = Ports.take()
        sections["plugins"]["api"].append("etcd")
        sections["plugins"]["options"]["etcd"] = {"address": f"{node.host}:{self[node.id]}"}


class EtcdLoad:
    """It remembers the lock's owners across restores, because no revision may repeat."""

    def __init__(self, load: MixedLoad, ports: EtcdPorts) -> None:
        self._load, self._ports = load, ports
        self._numbers = itertools.count(1)
        self._tenures: list[tuple[int, int]] = []
        self._stamped_at = 0
        self.clients = [self.use_lock, self.use_election, self.use_stamps, self.use_list_or_snapshot]
        retried(lambda: self._any_gateway().put_all({**FILLING, **dict.fromkeys(STAMPS, "stamp 0;")}))

    def _any_gateway(self) -> Gateway:
        node = random.choice([node for node in self._load.nodes if node.process])
        return Gateway(node.host, self._ports[node.id], token=self._load.cluster.admin)

    @contextlib.contextmanager
    def _client(self) -> Iterator[Gateway]:
        try:
            yield self._any_gateway()
        except (http.client.IncompleteRead, json.JSONDecodeError) as error:  # a killed node cuts a response short
            raise Unavailable(error) from error
        except RpcError as error:
            if error.code == UNAVAILABLE or error.message.endswith((*LEASE_ENDED, "too many requests")):
                raise Unavailable(error) from error
            raise

    def _owned(self, acquired: dict[str, Any], written: dict[str, Any]) -> None:
        """A client has owned the lock from the revision of one response to that of the other."""
        first, last = acquired["header"]["revision"], written["header"]["revision"]
        self._tenures.append((first, last))
        owners = [each for each in self._tenures if each[0] <= last and first <= each[1]]
        assert len(owners) == 1, f"the lock had several owners, in the revisions {owners}"

    def use_lock(self, _: str) -> None:
        with self._client() as client:
            lease = client.grant(LEASE_TTL_S)
            held = client.call("lock/lock", name=LOCK, lease=lease)
            attached = client.call("lease/timetolive", ID=lease, keys=True)
            has_key = {"key": held["key"], "target": "VERSION", "result": "GREATER", "version": 0}
            written = client.call("kv/txn", compare=[has_key], success=[{"request_put": {"key": "guarded"}}])
            if not written.get("succeeded") or attached.get("TTL", 0) < 0:
                raise Unavailable("the lock's lease has expired")
            assert attached.get("keys") == [held["key"]], attached
            self._owned(held, written)
            client.call("lock/unlock", key=held["key"])

    def use_election(self, tag: str) -> None:
        with self._client() as client:
            won = client.call("election/campaign", name=LOCK, lease=client.grant(LEASE_TTL_S))
            seen = client.call("kv/range", **prefix(f"{LOCK.decode()}/"), sort_target="CREATE", sort_order="ASCEND")
            self._owned(won, client.call("election/proclaim", leader=won["leader"], value=tag))
            assert seen["kvs"][0]["key"] == won["leader"]["key"], f"{won} was not the oldest candidate: {seen}"
            client.call("election/resign", leader=won["leader"])

    def use_stamps(self, _: str) -> None:
        value = f"stamp {next(self._numbers)};"
        with self._client() as client:
            puts = [{"request_put": {"key": key, "value": value}} for key in STAMPS]
            self._stamped_at = client.call("kv/txn", success=puts)["header"]["revision"]

    def use_list_or_snapshot(self, tag: str) -> None:
        floor = self._stamped_at
        with self._client() as client:
            revision, stamps = read_snapshot(client) if TAGS.index(tag) % 2 else read_list(client)
            assert revision >= floor, f"a read returned revision {revision} after {floor}"
            expected = client.call("kv/range", key=STAMPS[0], revision=revision)["kvs"][0]["value"]
            assert stamps == [expected, expected], f"revision {revision} has {expected}, not {stamps}"


def read_list(client: Gateway) -> tuple[int, list[bytes]]:
    """Returns its revision and its stamps."""
    listed = client.call("kv/range", **prefix("list/"))
    first, *filling, last = listed["kvs"]
    assert [(each["key"].decode(), each["value"].decode()) for each in filling] == list(FILLING.items())
    assert listed["count"] == len(listed["kvs"]), listed["count"]
    return listed["header"]["revision"], [first["value"], last["value"]]


def read_snapshot(client: Gateway) -> tuple[int, list[bytes]]:
    """Likewise. The file stores each value in one piece, and its checksum follows it."""
    with client.stream("maintenance/snapshot", {}) as stream:
        parts = stream.until(lambda part: not part.get("remaining_bytes"))
        checksum = stream.next()["blob"]
    file = b"".join(part["blob"] for part in parts)
    assert hashlib.sha256(file).digest() == checksum, "a snapshot has the wrong checksum"
    assert all(value.encode() in file for value in FILLING.values()), "a snapshot lacks a value"
    return parts[0]["header"]["revision"], re.findall(rb"stamp \d+;", file)
