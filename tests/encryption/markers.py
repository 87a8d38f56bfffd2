"""Random keys and values that are written through every API, and then searched for in data directories."""
import fnmatch
import hashlib
import secrets
from collections.abc import Iterable

from encrypted_cluster import EncryptedCluster, contents
from access_fixture import PATIENCE_S, AccessNode, Redis
from etcd_fixture import retried
from gateway import Gateway
from harness import shard_tags, wait_until

KINDS = ("http", "redis", "etcd", "txn", "lease")
NAMES = (*(f"{kind} {part}" for kind in KINDS for part in ("key", "value")), "role prefix")
# The documented exception: the audit log has the arguments of administrative actions.
READABLE = {"role prefix": "service_kv/audit-*.log"}


class Markers:
    def __init__(self) -> None:
        # The shared end makes the search fast. Tables omit the start of a key if the previous key shares it, so the
        # first characters are not searched for.
        self._end = secrets.token_hex(4)
        self.text = {name: secrets.token_hex(12) + self._end for name in NAMES}
        self._token = ""

    def pair(self, kind: str) -> tuple[str, str]:
        return self.text[f"{kind} key"], self.text[f"{kind} value"]

    def write(self, cluster: EncryptedCluster) -> None:
        node = cluster.running()[0]
        cluster.put(*self.pair("http"))
        with Redis(node, cluster.admin) as redis:
            wait_until(lambda: redis("SET", *self.pair("redis")) == "OK", PATIENCE_S, "a Redis write")
        retried(lambda: self._etcd(cluster).put(*self.pair("etcd")))
        key, value = self.pair("txn")
        cluster.administer("POST", "/v1/txn",
                           {"then": [{"put": {"key": f"{{{tag}}}{key}", "value": value}} for tag in shard_tags(2)]})
        key, value = self.pair("lease")
        lease = node.served(cluster.admin, "POST", "/v1/leases?ttl=1h").json()["lease"]
        cluster.put(f"{key}?lease={lease}", value)
        self._token = cluster.create_identity("marked", read=[self.text["role prefix"]])

    def check_readable(self, cluster: EncryptedCluster) -> None:
        stored = {(key.rpartition("}")[2], value) for key, (value, *_) in cluster.contents().items()}
        assert {self.pair(kind) for kind in KINDS if kind != "etcd"} <= stored, stored
        key, value = self.pair("etcd")
        assert retried(lambda: self._etcd(cluster).call("kv/range", key=key))["kvs"][0]["value"] == value.encode()
        assert self.text["role prefix"] in str(cluster.administer("GET", "/v1/access/roles"))

    def find(self, node: AccessNode, master_keys: Iterable[str] = ()) -> dict[str, set[str]]:
        """The names of the markers that each file contains, raw or in hexadecimal."""
        binary = [("token hash", hashlib.sha256(self._token.encode()).digest()),
                  *(("master key", bytes.fromhex(key)) for key in master_keys)]
        found = {}
        for path, content in contents(node):
            data = path.encode() + content.rstrip(b"\0")
            names = {name for name, marker in binary if occurs(marker, data)}
            if occurs(self._end.encode(), data):
                names |= {name for name, text in self.text.items()
                          if occurs(text[8:].encode(), data) and not fnmatch.fnmatch(path, READABLE.get(name, ""))}
            if names:
                found[path] = names
        return found

    @staticmethod
    def _etcd(cluster: EncryptedCluster) -> Gateway:
        node = cluster.running()[0]
        return Gateway(node.host, cluster.etcd_ports[node.index], token=cluster.admin)


def occurs(marker: bytes, data: bytes) -> bool:
    return any(form in data for form in (marker, marker.hex().encode(), marker.hex().upper().encode()))
