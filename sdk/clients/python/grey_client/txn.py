"""Transactions: their conditions, operations and results."""
from __future__ import annotations

import json
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from .api import Api
from .data import Data, HasId, Item, Json, Ttl, checked_revision, decode_field, encode_fields, expiry
from .errors import ConditionFailed, ResultUnavailable
from .scope import backoff, now
from .transport import Request


@dataclass(frozen=True)
class If:
    """A condition of a transaction."""

    document: Json

    @staticmethod
    def exists(key: Data) -> If:
        return If(encode_fields(key=key) | {"exists": True})

    @staticmethod
    def missing(key: Data) -> If:
        return If(encode_fields(key=key) | {"exists": False})

    @staticmethod
    def revision(key: Data, revision: int) -> If:
        """Revision 0 means that the key does not exist."""
        revision = checked_revision(revision)
        return If(encode_fields(key=key) | {"revision": str(revision)}) if revision else If.missing(key)

    @staticmethod
    def value(key: Data, value: Data) -> If:
        return If(encode_fields(key=key, value=value))

    @staticmethod
    def at_least(key: Data, bound: int) -> If:
        """The value is an integer of at least `bound`. A missing key counts as 0."""
        return If(encode_fields(key=key) | {"at_least": bound})

    @staticmethod
    def at_most(key: Data, bound: int) -> If:
        return If(encode_fields(key=key) | {"at_most": bound})


@dataclass(frozen=True)
class Op:
    """An operation of a transaction or a batch."""

    document: Json

    @staticmethod
    def get(key: Data) -> Op:
        return Op({"get": encode_fields(key=key)})

    @staticmethod
    def put(key: Data, value: Data, *, ttl: Ttl | None = None, lease: HasId | str | None = None,
            keep_ttl: bool = False) -> Op:
        """With `keep_ttl`, an existing key keeps its TTL or lease."""
        return Op({"put": {**encode_fields(key=key, value=value), **expiry(ttl, lease), "keep_ttl": keep_ttl}})

    @staticmethod
    def delete(key: Data) -> Op:
        return Op({"delete": encode_fields(key=key)})

    @staticmethod
    def add(key: Data, by: int, *, ttl: Ttl | None = None) -> Op:
        """Adds to a 64-bit integer. `ttl` applies only if the key is created."""
        return Op({"add": {**encode_fields(key=key), "by": by, **expiry(ttl)}})

    @staticmethod
    def append(key: Data, value: Data, *, ttl: Ttl | None = None) -> Op:
        return Op({"append": {**encode_fields(key=key, value=value), **expiry(ttl)}})

    @staticmethod
    def touch(key: Data, ttl: Ttl | None) -> Op:
        """Sets the TTL, or removes it."""
        return Op({"touch": {**encode_fields(key=key), "ttl": expiry(ttl).get("ttl")}})


@dataclass(frozen=True)
class OpResult:
    revision: int
    value: bytes | None  # of a get or an add


class TxnResult:
    """True if the conditions held."""

    def __init__(self, document: Json) -> None:
        self.succeeded = bool(document["succeeded"])
        self._results: list[Json] | None = document.get("results")

    def __bool__(self) -> bool:
        return self.succeeded

    def __repr__(self) -> str:
        return f"TxnResult(succeeded={self.succeeded})"

    def result(self, index: int) -> OpResult | None:
        """The result of an operation in the branch that ran, or None if its key did not exist.

        Raises ResultUnavailable if the result was lost with the response to an earlier attempt."""
        if self._results is None:
            raise ResultUnavailable("the transaction was applied once, but its response was lost and the cluster "
                                    "did not keep its results; read the keys instead of repeating it")
        result = self._results[index]
        if "error" not in result:
            return OpResult(int(result["revision"]), decode_field(result, "value"))
        if result["error"]["code"] == "not_found":
            return None
        raise ResultUnavailable(result["error"]["message"], result["error"]["code"])


def documents(name: str, items: Iterable[If | Op], kind: type[If] | type[Op]) -> list[Json]:
    if isinstance(items, Iterable):
        listed = list(items)
        if all(isinstance(item, kind) for item in listed):
            return [item.document for item in listed]
    raise TypeError(f"in txn(when, then, otherwise), '{name}' must be a list of {kind.__name__}")


def run_txn(api: Api, when: Iterable[If], then: Iterable[Op], otherwise: Iterable[Op], timeout: float) -> TxnResult:
    conditions = documents("when", when, If)
    branches = {"then": documents("then", then, Op), "else": documents("otherwise", otherwise, Op)}
    body = json.dumps({"on_error": "abort", "if": conditions, **branches})
    is_write = any("get" not in op for branch in branches.values() for op in branch)
    request = Request("POST", "/v1/txn", {}, {"Content-Type": "application/json"}, body.encode(), is_write)
    return TxnResult(api.call(request, timeout=timeout).json())


def swap(key: Data, read: Item | None, value: Data) -> tuple[list[If], list[Op]]:
    """The transaction that stores `value` unless the key has changed since it was read."""
    return [If.revision(key, read.revision if read else 0)], [Op.put(key, value, keep_ttl=True)]


def conflict_pauses(key: Data, timeout: float) -> Iterator[float]:
    """The pause before each attempt of a read-modify-write. Raises ConditionFailed after `timeout`."""
    deadline, pauses = now() + timeout, backoff(0.25)
    yield 0
    while now() < deadline:
        yield next(pauses)
    raise ConditionFailed(f"other clients kept changing {key!r} for {timeout:g} s; nothing was written")
