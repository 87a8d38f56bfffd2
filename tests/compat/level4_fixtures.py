#!/usr/bin/env python3
"""Writes the level-4 fixtures of a release with that release's binaries.

ENGINE.tar.xz is a data directory with the keys of fixtures.py, two etcd keyspaces, split shards, quotas, a cluster
setting, access rules with a rotated token, and a backup report. Each keyspace has history before and after a split, a
compaction and leases. The node was killed, so the last of the STAGES comes from log replay.

ENGINE-repository.tar.xz is a backup repository with a restore point for each other stage; that of the LMDB node is
encrypted. format-4-*.snap are the base and increments of the other one, and format-5.snap is a stale backup of its last
point. ENGINE.json has the ids and test secrets that clients received, and what the release itself reads from all these.
"""
import json
import pathlib
import shutil
import sys
import time
from collections.abc import Callable
from typing import Any

sys.path += [str(pathlib.Path(__file__).resolve().parents[1] / name) for name in ("etcd", "backups")]
import fixtures  # noqa: E402
import level3_fixtures as level3  # noqa: E402
from access_fixture import PATIENCE_S  # noqa: E402
from backup_fixture import Agent, rfc3339  # noqa: E402
from etcd_fixture import EtcdCluster, retried  # noqa: E402
from gateway import ALL_KEYS, Gateway, prefix  # noqa: E402
from harness import wait_until  # noqa: E402
from level3_fixtures import BACKUP_ENGINE, Facts  # noqa: E402

KEYSPACES = ("default", "staging")
LEASE, EMPTY_LEASE, REVOKED_LEASE = 1001, 1002, 1003
LEASE_TTL_S = 24 * 3600
OVER_QUOTA = {"full/key": b"over the quota"}
QUOTAS = {"full/": 10, "__keyspace__/{staging}/": 1 << 20}
ENCRYPTION_KEY = "a test key, which protects nothing"
AGENT_LOCK = "lock/"
OBJECT_HEADER_BYTES = 40


def stopped_cluster(engine: str) -> EtcdCluster:
    """Keyspaces keep their history until a client compacts, so the fixtures do not age."""
    options = {"raft": {"log_budget": "16MiB", "segment_size": "1MiB"}, "kv": {"keyspace_retention": "0s"}}
    return EtcdCluster(1, level3.SHARDS, KEYSPACES[1:], engine=engine, options=options)


def etcd_client(cluster: EtcdCluster, keyspace: str) -> Gateway:
    client = cluster.gateway(keyspace=keyspace, token=cluster.admin)
    retried(client.revision)
    return client


def greyctl_json(cluster: EtcdCluster, *arguments: object) -> Any:
    return json.loads(cluster.nodes[0].greyctl(cluster.admin, "-o", "json", *map(str, arguments)).stdout)


def repository_flags(cluster: EtcdCluster, written_by: str) -> list[str]:
    """The repository's path, and its key if it has one."""
    repository, key = (pathlib.Path(cluster.directory, name) for name in ("repository", "backup.key"))
    if written_by == BACKUP_ENGINE:
        return [str(repository)]
    key.write_text(ENCRYPTION_KEY)
    return [str(repository), "--encryption-key-file", str(key)]


def as_json(value: object) -> Any:
    return json.loads(json.dumps(value, default=lambda data: data.decode("latin-1")))


def events_from(client: Gateway, first: int, last: int) -> list[Facts]:
    with client.watch(**ALL_KEYS, start_revision=first, prev_kv=True) as stream:
        responses = stream.until(lambda each: any(event["kv"]["mod_revision"] >= last for event in each["events"]))
    return as_json([event for response in responses for event in response["events"]])


def read_leases(client: Gateway) -> list[Facts]:
    ids = sorted(each["ID"] for each in client.call("lease/leases")["leases"])
    leases = [client.call("lease/timetolive", ID=lease, keys=True) for lease in ids]
    return as_json([{"id": each["ID"], "ttl": each["grantedTTL"], "keys": sorted(each.get("keys", []))}
                    for each in leases])


def read_keyspace(client: Gateway) -> Facts:
    return {"revision": client.revision(), "items": as_json(client.items()), "leases": read_leases(client)}


def read_history(client: Gateway, keyspace: Facts) -> Facts:
    """Every key at each revision that can be read, and the events between them."""
    compacted, last = keyspace["compacted_revision"], keyspace["revision"]
    return {"versions": [as_json(client.items(revision=revision)) for revision in range(compacted, last + 1)],
            "events": events_from(client, compacted + 1, last)}


def read_cluster(cluster: EtcdCluster) -> Facts:
    def fields(path: str, *names: str) -> list[Facts]:
        listed = cluster.administer("GET", f"/v1/cluster/{path}")["shards" if path == "replication" else path]
        return [{name: each[name] for name in names} for each in listed]

    wait_until(lambda: all(each["used_bytes"] for each in fields("quotas", "used_bytes")), PATIENCE_S, "quota usage")
    return {"shards": fields("replication", "shard", "first_slot", "last_slot", "parent"),
            "keyspaces": fields("keyspaces", "name", "state", "shard", "revision", "compacted_revision", "keys",
                                "bytes"),
            "split_size": cluster.administer("GET", "/v1/cluster/settings")["split_size"],
            "quotas": fields("quotas", "prefix", "limit_bytes", "used_bytes"),
            "backups": fields("backups", "name", "repository", "newest_ms", "max_age_ms", "continuous", "error"),
            "revisions": {key: revision for key, revision in level3.revisions(cluster.nodes[0]).items()
                          if not key.startswith(AGENT_LOCK)}}


def write_first_versions(client: Gateway, name: str) -> None:
    for lease in (LEASE, EMPTY_LEASE, REVOKED_LEASE):
        client.call("lease/grant", ID=lease, TTL=LEASE_TTL_S)
    client.put_all({"name": name, "config": "1", "old/a": "a", "old/b": "b", "zero\0byte": ""})
    client.put("config", "2")
    client.put_all({"leased/a": "a", "leased/b": "b"}, lease=LEASE)
    client.put("revoked", "soon", lease=REVOKED_LEASE)


def write_deletions(client: Gateway, _: str) -> None:
    client.call("kv/deleterange", **prefix("old/"))
    client.call("lease/revoke", ID=REVOKED_LEASE)
    client.put("config", "3")


def write_after_split(client: Gateway, _: str) -> None:
    client.call("kv/compaction", revision=client.revision() - 4)
    assert client.call("kv/txn", compare=[{"key": "config", "target": "VALUE", "value": "3"}], success=[
        {"request_put": {"key": "config", "value": "4"}}, {"request_put": {"key": "old/a", "value": "again"}},
        {"request_delete_range": {"key": "leased/b"}}])["succeeded"]


def write_log_tail(client: Gateway, _: str) -> None:
    client.put("config", "5")
    client.put("leased/c", "c", lease=LEASE)


# What each stage writes to every keyspace, and the values that it changes there. None is a deletion.
STAGES: list[tuple[Callable[[Gateway, str], None], dict[str, str | None]]] = [
    (write_first_versions, {"config": "2", "old/a": "a", "old/b": "b", "zero\0byte": "", "leased/a": "a",
                            "leased/b": "b", "revoked": "soon"}),
    (write_deletions, {"config": "3", "old/a": None, "old/b": None, "revoked": None}),
    (write_after_split, {"config": "4", "old/a": "again", "leased/b": None}),
    (write_log_tail, {"config": "5", "leased/c": "c"})]
SPLIT_STAGE, LOG_STAGE = 2, 3


def keyspace_values(name: str, stage: int) -> dict[str, str]:
    values = {key: value for _, changes in STAGES[:stage + 1] for key, value in changes.items()}
    return {"name": name} | {key: value for key, value in values.items() if value is not None}


def plain_values(stage: int) -> dict[str, bytes]:
    """The keys outside the keyspaces."""
    staged = {f"stage/{stage}/{{{tag}}}": b"%d" % stage for tag in level3.TAGS}
    return level3.BACKED_UP | OVER_QUOTA | staged | (fixtures.ONLY_IN_LOG if stage == LOG_STAGE else {})


def write_stage(cluster: EtcdCluster, stage: int) -> Facts:
    """Returns the content of each keyspace."""
    before, after = plain_values(stage - 1), plain_values(stage)
    fixtures.put_all(cluster.nodes[0], dict(after.items() - before.items()))
    cluster.administer("POST", "/v1/txn", {"then": [{"delete": {"key": key}} for key in before.keys() - after.keys()]})
    contents = {}
    for name in KEYSPACES:
        client = etcd_client(cluster, name)
        STAGES[stage][0](client, name)
        assert client.values() == keyspace_values(name, stage), client.values()
        contents[name] = read_keyspace(client)
    return contents


def write_settings(cluster: EtcdCluster) -> Facts:
    node = cluster.nodes[0]
    fixtures.put_all(node, fixtures.FLUSHED | OVER_QUOTA)
    secrets = level3.write_access_rules(cluster)
    secrets["staging"] = cluster.create_identity("staging", read=["__keyspace__/{staging}/"])
    # The replaced secret stays valid for a time, which only version 2 of the rules can store.
    secrets["reader"] = greyctl_json(cluster, "access", "token", "rotate", "reader")["secret"]
    for quota, limit in QUOTAS.items():
        cluster.greyctl("quota", "set", quota, "--bytes", str(limit))
    cluster.greyctl("cluster", "set", "split_size=1GiB")
    return {"secrets": secrets, "lease": level3.attach_keys(node, secrets["app"])}


def write_restore_points(cluster: EtcdCluster, repository: list[str], stages: list[Facts]) -> list[str]:
    """Appends to `stages`. Returns the time of each stage's restore point."""
    node, times = cluster.nodes[0], []
    agent = Agent(["--to", *repository, "--continuous", "--interval", "1s", "--max-pause", "5s"],
                  node.environment(cluster.admin), pathlib.Path(cluster.directory, "agent.log"))
    agent.wait_for("backup")
    for stage in range(LOG_STAGE):
        if stage == SPLIT_STAGE:
            cluster.greyctl("cluster", "split", "all")
        if stage:
            stages.append(write_stage(cluster, stage))
        # A point is stored only after a change, and one that began earlier could lack part of the stage.
        written_ms = time.time() * 1000

        def later_points() -> list[int]:
            cluster.put(AGENT_LOCK + "change", "")
            return [each["taken_at_ms"] for each in agent.events("point") if each["taken_at_ms"] > written_ms]

        times.append(rfc3339(wait_until(later_points, PATIENCE_S, agent.output, 0.5)[0]))
    assert agent.stop() == 0, agent.output()
    return times


def extract_chain(repository: pathlib.Path, directory: pathlib.Path) -> None:
    """The base is a single piece, and an increment follows the first line of its manifest."""
    base, = repository.glob("data/*/*/*")
    (directory / "format-4-base.snap").write_bytes(base.read_bytes()[OBJECT_HEADER_BYTES:])
    for number, path in enumerate(sorted(each for each in repository.glob("chains/*/*/*") if not each.suffix)):
        _, increment = path.read_bytes()[OBJECT_HEADER_BYTES:].split(b"\n", 1)
        (directory / f"format-4-increment-{number}.snap").write_bytes(increment)


def write_backed_up_stages(cluster: EtcdCluster, name: str, directory: pathlib.Path) -> Facts:
    """Writes the stages before LOG_STAGE, and stores their backups."""
    repository = repository_flags(cluster, name)
    facts = write_settings(cluster)
    stages = facts["stages"] = [write_stage(cluster, 0)]
    facts["points"] = write_restore_points(cluster, repository, stages)
    facts["backups"] = greyctl_json(cluster, "backup", "list", "--from", *repository)["backups"]
    shutil.make_archive(str(directory / f"{name}-repository"), "xztar", repository[0])
    if name == BACKUP_ENGINE:
        extract_chain(pathlib.Path(repository[0]), directory)
        cluster.greyctl("snapshot", "create", "--consistency", "stale", "--output", str(directory / "format-5.snap"))
        facts["stale"] = greyctl_json(cluster, "snapshot", "inspect", directory / "format-5.snap")
        del facts["stale"]["file"], facts["stale"]["stale"]["warnings"]
    return facts


def flush(cluster: EtcdCluster) -> None:
    assert cluster.nodes[0].stop() == 0
    cluster.start().wait_healthy(PATIENCE_S)


def kill_and_archive(cluster: EtcdCluster, archive: pathlib.Path) -> Facts:
    """Restarts the node, and returns what it reads from the archived state."""
    cluster.nodes[0].kill()
    fixtures.pack(cluster.nodes[0], archive)
    cluster.start().wait_healthy(PATIENCE_S)
    state = read_cluster(cluster)
    return {"cluster": state, "history": {each["name"]: read_history(etcd_client(cluster, each["name"]), each)
                                          for each in state["keyspaces"]}}


def write_fixture(engine: str, directory: pathlib.Path) -> Facts:
    cluster = stopped_cluster(engine).serve()
    facts = write_backed_up_stages(cluster, engine, directory)
    flush(cluster)
    facts["stages"].append(write_stage(cluster, LOG_STAGE))
    facts |= kill_and_archive(cluster, directory / f"{engine}.tar.xz")
    cluster.close()
    return facts


if __name__ == "__main__":
    level3.generate(__doc__, write_fixture)
