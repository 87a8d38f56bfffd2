"""Keys and values, and their representation in the HTTP API."""
import base64
import math
from dataclasses import dataclass
from datetime import timedelta
from typing import Any, Literal, Protocol

Data = str | bytes
Json = dict[str, Any]
Ttl = float | timedelta


class HasId(Protocol):
    """A Lease or an AsyncLease."""

    id: str


@dataclass(frozen=True)
class Item:
    """A stored key. Bytes of `key` that are not UTF-8 are escaped as in os.fsdecode()."""

    key: str
    value: bytes
    revision: int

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


def decode_item(document: Json) -> Item:
    key, value = decode_field(document, "key"), decode_field(document, "value")
    return Item(key_text(key or b""), value or b"", int(document["revision"]))


def duration(seconds: float) -> str:
    return f"{round(seconds * 1000)}ms"


def ttl_seconds(ttl: Ttl) -> float:
    seconds = ttl.total_seconds() if isinstance(ttl, timedelta) else ttl
    if isinstance(seconds, bool) or not isinstance(seconds, (int, float)):
        raise TypeError(f"ttl must be a number of seconds or a timedelta, not {ttl!r}")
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
