"""The form of a table entry: what an operation does, and how to send it."""
from __future__ import annotations

import abc
import dataclasses
import enum
import pathlib
import sys
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple, Protocol

TREE = pathlib.Path(__file__).resolve().parents[2]
sys.path[1:1] = [str(TREE / "tests/cluster"), str(TREE / "tests/etcd")]


class Trait(enum.Flag):
    """The checks derive what they expect from these alone."""

    NO_DATA = 0
    STATUS = enum.auto()  # it uses no data either, but is a request to a shard

    # The permissions that it needs.
    READS = enum.auto()
    WRITES = enum.auto()

    # What it addresses. An operation on data has exactly one of these.
    KEY = enum.auto()  # Target.key, and perhaps Target.other
    RANGE = enum.auto()  # the keys that start with Target.prefix
    ALL_KEYS = enum.auto()
    LEASE = enum.auto()  # Target.lease, to which Target.key is attached
    ANY_LEASE = enum.auto()  # a new lease, or the list of leases
    CHANNEL = enum.auto()  # the pub/sub channel Target.key
    BACKUP = enum.auto()

    # Its effect.
    ADDS = enum.auto()  # it can add data
    CREATES = enum.auto()  # it needs Target.key to be missing
    OVERWRITES = enum.auto()  # each repetition replaces Target.key with a value as large as Target.value
    ATTACHES = enum.auto()  # it attaches Target.key to Target.lease
    BULK = enum.auto()  # it destroys many keys or versions
    PRIORITY = enum.auto()  # a client needs it to keep or release a lock
    WATCH = enum.auto()

    # Its cost, which can far exceed the size of the request.
    RETURNS_VALUE = enum.auto()
    CONSUMES = enum.auto()  # the value that it returns is gone afterwards
    SCANS = enum.auto()  # it reads whole stored values
    REWRITES = enum.auto()  # it writes a whole stored value again
    HOLDS_KEY = enum.auto()  # the connection keeps Target.key
    EVENTS = enum.auto()  # it receives each new value of Target.key
    IDLE = enum.auto()  # a stream that never sends a request


SCOPES = Trait.KEY | Trait.RANGE | Trait.ALL_KEYS | Trait.LEASE | Trait.ANY_LEASE | Trait.CHANNEL | Trait.BACKUP
COSTS = Trait.RETURNS_VALUE | Trait.CONSUMES | Trait.SCANS | Trait.REWRITES

# The usual combinations.
GET = Trait.KEY | Trait.READS
PUT = Trait.KEY | Trait.WRITES | Trait.ADDS
UPDATE = PUT | Trait.READS
CHANGE = Trait.KEY | Trait.WRITES  # a delete, or a change of the TTL
LIST = Trait.RANGE | Trait.READS


@dataclasses.dataclass(frozen=True)
class Target:
    """The arguments of one request."""

    prefix: str  # it ends with a slash
    value: str = "1"  # what is stored, and what a write stores
    lease: Any = None
    revision: int = 0  # of the etcd keyspace, after the target was stored
    key_bytes: int = 0  # pads the key

    @property
    def key(self) -> str:
        return f"{self.prefix}key".ljust(self.key_bytes, "k")

    @property
    def other(self) -> str:
        return f"{self.prefix}other"


class Outcome(enum.Enum):
    SERVED = "served"
    DENIED = "denied"
    RATE_LIMITED = "refused by the rate limit"
    OVER_QUOTA = "refused by the quota"
    UNAVAILABLE = "unavailable"
    FAILED = "failed"


class Reply(NamedTuple):
    outcome: Outcome
    content: Any


class Caller(NamedTuple):
    node: Any  # an AccessNode of an EtcdCluster
    secret: str | None = None


class Pipeline(Protocol):
    """A connection that sends requests without waiting for their responses. No method blocks."""

    received_bytes: int
    closed: bool

    def write(self) -> None: ...

    def read(self) -> None: ...

    def close(self) -> None: ...


class Api(abc.ABC):
    """One way to send requests. Their type is that of the API's table."""

    name: str
    key_prefix = ""  # roles, quotas and statistics know a key by this prefix and its name
    is_versioned = False  # its keys and leases are in an etcd keyspace
    has_concurrent_streams = False

    @abc.abstractmethod
    def execute(self, caller: Caller, request: Any) -> Reply:
        """Uses a new connection, and closes a stream after its first response."""

    @abc.abstractmethod
    def pipeline(self, caller: Caller, requests: Sequence[Any], reads: bool) -> Pipeline:
        """Without `reads`, the client accepts as little of the responses as the protocol allows."""

    @abc.abstractmethod
    def put(self, target: Target) -> Any:
        """The request that stores the target's value."""


@dataclasses.dataclass(frozen=True)
class Operation:
    api: Api
    subject: str  # the route, command or method, as the product's table names it
    form: str  # distinguishes the entries of one subject
    traits: Trait
    request: Callable[[Target], Any]
    longest_key: int = 30_000

    def __str__(self) -> str:
        return f"{self.api.name} {self.subject}" + (f" ({self.form})" if self.form else "")

    def has(self, traits: Trait) -> bool:
        """Whether it has any of them."""
        return bool(self.traits & traits)
