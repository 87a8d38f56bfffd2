"""Sends the requests of etcd_table.py, over gRPC or to the JSON gateway."""
import abc
import functools
import json
import re
from collections.abc import Sequence
from typing import Any, NamedTuple

from http_api import Request
from operation import TREE, Api, Caller, Outcome, Pipeline, Reply, Target
from socket_pipeline import SocketPipeline
import gateway
import grpc_client

METHOD_TABLE = TREE / "plugins/api_etcd/calls/methods.cc"
STREAMING = {"Watch/Watch", "Lease/LeaseKeepAlive", "v3electionpb.Election/Observe"}
ERRORS = {"permission denied": Outcome.DENIED, "too many requests": Outcome.RATE_LIMITED,
          "database space exceeded": Outcome.OVER_QUOTA}


class Call(NamedTuple):
    method: str
    message: dict[str, Any] | None  # None: the stream is opened, but sends nothing


@functools.cache
def gateway_paths() -> dict[str, str]:
    """The first path of each gRPC method in the plugin's table."""
    return dict(reversed(re.findall(r'\{\s*"(\w[\w.]*/\w+)",\s*"([\w/-]+)"', METHOD_TABLE.read_text())))


def _port(caller: Caller) -> int:
    return caller.node.cluster.port(caller.node)


def _refusal(message: str, otherwise: Outcome = Outcome.FAILED) -> Reply:
    return Reply(next((outcome for text, outcome in ERRORS.items() if text in message), otherwise), message)


class EtcdApi(Api):
    key_prefix = "__keyspace__/{default}/"
    is_versioned = True

    @abc.abstractmethod
    def first_response(self, caller: Caller, call: Call) -> dict[str, Any]:
        """Raises RpcError."""

    def execute(self, caller: Caller, request: Call) -> Reply:
        try:
            response = self.first_response(caller, request)
        except gateway.RpcError as error:
            return _refusal(error.message, Outcome.UNAVAILABLE if error.code == gateway.UNAVAILABLE else Outcome.FAILED)
        if response.get("canceled"):
            return _refusal(response.get("cancel_reason", ""))
        return Reply(Outcome.SERVED, response)

    def put(self, target: Target) -> Call:
        return Call("KV/Put", {"key": target.key, "value": target.value})


class _CountingStream(grpc_client.Stream):
    def __init__(self, pipeline: Pipeline, *arguments: Any) -> None:
        super().__init__(*arguments)
        self._pipeline = pipeline

    def received(self, data: bytes) -> None:
        self._pipeline.received_bytes += len(data)


class _GrpcPipeline:
    """Counts the bytes of messages and error texts, but not those of HTTP/2."""

    def __init__(self, connection: grpc_client.Connection, calls: Sequence[Call]) -> None:
        self.received_bytes = 0
        self.closed = False
        self._connection = connection
        connection.on_end = self._count_error
        for method, message in calls:
            connection.open(method, *([] if message is None else [message]), end=method not in STREAMING,
                            make=functools.partial(_CountingStream, self))

    def _count_error(self, stream: grpc_client.Stream) -> None:
        self.received_bytes += len(stream.error)

    def write(self) -> None:
        self._connection.send()

    def read(self) -> None:
        self._connection.receive()
        self.closed = self._connection.closed

    def close(self) -> None:
        self._connection.close()


class GrpcApi(EtcdApi):
    name = "etcd gRPC"
    has_concurrent_streams = True

    def _connect(self, caller: Caller, window: int) -> grpc_client.Connection:
        headers = {"token": caller.secret} if caller.secret else {}
        return grpc_client.Connection(_port(caller), window=window, headers=headers)

    def first_response(self, caller: Caller, call: Call) -> dict[str, Any]:
        with self._connect(caller, grpc_client.DEFAULT_WINDOW) as connection:
            return connection.open(call.method, call.message, end=call.method not in STREAMING).next()

    def pipeline(self, caller: Caller, requests: Sequence[Call], reads: bool) -> Pipeline:
        return _GrpcPipeline(self._connect(caller, grpc_client.DEFAULT_WINDOW if reads else 0), requests)


class GatewayApi(EtcdApi):
    name = "etcd JSON"

    def first_response(self, caller: Caller, call: Call) -> dict[str, Any]:
        client = gateway.Gateway(caller.node.host, _port(caller), token=caller.secret)
        if call.method not in STREAMING | {"Maintenance/Snapshot"}:
            return client.call(gateway_paths()[call.method], **(call.message or {}))
        with client.stream(gateway_paths()[call.method], call.message) as stream:
            return stream.next()

    def pipeline(self, caller: Caller, requests: Sequence[Call], reads: bool) -> Pipeline:
        posts = (Request("POST", f"/v3/{gateway_paths()[method]}", json.dumps(gateway.encode(message)).encode())
                 for method, message in requests)
        headers = {"Authorization": caller.secret} if caller.secret else {}
        return SocketPipeline(_port(caller), b"".join(post.encode(headers) for post in posts))


GRPC = GrpcApi()
GATEWAY = GatewayApi()
