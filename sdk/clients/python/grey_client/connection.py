"""A connection on which sending and waiting for a response can stop at any time, and continue later."""
from __future__ import annotations

import io
import re
import select
import socket
import ssl
from collections import deque
from contextlib import suppress
from http.client import HTTPConnection
from typing import Any

from .settings import Endpoint

CHUNK = 64 << 10
CONTINUE = re.compile(rb"HTTP/1\.1 100\b.*?\r\n\r\n", re.DOTALL)
WOULD_BLOCK = (BlockingIOError, ssl.SSLWantReadError, ssl.SSLWantWriteError)


class ResponseReader(io.RawIOBase):
    """The bytes that were already received, and then the rest from the socket."""

    def __init__(self, received: bytes, source: socket.socket) -> None:
        self._received = io.BytesIO(received)
        self._rest = source.makefile("rb", buffering=0)

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int | None:
        return self._received.readinto(buffer) or self._rest.readinto(buffer)

    def close(self) -> None:
        self._rest.close()
        super().close()


class Wire:
    """Stands in for the socket of http.client, which would block until it has sent a whole request."""

    def __init__(self, connected: socket.socket) -> None:
        self._socket = connected
        self.unsent: deque[memoryview] = deque()
        self.received = b""

    def sendall(self, data: bytes) -> None:
        self.unsent.append(memoryview(data))

    def makefile(self, _mode: str) -> io.BufferedReader:
        received, self.received = self.received, b""
        return io.BufferedReader(ResponseReader(received, self._socket))

    def close(self) -> None:
        self._socket.close()


class Connection:
    def __init__(self, endpoint: Endpoint, address: str, connected: socket.socket, tls: ssl.SSLContext | None) -> None:
        self.address = address
        self.tls = tls
        self.is_confirmed = False  # the current request has got 100 Continue
        try:
            connected.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.socket = tls.wrap_socket(connected, server_hostname=endpoint.host) if tls else connected
        except BaseException:
            connected.close()
            raise
        self.wire = Wire(self.socket)
        self.http = HTTPConnection(endpoint.host, endpoint.port)
        self.http.auto_open = 0  # it would reconnect without TLS
        self.http.sock = self.wire

    def send_some(self) -> bool:
        """On a non-blocking socket, sends what fits. Returns whether anything did."""
        unsent, has_sent = self.wire.unsent, False
        # A node that refuses a request may respond and close before it has read the body.
        with suppress(*WOULD_BLOCK):
            try:
                while unsent:
                    unsent[0], has_sent = unsent[0][self.socket.send(unsent[0][:CHUNK]):], True
                    if not unsent[0]:
                        unsent.popleft()
            except (ConnectionError, ssl.SSLEOFError):
                self.wire.unsent = deque()
        return has_sent

    def receive_some(self) -> bool:
        """On a non-blocking socket, returns whether the final response has begun or the connection has ended."""
        with suppress(*WOULD_BLOCK):  # TLS also has records without data
            while len(self.wire.received) < CHUNK and (data := self.socket.recv(CHUNK)):
                self.wire.received += data
                if interim := CONTINUE.match(self.wire.received):
                    self.is_confirmed, self.wire.received = True, self.wire.received[interim.end():]
                if not b"HTTP/1.1 100".startswith(self.wire.received[:12]):
                    break
            return True
        return False

    def wait(self, seconds: float) -> bool:
        """Waits until the socket is readable, or writable if something is unsent."""
        if not hasattr(select, "poll"):
            return any(select.select([self.socket], [self.socket] if self.wire.unsent else [], [], seconds))
        poll = select.poll()
        poll.register(self.socket, select.POLLIN | (select.POLLOUT if self.wire.unsent else 0))
        return bool(poll.poll(1000 * seconds))

    def has_ended(self) -> bool:
        """An idle connection is readable only if the peer has closed it, or has sent a TLS session ticket."""
        if not self.wait(0):
            return False
        try:
            self.socket.setblocking(False)
            return self.receive_some()
        except OSError:
            return True

    def interrupt(self) -> None:
        with suppress(OSError):
            # SSLSocket.shutdown() is not safe while another thread reads.
            socket.socket.shutdown(self.socket, socket.SHUT_RDWR)

    def close(self) -> None:
        self.http.close()
