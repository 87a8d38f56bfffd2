"""The client that stores test data, and writes what watchers wait for."""
import json
import socket
import time
from collections.abc import Iterable
from typing import Any

import import_paths  # noqa: F401
from access_fixture import AccessNode, RedisError
from flood import PATIENCE_S, Parts
from gateway import Object
from grpc_client import Connection
from grpc_flood import error_of
from harness import wait_until
from resp_client import RespClient

REFUSED_FOR_S = 60  # the node must have disconnected stalled clients by then


class Writer:
    """It repeats requests that the node refuses temporarily."""

    def __init__(self, node: AccessNode, etcd_port: int) -> None:
        self._node = node
        self._etcd_port = etcd_port

    def http(self, method: str, target: str, body: object = None) -> None:
        response = self._node.served(None, method, target, body)
        assert response.status == 200, response

    def redis(self, requests: Iterable[Parts]) -> None:
        def succeeds(request: Parts) -> bool:
            with RespClient(self._node.redis_port) as client:
                for part in request:
                    client.socket.sendall(part)
                reply = client.read()
            if isinstance(reply, RedisError):
                assert reply.code in ("TRYAGAIN", "UNCERTAIN", "CLUSTERDOWN"), f"cannot store the test data: {reply}"
            return not isinstance(reply, RedisError)

        for request in requests:
            wait_until(lambda: succeeds(request), PATIENCE_S, "the test data is stored", 0.2)

    def etcd(self, method: str, **fields: Any) -> Object:
        return self.etcd_all(method, [fields])[0]

    def etcd_all(self, method: str, requests: Iterable[Object]) -> list[Object]:
        """Sends the requests concurrently, and returns the responses in any order."""
        responses, remaining = [], list(requests)
        deadline = time.monotonic() + REFUSED_FOR_S
        with Connection(self._etcd_port) as client:
            while remaining:
                calls = [(client.open(method, request), request) for request in remaining]
                client.wait(lambda: not client.streams, PATIENCE_S)
                responses += [stream.next() for stream, _ in calls if not stream.status]
                remaining = [request for stream, request in calls if stream.status]
                for error in {error_of(stream.status, stream.error) for stream, _ in calls if stream.status}:
                    assert error.retryable and time.monotonic() < deadline, f"{method}: {error.text}"
                    time.sleep(0.2)
        return responses

    def revision(self) -> int:
        """Of the etcd keyspace."""
        return self.etcd("KV/Range", key="probe")["header"]["revision"]

    def watch_position(self, prefix: str) -> str:
        """For an HTTP watch that resumes from now."""
        with socket.create_connection((self._node.host, self._node.api_port), PATIENCE_S) as connection:
            connection.sendall(f"GET /v1/watch?prefix={prefix} HTTP/1.1\r\n\r\n".encode())
            with connection.makefile("rb") as lines:
                first = json.loads(next(line for line in lines if line.startswith(b"{")))
        assert "token" in first, first
        return first["token"]
