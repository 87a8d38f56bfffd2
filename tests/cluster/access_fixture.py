"""Clusters with tokens and a Redis port, for the access_*_test.py programs."""
from __future__ import annotations

import json
import os
import socket
import subprocess
from collections.abc import Callable
from typing import Any

from certificates import ClientTls
from harness import TEMPORARY_STATUSES, Answer, Client, Cluster, ClusterTest, Node, Ports, Settings, Unanswered, retry

PATIENCE_S = 60
WRONG_SECRET = "grey_" + "0123456789abcdef" * 4


class TokenClient(Client):
    """Sends `secret` as a bearer token, unless it is None."""

    def __init__(self, node: AccessNode, secret: str | None, timeout_s: float = 10,
                 tls: ClientTls | None = None) -> None:
        super().__init__(node.api_port, timeout_s, node.host, tls or node.tls)
        self.secret = secret

    def request(self, method: str, target: str, body: Any = None, headers: dict[str, str] | None = None) -> Answer:
        """A dict is sent as JSON."""
        headers = dict(headers or {})
        if self.secret is not None:
            headers["Authorization"] = f"Bearer {self.secret}"
        if isinstance(body, dict):
            body, headers["Content-Type"] = json.dumps(body), "application/json"
        return super().request(method, target, body, headers)


class RedisError(str):
    """An error reply."""

    @property
    def code(self) -> str:
        return self.split()[0]


def error_code(reply: object) -> str | None:
    """The first word of a Redis error, or None for any other reply."""
    return reply.code if isinstance(reply, RedisError) else None


class Redis:
    """One RESP2 or RESP3 connection. Errors are returned as RedisError."""

    def __init__(self, node: AccessNode, secret: str | None = None, tls: ClientTls | None = None) -> None:
        self.socket = socket.create_connection((node.host, node.redis_port), timeout=20)
        if tls:
            self.socket = tls.context.wrap_socket(self.socket, server_hostname=tls.name)
        self.file = self.socket.makefile("rb")
        if secret is not None:
            reply = self("AUTH", secret)
            assert reply == "OK", reply

    def __call__(self, *words: object) -> Any:
        encoded = [str(word).encode() for word in words]
        self.socket.sendall(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in encoded))
        return self._read_reply()

    def _read_reply(self) -> Any:
        line = self.file.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionError("the server closed the connection")
        kind, text = line[:1], line[1:-2].decode()
        if kind == b"+":
            return text
        if kind == b"-":
            return RedisError(text)
        if kind == b":":
            return int(text)
        if kind == b"_" or text == "-1":
            return None
        if kind == b"*":
            return [self._read_reply() for _ in range(int(text))]
        if kind == b"%":
            return {self._read_reply(): self._read_reply() for _ in range(int(text))}
        assert kind in b"$=", line
        return self.file.read(int(text) + 2)[:-2].decode(errors="replace")

    def __enter__(self) -> Redis:
        return self

    def __exit__(self, *_: object) -> None:
        self.file.close()
        self.socket.close()


class AccessNode(Node):
    """Its client() is an administrator, so that the harness's waits work with access control on."""

    def __init__(self, cluster: AccessCluster, index: int) -> None:
        super().__init__(cluster, index)
        self.redis_port = Ports.take()

    def client(self, timeout_s: float = 10) -> TokenClient:
        return TokenClient(self, self.cluster.admin, timeout_s)

    def call(self, secret: str | None, method: str, target: str, body: Any = None) -> Answer:
        """One request on a new connection."""
        with TokenClient(self, secret, 30) as client:
            return client.request(method, target, body)

    def served(self, secret: str | None, method: str, target: str, body: Any = None) -> Answer:
        """The first response that is not a temporary failure."""
        last: Any = None

        def attempt() -> Unanswered | Answer | None:
            nonlocal last
            try:
                last = self.call(secret, method, target, body)
            except Unanswered as error:
                return error
            return last if last.status in TEMPORARY_STATUSES else None

        retry(attempt, f"{method} {target} on {self.id}", PATIENCE_S)
        return last

    def metrics(self) -> str:
        with Client(self.metrics_port) as client:
            return client.request("GET", "/metrics").body.decode()

    def environment(self, secret: str | None = None) -> dict[str, str]:
        """For greyctl on this node's machine."""
        environment = {name: value for name, value in os.environ.items() if not name.startswith("GREY_")}
        environment["GREY_CONFIG"] = self.config_file
        environment["GREY_ENDPOINTS"] = f"http://{self.host}:{self.api_port}"
        return environment if secret is None else {**environment, "GREY_TOKEN": secret}

    def greyctl(self, secret: str | None, *arguments: str, succeeds: bool = True) -> subprocess.CompletedProcess[str]:
        done = subprocess.run([Settings.greyctl(), *arguments], env=self.environment(secret), stdin=subprocess.DEVNULL,
                              cwd=self.cluster.directory, capture_output=True, text=True, timeout=2 * PATIENCE_S,
                              check=False)
        assert (done.returncode == 0) == succeeds, f"greyctl {arguments}: {done.returncode}: {done.stdout}{done.stderr}"
        return done


class AccessCluster(Cluster):
    """`options`: more of plugins.options. `configure(node, sections)` may change a node's other sections."""

    def __init__(self, count: int = 3, shards: int = 2, options: dict[str, Any] | None = None,
                 configure: Callable[[AccessNode, dict[str, Any]], None] | None = None,
                 network: Any = None) -> None:
        replace = {"shards: 32": f"shards: {shards}"}
        if count == 1:
            replace.update({"replication_factor: 3": "replication_factor: 1", "write_quorum: 2": "write_quorum: 1",
                            "read_quorum: 2": "read_quorum: 1"})
        super().__init__(0, replace, network=network)
        self.options = options or {}
        self.configure = configure
        self.admin: str | None = None  # the secret of the token "root"
        self.secrets: list[str] = []  # of every token created here
        self.nodes = [AccessNode(self, index) for index in range(count)]
        for node in self.nodes:
            node.write_config()

    def config_of(self, node: AccessNode) -> str:
        options = {"resp": {"address": f"{node.host}:{node.redis_port}"}, **self.options}
        sections = {"plugins": {"api": ["http", "resp"], "options": options}}
        if self.configure:
            self.configure(node, sections)
        return super().config_of(node) + "".join(f"{name}: {json.dumps(value)}\n" for name, value in sections.items())

    def new_node(self) -> AccessNode:
        """A node that is not a member yet, whose bootstrap_peers are the present nodes."""
        node = AccessNode(self, len(self.nodes))
        node.write_config()
        self.nodes.append(node)
        return node

    def administer(self, method: str, target: str, body: Any = None) -> Any:
        """Sends an administrator's request to the first running node, and returns the JSON response."""
        response = self.running()[0].served(self.admin, method, target, body)
        assert response.status == 200, f"{method} {target}: {response}"
        return response.json()

    def put(self, key: str, value: str | bytes) -> None:
        response = self.running()[0].served(self.admin, "PUT", f"/v1/kv/{key}", value)
        assert response.status == 200, f"PUT {key}: {response}"

    def set_role(self, name: str, **rights: object) -> None:
        self.administer("POST", "/v1/access/roles", {"name": name, **rights})

    def create_token(self, name: str, role: str, ttl: str | None = None) -> str:
        secret = self.administer("POST", "/v1/access/tokens", {"name": name, "roles": [role], "ttl": ttl})["secret"]
        self.secrets.append(secret)
        return secret

    def create_identity(self, name: str, **rights: object) -> str:
        """Creates a role and a token of that name, and returns the secret."""
        self.set_role(name, **rights)
        return self.create_token(name, name)

    def enable(self, **switches: bool) -> Any:
        self.admin = self.admin or self.create_token("root", "admin")
        return self.administer("POST", "/v1/access/enable", switches)

    def audit(self, kind: str) -> list[dict[str, Any]]:
        return self.administer("GET", f"/v1/access/audit?kind={kind}&limit=1000")["events"]

    def contents(self) -> dict[str, tuple[str, str, list[str]]]:
        """Every key with its value and revision, and whether it has a TTL."""
        items = self.administer("GET", "/v1/kv?limit=10000")["items"]
        return {item["key"]: (item["value"], item["revision"], sorted(item)) for item in items}


class AccessTest(ClusterTest):
    cluster: AccessCluster

    def start_cluster(self, *arguments: Any, **named: Any) -> AccessCluster:
        """A healthy cluster for this test alone. Access control is off."""
        cluster = AccessCluster(*arguments, **named)
        self.addCleanup(lambda: cluster.close(keep=self._has_failed() or Settings.keep))
        cluster.start().wait_healthy(PATIENCE_S)
        return cluster

    @classmethod
    def start_shared_cluster(cls, *arguments: Any, **named: Any) -> AccessCluster:
        """The same for all tests of the class, from setUpClass."""
        cls.cluster = AccessCluster(*arguments, **named)
        cls.addClassCleanup(lambda: cls.cluster.close(keep=cls.failed or Settings.keep))
        cls.cluster.start().wait_healthy(PATIENCE_S)
        return cls.cluster
