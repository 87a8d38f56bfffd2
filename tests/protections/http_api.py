"""Sends the requests of http_table.py."""
import contextlib
import http.client
import json
import urllib.parse
from collections.abc import Sequence
from typing import NamedTuple

from operation import Api, Caller, Outcome, Pipeline, Reply, Target
from socket_pipeline import SocketPipeline
from harness import PATIENCE_S

ERRORS = {"forbidden": Outcome.DENIED, "busy": Outcome.RATE_LIMITED, "quota_exceeded": Outcome.OVER_QUOTA,
          **dict.fromkeys(("starting", "no_quorum", "read_only"), Outcome.UNAVAILABLE)}


class Request(NamedTuple):
    method: str
    target: str
    body: bytes

    def encode(self, headers: dict[str, str]) -> bytes:
        fields = {"Host": "localhost", "Content-Length": len(self.body), **headers}
        lines = [f"{self.method} {self.target} HTTP/1.1", *(f"{name}: {value}" for name, value in fields.items())]
        return "\r\n".join([*lines, "", ""]).encode() + self.body


def request(method: str, path: str, body: object = "", **query: object) -> Request:
    """A body that is not text is sent as JSON."""
    target = urllib.parse.quote(path) + ("?" + urllib.parse.urlencode(query) if query else "")
    return Request(method, target, (body if isinstance(body, str) else json.dumps(body)).encode())


def _headers(caller: Caller) -> dict[str, str]:
    return {"Authorization": f"Bearer {caller.secret}"} if caller.secret else {}


class HttpApi(Api):
    name = "HTTP"

    def execute(self, caller: Caller, request: Request) -> Reply:
        connection = http.client.HTTPConnection(caller.node.host, caller.node.api_port, timeout=PATIENCE_S)
        with contextlib.closing(connection):
            connection.request(*request, _headers(caller))
            with connection.getresponse() as response:
                kind = response.headers.get_content_type()
                body = response.readline() if kind == "application/x-ndjson" else response.read()
        if not kind.endswith("json") or not body:
            return Reply(Outcome.SERVED if response.status < 300 else Outcome.FAILED, body)
        document = json.loads(body)
        for part in (document, *document.get("results", ())):  # the operations of a batch fail singly
            if "error" in part:
                return Reply(ERRORS.get(part["error"]["code"], Outcome.FAILED), part["error"])
        return Reply(Outcome.SERVED, document)

    def pipeline(self, caller: Caller, requests: Sequence[Request], reads: bool) -> Pipeline:
        return SocketPipeline(caller.node.api_port, b"".join(each.encode(_headers(caller)) for each in requests))

    def put(self, target: Target) -> Request:
        return request("PUT", f"/v1/kv/{target.key}", target.value)


HTTP = HttpApi()
