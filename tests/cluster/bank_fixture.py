"""Clients for the bank test: tellers that transfer money, and auditors that read all accounts atomically.

Each transfer also increments its teller's counter key. A snapshot's counters therefore say which transfers it contains,
and the tellers' ledgers give the exact balances that it must have.
"""
from __future__ import annotations

import collections
import os
import random
import threading
from collections.abc import Callable
from typing import Any, NamedTuple

from access_fixture import AccessNode, Redis, RedisError, TokenClient
from harness import Unanswered, wait_until

PREFIX = "bank/"
ACCOUNTS = [f"{PREFIX}account/{number}" for number in range(24)]
OPENING_BALANCE = 100
TOTAL = OPENING_BALANCE * len(ACCOUNTS)
MAX_AMOUNT = 80  # high enough that some transfers are declined
REQUEST_TIMEOUT_S = 2  # a client then retries through another node, while its first attempt may still be running
PATIENCE_S = 90
RETRYABLE_STATUSES = (429, 503, 504)
RETRYABLE_REDIS_ERRORS = ("TRYAGAIN", "CLUSTERDOWN", "LOADING", "UNCERTAIN")

State = dict[str, int]  # balances and counters, by key


class Transfer(NamedTuple):
    source: str
    target: str
    amount: int


class Snapshot(NamedTuple):
    """An atomic read or a restored backup."""

    origin: str
    state: State
    acknowledged: State  # the counters when the read or the backup began


class Retry(Exception):
    """A temporary failure. `uncertain`: the request may have been applied."""

    def __init__(self, reason: object, uncertain: bool) -> None:
        super().__init__(reason)
        self.uncertain = uncertain


class BankClient:
    """A thread that repeats step() through one node, and moves to another after a failure or at random."""

    def __init__(self, bank: Bank, name: str) -> None:
        self.bank = bank
        self.name = name
        self.completed = 0
        self.events: collections.Counter[str] = collections.Counter()
        self.last_failure: Exception | None = None
        self.error: Exception | None = None
        self.random = random.Random()
        self.thread = threading.Thread(target=self._run, name=name, daemon=True)
        self._node = self.random.choice(bank.nodes)
        self._http: TokenClient | None = None
        self._redis: Redis | None = None

    def step(self) -> None:
        raise NotImplementedError

    def retry(self, attempt: Callable[[bool], Any]) -> Any:
        """Repeats attempt(uncertain) until it returns. `uncertain`: an earlier attempt may have been applied."""
        uncertain = False
        while not self.bank.aborted.is_set():
            try:
                return attempt(uncertain)
            except (Retry, Unanswered, OSError) as failure:
                uncertain |= failure.uncertain if isinstance(failure, Retry) else True
                self.last_failure = failure
                self.events["retries"] += 1
                self._change_node()
                self.bank.aborted.wait(0.02)
        raise AssertionError(f"aborted while retrying after {self.last_failure!r}")

    def post_txn(self, body: dict[str, Any], headers: dict[str, str] | None = None) -> Any:
        self._http = self._http or TokenClient(self._node, None, REQUEST_TIMEOUT_S)
        response = self._http.request("POST", "/v1/txn", body, headers)
        if response.status in RETRYABLE_STATUSES:
            raise Retry(response, response.status == 504)
        assert response.status == 200, f"{self._node.id} responded {response} to {body} {headers}"
        return response.json()

    def redis(self, *words: object) -> Any:
        if not self._redis:
            self._redis = Redis(self._node)
            self._redis.socket.settimeout(REQUEST_TIMEOUT_S)
        reply = self._redis(*words)
        for part in reply if isinstance(reply, list) else [reply]:
            if isinstance(part, RedisError):
                assert part.code in RETRYABLE_REDIS_ERRORS, f"{self._node.id} replied {reply} to {words}"
                raise Retry(reply, part.code == "UNCERTAIN")
        return reply

    def redis_txn(self, commands: list[tuple[object, ...]]) -> Any:
        for command in [("MULTI",), *commands]:
            self.redis(*command)
        return self.redis("EXEC")

    def _disconnect(self) -> None:
        for connection in (self._http, self._redis):
            if connection:
                connection.__exit__()
        self._http = self._redis = None

    def _change_node(self) -> None:
        self._disconnect()
        self._node = self.random.choice([node for node in self.bank.nodes if node is not self._node])

    def _run(self) -> None:
        try:
            while not self.bank.closing.wait(self.random.uniform(0, self.bank.max_pause_s)):
                self.step()
                if self.random.random() < 0.03:
                    self._change_node()
        except Exception as error:  # Bank.check_clients() raises it in the test's thread
            self.error = error
        finally:
            self._disconnect()


class Teller(BankClient):
    """Repeats each transfer until it knows the outcome, so its ledger is exact."""

    def __init__(self, bank: Bank, name: str) -> None:
        super().__init__(bank, name)
        self.counter = f"{PREFIX}counter/{name}"
        self.ledger: list[Transfer] = []

    def transfer(self, transfer: Transfer, changes: list[tuple[str, int]]) -> bool:
        """Applies the changes exactly once and returns True, or returns False if the source lacks the amount."""
        raise NotImplementedError

    def step(self) -> None:
        source, target = self.random.sample(ACCOUNTS, 2)
        transfer = Transfer(source, target, self.random.randint(1, MAX_AMOUNT))
        changes = [(source, -transfer.amount), (target, transfer.amount), (self.counter, 1)]
        self.random.shuffle(changes)  # the first key's shard decides the transaction
        if self.transfer(transfer, changes):
            self.ledger.append(transfer)
            self.completed += 1
        else:
            self.events["declined"] += 1


class HttpTeller(Teller):
    """Relies on a session to deduplicate its retries."""

    def __init__(self, bank: Bank, name: str) -> None:
        super().__init__(bank, name)
        self._client_id = os.urandom(16).hex()
        self._serial = 0

    def transfer(self, transfer: Transfer, changes: list[tuple[str, int]]) -> bool:
        self._serial += 1
        session = {"Grey-Client-Id": self._client_id, "Grey-Serial": str(self._serial)}
        body = {"on_error": "abort", "if": [{"key": transfer.source, "at_least": transfer.amount}],
                "then": [{"add": {"key": key, "by": by}} for key, by in changes]}
        result = self.retry(lambda _: self.post_txn(body, session))
        self.events["deduplicated"] += bool(result.get("repeated"))
        if self.random.random() < 0.05:  # faults lose few responses, so simulate more losses
            self._change_node()
            again = self.retry(lambda _: self.post_txn(body, session))
            assert again.get("repeated") and again["succeeded"] == result["succeeded"], f"{result}, then {again}"
        return result["succeeded"]


class RedisTeller(Teller):
    """Redis has no sessions. Every attempt watches the counter instead, so at most one of them commits."""

    def transfer(self, transfer: Transfer, changes: list[tuple[str, int]]) -> bool:
        def attempt(uncertain: bool) -> bool | None:
            self.redis("WATCH", transfer.source, self.counter)
            # The order matters: once the balance has changed, an earlier attempt has committed or never will.
            balance = int(self.redis("GET", transfer.source))
            applied = int(self.redis("GET", self.counter)) - len(self.ledger)
            assert applied == 0 or (applied == 1 and uncertain), f"{self.counter} is off by {applied}"
            if applied or balance < transfer.amount:
                self.redis("UNWATCH")
                return bool(applied)
            return None if self.redis_txn([("INCRBY", key, by) for key, by in changes]) is None else True

        def until_no_conflict(uncertain: bool) -> bool:
            while (outcome := attempt(uncertain)) is None:
                self.events["watch conflicts"] += 1
            return outcome

        return self.retry(until_no_conflict)


class Auditor(BankClient):
    def __init__(self, bank: Bank, name: str, use_redis: bool) -> None:
        super().__init__(bank, name)
        self.snapshots: list[Snapshot] = []
        self._use_redis = use_redis

    def step(self) -> None:
        acknowledged = self.bank.acknowledged()
        keys = ACCOUNTS + list(acknowledged)
        values = self.retry(lambda _: self._read(keys))
        state = {key: int(value) for key, value in zip(keys, values, strict=True)}
        snapshot = Snapshot(f"read {self.completed} of {self.name} through {self._node.id}", state, acknowledged)
        check_total(snapshot)
        self.snapshots.append(snapshot)
        self.completed += 1
        self.bank.closing.wait(0.03)

    def _read(self, keys: list[str]) -> list[str]:
        if self._use_redis:
            return self.redis_txn([("GET", key) for key in keys])
        results = self.post_txn({"then": [{"get": {"key": key}} for key in keys]})["results"]
        if any(result.get("error", {}).get("code") == "busy" for result in results):
            raise Retry(results, False)
        assert all("value" in result for result in results), results
        return [result["value"] for result in results]


def check_total(snapshot: Snapshot) -> None:
    balances = [snapshot.state[account] for account in ACCOUNTS]
    assert sum(balances) == TOTAL, f"{snapshot.origin}: the total is {sum(balances)}, not {TOTAL}: {snapshot.state}"
    assert min(balances) >= 0, f"{snapshot.origin}: an account is overdrawn: {snapshot.state}"


class Bank:
    """Opens the accounts, and runs the clients inside a `with` block. The test may replace `nodes` meanwhile."""

    def __init__(self, nodes: list[AccessNode], max_pause_s: float = 0.02) -> None:
        self.nodes = list(nodes)
        self.max_pause_s = max_pause_s  # between a client's steps
        self.closing = threading.Event()  # clients finish their current step
        self.aborted = threading.Event()  # clients stop retrying
        self.tellers: list[Teller] = [HttpTeller(self, f"http-teller-{number}") for number in range(4)]
        self.tellers += [RedisTeller(self, f"redis-teller-{number}") for number in range(2)]
        self.auditors = [Auditor(self, "http-auditor", False), Auditor(self, "redis-auditor", True)]
        self.clients: list[BankClient] = [*self.tellers, *self.auditors]

    def __enter__(self) -> Bank:
        state = self.expected_state(self.acknowledged())
        body = {"if": [{"key": ACCOUNTS[0], "exists": False}],
                "then": [{"put": {"key": key, "value": str(value)}} for key, value in state.items()]}
        response = self.nodes[0].served(None, "POST", "/v1/txn", body)
        assert response.status == 200, f"opening the accounts: {response}"
        for client in self.clients:
            client.thread.start()
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        self.closing.set()
        try:
            if not failure:
                wait_until(lambda: not any(client.thread.is_alive() for client in self.clients), PATIENCE_S,
                           lambda: f"all clients finish: {[c.last_failure for c in self.clients]}")
                self.check_clients()
        finally:
            self.aborted.set()

    def check_clients(self) -> None:
        for client in self.clients:
            if client.error:
                raise AssertionError(f"{client.name}: {client.error}") from client.error

    def wait_for_progress(self, steps: int, phase: str) -> None:
        """Waits until every teller has committed `steps` more transfers, and every auditor as many more reads."""
        targets = {client: client.completed + steps for client in self.clients}

        def stalled() -> dict[str, Exception | None]:
            self.check_clients()
            return {client.name: client.last_failure for client in targets if client.completed < targets[client]}

        wait_until(lambda: not stalled(), PATIENCE_S, lambda: f"progress in phase '{phase}'; stalled: {stalled()}")

    def acknowledged(self) -> State:
        return {teller.counter: len(teller.ledger) for teller in self.tellers}

    def expected_state(self, counters: State) -> State:
        """The state after each teller's first transfers, as many as its counter says."""
        state = dict.fromkeys(ACCOUNTS, OPENING_BALANCE)
        for teller in self.tellers:
            state[teller.counter] = counters[teller.counter]
            for source, target, amount in teller.ledger[:counters[teller.counter]]:
                state[source] -= amount
                state[target] += amount
        return state

    def check(self, snapshot: Snapshot) -> None:
        """Checks a snapshot against the ledgers. The clients must have finished."""
        check_total(snapshot)
        for counter, final in self.acknowledged().items():
            least, found = snapshot.acknowledged[counter], snapshot.state[counter]
            assert least <= found <= final, f"{snapshot.origin}: {counter} is {found}, not within {least}..{final}"
        wrong = {key: (snapshot.state[key], value) for key, value in self.expected_state(snapshot.state).items()
                 if snapshot.state[key] != value}
        assert not wrong, f"{snapshot.origin} differs from the ledgers (found, expected): {wrong}"
