"""Changes that many watchers receive, in each API. The watchers read only after the changes have been written."""
import dataclasses
from collections.abc import Callable
from typing import Any

from entry import BATCH_OPERATIONS, FILL_BYTES, TAGS, VALUE_BYTES, Dataset, Entry, command, http, text
from etcd_entries import ETCD_VALUE_BYTES, VISITED_KEYS, WRITABLE_VALUES, json_request, numbered, put_all, streaming
from flood import EVENT_MARKER, GATEWAY, REDIS, Parts
from http_entries import WATCH_STARTED
from writer import Writer
from gateway import Object, prefix

Change = Callable[[Writer], object]

WATCHERS = 500
DISTINCT_VALUES = 24
MEDIUM_BYTES = 1_400_000  # as much as etcd permits
WATCHED = "watched/"
NOTIFIED = f"notified/{EVENT_MARKER.decode()}"  # keyspace notifications have no values

GATEWAY_WATCH = dataclasses.replace(GATEWAY, last_request=b"", last_response=b'"created":true')


def marked(size: int) -> bytes:
    """An event counts once its value is complete. The marker keeps its form in base64."""
    return text(size - size % 3 - len(EVENT_MARKER)) + EVENT_MARKER


def etcd_puts(count: int, size: int = ETCD_VALUE_BYTES, start: str = WATCHED) -> Change:
    return lambda writer: put_all(writer, numbered(start, count, 64), marked(size))


def etcd_delete(name: str, count: int, size: int) -> dict[str, Any]:
    """The fields of an entry whose change deletes keys in one revision."""
    start = f"{WATCHED}{name}/"
    return {"needs": (Dataset(etcd_puts(count, size, start)),), "destroys": True,
            "change": lambda writer: writer.etcd("KV/DeleteRange", **prefix(start))}


def etcd_watch_entries(writer: Callable[[], Writer]) -> list[Entry]:
    def create(**options: object) -> Object:
        return {"create_request": {**prefix(WATCHED), **options}}

    def watch(form: str, request: Callable[[], Object], events: int, watches: int = 1, **fields: Any) -> Entry:
        """`watches` share a stream."""
        fields = {"connections": WATCHERS, "closes_window": False, **fields}
        return streaming("Watch/Watch", f"fan-out of {form}", lambda _: [request()] * watches, watches,
                         events=events * watches * fields.get("depth", 1), **fields)

    def as_json(form: str, request: Callable[[], Object], events: int, **fields: Any) -> Entry:
        return Entry("Watch/Watch", f"fan-out of {form} as JSON", GATEWAY_WATCH,
                     lambda _: json_request("Watch/Watch", request()), events=events, connections=WATCHERS, **fields)

    def before(change: Change) -> Callable[[], Object]:
        def request() -> Object:
            revision = writer().revision()
            change(writer())
            return create(start_revision=revision + 1)

        return request

    def with_previous() -> Object:
        return create(prev_kv=True)

    def in_both_encodings(make: Callable[..., Entry]) -> list[Entry]:
        return [
            make("a large value", create, 1, change=etcd_puts(1)),
            make("small events", with_previous, VISITED_KEYS, **etcd_delete("small", VISITED_KEYS, 100)),
            make("unread values", create, DISTINCT_VALUES, change=etcd_puts(DISTINCT_VALUES)),
            make("large history", before(etcd_puts(DISTINCT_VALUES)), DISTINCT_VALUES),
        ]

    largest = etcd_delete("large", WRITABLE_VALUES, ETCD_VALUE_BYTES)
    return [
        *in_both_encodings(watch),
        *in_both_encodings(as_json),
        watch("the largest revision", with_previous, WRITABLE_VALUES, **largest),
        watch("fragments", lambda: create(prev_kv=True, fragment=True), WRITABLE_VALUES, **largest),
        watch("values to closed windows", create, DISTINCT_VALUES, change=etcd_puts(DISTINCT_VALUES),
              closes_window=True),
        watch("small history", before(etcd_puts(VISITED_KEYS, 100, f"{WATCHED}history/")), VISITED_KEYS),
        watch("a value on one stream", create, 1, WATCHERS, change=etcd_puts(1, MEDIUM_BYTES), connections=30),
        watch("a value on many streams", create, 1, depth=WATCHERS, change=etcd_puts(1, MEDIUM_BYTES), connections=30),
        watch("history on one stream", before(etcd_puts(1, MEDIUM_BYTES)), 1, 100, connections=100),
    ]


def spread_puts(start: str, count: int, size: int = VALUE_BYTES) -> Change:
    """Each goes to another shard."""
    return lambda writer: writer.redis(command("SET", f"{start}{{{tag}}}", marked(size)) for tag in TAGS[:count])


def small_batch(start: str) -> Change:
    """One write to one shard."""
    def write(writer: Writer) -> None:
        value = marked(100).decode()
        puts = [{"put": {"key": key, "value": value}} for key in numbered(f"{start}{{tag}}", BATCH_OPERATIONS, 64)]
        writer.http("POST", "/v1/batch?timeout=30s", {"ops": puts})

    return write


def http_watch_entries(writer: Callable[[], Writer]) -> list[Entry]:
    def watch(form: str, events: int, request: Callable[[], Parts] = lambda: http("GET", "/v1/watch", prefix=WATCHED),
              **fields: Any) -> Entry:
        return Entry("GET /v1/watch", f"fan-out of {form}", WATCH_STARTED, lambda _: request(), events=events,
                     connections=WATCHERS, **fields)

    def before(change: Change) -> Callable[[], Parts]:
        def request() -> Parts:
            position = writer().watch_position(WATCHED)
            change(writer())
            return http("GET", "/v1/watch", prefix=WATCHED, since=position)

        return request

    distinct = spread_puts(WATCHED, DISTINCT_VALUES, MEDIUM_BYTES)  # a shard's history has no space for the largest
    return [
        watch("a large value", 1, change=spread_puts(WATCHED, 1)),
        watch("small events", BATCH_OPERATIONS, change=small_batch(WATCHED)),
        watch("unread values", DISTINCT_VALUES, change=distinct),
        watch("large history", DISTINCT_VALUES, before(distinct)),
        watch("small history", BATCH_OPERATIONS, before(small_batch(WATCHED))),
    ]


def redis_subscription_entries() -> list[Entry]:
    def subscribe(form: str, patterns: list[str], events: int, change: Change, connections: int = WATCHERS) -> Entry:
        return Entry("PSUBSCRIBE", f"fan-out of {form}", REDIS, lambda _: command("PSUBSCRIBE", *patterns),
                     events=events * len(patterns), change=change, connections=connections)

    def publish(count: int, size: int) -> Change:
        return lambda writer: writer.redis([command("PUBLISH", "channel", marked(size))] * count)

    notifications = "__keyspace@0__:notified/*"
    return [
        subscribe("a large message", ["chan*"], 1, publish(1, FILL_BYTES), 200),
        subscribe("unread messages", ["chan*"], 16, publish(16, MEDIUM_BYTES)),
        subscribe("a large value", [notifications], 1, spread_puts(NOTIFIED, 1)),
        subscribe("small events", [notifications], BATCH_OPERATIONS, small_batch(NOTIFIED)),
        subscribe("unread values", [notifications], DISTINCT_VALUES,
                  spread_puts(NOTIFIED, DISTINCT_VALUES, MEDIUM_BYTES)),
        subscribe("a value on one connection", [notifications + "*" * extra for extra in range(150)], 1,
                  spread_puts(NOTIFIED, 1), 100),
    ]


def fanout_entries(writer: Callable[[], Writer]) -> list[Entry]:
    return http_watch_entries(writer) + redis_subscription_entries() + etcd_watch_entries(writer)
