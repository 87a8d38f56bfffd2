"""Contended transactions in sessions, which share commits from feature level 5 on."""
from __future__ import annotations

import json
import random
import re

from coordination_clients import RetryingClient, Shared
from harness import Client, Node, shard_tags, wait_until

PATIENCE_S = 120


def combined_transactions(nodes: list[Node]) -> float:
    total = 0.0
    for node in nodes:
        with Client(node.metrics_port) as client:
            metrics = client.request("GET", "/metrics").body
        total += sum(map(float, re.findall(rb"\ngrey_txn_combined_total (\S+)", metrics)))
    return total


class Incrementer(RetryingClient):
    """Adds 1 to two of the keys at a time."""

    def __init__(self, shared: Shared, keys: list[str]) -> None:
        super().__init__(shared, "incrementer")
        self.results: dict[str, list[tuple[int, int]]] = {key: [] for key in keys}  # sums and revisions

    def step(self) -> None:
        keys = random.sample(list(self.results), 2)
        body = json.dumps({"then": [{"add": {"key": key, "by": 1}} for key in keys]})
        for key, result in zip(keys, self.write("POST", "/v1/txn", (200,), body).json()["results"]):
            self.results[key].append((int(result["value"]), int(result["revision"])))


class HotKeyLoad:
    """Clients that increment the same keys, each in another shard."""

    def __init__(self, nodes: list[Node], clients: int = 12, keys: int = 3) -> None:
        self._shared = Shared(nodes)
        self._keys = [f"hot/{{{tag}}}" for tag in shard_tags()[:keys]]
        self._clients = [Incrementer(self._shared, self._keys) for _ in range(clients)]

    def __enter__(self) -> HotKeyLoad:
        for client in self._clients:
            client.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._shared.stopping.set()
        self._shared.aborted.set()

    def check_progress(self) -> None:
        before = [(client, client.steps) for client in self._clients]
        wait_until(lambda: all(client.error or client.steps > steps + 1 for client, steps in before), PATIENCE_S,
                   "progress of every client on the hot keys")

    def finish(self) -> None:
        """Commits were shared, and each increment was applied once, with a revision of its own."""
        nodes = self._shared.nodes
        wait_until(lambda: combined_transactions(nodes) >= 100, PATIENCE_S, "shared commits", 0.2)
        self._shared.stopping.set()
        wait_until(lambda: not any(each.thread.is_alive() for each in self._clients), PATIENCE_S, "the clients stop")
        for client in self._clients:
            if client.error:
                raise client.error
        for key in self._keys:
            sums, revisions = zip(*sorted(result for each in self._clients for result in each.results[key]))
            assert list(sums) == list(range(1, len(sums) + 1)), f"{key}: {sums}"
            assert list(revisions) == sorted(set(revisions)), f"{key}: {revisions}"
            with nodes[0].client() as reader:
                assert int(reader.get(key).body) == len(sums), key
