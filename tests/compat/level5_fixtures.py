#!/usr/bin/env python3
"""Writes the level-5 fixtures of a release with that release's binaries.

They have the files and content that level4_fixtures.py describes. In addition, the keyspace staging was restored from a
backup and has a port, the backup repository has an owner, and both the engine and the log tail have shared commits.
The log tail also restores and deletes a third keyspace.

encrypted.tar.xz is a RocksDB directory with encryption at rest. Its keys were rotated without a rewrite, so it has
files under two data keys, and only MASTER_KEY opens it.
"""
import pathlib
import secrets
from typing import Any

import level4_fixtures as level4  # first, because it sets the import path
import fixtures
import level3_fixtures as level3
from access_fixture import PATIENCE_S, AccessNode
from etcd_fixture import EtcdCluster
from gateway import ALL_KEYS
from harness import on_each, wait_until
from level3_fixtures import Facts
from level4_fixtures import LOG_STAGE, SPLIT_STAGE
from master_key import enable_encryption, master_key_file

ENCRYPTED = "encrypted"
RETIRED_MASTER_KEY, MASTER_KEY = "0123456789abcdef" * 4, "fedcba9876543210" * 4
KEYSPACE_PORT = 19479  # below the ports that the harness allocates


def set_master_keys(cluster: EtcdCluster, *keys: str) -> None:
    pathlib.Path(master_key_file(cluster)).write_text("".join(f"{key}\n" for key in keys))


def stopped_cluster(name: str) -> EtcdCluster:
    """`name` is an engine or ENCRYPTED."""
    if name != ENCRYPTED:
        return level4.stopped_cluster(name)
    cluster = level4.stopped_cluster("rocksdb")
    add_etcd_plugin = cluster.configure

    def configure(node: AccessNode, sections: dict[str, Any]) -> None:
        assert add_etcd_plugin
        add_etcd_plugin(node, sections)
        enable_encryption(node, sections)

    cluster.configure = configure
    cluster.nodes[0].write_config()
    set_master_keys(cluster, MASTER_KEY)
    return cluster


def read_encryption(cluster: EtcdCluster) -> Facts:
    node, = cluster.administer("GET", "/v1/encryption")["nodes"]
    return dict(node)


def read_additions(cluster: EtcdCluster) -> Facts:
    """The state that level 4 lacks. Counts come from the key index."""
    encryption = read_encryption(cluster)
    return {"ports": {name: cluster.keyspace(name)["port"] for name in level4.KEYSPACES},
            "counts": {name: level4.etcd_client(cluster, name).call("kv/range", **ALL_KEYS, count_only=True)["count"]
                       for name in level4.KEYSPACES},
            "encrypted_repositories": [each["encrypted"]
                                       for each in cluster.administer("GET", "/v1/cluster/backups")["backups"]],
            "keys": {name: encryption.get(name) for name in ("master_key", "data_key")}}


def share_commits(cluster: EtcdCluster, stage: int) -> None:
    """Rewrites the stage's keys with their current values, until transactions have shared a commit."""
    node = cluster.nodes[0]
    body = level3.puts([key for key in level4.plain_values(stage) if key.startswith("stage/")], str(stage))

    def write(_: int) -> None:
        session = secrets.token_hex(16)
        with node.client(PATIENCE_S) as client:
            for serial in "123":
                response = client.request("POST", "/v1/txn", body, {"Grey-Client-Id": session, "Grey-Serial": serial})
                assert response.status == 200, response

    def contend() -> bool:
        before = level3.metric(node, "grey_txn_combined_total")
        on_each(range(level3.WRITERS), write)
        return level3.metric(node, "grey_txn_combined_total") > before

    wait_until(contend, PATIENCE_S, "a shared commit")


def write_fixture(name: str, directory: pathlib.Path) -> Facts:
    cluster = stopped_cluster(name)
    set_master_keys(cluster, RETIRED_MASTER_KEY)
    level4.etcd_client(cluster.serve(), "staging").put("name", "restored")
    cluster.greyctl("snapshot", "create", "--output", "first.snap")
    cluster.greyctl("etcd", "keyspace", "restore", "staging", "--input", "first.snap")
    facts = level4.write_backed_up_stages(cluster, name, directory)
    cluster.greyctl("etcd", "keyspace", "create", "staging", "--port", str(KEYSPACE_PORT))
    facts["secrets"]["agent"] = cluster.create_identity("agent", read=[""])
    if name == ENCRYPTED:
        (directory / f"{name}-repository.tar.xz").unlink()  # encryption at rest does not affect backups
        del facts["points"], facts["backups"]
        level4.flush(cluster)
        set_master_keys(cluster, MASTER_KEY, RETIRED_MASTER_KEY)
        cluster.greyctl("encryption", "rotate")
        set_master_keys(cluster, MASTER_KEY)
    share_commits(cluster, SPLIT_STAGE)
    level4.flush(cluster)
    cluster.greyctl("etcd", "keyspace", "restore", "staging", "--input", "first.snap", "--as", "deleted")
    cluster.greyctl("etcd", "keyspace", "delete", "deleted", "--yes")
    facts["stages"].append(level4.write_stage(cluster, LOG_STAGE))
    share_commits(cluster, LOG_STAGE)
    if name == ENCRYPTED:
        status = read_encryption(cluster)
        assert status["old_key_bytes"] and status["active_key_bytes"] and not status["plaintext_bytes"], status
    facts |= level4.kill_and_archive(cluster, directory / f"{name}.tar.xz")
    facts["additions"] = read_additions(cluster)
    cluster.close()
    return facts


if __name__ == "__main__":
    level3.generate(__doc__, write_fixture, (*fixtures.ENGINES, ENCRYPTED))
