"""Keeps the features of level 3 in use while a test restarts nodes."""
from __future__ import annotations

from access_fixture import TokenClient
from coordination_clients import PREFIX, Keeper, Shared, Writer
from harness import Node, shard_tags, wait_until
from lost_history_test import listing, request
from members_test import greyctl
from watch_follower import PATIENCE_S, Follower, current_token


class FeatureLoad:
    """Cross-shard transactions in sessions, leases, a watch that moves between nodes, and access tokens."""

    def __init__(self, nodes: list[Node]) -> None:
        self._shared = Shared(nodes)
        self._writer = Writer(self._shared, "writer", shard_tags())
        self._keeper = Keeper(self._shared, "keeper", shard_tags(), 3600)
        self._clients = (self._writer, self._keeper)
        self._from_start = {"prefix": PREFIX, "since": current_token(nodes[0], prefix=PREFIX)}
        self._followers: list[Follower] = []
        self._secrets: list[str] = []  # all but the last are revoked

    def __enter__(self) -> FeatureLoad:
        node = self._shared.nodes[0]
        # The test's other clients send no token.
        self._access(node, "grant", "anonymous", "--role", "admin")
        self._rotate_token(node)
        self._access(node, "enable")
        self._followers.append(Follower("moving", self._shared.nodes, self._from_start, hop_after=40))
        for client in self._clients:
            client.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._shared.stopping.set()
        self._shared.aborted.set()
        for follower in self._followers:
            follower.stop()

    def check_progress(self, node: Node) -> None:
        """Every client advances, and every node enforces the rules before and after a change through `node`."""
        def progress() -> list[int]:
            self._raise_errors()
            return [self._writer.steps // 5, self._keeper.steps, self._followers[0].received]

        before = progress()
        wait_until(lambda: all(now > then + 4 for now, then in zip(progress(), before)), PATIENCE_S,
                   lambda: f"progress of the writer, keeper and watch: {before}, then {progress()}")
        self._check_tokens()
        self._rotate_token(node)
        self._check_tokens()

    def finish(self) -> None:
        """No lease has lapsed, and the watch and a replay on each node have every change exactly once."""
        self._shared.stopping.set()
        wait_until(lambda: not any(each.thread.is_alive() for each in self._clients), PATIENCE_S, "the clients stop")
        self._raise_errors()
        self._writer.finish()
        nodes, leases = self._shared.nodes, self._shared.leases
        assert self._keeper.held == leases, f"a lease has lapsed: {leases}"
        assert listing(nodes[0], PREFIX + "leased/") == {key: lease.id for lease in leases for key in lease.keys}
        for lease in leases:
            request(nodes[0], "DELETE", f"/v1/leases/{lease.id}")
        self._followers += [Follower(f"replay on {node.id}", [node], self._from_start) for node in nodes]
        for follower in self._followers:
            self._check_events(follower)

    def _check_events(self, follower: Follower) -> None:
        count = sum(map(len, self._shared.changes.values()))
        wait_until(lambda: follower.error or follower.received >= count, PATIENCE_S,
                   lambda: f"{follower.name} receives {count} events, not {follower.received}")
        self._raise_errors()
        for key, changes in self._shared.changes.items():
            received, expected = [each[:2] for each in follower.events[key]], [each[:2] for each in changes]
            assert received == expected, f"{follower.name}, {key}: {received} instead of {expected}"

    def _raise_errors(self) -> None:
        for error in [each.error for each in self._clients] + [each.error for each in self._followers]:
            if error:
                raise error

    def _rotate_token(self, node: Node) -> None:
        number = len(self._secrets)
        output = self._access(node, "token", "create", f"token-{number}", "--role", "admin")
        self._secrets += [word for word in output.split() if word.startswith("grey_")]
        if number:
            self._access(node, "token", "revoke", f"token-{number - 1}")

    def _check_tokens(self) -> None:
        def status(node: Node, secret: str) -> int:
            with TokenClient(node, secret, PATIENCE_S) as client:
                return client.scan(prefix=PREFIX, limit=1).status

        expected = [401] * (len(self._secrets) - 1) + [200]
        for node in self._shared.nodes:
            wait_until(lambda: [status(node, secret) for secret in self._secrets] == expected, PATIENCE_S,
                       f"{node.id} accepts only the newest token", 0.2)

    @staticmethod
    def _access(node: Node, *arguments: str) -> str:
        status, output = greyctl(node, "access", *arguments)
        assert status == 0, f"greyctl access {arguments} on {node.id}: {output}"
        return output
