"""The most expensive permitted forms of the etcd methods. fanout_entries.py has the watches that get events."""
import re
from collections.abc import Callable, Iterable
from typing import Any

from entry import KEY_BYTES, PIPELINE, Dataset, Entry, http, text
from flood import GATEWAY, Parts
from grpc_flood import Grpc
from import_paths import TREE
from writer import Writer
import gateway
from gateway import Object, prefix
from grpc_client import METHODS, request_bytes

# The defaults of docs/limits.md and docs/etcd.md.
REQUEST_BYTES = 4 << 20
STREAMS = 1000
BRANCH_OPERATIONS = 128
VISITED_KEYS = 10_000  # by a request that can write

ETCD_KEY_BYTES = KEY_BYTES - 200
ETCD_VALUE_BYTES = REQUEST_BYTES - KEY_BYTES - 4096
NESTED, PER_NESTED = 62, 65  # within 128 operations on each path, and 4,096 in total
MOST_OPERATIONS = NESTED * PER_NESTED
WRITABLE_VALUES = 7  # of the largest size: a request that can write may visit 32 MiB
READABLE_VALUES = 11  # a transaction or a sorted range returns at most 48 MiB
UNREAD_S = 4  # long enough for the results of writes to pile up

DESCEND, BY_MOD, BY_VALUE = 2, 3, 4
GREATER, NOT_EQUAL, VALUE = 1, 3, 3
SMALL_LEASE, LONG_LEASE, LOCK_LEASE = 1, 2, 4

TOO_LARGE = "^3 the request covers too many keys or bytes"
RESULT_TOO_LARGE = "^3 the result is too large; read a smaller range"
NO_LEASE = "^5 etcdserver: requested lease not found"
WRITE = {"request_put": {"key": "written/0"}}


def etcd_methods() -> set[str]:
    source = (TREE / "plugins/api_etcd/calls/methods.cc").read_text()
    return set(re.findall(r'"(\w[\w.]*/[A-Z]\w*)"', source))


def large_value() -> bytes:
    return text(ETCD_VALUE_BYTES)


def numbered(start: str, count: int, size: int = 0) -> list[str]:
    return [f"{start}{number:06}".ljust(size, "k") for number in range(count)]


def first(start: str, count: int) -> Object:
    """The range of the first `count` keys of numbered()."""
    return {"key": start, "range_end": f"{start}{count:06}"}


def nested(operations: list[Object]) -> Object:
    return {"success": [{"request_txn": {"success": operations[start:start + PER_NESTED]}}
                        for start in range(0, len(operations), PER_NESTED)]}


def put_all(writer: Writer, keys: list[str], value: bytes = b"1", lease: int = 0) -> None:
    per_request = max(1, min(MOST_OPERATIONS, REQUEST_BYTES // 2 // (len(keys[0]) + len(value))))
    puts = [{"request_put": {"key": key, "value": value, "lease": lease}} for key in keys]
    for start in range(0, len(puts), per_request):
        writer.etcd("KV/Txn", **nested(puts[start:start + per_request]))


def stored(start: str, count: int, key_bytes: int = 0, value_bytes: int = 1, lease: int = 0) -> Dataset:
    def store(writer: Writer) -> None:
        if lease and writer.etcd("Lease/LeaseTimeToLive", ID=lease).get("TTL") == -1:
            writer.etcd("Lease/LeaseGrant", ID=lease, TTL=86_400)
        put_all(writer, numbered(start, count, key_bytes), text(value_bytes), lease=lease)

    return Dataset(store)


# Entries keep the values of these.
LARGE = stored("large/", READABLE_VALUES + 2, value_bytes=ETCD_VALUE_BYTES)
MEDIUM = stored("medium/", 1, value_bytes=60_000)
SMALL = stored("small/", 100_000, 64)
LONG = stored("long/", 1000, ETCD_KEY_BYTES, lease=LONG_LEASE)
LEASED = stored("leased/", VISITED_KEYS, 64, lease=SMALL_LEASE)
HELD = stored("held/", 1, lease=LOCK_LEASE)
LEASES = Dataset(lambda writer: writer.etcd_all("Lease/LeaseGrant", [{"TTL": 600}] * 20_000))


def grpc(method: str, form: str, request: Callable[[int], Object], **fields: Any) -> Entry:
    """`depth` is the number of streams."""
    return Entry(method, form, Grpc(method), lambda number: [request_bytes(method, request(number))], **fields)


def streaming(method: str, form: str, requests: Callable[[int], Iterable[Object]], responses: int,
              **fields: Any) -> Entry:
    """The streams stay open."""
    protocol = Grpc(method, responses, fields.pop("closes_window", True), fields.pop("headers", {}))
    return Entry(method, form, protocol, lambda number: [request_bytes(method, *requests(number))], **fields)


def json_request(method: str, body: Object | bytes) -> Parts:
    return http("POST", f"/v3/{METHODS[method].gateway_path}", gateway.encode(body))


def as_json(method: str, form: str, request: Callable[[int], Object | bytes], **fields: Any) -> Entry:
    return Entry(method, f"{form} as JSON", GATEWAY, lambda number: json_request(method, request(number)), **fields)


def both(method: str, form: str, request: Callable[[int], Object], depth: int, **fields: Any) -> list[Entry]:
    """The gateway serves a connection's requests one after another, so a few are enough."""
    return [grpc(method, form, request, depth=depth, **fields),
            as_json(method, form, request, depth=min(depth, 4), **fields)]


def put_entries() -> list[Entry]:
    def large(number: int) -> Object:
        return {"key": f"written/{number}/".ljust(ETCD_KEY_BYTES, "k"), "value": large_value(), "prev_kv": True}

    def rewrite(number: int) -> Object:
        return {"key": f"large/{number:06}", "ignore_value": True}

    def unfinished(form: str, size: int, streams: int) -> Entry:
        return Entry("KV/Put", form, Grpc("KV/Put", 0),
                     lambda _: [request_bytes("KV/Put", {"key": "written/0", "value": text(size)})[:-1]],
                     depth=streams, linger_s=1, never_completes=True)

    return [
        *both("KV/Put", "large values", large, 16, variants=8),
        grpc("KV/Put", "small values", lambda number: {"key": f"written/{number}", "value": text(16_000)},
             depth=STREAMS, variants=32),
        grpc("KV/Put", "ignore_value on large values", rewrite, depth=32, variants=READABLE_VALUES, needs=(LARGE,)),
        grpc("KV/Put", "unread previous values", lambda number: {**rewrite(number), "prev_kv": True}, depth=16,
             variants=READABLE_VALUES, needs=(LARGE,), read_delay_s=UNREAD_S),
        unfinished("unfinished small requests", 4000, STREAMS - 1),
        unfinished("unfinished large requests", ETCD_VALUE_BYTES, 8),
    ]


def range_entries(writer: Callable[[], Writer]) -> list[Entry]:
    def read(form: str, request: Object, depth: int, dataset: Dataset, **fields: Any) -> Entry:
        return grpc("KV/Range", form, lambda _: request, depth=depth, needs=(dataset,), **fields)

    def before_rewrite(_: int) -> Object:
        revision = writer().revision()
        SMALL.store(writer())
        return {**prefix("small/"), "revision": revision}

    return [
        read("large value", {"key": "large/000000"}, PIPELINE, LARGE),
        read("serializable", {"key": "large/000000", "serializable": True}, PIPELINE, LARGE),
        read("unread 60 kB values", {"key": "medium/000000"}, STREAMS, MEDIUM, read_delay_s=UNREAD_S),
        *both("KV/Range", "streamed list", lambda _: prefix("large/"), 8, needs=(LARGE,)),
        read("unread streamed lists", prefix("large/"), 64, LARGE, read_delay_s=UNREAD_S),
        *both("KV/Range", "largest sorted response",
              lambda _: {**first("large/", READABLE_VALUES), "sort_order": DESCEND}, 8, needs=(LARGE,)),
        read("too many sorted values", {**prefix("large/"), "sort_order": DESCEND}, 8, LARGE, error=RESULT_TOO_LARGE),
        read("page of large values", {**prefix("large/"), "limit": 10_000}, 8, LARGE),
        read("keys of large values", {**prefix("large/"), "keys_only": True}, PIPELINE, LARGE),
        read("sorted large values", {**first("large/", READABLE_VALUES), "sort_order": DESCEND,
                                     "sort_target": BY_VALUE, "limit": 1}, 16, LARGE),
        *both("KV/Range", "small keys", lambda _: prefix("small/"), 8, needs=(SMALL,)),
        read("sorted small keys", {**prefix("small/"), "sort_order": DESCEND, "sort_target": BY_MOD, "limit": 1}, 16,
             SMALL),
        read("count", {**prefix("small/"), "count_only": True}, PIPELINE, SMALL),
        read("long keys", prefix("long/"), 8, LONG),
        grpc("KV/Range", "old revision", before_rewrite, depth=8, needs=(SMALL,)),
    ]


def transaction_entries() -> list[Entry]:
    def txn(form: str, request: Object, depth: int, dataset: Dataset, **fields: Any) -> Entry:
        return grpc("KV/Txn", form, lambda _: request, depth=depth, needs=(dataset,), **fields)

    def write_and_read(keys: Object) -> Object:
        return {"success": [WRITE, {"request_range": keys}]}

    def value_compares(count: int) -> list[Object]:
        return [{"key": f"large/{number % READABLE_VALUES:06}", "target": VALUE, "result": NOT_EQUAL, "value": "x"}
                for number in range(count)]

    def most_puts(_: int) -> Object:
        value = text(REQUEST_BYTES // MOST_OPERATIONS - 50)
        return nested([{"request_put": {"key": key, "value": value}} for key in numbered("written/", MOST_OPERATIONS)])

    # A rewrite counts its value twice.
    rewrites = [{"request_put": {"key": key, "ignore_value": True}} for key in numbered("large/", WRITABLE_VALUES // 2)]
    counts = [{"request_range": {**prefix("small/"), "key": key, "count_only": True}}
              for key in numbered("small/", MOST_OPERATIONS)]
    return [
        txn("unread 60 kB results", write_and_read({"key": "medium/000000"}), STREAMS, MEDIUM, connections=30,
            read_delay_s=UNREAD_S),
        *both("KV/Txn", "unread large results", lambda _: write_and_read(first("large/", WRITABLE_VALUES)), 32,
              needs=(LARGE,), read_delay_s=UNREAD_S),
        txn("small keys and a put", write_and_read(first("small/", VISITED_KEYS - 10)), 64, SMALL),
        txn("too many large ranges", nested([{"request_range": prefix("large/")}] * MOST_OPERATIONS), 4, LARGE,
            error=RESULT_TOO_LARGE),
        txn("most counts", nested(counts), 1, SMALL),
        *both("KV/Txn", "most puts", most_puts, 4),
        txn("ignore_value on large values", {"success": rewrites}, 4, LARGE),
        txn("compares on large values", {"compare": value_compares(BRANCH_OPERATIONS)}, 8, LARGE),
        txn("compares on large values and a put", {"compare": value_compares(WRITABLE_VALUES), "success": [WRITE]}, 64,
            LARGE),
        txn("compares on small keys and a put",
            {"compare": [{**first("small/", VISITED_KEYS - 10), "result": GREATER, "version": 0}], "success": [WRITE]},
            PIPELINE, SMALL),
        as_json("KV/Txn", "most values", lambda _: b'{"success":[' + b"{}," * (REQUEST_BYTES // 2 - 10) + b"{}]}",
                error="^3 etcdserver: request is too large"),
    ]


def delete_entries() -> list[Entry]:
    def delete(make: Callable[..., Entry], form: str, name: str, *sizes: int) -> Entry:
        return make("KV/DeleteRange", form, lambda _: {**prefix(f"deleted/{name}/"), "prev_kv": True}, depth=8,
                    needs=(stored(f"deleted/{name}/", *sizes),), destroys=True)

    return [
        delete(grpc, "small keys", "small", VISITED_KEYS, 64, 3000),
        delete(grpc, "long keys", "long", 900, ETCD_KEY_BYTES),
        delete(grpc, "large values", "large", WRITABLE_VALUES, 0, ETCD_VALUE_BYTES),
        delete(as_json, "large values", "large", WRITABLE_VALUES, 0, ETCD_VALUE_BYTES),
        grpc("KV/DeleteRange", "steps", lambda _: prefix("deleted/steps/"), depth=8,
             needs=(stored("deleted/steps/", 3 * VISITED_KEYS, 64, 1000),), destroys=True),
        grpc("KV/DeleteRange", "too many small keys", lambda _: {**prefix("small/"), "prev_kv": True}, depth=64,
             needs=(SMALL,), error=TOO_LARGE),
        grpc("KV/DeleteRange", "too many large values", lambda _: {**prefix("large/"), "prev_kv": True}, depth=64,
             needs=(LARGE,), error=TOO_LARGE),
    ]


def compaction_entries(writer: Callable[[], Writer]) -> list[Entry]:
    def compact(form: str, dataset: Dataset, versions: int) -> Entry:
        def request(_: int) -> Object:
            for _ in range(versions):
                dataset.store(writer())
            return {"revision": writer().revision(), "physical": True}

        return grpc("KV/Compact", form, request, depth=16, linger_s=5,
                    tolerated="^11 etcdserver: mvcc: required revision has been compacted")

    return [
        compact("history of large values", stored("history/", 4, value_bytes=ETCD_VALUE_BYTES), 12),
        compact("history of small keys", stored("history/", 50_000, 64), 4),
    ]


def watch_entries() -> list[Entry]:
    def long_ranges(count: int) -> Callable[[int], list[Object]]:
        return lambda number: [{"create_request": prefix(key)}
                               for key in numbered(f"idle/{number}/", count, ETCD_KEY_BYTES)]

    def short_keys(number: int) -> list[Object]:
        return [{"create_request": {"key": key, "progress_notify": True}} for key in numbered(f"idle/{number}/", 5000)]

    idle: dict[str, Any] = {"depth": STREAMS - 1, "linger_s": 1}
    return [
        streaming("Watch/Watch", "idle streams", lambda _: [], 0, **idle),
        streaming("Watch/Watch", "idle streams with long headers", lambda _: [], 0, headers={"token": "t" * 15_000},
                  connections=50, **idle),
        streaming("Watch/Watch", "long keys on one stream", long_ranges(50), 50, variants=16),
        streaming("Watch/Watch", "long keys on many streams", long_ranges(1), 1, depth=200, variants=200),
        streaming("Watch/Watch", "most watches", short_keys, 5000, variants=4,
                  tolerated="^1 this node has too many watches"),
        streaming("Watch/Watch", "unread progress responses",
                  lambda _: [{"create_request": {"key": "idle/0"}}, *[{"progress_request": {}}] * 1000], 1, depth=16),
    ]


def lease_entries() -> list[Entry]:
    def revoke(form: str, count: int, key_bytes: int, value_bytes: int) -> Entry:
        lease = 0

        def store(writer: Writer) -> None:
            """Uses a new lease, because revocations of the previous run may still be waiting."""
            nonlocal lease
            lease = int(writer.etcd("Lease/LeaseGrant", TTL=86_400)["ID"])
            stored("revoked/", count, key_bytes, value_bytes, lease).store(writer)

        return grpc("Lease/LeaseRevoke", form, lambda _: {"ID": lease}, depth=PIPELINE, destroys=True,
                    needs=(Dataset(store),), tolerated=NO_LEASE, linger_s=3)

    renewal = {"ID": SMALL_LEASE}
    return [
        revoke("small keys", 3 * VISITED_KEYS, 64, 1000),
        revoke("large values", 16, 0, ETCD_VALUE_BYTES),
        Entry("Lease/LeaseKeepAlive", "most renewals", Grpc("Lease/LeaseKeepAlive"),
              lambda _: [request_bytes("Lease/LeaseKeepAlive", renewal) * 2000], depth=8, needs=(LEASED,)),
        streaming("Lease/LeaseKeepAlive", "idle streams", lambda _: [renewal], 1, depth=STREAMS, needs=(LEASED,)),
        *both("Lease/LeaseTimeToLive", "small keys", lambda _: {"ID": SMALL_LEASE, "keys": True}, PIPELINE,
              needs=(LEASED,)),
        grpc("Lease/LeaseTimeToLive", "long keys", lambda _: {"ID": LONG_LEASE, "keys": True}, depth=8, needs=(LONG,)),
        grpc("Lease/LeaseGrant", "short TTLs", lambda _: {"TTL": 2}, depth=STREAMS, linger_s=3),
        *both("Lease/LeaseLeases", "many leases", lambda _: {}, PIPELINE, needs=(LEASES,)),
    ]


def lock_entries(writer: Callable[[], Writer]) -> list[Entry]:
    lock, election = "v3lockpb.Lock/", "v3electionpb.Election/"

    def campaign(number: int) -> Object:
        return {"name": b"campaign/%d" % number, "lease": LOCK_LEASE, "value": large_value()}

    def leader(_: int) -> Object:
        return {"leader": {"key": "proclaimed".ljust(ETCD_KEY_BYTES, "k"), "lease": LOCK_LEASE}}

    def proclaim(_: int) -> Object:
        won = writer().etcd(election + "Campaign", name=b"won".ljust(ETCD_KEY_BYTES - 20, b"k"), lease=LOCK_LEASE)
        return {"leader": {name: won["leader"][name] for name in ("key", "rev", "lease")}, "value": large_value()}

    def long_name(number: int) -> Object:
        return {"name": (b"free/%d/" % number).ljust(ETCD_KEY_BYTES - 20, b"k"), "lease": LOCK_LEASE}

    return [
        # Without a lease, each call gets one of its own, and so a key of its own.
        Entry(lock + "Lock", "waiting candidates", Grpc(lock + "Lock", 0),
              lambda _: [request_bytes(lock + "Lock", {"name": b"held"})], depth=STREAMS - 1, connections=8,
              needs=(HELD,), linger_s=3),
        grpc(lock + "Lock", "long names", long_name, depth=32, variants=32, needs=(HELD,)),
        grpc(lock + "Lock", "too many candidates", lambda _: {"name": b"small", "lease": LOCK_LEASE}, depth=64,
             needs=(SMALL, HELD), error=TOO_LARGE),
        grpc(lock + "Unlock", "long keys", lambda _: {"key": "k" * ETCD_KEY_BYTES}, depth=PIPELINE),
        *both(election + "Campaign", "large values", campaign, 16, variants=8, needs=(HELD,)),
        grpc(election + "Proclaim", "large values", proclaim, depth=16, needs=(HELD,)),
        grpc(election + "Resign", "long keys", leader, depth=PIPELINE),
        grpc(election + "Leader", "large values", lambda _: {"name": b"large"}, depth=16, needs=(LARGE,)),
        grpc(election + "Leader", "small keys", lambda _: {"name": b"small"}, depth=16, needs=(SMALL,)),
        streaming(election + "Observe", "idle streams", lambda _: [{"name": b"held"}], 1, depth=STREAMS - 1,
                  needs=(HELD,), linger_s=1),
        streaming(election + "Observe", "unread 60 kB values", lambda _: [{"name": b"medium"}], 0, depth=STREAMS - 1,
                  connections=30, needs=(MEDIUM,), read_delay_s=UNREAD_S),
    ]


def other_entries() -> list[Entry]:
    return [
        *(grpc(method, "constant cost", lambda _: {}, depth=STREAMS)
          for method in ("Cluster/MemberList", "Maintenance/Status", "Maintenance/Alarm", "Maintenance/Defragment",
                         "Auth/AuthStatus")),
        # The gateway refuses each at once, so nothing but the loop's time paces a connection.
        as_json("KV/Range", "long pipeline of malformed requests", lambda _: b"[", depth=4096,
                error="^3 a message must be a JSON object"),
        *(grpc("Maintenance/Snapshot", form, lambda _: {}, depth=64, needs=(LARGE, LEASES), read_delay_s=delay_s)
          for form, delay_s in (("large values", 0), ("unread", UNREAD_S))),
        grpc("Auth/Authenticate", "long password", lambda _: {"name": "user", "password": large_value()}, depth=16,
             error="^9 etcdserver: authentication is not enabled"),
    ]


def etcd_entries(writer: Callable[[], Writer]) -> list[Entry]:
    return (put_entries() + range_entries(writer) + transaction_entries() + delete_entries() +
            compaction_entries(writer) + watch_entries() + lease_entries() + lock_entries(writer) +
            other_entries())
