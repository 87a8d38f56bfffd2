"""The form of a table entry, request encoders, and the data that entries need."""
import dataclasses
import functools
import json
import pathlib
import random
import sys
import urllib.parse
from collections.abc import Callable, Iterable, Iterator

from flood import Parts, Protocol

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "cluster"))
from harness import shard_tags  # noqa: E402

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

    requests: Callable[[], Iterable[Parts]]  # Redis commands, which may be repeated


@dataclasses.dataclass(frozen=True)
class Entry:
    """One expensive form of a route or command."""

    subject: str  # "METHOD /path" as in the OpenAPI document, or a command in upper case
    form: str
    protocol: Protocol
    request: Callable[[int], Parts]  # receives the connection's number modulo `variants`
    depth: int = 1  # each connection pipelines the request this many times
    variants: int = 1
    needs: tuple[Dataset, ...] = ()
    destroys: bool = False  # the datasets must be stored again afterwards
    error: str | None = None  # a pattern for the non-retryable error that the request must get
    tolerated: str | None = None  # a pattern for non-retryable errors that it may get
    then: Callable[[], Parts] | None = None  # Redis commands for another client, while these no longer read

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


def _set_all(keys: list[str], per_command: int) -> Iterator[Parts]:
    for first in range(0, len(keys), per_command):
        yield command("MSET", *(word for key in keys[first:first + per_command] for word in (key, 1)))


# One value of the largest size in each shard. Entries keep these values.
LARGE = Dataset(lambda: (command("SET", large_key(number), text()) for number in range(SHARDS)))
# Values of the largest size that entries change.
SCRATCH = Dataset(lambda: (command("SET", scratch_key(number), text()) for number in range(SCRATCH_KEYS)))
# JSON needs six bytes for each byte of this value.
ESCAPED = Dataset(lambda: [command("SET", "escaped", _random_bytes(VALUE_BYTES, bytes(range(14, 32))))])
# As many keys as KEYS returns.
SMALL = Dataset(lambda: _set_all([small_key(number) for number in range(100_000)], 1000))
LONG = Dataset(lambda: _set_all([long_key(number) for number in range(1024)], 64))
DATASETS = (LARGE, SCRATCH, ESCAPED, SMALL, LONG)


def rewrite_scratch() -> Parts:
    return commands(SCRATCH.requests())
