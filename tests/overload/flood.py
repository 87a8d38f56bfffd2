"""Sends large requests from many connections in one thread, and counts the outcomes without keeping responses."""
from __future__ import annotations

import abc
import base64
import collections
import dataclasses
import re
import selectors
import socket
import time
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

Parts = list[bytes]  # a request in pieces, so that connections can share the large ones

READ_DELAY_S = 0.5  # a client that does not read makes the node hold its responses
PATIENCE_S = 180
ERROR_BYTES = 600  # enough for any error message
EVENT_MARKER = b"~~event~~"  # each event for a watcher has it once; base64 needs no padding for it


class Error(NamedTuple):
    text: str
    retryable: bool  # or with an unknown outcome; in both cases the request itself is acceptable


CLOSED = Error("connection closed", True)


@dataclasses.dataclass(frozen=True)
class Protocol:
    """Responses are searched, which is much faster than parsing them. No test value contains these markers."""

    api: str  # whose port it uses
    last_request: bytes
    last_response: bytes
    error_marker: bytes
    error_pattern: re.Pattern[bytes]
    retryable_pattern: re.Pattern[bytes]
    event_marker: bytes = EVENT_MARKER
    counts_parts: bool = False  # each part is a request of its own

    def connect(self, port: int, parts: Parts, depth: int) -> Connection:
        return PipelineConnection(port, self, parts, depth)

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
GATEWAY = Protocol("etcd", b"GET /version HTTP/1.1\r\n\r\n", b'"etcdcluster"', b'{"error":',
                   re.compile(rb'\{"error":.{0,400}?code":(\d+),(?:"http_code":\d+,)?"message":"((?:[^"\\]|\\.)*)"'),
                   re.compile(rb'code":(4|14),|too many requests'), base64.b64encode(EVENT_MARKER))


@dataclasses.dataclass
class Outcomes:
    served: int = 0  # requests, or watchers that have all their events
    unfinished: int = 0  # connections
    received_bytes: int = 0
    events: int = 0
    errors: collections.Counter[Error] = dataclasses.field(default_factory=collections.Counter)


def positions(data: bytes, marker: bytes) -> Iterator[int]:
    position = -1
    while (position := data.find(marker, position + 1)) >= 0:
        yield position


class MarkerCount:
    """Counts a marker in data that arrives in pieces. An HTTP chunk may also end inside the marker."""

    CHUNK_BOUNDARY = re.compile(rb"\r\n[0-9a-f]{1,8}\r\n")
    BOUNDARY_BYTES = 12

    def __init__(self, marker: bytes) -> None:
        self._marker = marker
        self._tail = b""

    def add(self, piece: bytes) -> int:
        data = self.CHUNK_BOUNDARY.sub(b"", self._tail + piece)
        end = data[-len(self._marker) - self.BOUNDARY_BYTES:]
        self._tail = end.rpartition(self._marker)[2]
        return data.count(self._marker)


class Connection(abc.ABC):
    """One client of a flood."""

    socket: socket.socket

    def __init__(self) -> None:
        self.errors: collections.Counter[Error] = collections.Counter()
        self.received_bytes = 0
        self.events = 0
        self.reading = False
        self.complete = False  # it has all responses

    @property
    @abc.abstractmethod
    def served(self) -> int:
        """The number of requests that have succeeded."""

    @abc.abstractmethod
    def interest(self) -> int:
        """The selector events that it waits for."""

    @abc.abstractmethod
    def transfer(self, ready: int) -> None:
        """Handles selector events."""

    def set_reading(self, reading: bool) -> None:
        self.reading = reading


class PipelineConnection(Connection):
    """Sends the protocol's last request also after 1, 2, 4, ... requests. Its response shows that those have ended."""

    def __init__(self, port: int, protocol: Protocol, parts: Parts, depth: int) -> None:
        super().__init__()
        self.socket = socket.create_connection(("127.0.0.1", port), PATIENCE_S)
        self.socket.setblocking(False)
        self._protocol = protocol
        requests = ([[part] for part in parts] if protocol.counts_parts else [parts]) * depth
        ends = [*(1 << power for power in range((len(requests) - 1).bit_length())), len(requests)]
        groups = [requests[start:end] for start, end in zip([0, *ends], ends)]
        self._groups = collections.deque(map(len, groups))  # the sizes of the unfinished ones
        self._unsent = collections.deque(memoryview(part) for group in groups
                                         for request in (*group, [protocol.last_request]) for part in request if part)
        self._served = 0
        self._group_errors = 0
        self._event_count = MarkerCount(protocol.event_marker)
        self._tail = b"\n"  # a marker can span two reads

    @property
    def served(self) -> int:
        return self._served

    def interest(self) -> int:
        return (selectors.EVENT_READ if self.reading else 0) | (selectors.EVENT_WRITE if self._unsent else 0)

    def transfer(self, ready: int) -> None:
        if ready & selectors.EVENT_READ:
            self._receive()
        if ready & selectors.EVENT_WRITE:
            self._send()

    def _send(self) -> None:
        try:
            sent = self.socket.send(self._unsent[0])
        except BlockingIOError:
            return
        except OSError:
            self._unsent.clear()  # _receive() reports it, after any error response
            return
        self._unsent[0] = self._unsent[0][sent:]
        if not self._unsent[0]:
            self._unsent.popleft()

    def _receive(self) -> None:
        try:
            chunk = self.socket.recv(1 << 18)
        except BlockingIOError:
            return
        except OSError:
            chunk = b""
        if not chunk:
            self.errors[CLOSED] += 1
            return
        self.received_bytes += len(chunk)
        self.events += self._event_count.add(chunk)
        data, end = self._tail + chunk, 0
        for position, is_error in sorted([*((at, True) for at in positions(data, self._protocol.error_marker)),
                                          *((at, False) for at in positions(data, self._protocol.last_response))]):
            if is_error and (error := self._protocol.error_at(data, position)):
                self.errors[error] += 1
                self._group_errors += 1
                end = position + 1
            elif not is_error and self._groups:
                self._served += max(0, self._groups.popleft() - self._group_errors)
                self._group_errors = 0
                end = position + 1
        self._tail = data[max(end, len(data) - ERROR_BYTES):]
        self.complete = not self._groups


class Flood:
    """A connection that has its responses stops reading and stays open, so the node keeps its subscriptions and
    other state."""

    def __init__(self, connections: Sequence[Connection]) -> None:
        self._connections = connections

    def run(self, limit_s: float = PATIENCE_S, read_delay_s: float = READ_DELAY_S,
            has_progress: Callable[[Connection], bool] = lambda each: each.served > 0) -> Outcomes:
        """Waits beyond `limit_s` until some connection has progress, so that a slow machine still does the work."""
        outcomes = self._read(lambda each: each.complete, has_progress, limit_s, read_delay_s)
        outcomes.served = sum(connection.served for connection in self._connections)
        return outcomes

    def follow(self, events: int, limit_s: float, read_delay_s: float = READ_DELAY_S) -> Outcomes:
        """Lets watchers read again after run(). Each is served once it has `events`."""
        outcomes = self._read(lambda each: each.events >= events or bool(each.errors),
                              lambda each: each.events >= events, limit_s, read_delay_s)
        outcomes.served = sum(connection.events >= events for connection in self._connections)
        return outcomes

    def one_watcher(self) -> Flood:
        """The first connection whose watches have started, if there is one."""
        return Flood([each for each in self._connections if each.complete and not each.errors][:1])

    def _read(self, is_done: Callable[[Connection], bool], has_begun: Callable[[Connection], bool], limit_s: float,
              read_delay_s: float) -> Outcomes:
        def is_waiting(connection: Connection) -> bool:
            return CLOSED not in connection.errors and not is_done(connection)

        start = time.monotonic()
        self._poll(is_waiting, start + read_delay_s)
        time.sleep(max(0, start + read_delay_s - time.monotonic()))
        self._set_reading(True)
        self._poll(is_waiting, start + limit_s)
        while (any(map(is_waiting, self._connections)) and not any(map(has_begun, self._connections)) and
               time.monotonic() < start + PATIENCE_S):
            self._poll(is_waiting, time.monotonic() + 0.1)
        self._set_reading(False)
        outcomes = Outcomes(unfinished=sum(map(is_waiting, self._connections)))
        for connection in self._connections:
            outcomes.errors += connection.errors
            outcomes.received_bytes += connection.received_bytes
            outcomes.events += connection.events
        return outcomes

    def _set_reading(self, reading: bool) -> None:
        for connection in self._connections:
            connection.set_reading(reading)

    def _poll(self, is_waiting: Callable[[Connection], bool], deadline: float) -> None:
        with selectors.DefaultSelector() as selector:
            for connection in self._connections:
                if is_waiting(connection) and connection.interest():
                    selector.register(connection.socket, connection.interest(), connection)
            while selector.get_map() and (remaining_s := deadline - time.monotonic()) > 0:
                for key, ready in selector.select(remaining_s):
                    connection = key.data
                    connection.transfer(ready)
                    if is_waiting(connection) and connection.interest():
                        selector.modify(key.fileobj, connection.interest(), connection)
                    else:
                        selector.unregister(key.fileobj)

    def __enter__(self) -> Flood:
        return self

    def __exit__(self, *_: object) -> None:
        for connection in self._connections:
            connection.socket.close()
