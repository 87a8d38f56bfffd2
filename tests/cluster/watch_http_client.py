"""A client of GET /v1/watch, for the tests beside this file."""
from __future__ import annotations

import http.client
import json
import re
import socket
import time
from collections.abc import Callable
from typing import Any

from access_fixture import PATIENCE_S, AccessNode
from certificates import ClientTls
from harness import wait_until

Line = dict[str, Any]


class WatchClient:
    """One stream. `token` is the last one received, and `event_id` the last id of a server-sent event."""

    def __init__(self, port: int, query: str, headers: dict[str, str] | None = None, tls: ClientTls | None = None,
                 version: str = "1.1", pipelined: bytes = b"") -> None:
        """`pipelined`: one request to send first, whose response must be 200."""
        self.socket = socket.create_connection(("127.0.0.1", port), PATIENCE_S)
        if tls:
            self.socket = tls.context.wrap_socket(self.socket, server_hostname=tls.name)
        fields = "".join(f"{name}: {value}\r\n" for name, value in {"Host": "localhost", **(headers or {})}.items())
        self.socket.sendall(pipelined + f"GET /v1/watch?{query} HTTP/{version}\r\n{fields}\r\n".encode())
        if pipelined:
            head = b""
            while not head.endswith(b"\r\n\r\n"):
                head += self.socket.recv(1) or b"\r\n\r\n"
            assert head.startswith(b"HTTP/1.1 200"), head
        self.response = http.client.HTTPResponse(self.socket)
        self.response.begin()
        self.status = self.response.status
        self.token: str | None = None
        self.event_id: str | None = None

    def line(self) -> Line | None:
        """None at the end of the stream."""
        text = self.response.readline()
        if text and self.response.headers["Content-Type"] == "text/event-stream":
            assert text.startswith(b"data: "), text
            text = text[len("data: "):]
            while field := self.response.readline().strip():
                assert field.startswith(b"id: "), field
                self.event_id = field[len("id: "):].decode()
        if not text:
            return None
        line = json.loads(text)
        self.token = line.get("token", self.token)
        return line

    def until(self, is_last: Callable[[Line], object]) -> list[Line]:
        lines: list[Line] = []
        deadline = time.monotonic() + PATIENCE_S
        while not lines or not is_last(lines[-1]):
            assert time.monotonic() < deadline, f"only other lines arrive, such as {lines[-1:]}"
            assert not lines or "error" not in lines[-1], lines[-1]
            line = self.line()
            assert line is not None, "the stream has ended"
            lines.append(line)
        return lines

    def events(self, count: int) -> list[Line]:
        """At least `count` events."""
        events: list[Line] = []
        while len(events) < count:
            events += self.until(lambda line: "events" in line)[-1]["events"]
        return events

    def close(self) -> None:
        self.response.close()
        self.socket.close()


def wait_for_watches(node: AccessNode, count: int) -> None:
    def open_watches() -> int:
        return int(sum(map(float, re.findall(r"^grey_kv_watches(?:\{.*\})? (\S+)$", node.metrics(), re.M))))

    wait_until(lambda: open_watches() == count, PATIENCE_S, lambda: f"{count} watches, not {open_watches()}", 0.05)
