"""What each data route does."""
import hashlib
from collections.abc import Callable
from typing import Any

from http_api import HTTP, Request, request
from operation import CHANGE, GET, LIST, PUT, UPDATE, Operation, Target, Trait

# The OpenAPI tags of routes that neither store nor return users' data. Every other route needs an entry.
EXEMPT_TAGS = {"node", "cluster", "administration", "recovery", "access"}

Fields = Callable[[Target], dict[str, Any]]

OWN_LEASE = Trait.LEASE | Trait.WRITES
BACKUP = Trait.BACKUP | Trait.READS


def route(subject: str, form: str, traits: Trait, body: Callable[[Target], object] = lambda _: "",
          query: Fields = lambda _: {}) -> Operation:
    method, path = subject.split()

    def build(target: Target) -> Request:
        chain = hashlib.sha256(target.prefix.encode()).hexdigest()[:32]
        filled = path.format(key=target.key, id=chain if traits & Trait.BACKUP else target.lease)
        return request(method, filled, body(target), **query(target))

    return Operation(HTTP, subject, form, traits, build)


def key_routes() -> list[Operation]:
    return [
        route("GET /v1/kv/{key}", "", GET | Trait.RETURNS_VALUE),
        route("GET /v1/kv/{key}", "stale", GET | Trait.RETURNS_VALUE, query=lambda _: {"consistency": "stale"}),
        route("PUT /v1/kv/{key}", "", PUT | Trait.OVERWRITES, lambda t: t.value),
        route("PUT /v1/kv/{key}", "with a lease", PUT | Trait.ATTACHES, lambda t: t.value,
              lambda t: {"lease": t.lease}),
        route("DELETE /v1/kv/{key}", "", CHANGE),
        route("GET /v1/kv", "", LIST | Trait.RETURNS_VALUE, query=lambda t: {"prefix": t.prefix}),
        route("GET /v1/kv", "count", LIST | Trait.SCANS, query=lambda t: {"prefix": t.prefix, "count_only": "true"}),
        route("DELETE /v1/kv", "", LIST | Trait.WRITES | Trait.BULK, query=lambda t: {"prefix": t.prefix}),
        route("GET /v1/watch", "key", GET | Trait.WATCH | Trait.HOLDS_KEY | Trait.EVENTS,
              query=lambda t: {"key": t.key}),
        route("GET /v1/watch", "prefix", LIST | Trait.WATCH | Trait.EVENTS, query=lambda t: {"prefix": t.prefix}),
    ]


def transaction_routes() -> list[Operation]:
    def batch(form: str, traits: Trait, fields: Fields = lambda _: {}) -> Operation:
        return route("POST /v1/batch", form, traits, lambda t: {"ops": [{form: {"key": t.key, **fields(t)}}]})

    def txn(form: str, traits: Trait, fields: Fields = lambda _: {}) -> Operation:
        return route("POST /v1/txn", form, traits, lambda t: {"then": [{form.split()[0]: {"key": t.key, **fields(t)}}]})

    return [
        batch("get", GET | Trait.RETURNS_VALUE),
        batch("put", PUT | Trait.OVERWRITES, lambda t: {"value": t.value}),
        batch("delete", CHANGE),
        txn("get", GET | Trait.RETURNS_VALUE),
        txn("put", PUT | Trait.OVERWRITES, lambda t: {"value": t.value}),
        txn("put with a lease", PUT | Trait.ATTACHES, lambda t: {"value": t.value, "lease": t.lease}),
        txn("delete", CHANGE),
        txn("add", UPDATE, lambda _: {"by": 1}),
        txn("append", UPDATE | Trait.REWRITES, lambda _: {"value": "1"}),
        txn("touch", CHANGE | Trait.REWRITES, lambda _: {"ttl": "1h"}),
        route("POST /v1/txn", "condition", GET | Trait.SCANS, lambda t: {"if": [{"key": t.key, "value": "1"}]}),
        route("POST /v1/txn", "get and put", UPDATE | Trait.RETURNS_VALUE,
              lambda t: {"then": [{"get": {"key": t.key}}, {"put": {"key": t.other, "value": "1"}}]}),
    ]


def lease_routes() -> list[Operation]:
    return [
        route("POST /v1/leases", "", Trait.ANY_LEASE | Trait.WRITES, query=lambda _: {"ttl": "1h"}),
        route("GET /v1/leases", "", Trait.ANY_LEASE | Trait.WRITES),
        route("GET /v1/leases/{id}", "", OWN_LEASE),
        route("GET /v1/lease-keys/{id}", "", OWN_LEASE),
        route("POST /v1/leases/{id}", "", OWN_LEASE | Trait.PRIORITY),
        route("DELETE /v1/leases/{id}", "", OWN_LEASE | Trait.PRIORITY),
    ]


def backup_routes() -> list[Operation]:
    return [
        route("GET /v1/snapshot", "", BACKUP),
        route("POST /v1/snapshot/chains/{id}", "", BACKUP, query=lambda _: {"max_pause": "5s"}),
        route("DELETE /v1/snapshot/chains/{id}", "", BACKUP),
    ]


def http_operations() -> list[Operation]:
    return key_routes() + transaction_routes() + lease_routes() + backup_routes()
