"""A cluster with TLS and encryption at rest, whose nodes run either a release or this build."""
import os
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parents[1] / "etcd"))
from etcd_fixture import PATIENCE_S, EtcdCluster, Settings, wait_until  # noqa: E402
from access_fixture import AccessNode  # noqa: E402
from master_key import enable_encryption  # noqa: E402

OLD, NEW = "old", "new"


def program(version: str, name: str) -> str:
    greyd = os.environ["GREY_RELEASED_GREYD"] if version == OLD else Settings.greyd()
    return str(Path(greyd).resolve().with_name(name))


class MixedCluster(EtcdCluster):
    def __init__(self) -> None:
        super().__init__(client_auth="request", options={"raft": {"log_budget": "16MiB", "segment_size": "1MiB"}})
        self.greyd = program(OLD, "greyd")
        self._client = self.nodes[0].client(PATIENCE_S)

    def _add_plugin(self, node: AccessNode, sections: dict[str, Any]) -> None:
        super()._add_plugin(node, sections)
        enable_encryption(node, sections)

    def administer(self, method: str, target: str, body: Any = None) -> Any:
        """Reads reuse one connection, because TLS handshakes would dominate the run time."""
        self._client.secret = self.admin
        if method == "GET" and (response := self._client.request(method, target)).status == 200:
            return response.json()
        return super().administer(method, target, body)

    def close(self, keep: bool = False) -> None:
        self._client.close()
        super().close(keep)

    def start_as(self, versions: Sequence[str]) -> None:
        """Bootstraps the cluster with the release, and upgrades the nodes whose version is NEW."""
        self.start().wait_healthy()
        wait_until(lambda: self.levels("highest_feature_level") == {self._active_level()}, PATIENCE_S,
                   "the release's feature level", 0.1)
        for node, version in zip(self.nodes, versions):
            if version == NEW:
                assert node.stop() == 0
                node.greyd = program(NEW, "greyd")
                node.start()
                self.wait_healthy()

    def start_spare(self, version: str) -> AccessNode:
        node = self.new_node()
        node.greyd = program(version, "greyd")
        wait_until(node.start().has_started, PATIENCE_S, f"the start of {node.id}")
        return node

    def levels(self, field: str) -> set[int]:
        return {node.document("/v1/version")[field] for node in self.running()}

    def _active_level(self) -> Any:
        """/v1/version already reports a level that a new cluster is still activating."""
        return self.administer("GET", "/v1/cluster/diagnostics")["feature_level"]

    def control_leader(self) -> Any:
        return self.administer("GET", "/v1/cluster/leader")["leader"]

    def make_control_leader(self, node: AccessNode) -> None:
        def leads() -> bool:
            if self.control_leader() == node.id:
                return True
            self.nodes[0].call(self.admin, "POST", "/v1/cluster/transfer", {"to": node.id})
            return False

        wait_until(leads, PATIENCE_S, f"{node.id} leads the control group", 0.2)

    def state(self) -> dict[str, Any]:
        """What commands can change, without the fields that change with time."""
        def listed(path: str, *fields: str, name: str = "") -> list[Any]:
            items = self.administer("GET", f"/v1/{path}")[name or path.rpartition("/")[2]]
            return sorted([item.get(field) for field in fields] for item in items)

        whole = ("access/status", "access/roles", "access/tokens", "access/grants", "cluster/settings")
        return {path: self.administer("GET", f"/v1/{path}") for path in whole} | {
            "keys": self.contents(), "leases": listed("leases", "lease"), "jobs": listed("cluster/jobs", "job", "done"),
            "quotas": listed("cluster/quotas", "prefix", "limit_bytes"), "backups": listed("cluster/backups", "name"),
            "keyspaces": listed("cluster/keyspaces", "name", "revision", "port"),
            "encryption": listed("encryption", "id", "master_key", "data_key", name="nodes")}
