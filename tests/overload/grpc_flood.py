"""The gRPC connections of a flood."""
from __future__ import annotations

import dataclasses
import functools
import selectors
from typing import Any

import import_paths  # noqa: F401
import grpc_client
from flood import CLOSED, ERROR_BYTES, EVENT_MARKER, Connection, Error, MarkerCount, Parts
from gateway import UNAVAILABLE

DEADLINE_EXCEEDED = 4
OPEN_WINDOW = 1 << 30
LAST_METHOD = "Cluster/MemberList"


def error_of(status: int, text: str) -> Error:
    is_refusal = "too many requests" in text or "has no memory for" in text
    return Error(f"{status} {text}", status in (DEADLINE_EXCEEDED, UNAVAILABLE) or is_refusal)


@dataclasses.dataclass(frozen=True)
class Grpc:
    """Each part of a request is the data of one stream."""

    method: str
    responses: int | None = None  # if set, a stream stays open, and is served once it has so many
    closes_window: bool = True  # while it does not read; otherwise it leaves the data in the socket
    headers: dict[str, str] = dataclasses.field(default_factory=dict)
    api = "etcd"

    def connect(self, port: int, parts: Parts, depth: int) -> Connection:
        return GrpcConnection(port, self, parts * depth)


class CountingStream(grpc_client.Stream):
    """Keeps only messages that are small enough to report an error."""

    def __init__(self, owner: GrpcConnection, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.responses = 0
        self._owner = owner
        self._event_count = MarkerCount(EVENT_MARKER)
        self._kept = b""
        self._skipped_bytes = 0  # that remain of a large message

    def received(self, data: bytes) -> None:
        self._owner.received_bytes += len(data)
        if self.method == "Watch/Watch":
            self._owner.events += self._event_count.add(data)
        data, position = self._kept + data, self._skipped_bytes
        while position + 5 <= len(data):
            size = int.from_bytes(data[position + 1:position + 5], "big")
            if size <= ERROR_BYTES:
                if position + 5 + size > len(data):
                    break
                self.responses += 1
                self._owner.responded(self, data[position + 5:position + 5 + size])
            position += 5 + size
        self._kept, self._skipped_bytes = data[position:], max(0, position - len(data))


class GrpcConnection(Connection):
    def __init__(self, port: int, protocol: Grpc, streams: Parts) -> None:
        super().__init__()
        self._protocol = protocol
        self._client = grpc_client.Connection(port, window=0 if protocol.closes_window else OPEN_WINDOW)
        self._client.on_end = self._ended
        self.socket = self._client.socket
        self._has_output = True
        self._served = 0
        is_unary = protocol.responses is None
        headers = {"grpc-timeout": "30S", **protocol.headers} if is_unary else protocol.headers
        make = functools.partial(CountingStream, self)
        self._waiting = {self._client.open(protocol.method, data, end=is_unary, headers=headers, make=make).id
                         for data in streams}
        if protocol.responses == 0:  # the response to another call shows that the node has seen these
            self._waiting = {self._client.open(LAST_METHOD, {}, make=make).id}

    @property
    def served(self) -> int:
        return self._served

    def interest(self) -> int:
        # With a closed window it must read the socket, because large requests need the node's window updates.
        reads = self.reading or self._protocol.closes_window
        return (selectors.EVENT_READ if reads else 0) | (selectors.EVENT_WRITE if self._has_output else 0)

    def transfer(self, ready: int) -> None:
        if ready & selectors.EVENT_READ:
            self._client.receive()
        if self._client.closed:
            self.errors[CLOSED] = 1
        else:
            self._has_output = self._client.send()

    def set_reading(self, reading: bool) -> None:
        super().set_reading(reading)
        if self._protocol.closes_window:
            self._client.set_window(OPEN_WINDOW if reading else 0)
            self._has_output = self._client.send()

    def responded(self, stream: CountingStream, message: bytes) -> None:
        fields = grpc_client.decode("WatchResponse", message) if stream.method == "Watch/Watch" else {}
        if fields.get("canceled"):
            self.errors[error_of(grpc_client.CANCELLED, fields.get("cancel_reason", "compacted"))] += 1
        elif fields.get("created"):
            self._served += 1
        if stream.responses == self._protocol.responses:
            self._finish(stream, stream.method != "Watch/Watch")  # its watches count instead

    def _ended(self, stream: grpc_client.Stream) -> None:
        if self._client.closed:
            return
        if stream.status:
            self.errors[error_of(stream.status, stream.error)] += 1
            self.received_bytes += len(stream.error)
        self._finish(stream, not stream.status)

    def _finish(self, stream: grpc_client.Stream, succeeded: bool) -> None:
        if stream.id in self._waiting:
            self._waiting.remove(stream.id)
            self._served += succeeded
            self.complete = not self._waiting
