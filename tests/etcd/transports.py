"""The same calls over the JSON gateway and over gRPC, including those that wait. Methods have their gateway paths."""
import json
from collections.abc import Callable
from typing import Any

import gateway
import grpc_client
from gateway import Gateway, Object, RpcError

METHODS = {method.gateway_path: name for name, method in grpc_client.METHODS.items()}
ENUMERATORS = {"sort_order": "NONE ASCEND DESCEND", "sort_target": "KEY VERSION CREATE MOD VALUE",
               "result": "EQUAL GREATER LESS NOT_EQUAL", "target": "VERSION CREATE MOD VALUE LEASE",
               "filters": "NOPUT NODELETE"}


class Pending:
    """A call that has been sent. Closing it cancels it."""

    def __init__(self, next_response: Callable[[], Object], close: Callable[[], None]) -> None:
        self.next, self.close = next_response, close

    def __enter__(self) -> "Pending":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class JsonTransport(Gateway):
    def start(self, path: str, **fields: Any) -> Pending:
        def response() -> Object:
            reply = connection.getresponse()
            message = json.loads(reply.read())
            if reply.status != 200:
                raise RpcError(message["code"], message["message"])
            return gateway.decode(message)

        connection = self.connect()
        connection.request("POST", f"/v3/{path}", json.dumps(gateway.encode(fields)), self.headers)
        return Pending(response, connection.close)


def with_numbers(value: Any, name: str = "") -> Any:
    if isinstance(value, dict):
        return {key: with_numbers(each, key) for key, each in value.items()}
    if isinstance(value, list):
        return [with_numbers(each, name) for each in value]
    return ENUMERATORS[name].split().index(value) if name in ENUMERATORS else value


class GrpcTransport(Gateway):
    """Each call has a connection of its own, so it does not notice a restart."""

    def _open(self, path: str, request: Object, end: bool) -> Pending:
        connection = grpc_client.Connection(self.port, self.host)
        stream = connection.open(METHODS[path], with_numbers(request), end=end)
        connection.send()
        return Pending(stream.next, connection.close)

    def start(self, path: str, **fields: Any) -> Pending:
        return self._open(path, fields, True)

    def call(self, path: str, **fields: Any) -> Object:
        with self.start(path, **fields) as pending:
            return pending.next()

    def stream(self, path: str, request: Object) -> Pending:  # type: ignore[override]
        return self._open(path, request, path == "election/observe")


TRANSPORTS = (JsonTransport, GrpcTransport)
