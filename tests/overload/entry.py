"""The form of a table entry, request encoders, and the data that entries need."""
import dataclasses
import functools
import json
import random
import urllib.parse
from collections.abc import Callable, Iterable, Iterator

import import_paths  # noqa: F401
from flood import READ_DELAY_S, Parts, Protocol
from grpc_flood import Grpc
from harness import shard_tags
from writer import Writer

# The defaults of docs/limits.md.
KEY_BYTES = 32 << 10
VALUE_BYTES = 8 << 20
BATCH_BYTES = 16 << 20
BATCH_OPERATIONS = 10_000
TXN_OPERATIONS = 1024
PIPELINE = 128

FILL_BYTES = BATCH_BYTES - 4096  # leaves space for the rest of a request
SHARDS = 32
TAGS = shard_tags(SHARDS)
SCRATCH_KEYS = 8


@dataclasses.dataclass(frozen=True, eq=False)
class Dataset:
    """Keys that are stored before an entry runs."""

    store: Callable[[Writer], object]


def redis_dataset(requests: Callable[[], Iterable[Parts]]) -> Dataset:
    return Dataset(lambda writer: writer.redis(requests()))


@dataclasses.dataclass(frozen=True)
class Entry:
    """One expensive form of a route, command or method."""

    subject: str  # "METHOD /path" as in the OpenAPI document, a command in upper case, or "Service/Method"
    form: str
    protocol: Protocol | Grpc
    request: Callable[[int], Parts]  # receives the connection's number modulo `variants`
    depth: int = 1  # each connection pipelines the request this many times
    variants: int = 1
    needs: tuple[Dataset, ...] = ()
    destroys: bool = False  # the datasets must be stored again afterwards
    error: str | None = None  # a pattern for the non-retryable error of a request that can never succeed
    tolerated: str | None = None  # a pattern for other non-retryable errors that it may get; they are not progress
    never_completes: bool = False  # the requests are left unfinished, so a flood of them makes no progress
    then: Callable[[], Parts] | None = None  # Redis commands for another client, while these no longer read
    change: Callable[[Writer], object] | None = None  # what another client writes once these watch
    events: int = 0  # how often each connection must then receive EVENT_MARKER
    connections: int = 200  # in the run with many
    read_delay_s: float = READ_DELAY_S  # in the run with many
    linger_s: float = 0  # for work that the node does after its response

    @property
    def name(self) -> str:
        return f"{self.subject}: {self.form}"


def _random_bytes(size: int, alphabet: bytes) -> bytes:
    """Random, so that the engine cannot compress them."""
    return random.Random(size).randbytes(size).translate((alphabet * 256)[:256])


@functools.cache
def text(size: int = VALUE_BYTES) -> bytes:
    return _random_bytes(size, b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789")


def join(pieces: Iterable[bytes]) -> Parts:
    """Joins the small pieces and keeps references to the large ones."""
    parts, small = [], bytearray()
    for piece in pieces:
        if len(piece) < 1 << 16:
            small += piece
        else:
            parts += [bytes(small), piece]
            small.clear()
    return [*parts, bytes(small)]


def command(*words: object) -> Parts:
    def pieces() -> Iterator[bytes]:
        yield b"*%d\r\n" % len(words)
        for word in words:
            data = word if isinstance(word, bytes) else str(word).encode()
            yield from (b"$%d\r\n" % len(data), data, b"\r\n")

    return join(pieces())


def commands(requests: Iterable[Parts]) -> Parts:
    return join(part for request in requests for part in request)


def http(method: str, path: str, body: object = b"", **query: object) -> Parts:
    """A body other than bytes is sent as JSON."""
    data = body if isinstance(body, bytes) else json.dumps(body, separators=(",", ":")).encode()
    target = urllib.parse.quote(path) + ("?" + urllib.parse.urlencode(query) if query else "")
    return join([f"{method} {target} HTTP/1.1\r\nContent-Length: {len(data)}\r\n\r\n".encode(), data])


def large_key(number: int) -> str:
    return f"large/{{{TAGS[number % SHARDS]}}}"


def scratch_key(number: int) -> str:
    return f"scratch/{{{TAGS[number % SCRATCH_KEYS]}}}"


def small_key(number: int) -> str:
    return f"small/{number:06}/".ljust(64, "k")


def long_key(number: int, prefix: str = "long/") -> str:
    return f"{prefix}{number:04}".ljust(KEY_BYTES - 1, "a") + "/"


def _set_scratch() -> Iterator[Parts]:
    return (command("SET", scratch_key(number), text()) for number in range(SCRATCH_KEYS))


def _set_all(keys: list[str], per_command: int) -> Iterator[Parts]:
    for first in range(0, len(keys), per_command):
        yield command("MSET", *(word for key in keys[first:first + per_command] for word in (key, 1)))


# One value of the largest size in each shard. Entries keep these values.
LARGE = redis_dataset(lambda: (command("SET", large_key(number), text()) for number in range(SHARDS)))
# Values of the largest size that entries change.
SCRATCH = redis_dataset(_set_scratch)
# JSON needs six bytes for each byte of this value.
ESCAPED = redis_dataset(lambda: [command("SET", "escaped", _random_bytes(VALUE_BYTES, bytes(range(14, 32))))])
# As many keys as KEYS returns.
SMALL = redis_dataset(lambda: _set_all([small_key(number) for number in range(100_000)], 1000))
# KEYS checks its limit between pages, so these are more than a page.
SURPLUS = redis_dataset(lambda: _set_all([f"surplus/{number:05}" for number in range(20_000)], 1000))
LONG = redis_dataset(lambda: _set_all([long_key(number) for number in range(1024)], 64))
DATASETS = (LARGE, SCRATCH, ESCAPED, SMALL, SURPLUS, LONG)


def rewrite_scratch() -> Parts:
    return commands(_set_scratch())
