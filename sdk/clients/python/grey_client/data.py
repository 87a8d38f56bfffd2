"""Keys and values, and their representation in the HTTP API."""
import base64
import math
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Any, Literal, Protocol

Data = str | bytes
Json = dict[str, Any]
Duration = float | timedelta
Ttl = Duration


class HasId(Protocol):
    """A Lease or an AsyncLease."""

    id: str


@dataclass(frozen=True)
class Item:
    """A stored key. Bytes of `key` that are not UTF-8 are escaped as in os.fsdecode()."""

    key: str
    value: bytes
    revision: int
    # After a stale read: at most how many seconds the replica was behind; infinite if that is unknown.
    age: float | None = field(default=None, kw_only=True, compare=False, repr=False)

    @property
    def text(self) -> str:
        return self.value.decode()


@dataclass(frozen=True)
class Event(Item):
    """A change. Only a put has a value. The revision is 0 for a deletion that a new listing revealed."""

    type: Literal["put", "delete", "expired"]


def to_bytes(data: Data) -> bytes:
    if isinstance(data, str):
        return data.encode("utf-8", "surrogateescape")
    if isinstance(data, (bytes, bytearray, memoryview)):
        return bytes(data)
    raise TypeError(f"a key or value must be str or bytes, not {type(data).__name__}")


def key_text(key: Data) -> str:
    return to_bytes(key).decode("utf-8", "surrogateescape")


def encode_fields(**fields: Data) -> Json:
    return {f"{name}_base64": base64.b64encode(to_bytes(data)).decode() for name, data in fields.items()}


def decode_field(document: Json, name: str) -> bytes | None:
    if f"{name}_base64" in document:
        return base64.b64decode(document[f"{name}_base64"])
    return to_bytes(document[name]) if name in document else None


def decode_item(document: Json, age: float | None = None) -> Item:
    key, value = decode_field(document, "key"), decode_field(document, "value")
    return Item(key_text(key or b""), value or b"", int(document["revision"]), age=age)


def duration(seconds: float) -> str:
    return f"{round(seconds * 1000)}ms"


def to_seconds(name: str, value: Duration) -> float:
    seconds = value.total_seconds() if isinstance(value, timedelta) else value
    if isinstance(seconds, bool) or not isinstance(seconds, (int, float)):
        raise TypeError(f"{name} must be a number of seconds or a timedelta, not {value!r}")
    return seconds


def wait_seconds(wait: Duration | None) -> float:
    return math.inf if wait is None else wait.total_seconds() if isinstance(wait, timedelta) else wait


def positive_seconds(name: str, value: Duration) -> float:
    if not (seconds := to_seconds(name, value)) > 0:
        raise ValueError(f"{name} must be positive")
    return seconds


def ttl_seconds(ttl: Ttl) -> float:
    seconds = to_seconds("ttl", ttl)
    if not 0.001 <= seconds < math.inf:
        raise ValueError(f"ttl must be finite and at least 0.001 seconds, not {ttl!r}")
    return seconds


def checked_revision(revision: int) -> int:
    """True or -1 would fail as a condition, which callers retry."""
    if not str(revision).isdecimal():
        raise ValueError(f"a revision must be a non-negative integer, not {revision!r}")
    return int(revision)


def lease_id(lease: HasId | str) -> str:
    if isinstance(text := getattr(lease, "id", lease), str) and text:
        return text
    raise TypeError(f"lease must be a lease or its id, not {lease!r}")


def expiry(ttl: Ttl | None, lease: HasId | str | None = None) -> dict[str, str]:
    """The parameters or fields that make a key expire."""
    fields = {} if ttl is None else {"ttl": duration(ttl_seconds(ttl))}
    return fields | ({} if lease is None else {"lease": lease_id(lease)})
