"""Clusters with all three client APIs and further plugins."""
import shutil
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any

TESTS = Path(__file__).resolve().parents[1]
sys.path[1:1] = [str(TESTS / "cluster"), str(TESTS / "etcd")]

from access_fixture import AccessNode  # noqa: E402
from etcd_fixture import PATIENCE_S, EtcdCluster, EtcdTest, Settings, main, wait_until  # noqa: E402

__all__ = ["PATIENCE_S", "TESTS", "AddOnCluster", "AddOnTest", "Settings", "main", "wait_until"]


class AddOnCluster(EtcdCluster):
    """`plugins` is merged into that section. `files` are plugins of the build tree that are not shipped."""

    def __init__(self, count: int, plugins: dict[str, Any], files: Sequence[str] = (),
                 runtime: dict[str, Any] | None = None, **named: Any) -> None:
        self.plugins, self.files, self.runtime = plugins, files, runtime
        super().__init__(count, **named)

    def _add_plugin(self, node: AccessNode, sections: dict[str, Any]) -> None:
        super()._add_plugin(node, sections)
        directory = Path(self.directory, "plugins")
        if not directory.exists():
            directory.mkdir(0o755)
            for file in self.files:
                Path(shutil.copy(Path(Settings.build_dir, file), directory)).chmod(0o755)
        section = sections["plugins"]
        section["path"] = [str(directory)]
        for name, value in self.plugins.items():
            section[name] = {**section[name], **value} if name == "options" else section.get(name, []) + value
        if self.runtime:
            self.more = "# runtime: is set below\n"
            sections["runtime"] = self.runtime

    def findings(self, node: AccessNode | None = None) -> dict[str, dict[str, Any]]:
        status = (node or self.running()[0]).served(self.admin, "GET", "/v1/cluster/status").json()
        return {finding["id"]: finding for finding in status["findings"]}

    def wait_for_finding(self, name: str, node: AccessNode | None = None) -> dict[str, Any]:
        return wait_until(lambda: self.findings(node).get(name), PATIENCE_S,
                          lambda: f"the finding {name} among {self.findings(node)}", 0.25)

    def commit_fault(self, node: AccessNode, fault: str, loop: int = 0) -> None:
        """For misbehaving_plugin.cc."""
        draft = Path(self.directory, "fault.new")
        draft.write_text(f"{fault} {loop}\n")
        draft.rename(Path(self.directory, f"{node.id}.fault"))


class AddOnTest(EtcdTest):
    cluster: AddOnCluster

    def create(self, *arguments: Any, **named: Any) -> AddOnCluster:
        """The cluster is not started yet."""
        cluster = self.cluster = AddOnCluster(*arguments, **named)
        self.addCleanup(lambda: cluster.close(keep=self._has_failed() or Settings.keep))
        self.directory = Path(cluster.directory)
        return cluster
