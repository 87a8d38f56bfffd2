"""Sends large requests from many connections in one thread, and counts the outcomes without keeping responses."""
from __future__ import annotations

import collections
import dataclasses
import re
import selectors
import socket
import time
from collections.abc import Sequence
from typing import NamedTuple

Parts = list[bytes]  # a request in pieces, so that connections can share the large ones

READ_DELAY_S = 0.5  # a client that does not read makes the node hold its responses
PATIENCE_S = 180
ERROR_BYTES = 600  # enough for any error message


class Error(NamedTuple):
    text: str
    retryable: bool  # or with an unknown outcome; in both cases the request itself is acceptable


CLOSED = Error("connection closed", True)


@dataclasses.dataclass(frozen=True)
class Protocol:
    """Responses are searched, which is much faster than parsing them. No test value contains these markers."""

    name: str
    last_request: bytes
    last_response: bytes
    error_marker: bytes
    error_pattern: re.Pattern[bytes]
    retryable_pattern: re.Pattern[bytes]

    def error_at(self, data: bytes, position: int) -> Error | None:
        match = self.error_pattern.match(data, position)
        if not match:
            return None
        return Error(b" ".join(match.groups()).decode("latin-1"), bool(self.retryable_pattern.search(match[0])))


HTTP = Protocol("http", b"GET /healthz HTTP/1.1\r\n\r\n", b'{"alive":true}', b'"error":{',
                re.compile(rb'"error":\{"code":"(\w+)","message":"((?:[^"\\]|\\.)*)"[^}]*\}'),
                re.compile(rb'"retryable":true|"code":"unknown_outcome"'))
REDIS = Protocol("redis", b"*2\r\n$4\r\nPING\r\n$8\r\n~~last~~\r\n", b"~~last~~", b"\n-",
                 re.compile(rb"\n-([^\r]{1,500})(?:\r|(?<=[^\r]{500}))"),
                 re.compile(rb"^\n-(TRYAGAIN|UNCERTAIN(?! transaction applied)|CLUSTERDOWN)"))


@dataclasses.dataclass
class Outcomes:
    served: int = 0  # counted when a connection has received all of its responses
    unfinished: int = 0  # connections
    received_bytes: int = 0
    errors: collections.Counter[Error] = dataclasses.field(default_factory=collections.Counter)


class Connection:
    def __init__(self, port: int, protocol: Protocol, parts: Parts) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), PATIENCE_S)
        self.socket.setblocking(False)
        self.protocol = protocol
        self.unsent = collections.deque(memoryview(part) for part in (*parts, protocol.last_request) if part)
        self.errors: collections.Counter[Error] = collections.Counter()
        self.received_bytes = 0
        self.complete = False
        self._tail = b"\n"  # a marker can span two reads

    def send(self) -> None:
        try:
            sent = self.socket.send(self.unsent[0])
        except BlockingIOError:
            return
        except OSError:
            self.unsent.clear()  # receive() reports it, after any error response
            return
        self.unsent[0] = self.unsent[0][sent:]
        if not self.unsent[0]:
            self.unsent.popleft()

    def receive(self) -> bool:
        """Returns whether more is expected."""
        try:
            chunk = self.socket.recv(1 << 18)
        except BlockingIOError:
            return True
        except OSError:
            chunk = b""
        if not chunk:
            self.errors[CLOSED] += 1
            return False
        self.received_bytes += len(chunk)
        data, end = self._tail + chunk, 0
        position = data.find(self.protocol.error_marker)
        while position >= 0:
            if error := self.protocol.error_at(data, position):
                self.errors[error] += 1
                end = position + 1
            position = data.find(self.protocol.error_marker, position + 1)
        self._tail = data[max(end, len(data) - ERROR_BYTES):]
        self.complete = self.protocol.last_response in data
        return not self.complete


class Flood:
    """One connection for each of `pipelines`, which have `depth` requests each. A connection that has its
    responses stops reading and stays open, so the node keeps its subscriptions and other state."""

    def __init__(self, port: int, protocol: Protocol, pipelines: Sequence[Parts], depth: int = 1) -> None:
        self._depth = depth
        self._connections = [Connection(port, protocol, parts) for parts in pipelines]

    def run(self, limit_s: float = PATIENCE_S, read_delay_s: float = READ_DELAY_S) -> Outcomes:
        """Waits beyond `limit_s` for a first response, so that a slow machine still does the work."""
        start = time.monotonic()
        with selectors.DefaultSelector() as selector:
            for connection in self._connections:
                selector.register(connection.socket, selectors.EVENT_WRITE, connection)
            self._poll(selector, start + read_delay_s, 0)
            time.sleep(max(0, start + read_delay_s - time.monotonic()))
        with selectors.DefaultSelector() as selector:
            for connection in self._connections:
                selector.register(connection.socket, selectors.EVENT_READ | selectors.EVENT_WRITE, connection)
            self._poll(selector, start + limit_s, selectors.EVENT_READ)
            while selector.get_map() and not self._has_response() and time.monotonic() < start + PATIENCE_S:
                self._poll(selector, time.monotonic() + 0.1, selectors.EVENT_READ)
            outcomes = Outcomes(unfinished=len(selector.get_map()))
        for connection in self._connections:
            outcomes.errors += connection.errors
            outcomes.received_bytes += connection.received_bytes
            if connection.complete:
                outcomes.served += max(0, self._depth - connection.errors.total())
        return outcomes

    def _has_response(self) -> bool:
        return any(connection.received_bytes for connection in self._connections)

    @staticmethod
    def _poll(selector: selectors.BaseSelector, deadline: float, events_after_sending: int) -> None:
        while selector.get_map() and (remaining_s := deadline - time.monotonic()) > 0:
            for key, events in selector.select(remaining_s):
                connection = key.data
                if events & selectors.EVENT_READ and not connection.receive():
                    selector.unregister(key.fileobj)
                elif events & selectors.EVENT_WRITE:
                    if connection.unsent:
                        connection.send()
                    elif events_after_sending:
                        selector.modify(key.fileobj, events_after_sending, connection)
                    else:
                        selector.unregister(key.fileobj)

    def __enter__(self) -> Flood:
        return self

    def __exit__(self, *_: object) -> None:
        for connection in self._connections:
            connection.socket.close()
