"""The most expensive permitted forms of the data routes."""
import dataclasses
import re
from collections.abc import Callable
from typing import Any

from entry import (BATCH_OPERATIONS, ESCAPED, FILL_BYTES, KEY_BYTES, LARGE, LONG, PIPELINE, SCRATCH, SCRATCH_KEYS,
                   SHARDS, SMALL, TXN_OPERATIONS, VALUE_BYTES, Entry, http, large_key, long_key, rewrite_scratch,
                   scratch_key, small_key, text)
from flood import HTTP, Parts

# The OpenAPI tags of routes that neither store nor return users' data. Every other route needs an entry.
EXEMPT_TAGS = {"node", "cluster", "administration", "recovery", "access"}

# A watch is the last request of its connection.
WATCH_SYNCED = dataclasses.replace(HTTP, last_request=b"", last_response=b'"synced":true')
WATCH_STARTED = dataclasses.replace(HTTP, last_request=b"", last_response=b'"token":')
# The response to a HEAD has no body that could name its error.
HEAD = dataclasses.replace(HTTP, error_marker=b"HTTP/1.1 ", error_pattern=re.compile(rb"(HTTP)/1.1 ([45]\d\d) "),
                           retryable_pattern=re.compile(rb" (429|503) "))

CHAIN = "/v1/snapshot/chains/" + "c" * 32

BATCH_RESPONSE = "^too_large this value would make the response exceed"
TXN_RESPONSE = "^too_large the transaction was applied, but this value does not fit"
NO_KEY = "^not_found no such key$"
NO_LEASE = r"^not_found lease \w+ has expired, was revoked or never existed"
UNAVAILABLE = "^busy the transaction was applied"


def route(subject: str, form: str, request: Callable[[int], Parts], **fields: Any) -> Entry:
    return Entry(subject, form, fields.pop("protocol", HTTP), request, **fields)


def query(subject: str, form: str, parameters: dict[str, object], **fields: Any) -> Entry:
    method, path = subject.split()
    return route(subject, form, lambda _: http(method, path, **parameters), **fields)


def post(path: str, form: str, body: Callable[[], object], **fields: Any) -> Entry:
    return route(f"POST {path}", form, lambda _: http("POST", path, body(), timeout="30s"), **fields)


def gets(keys: list[str]) -> list[object]:
    return [{"get": {"key": key}} for key in keys]


def puts(count: int, **fields: str) -> list[object]:
    """They fill a request."""
    value = text(FILL_BYTES // count - 100).decode()
    return [{"put": {"key": f"written/{number}", "value": value, **fields}} for number in range(count)]


def large_keys(count: int) -> list[str]:
    return [large_key(number) for number in range(count)]


def key_entries() -> list[Entry]:
    def on_key(method: str, form: str, key: Callable[[int], str], parameters: dict[str, str], **fields: Any) -> Entry:
        return route(f"{method.replace('HEAD', 'GET')} /v1/kv/{{key}}", form,
                     lambda number: http(method, f"/v1/kv/{key(number)}", text() if method == "PUT" else b"",
                                         **parameters), variants=SHARDS, **fields)

    return [
        on_key("GET", "large values", large_key, {"timeout": "30s"}, depth=PIPELINE, needs=(LARGE,)),
        on_key("GET", "stale", large_key, {"consistency": "stale"}, depth=PIPELINE, needs=(LARGE,)),
        on_key("HEAD", "HEAD of large values", large_key, {"timeout": "30s"}, depth=PIPELINE, needs=(LARGE,),
               protocol=HEAD),
        on_key("PUT", "large values", lambda number: long_key(number, "written/"), {"ttl": "1h", "timeout": "30s"},
               depth=16),
        on_key("DELETE", "large values", scratch_key, {}, depth=PIPELINE, needs=(SCRATCH,), destroys=True,
               tolerated=NO_KEY),
        route("GET /v1/kv/{key}", "long key", lambda _: http("GET", "/v1/kv/" + "\x01" * KEY_BYTES), depth=PIPELINE,
              error=NO_KEY),
        route("PUT /v1/kv/{key}", "small values", lambda number: http("PUT", f"/v1/kv/written/{number}", text(16_000)),
              depth=4 * PIPELINE, variants=SHARDS),
    ]


def range_entries() -> list[Entry]:
    def listing(form: str, prefix: str, depth: int = 16, **fields: Any) -> Entry:
        parameters = {"prefix": prefix, "limit": 10_000, "timeout": "30s", **fields.pop("parameters", {})}
        return query("GET /v1/kv", form, parameters, depth=depth, **fields)

    return [
        listing("large values", "large/", needs=(LARGE,)),
        listing("escaped value", "escaped", 4, needs=(ESCAPED,)),
        listing("small keys", "small/", needs=(SMALL,), parameters={"reverse": "true"}),
        listing("long keys", "long/", needs=(LONG,)),
        listing("keys of large values", "large/", needs=(LARGE,), parameters={"keys_only": "true"}),
        listing("long groups", "long/", 2, needs=(LONG,), parameters={"separator": "/", "timeout": "5s"}),
        listing("small groups", "small/", 2, needs=(SMALL,), parameters={"separator": "/", "timeout": "5s"}),
        query("GET /v1/kv", "count", {"count_only": "true"}, depth=4, needs=(LARGE, SMALL, LONG)),
        query("DELETE /v1/kv", "small keys", {"prefix": "small/"}, depth=4, needs=(SMALL,), destroys=True),
        query("DELETE /v1/kv", "long keys", {"prefix": "long/"}, depth=4, needs=(LONG,), destroys=True),
        query("DELETE /v1/kv", "large values", {"prefix": "scratch/"}, depth=4, needs=(SCRATCH,), destroys=True),
        query("GET /v1/snapshot", "large values", {}, needs=(LARGE,)),
        query("GET /v1/snapshot", "base of large values", {"format": "base"}, needs=(LARGE,)),
        # With this limit, the journal ends at once and does not affect later entries.
        route("POST /v1/snapshot/chains/{id}", "start", lambda _: http("POST", CHAIN, limit=1), depth=8),
        route("DELETE /v1/snapshot/chains/{id}", "constant cost", lambda _: http("DELETE", CHAIN), depth=8),
    ]


def batch_entries() -> list[Entry]:
    def batch(form: str, operations: Callable[[], list[object]], **fields: Any) -> Entry:
        return post("/v1/batch", form, lambda: {"ops": operations()}, **fields)

    return [
        batch("large gets", lambda: gets(large_keys(BATCH_OPERATIONS)), needs=(LARGE,), error=BATCH_RESPONSE),
        batch("escaped gets", lambda: gets(["escaped"] * BATCH_OPERATIONS), needs=(ESCAPED,), error=BATCH_RESPONSE),
        batch("small gets", lambda: gets([small_key(number) for number in range(BATCH_OPERATIONS)]), depth=8,
              needs=(SMALL,)),
        batch("large puts", lambda: puts(2), depth=4),
        batch("small puts", lambda: puts(BATCH_OPERATIONS, ttl="1h"), depth=4),
        post("/v1/batch", "most JSON values", lambda: b'{"ops":[' + b"0," * (FILL_BYTES // 2) + b"0]}",
             error="^too_large the batch exceeds the limit of 10000 operations"),
    ]


def transaction_entries() -> list[Entry]:
    def txn(form: str, operations: Callable[[], list[object]], **fields: Any) -> Entry:
        return post("/v1/txn", form, lambda: {"then": operations()}, **fields)

    def small_then_large_rewrites(number: int) -> Parts:
        small, large = (http("POST", "/v1/txn", {"then": [{"append": {"key": key, "value": ""}}]})
                        for key in (f"small-{large_key(number)}", large_key(number)))
        return small * 8 + large * 2

    write: list[object] = [{"put": {"key": "written/0", "value": ""}}]
    conditions = [{"key": key, "value": "x"} for key in large_keys(TXN_OPERATIONS)]
    return [
        txn("large gets", lambda: gets(large_keys(1)), depth=16, needs=(LARGE,)),
        txn("escaped gets", lambda: gets(["escaped"]), depth=4, needs=(ESCAPED,), error=TXN_RESPONSE),
        txn("too many large gets", lambda: gets(large_keys(TXN_OPERATIONS)), needs=(LARGE,), error=TXN_RESPONSE,
            tolerated=UNAVAILABLE),
        txn("large gets and a put", lambda: gets(large_keys(16) * 2) + write, needs=(LARGE,),
            error=f"{TXN_RESPONSE}|{UNAVAILABLE}"),
        txn("large puts", lambda: puts(2), depth=4),
        txn("small puts", lambda: puts(TXN_OPERATIONS), depth=4),
        txn("rewrites", lambda: [{"touch": {"key": scratch_key(number), "ttl": "1d"}} for number in range(2)],
            depth=8, needs=(SCRATCH,)),
        route("POST /v1/txn", "large rewrites after small ones", small_then_large_rewrites, variants=SHARDS,
              needs=(LARGE,)),
        txn("too many rewrites", lambda: [{"append": {"key": scratch_key(number), "value": ""}}
                                          for number in range(TXN_OPERATIONS)], needs=(SCRATCH,),
            error="^too_large the value exceeds the size limit, which shrinks"),
        post("/v1/txn", "conditions on large values", lambda: {"if": conditions}, needs=(LARGE,)),
        post("/v1/txn", "large conditions",
             lambda: {"if": [{"key": scratch_key(number), "value": text(VALUE_BYTES - 4096).decode()}
                             for number in (0, SCRATCH_KEYS - 1)]}, depth=4, needs=(SCRATCH,)),
        post("/v1/txn", "most JSON values", lambda: b'{"then":[' + b"{}," * (FILL_BYTES // 3) + b"{}]}",
             error="^too_large the transaction exceeds 1024 conditions"),
    ]


def watch_entries() -> list[Entry]:
    def initial(form: str, prefix: str, **fields: Any) -> Entry:
        return query("GET /v1/watch", form, {"prefix": prefix, "initial": "true"}, protocol=WATCH_SYNCED, **fields)

    return [
        initial("initial large values", "large/", needs=(LARGE,)),
        initial("initial escaped value", "escaped", needs=(ESCAPED,)),
        initial("initial small keys", "small/", needs=(SMALL,)),
        query("GET /v1/watch", "unread events", {"prefix": "scratch/"}, protocol=WATCH_STARTED, then=rewrite_scratch),
    ]


def lease_entries(leased: Callable[[int], str]) -> list[Entry]:
    def on_lease(method: str, form: str, keys: int, **fields: Any) -> Entry:
        return route(f"{method} /v1/leases/{{id}}", form, lambda _: http(method, f"/v1/leases/{leased(keys)}"),
                     depth=PIPELINE, **fields)

    return [
        query("POST /v1/leases", "long key", {"ttl": "1s", "key": long_key(0)}, depth=PIPELINE),
        on_lease("GET", "constant cost", 0),
        on_lease("POST", "many keys", BATCH_OPERATIONS),
        query("GET /v1/leases", "all shards", {}, depth=8),
        route("GET /v1/lease-keys/{id}", "many keys",
              lambda _: http("GET", f"/v1/lease-keys/{leased(BATCH_OPERATIONS)}"), depth=8),
        on_lease("DELETE", "many keys", BATCH_OPERATIONS, tolerated=NO_LEASE),
        route("PUT /v1/kv/{key}", "leased large values",
              lambda number: http("PUT", f"/v1/kv/written/{number}", text(), lease=leased(0), timeout="30s"),
              depth=8, variants=SCRATCH_KEYS),
    ]


def http_entries(leased: Callable[[int], str]) -> list[Entry]:
    """`leased(n)` grants a lease, attaches n keys and returns its id."""
    return key_entries() + range_entries() + batch_entries() + transaction_entries() + watch_entries() + (
        lease_entries(leased))
