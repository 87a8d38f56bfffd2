"""A client of etcd's JSON gateway, for both Grey and etcd. Keys and values are bytes or text, and names bytes."""
import base64
import http.client
import json
import ssl
from collections.abc import Callable
from typing import Any

Object = dict[str, Any]
BYTES_FIELDS = {"key", "value", "range_end", "keys", "blob"}
TEXT_FIELDS = {"message", "error", "cancel_reason", "token", "name", "type", "clientURLs", "peerURLs", "http_status"}
TIMEOUT_S = 30
UNAVAILABLE = 14
ALL_KEYS = {"key": b"\0", "range_end": b"\0"}


class RpcError(Exception):
    def __init__(self, code: int, message: str) -> None:
        super().__init__(f"{code}: {message}")
        self.code, self.message = code, message


def encode(value: Any, name: str = "") -> Any:
    if isinstance(value, dict):
        return {key: encode(each, key) for key, each in value.items()}
    if isinstance(value, list):
        return [encode(each, name) for each in value]
    if isinstance(value, bytes) or name in BYTES_FIELDS and not isinstance(value, bool):
        return base64.b64encode(value.encode() if isinstance(value, str) else value).decode()
    return value


def decode(value: Any, name: str = "") -> Any:
    if isinstance(value, dict):
        return {key: decode(each, key) for key, each in value.items()}
    if isinstance(value, list):
        return [decode(each, name) for each in value]
    if name in BYTES_FIELDS:
        return base64.b64decode(value)
    is_number = isinstance(value, str) and name not in TEXT_FIELDS and value.lstrip("-").isdigit()
    return int(value) if is_number else value


def prefix(text: str) -> Object:
    return {"key": text, "range_end": text[:-1] + chr(ord(text[-1]) + 1)}


class Stream:
    """The responses of a watch or keep-alive call."""

    def __init__(self, connection: http.client.HTTPConnection) -> None:
        self._connection, self._response = connection, connection.getresponse()

    def next(self) -> Object:
        line = self._response.readline()
        if not line:
            raise RpcError(UNAVAILABLE, "the stream has ended")
        message = json.loads(line)
        if "error" in message:
            raise RpcError(message["error"].get("grpc_code") or message["error"]["code"], message["error"]["message"])
        return decode(message["result"])

    def until(self, is_last: Callable[[Object], object]) -> list[Object]:
        responses = [self.next()]
        while not is_last(responses[-1]):
            responses.append(self.next())
        return responses

    def events(self, count: int) -> list[Object]:
        events: list[Object] = []
        while len(events) < count:
            response = self.next()
            assert not response.get("canceled"), response
            events += response.get("events", [])
        return events

    def close(self) -> None:
        self._response.close()
        self._connection.close()

    def __enter__(self) -> "Stream":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class Gateway:
    def __init__(self, host: str, port: int, tls: ssl.SSLContext | None = None, token: str | None = None) -> None:
        self.host, self.port, self.tls = host, port, tls
        self.headers = {"Authorization": token} if token else {}

    def connect(self) -> http.client.HTTPConnection:
        if self.tls:
            return http.client.HTTPSConnection(self.host, self.port, timeout=TIMEOUT_S, context=self.tls)
        return http.client.HTTPConnection(self.host, self.port, timeout=TIMEOUT_S)

    def request(self, method: str, path: str, body: str | bytes | None = None) -> tuple[int, Any]:
        connection = self.connect()
        try:
            connection.request(method, path, body, self.headers)
            response = connection.getresponse()
            text = response.read()
            is_json = text and response.headers.get_content_type() == "application/json"
            return response.status, json.loads(text) if is_json else text
        finally:
            connection.close()

    def call(self, path: str, **fields: Any) -> Object:
        status, message = self.request("POST", f"/v3/{path}", json.dumps(encode(fields)))
        if status != 200:
            raise RpcError(message["code"], message["message"])
        return decode(message)

    def stream(self, path: str, *requests: Object, **headers: str) -> Stream:
        connection = self.connect()
        connection.request("POST", f"/v3/{path}", "".join(json.dumps(encode(each)) for each in requests),
                           {**self.headers, **headers})
        return Stream(connection)

    def watch(self, **fields: Any) -> Stream:
        """Returns once the watch exists."""
        stream = self.stream("watch", {"create_request": fields})
        created = stream.next()
        assert created["created"] and not created.get("canceled"), created
        return stream

    def put(self, key: str | bytes, value: str | bytes = "", **fields: Any) -> int:
        """Returns the revision."""
        return self.call("kv/put", key=key, value=value, **fields)["header"]["revision"]

    def put_all(self, items: dict[str, str], **fields: Any) -> None:
        puts = [{"request_put": {"key": key, "value": value, **fields}} for key, value in items.items()]
        for start in range(0, len(puts), 128):
            self.call("kv/txn", success=puts[start:start + 128])

    def items(self, **fields: Any) -> list[Object]:
        return self.call("kv/range", **{**ALL_KEYS, **fields}).get("kvs", [])

    def values(self, **fields: Any) -> dict[str, str]:
        return {item["key"].decode(): item.get("value", b"").decode() for item in self.items(**fields)}

    def revision(self) -> int:
        return self.call("kv/range", key="-")["header"]["revision"]

    def grant(self, ttl_s: int) -> int:
        return self.call("lease/grant", TTL=ttl_s)["ID"]

    def keep_alive(self, lease: int) -> int:
        """Returns the TTL, or 0 if there is no such lease."""
        with self.stream("lease/keepalive", {"ID": lease}) as stream:
            return stream.next().get("TTL", 0)
