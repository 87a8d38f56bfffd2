"""Turns on encryption at rest in tests of other features."""
import secrets
from pathlib import Path
from typing import Any

from harness import Cluster, Node


def master_key_file(cluster: Cluster) -> str:
    """Creates the file on first use."""
    path = Path(cluster.directory, "master.key")
    if not path.exists():
        path.touch(0o600)
        path.write_text(secrets.token_hex(32))
    return str(path)


def enable_encryption(node: Node, sections: dict[str, Any]) -> None:
    """For the `configure` argument of AccessCluster."""
    sections.setdefault("security", {})["encryption"] = {"key_provider": "file"}
    sections["plugins"]["options"]["file"] = {"path": master_key_file(node.cluster)}
