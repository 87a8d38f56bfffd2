#!/usr/bin/env python3
"""Writes the level-3 fixtures of a release with that release's binaries.

ENGINE.tar.xz is a data directory with the keys of fixtures.py, a lease, watch history, access rules and open
cross-shard transactions. The RocksDB node was killed, so its locks come from log replay. The LMDB node was then started
and stopped again, so its locks are engine records. ENGINE.json has the ids and test secrets that clients received, and
what the release itself reads from the directory. format-2.snap is a stale backup, and format-3.snap has access rules;
both are of the RocksDB node.
"""
import argparse
import contextlib
import itertools
import json
import pathlib
import re
import shutil
import subprocess
import threading
from collections.abc import Callable, Sequence
from typing import Any

import fixtures
from access_fixture import PATIENCE_S, AccessCluster, AccessNode
from harness import (SOURCE_DIR, WATCHDOG_S, Loopback, Unanswered, add_arguments, on_each, quote, report, set_up,
                     shard_tags, wait_until)
from watch_http_client import WatchClient

SHARDS = 3
TAGS = shard_tags(SHARDS)
LEASED_KEYS = [f"app/leased/{{{tag}}}" for tag in TAGS]
WATCHED_KEYS = [f"app/watched/{{{tag}}}" for tag in TAGS]
BACKED_UP = fixtures.FLUSHED | dict.fromkeys(LEASED_KEYS, b"leased")
BACKUP_ENGINE = "rocksdb"
WRITERS = 8
ATTEMPTS = 30

Facts = dict[str, Any]


class FutureClock(Loopback):
    """Runs greyd a century ahead: watch history expires by the wall clock, after 30 days at most."""

    def __init__(self, directory: str) -> None:
        self._library, self._shift = f"{directory}/shifted_clock.so", pathlib.Path(directory, "shift")
        subprocess.run(["g++", "-shared", "-fPIC", f"{SOURCE_DIR}/tests/cluster/shifted_clock.cc", "-o", self._library],
                       check=True)
        self._shift.write_bytes(bytes(100 * 365 * 24))

    def command(self, index: int, command: list[str]) -> list[str]:
        return ["env", f"LD_PRELOAD={self._library}", f"GREY_CLOCK_SHIFT_FILE={self._shift}", *command]


def stopped_node(engine: str) -> AccessNode:
    cluster = AccessCluster(1, SHARDS, {"raft": {"log_budget": "16MiB", "segment_size": "1MiB"}})
    cluster.replace["engine: rocksdb"] = f"engine: {engine}"
    cluster.nodes[0].write_config()
    return cluster.nodes[0]


def metric(node: AccessNode, name: str) -> int:
    return int(sum(map(float, re.findall(rf"^{name}(?:\{{.*\}})? (\S+)$", node.metrics(), re.M))))


def revisions(node: AccessNode) -> dict[str, str]:
    items = node.cluster.administer("GET", "/v1/kv?limit=10000")["items"]
    return {item["key"]: item["revision"] for item in items}


def watch(node: AccessNode, secret: str, query: str) -> contextlib.closing[WatchClient]:
    def attempt() -> WatchClient | None:
        client = WatchClient(node.api_port, query, {"Authorization": f"Bearer {secret}"})
        if client.status == 200:
            return client
        with contextlib.closing(client):
            assert client.status in (429, 503, 504), f"watch {query}: {client.status} {client.response.read()!r}"
        return None

    return contextlib.closing(wait_until(attempt, PATIENCE_S, f"a watch of {query}", 0.1))


def transaction_keys(number: int) -> list[str]:
    """The first key is in the home shard. The second is locked until the transaction is resolved."""
    return [f"txn/{number}/{{{tag}}}" for tag in TAGS[:2]]


def puts(keys: list[str], value: str) -> dict[str, Any]:
    return {"then": [{"put": {"key": key, "value": value}} for key in keys]}


def attach_keys(node: AccessNode, secret: str | None) -> str:
    lease = node.served(secret, "POST", "/v1/leases?ttl=24h").json()["lease"]
    fixtures.put_all(node, dict.fromkeys(LEASED_KEYS, b"leased"), f"?lease={lease}")
    return lease


def write_access_rules(cluster: AccessCluster) -> dict[str, str | None]:
    app = cluster.create_identity("app", read=["app/"], write=["app/"])
    others = {name: cluster.create_token(name, "app") for name in ("other", "revoked")}
    reader = cluster.create_identity("reader", read=["app/"])
    cluster.enable()
    cluster.administer("DELETE", "/v1/access/tokens/revoked")
    return {"root": cluster.admin, "app": app, "reader": reader, **others}


def write_history(node: AccessNode, secret: str) -> list[Facts]:
    """Returns queries with tokens from before and within the history, and the events that follow each."""
    def position(scope: str) -> str:
        with watch(node, secret, scope) as client:
            client.line()
            return f"{scope}&since={client.token}"

    counts = {position("prefix=app/watched/"): 2 * SHARDS + 3, position(f"key={quote(WATCHED_KEYS[0])}"): 3}
    fixtures.put_all(node, dict.fromkeys(WATCHED_KEYS, b"first"))
    counts[position("prefix=app/watched/")] = SHARDS + 3
    node.cluster.administer("POST", "/v1/txn", puts(WATCHED_KEYS, "second"))
    assert node.served(secret, "DELETE", f"/v1/kv/{quote(WATCHED_KEYS[0])}").status == 204
    fixtures.put_all(node, {"app/watched/expired": b"brief"}, "?ttl=1s")
    watches = []
    for query, count in counts.items():
        with watch(node, secret, query) as client:
            watches.append({"query": query, "events": client.events(count)})
    return watches


def kill_during_transactions(node: AccessNode) -> range:
    """Returns the numbers of the transactions that were sent."""
    numbers, killing = itertools.count(), threading.Lock()

    def write(_: int) -> None:
        with contextlib.suppress(Unanswered), node.client() as client:
            for number in numbers:
                response = client.request("POST", "/v1/txn", puts(transaction_keys(number), str(number)))
                assert response.status == 200, response
                if number >= WRITERS and killing.acquire(blocking=False):
                    node.kill()

    on_each(range(WRITERS), write)
    return range(next(numbers))


def flush_locks(node: AccessNode) -> None:
    """Stops the node after log replay, usually before it has resolved the locks."""
    def has_replayed() -> bool:
        with contextlib.suppress(Unanswered), node.client() as client:
            return all(client.get(key).status == 200 for key in LEASED_KEYS)
        return False

    node.start()
    wait_until(has_replayed, PATIENCE_S, "log replay", 0.002)
    assert node.stop() == 0


def archive_open_transactions(node: AccessNode, engine: str, archive: pathlib.Path) -> Facts | None:
    """Returns None unless the archive has locks of both committed and undecided transactions."""
    node.cluster.start().wait_healthy(PATIENCE_S)
    fixtures.put_all(node, fixtures.ONLY_IN_LOG)
    sent = kill_during_transactions(node)
    if engine == "lmdb":
        flush_locks(node)
    fixtures.pack(node, archive)
    holders = "lmdb/data.mdb" if engine == "lmdb" else "raft/lane-*/segment-*"
    stored = b"".join(path.read_bytes() for path in pathlib.Path(node.data_dir).glob(holders))
    prepared = [number for number in sent if transaction_keys(number)[1].encode() in stored]

    node.cluster.start().wait_healthy(PATIENCE_S)
    with contextlib.suppress(AssertionError):  # there may be no lock
        wait_until(lambda: metric(node, "grey_txn_abandoned_total") and not metric(node, "grey_txn_locks"), 2, "locks")
    locks, keys = metric(node, "grey_txn_abandoned_total"), revisions(node)
    node.kill()
    committed = [number for number in sent if transaction_keys(number)[0] in keys]
    undecided = [number for number in prepared if number not in committed]
    report(f"{engine}: {locks} locks, {len(undecided)} undecided transactions")
    return {"committed": committed, "undecided": undecided, "revisions": keys} if 0 < len(undecided) < locks else None


def write_fixture(node: AccessNode, engine: str, directory: pathlib.Path) -> Facts:
    def back_up(name: str, *options: str) -> None:
        if engine == BACKUP_ENGINE:
            node.greyctl(node.cluster.admin, "snapshot", "create", "--output", str(directory / name), *options)

    node.cluster.start().wait_healthy(PATIENCE_S)
    node.greyctl(None, "cluster", "finalize")
    fixtures.put_all(node, fixtures.FLUSHED)
    attach_keys(node, None)
    back_up("format-2.snap", "--consistency", "stale")
    facts: Facts = {"secrets": write_access_rules(node.cluster)}
    facts["lease"] = attach_keys(node, facts["secrets"]["app"])
    back_up("format-3.snap")
    facts["watches"] = write_history(node, facts["secrets"]["app"])
    assert node.stop() == 0
    flushed = node.data_dir + ".tar.xz"
    fixtures.pack(node, pathlib.Path(flushed))
    for _ in range(ATTEMPTS):
        if transactions := archive_open_transactions(node, engine, directory / f"{engine}.tar.xz"):
            return facts | transactions
        shutil.rmtree(node.data_dir)
        fixtures.unpack(node, pathlib.Path(flushed))
    raise SystemExit(f"none of {ATTEMPTS} crashes left both kinds of lock; run the generator again")


def write_in_future(engine: str, directory: pathlib.Path) -> Facts:
    node = stopped_node(engine)
    node.cluster.network = FutureClock(node.cluster.directory)
    facts = write_fixture(node, engine, directory)
    node.cluster.close()
    return facts


def generate(description: str, write: Callable[[str, pathlib.Path], Facts],
             names: Sequence[str] = fixtures.ENGINES) -> None:
    """A generator's main(): calls write(name, directory) for each name, and stores the result as NAME.json."""
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    add_arguments(parser)
    parser.add_argument("directory", type=pathlib.Path, help="a new directory, named after the release's commit")
    options = parser.parse_args()
    set_up(options, WATCHDOG_S)
    directory = options.directory.resolve()
    directory.mkdir()
    for name in names:
        (directory / f"{name}.json").write_text(json.dumps(write(name, directory), indent=1) + "\n", "utf-8")


if __name__ == "__main__":
    generate(__doc__, write_in_future)
