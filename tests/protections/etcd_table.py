"""What each method of the etcd API does. Each entry is sent both over gRPC and as JSON."""
from collections.abc import Callable
from typing import Any

from etcd_api import GATEWAY, GRPC, STREAMING, Call
from operation import CHANGE, GET, LIST, PUT, UPDATE, Api, Operation, Target, Trait
from gateway import prefix

Message = Callable[[Target], dict[str, Any] | None]
Entry = tuple[str, str, Trait, Message]

COMPARE_VALUE = 3
DELETE_RANGE = Trait.RANGE | Trait.WRITES | Trait.BULK


def key(target: Target, /, **fields: Any) -> dict[str, Any]:
    return {"key": target.key, **fields}


def kv_entries() -> list[Entry]:
    return [
        ("KV/Range", "key", GET | Trait.RETURNS_VALUE, key),
        ("KV/Range", "serializable", GET | Trait.RETURNS_VALUE, lambda t: key(t, serializable=True)),
        ("KV/Range", "prefix", LIST | Trait.RETURNS_VALUE, lambda t: prefix(t.prefix)),
        ("KV/Range", "count", LIST | Trait.SCANS, lambda t: {**prefix(t.prefix), "count_only": True}),
        ("KV/Put", "", PUT | Trait.OVERWRITES, lambda t: key(t, value=t.value)),
        ("KV/Put", "lease", PUT | Trait.ATTACHES, lambda t: key(t, value=t.value, lease=t.lease)),
        ("KV/Put", "ignore_value", PUT | Trait.OVERWRITES | Trait.REWRITES, lambda t: key(t, ignore_value=True)),
        ("KV/Put", "prev_kv", UPDATE | Trait.RETURNS_VALUE | Trait.CONSUMES, lambda t: key(t, prev_kv=True)),
        ("KV/DeleteRange", "key", CHANGE, key),
        ("KV/DeleteRange", "prev_kv", CHANGE | GET | Trait.RETURNS_VALUE | Trait.CONSUMES,
         lambda t: key(t, prev_kv=True)),
        ("KV/DeleteRange", "prefix", DELETE_RANGE, lambda t: prefix(t.prefix)),
        ("KV/Compact", "", Trait.ALL_KEYS | Trait.WRITES | Trait.BULK, lambda t: {"revision": t.revision}),
        ("Maintenance/Snapshot", "", Trait.ALL_KEYS | Trait.READS, lambda _: {}),
    ]


def transaction_entries() -> list[Entry]:
    def txn(form: str, traits: Trait, **requests: Message) -> Entry:
        return "KV/Txn", form, traits, lambda t: {"success": [{f"request_{name}": message(t)}
                                                              for name, message in requests.items()]}

    def put_other(target: Target) -> dict[str, Any]:
        return {"key": target.other, "value": "1"}

    return [
        txn("range", GET | Trait.RETURNS_VALUE, range=key),
        txn("put", PUT | Trait.OVERWRITES, put=lambda t: key(t, value=t.value)),
        txn("put with a lease", PUT | Trait.ATTACHES, put=lambda t: key(t, value=t.value, lease=t.lease)),
        txn("put with ignore_value", PUT | Trait.OVERWRITES | Trait.REWRITES, put=lambda t: key(t, ignore_value=True)),
        txn("delete", CHANGE, delete_range=key),
        txn("prefix delete", DELETE_RANGE, delete_range=lambda t: prefix(t.prefix)),
        txn("nested prefix delete", DELETE_RANGE,
            txn=lambda t: {"success": [{"request_delete_range": prefix(t.prefix)}]}),
        txn("put and range", UPDATE | Trait.RETURNS_VALUE, put=put_other, range=key),
        txn("put and prefix range", LIST | Trait.WRITES | Trait.ADDS | Trait.SCANS, put=put_other,
            range=lambda t: prefix(t.prefix)),
        ("KV/Txn", "compare", GET | Trait.SCANS, lambda t: {"compare": [key(t, target=COMPARE_VALUE, value="1")]}),
        ("KV/Txn", "put on failure", UPDATE | Trait.SCANS,
         lambda t: {"compare": [key(t, target=COMPARE_VALUE, value="2")], "failure": [{"request_put": put_other(t)}],
                    "success": [{"request_range": key(t, count_only=True)}]}),
    ]


def watch_and_lease_entries() -> list[Entry]:
    return [
        ("Watch/Watch", "key", GET | Trait.WATCH | Trait.HOLDS_KEY | Trait.EVENTS,
         lambda t: {"create_request": key(t)}),
        ("Watch/Watch", "prefix", LIST | Trait.WATCH | Trait.EVENTS, lambda t: {"create_request": prefix(t.prefix)}),
        ("Lease/LeaseGrant", "", Trait.ANY_LEASE | Trait.WRITES | Trait.ADDS, lambda _: {"TTL": 3600}),
        ("Lease/LeaseLeases", "", Trait.ANY_LEASE | Trait.WRITES, lambda _: {}),
        ("Lease/LeaseTimeToLive", "", Trait.ANY_LEASE | Trait.WRITES, lambda _: {"ID": 1}),
        ("Lease/LeaseTimeToLive", "keys", Trait.LEASE | Trait.READS, lambda t: {"ID": t.lease, "keys": True}),
        ("Lease/LeaseKeepAlive", "", Trait.LEASE | Trait.WRITES | Trait.PRIORITY, lambda t: {"ID": t.lease}),
        ("Lease/LeaseRevoke", "", Trait.LEASE | Trait.WRITES | Trait.PRIORITY, lambda t: {"ID": t.lease}),
    ]


def lock_entries() -> list[Entry]:
    """Target.key is the only candidate of the election that Target.prefix names. Nobody holds the lock Target.key."""
    def acquire(target: Target) -> dict[str, Any]:
        return {"name": target.key.encode(), "lease": target.lease}

    def election(target: Target) -> dict[str, Any]:
        return {"name": target.prefix[:-1].encode()}

    def leader(target: Target) -> dict[str, Any]:
        return {"leader": key(target, rev=target.revision, lease=target.lease or 0)}

    enters = LIST | Trait.WRITES | Trait.ADDS
    return [
        ("v3lockpb.Lock/Lock", "", enters | Trait.ATTACHES, acquire),
        ("v3lockpb.Lock/Lock", "without a lease", enters, lambda t: {**acquire(t), "lease": 0}),
        ("v3lockpb.Lock/Unlock", "", CHANGE, key),
        ("v3electionpb.Election/Campaign", "", enters | Trait.ATTACHES, lambda t: {**acquire(t), "value": t.value}),
        ("v3electionpb.Election/Proclaim", "", UPDATE | Trait.ATTACHES, lambda t: {**leader(t), "value": t.value}),
        ("v3electionpb.Election/Resign", "", CHANGE | GET, leader),
        ("v3electionpb.Election/Leader", "", LIST | Trait.RETURNS_VALUE, election),
        ("v3electionpb.Election/Observe", "", LIST, election),
    ]


def other_entries() -> list[Entry]:
    reading = ("Maintenance/Status", "Maintenance/Alarm", "Maintenance/Defragment")
    others = ("Cluster/MemberList", "Auth/Authenticate", "Auth/AuthStatus")
    traits = {**dict.fromkeys(reading, Trait.STATUS), **dict.fromkeys(others, Trait.NO_DATA)}
    return [(name, "", each, lambda _: {}) for name, each in traits.items()]


def _operation(api: Api, method: str, form: str, traits: Trait, message: Message) -> Operation:
    return Operation(api, method, form, traits, lambda target: Call(method, message(target)))


def etcd_operations() -> list[Operation]:
    entries = kv_entries() + transaction_entries() + watch_and_lease_entries() + lock_entries() + other_entries()
    return ([_operation(api, *entry) for api in (GRPC, GATEWAY) for entry in entries] +
            [_operation(GRPC, method, "idle", Trait.IDLE, lambda _: None) for method in sorted(STREAMING)])
