"""The addresses and connections of one endpoint, which may lead to several nodes."""
from __future__ import annotations

import ipaddress
import select
import socket
import ssl
from collections import deque
from concurrent import futures
from contextlib import suppress
from dataclasses import dataclass
from http.client import HTTPConnection

from .scope import now, spawn
from .settings import Endpoint
from .tls import TlsFiles

MAX_IDLE_CONNECTIONS = 64


def is_interrupt(error: BaseException, began: float, timeout: float) -> bool:
    """Signal handlers often raise TimeoutError. Unlike a socket's, theirs can come before the timeout."""
    return isinstance(error, (TimeoutError, InterruptedError)) and error.errno is None and now() < began + 0.9 * timeout


@dataclass
class Route:
    """Where an attempt went. The address is empty until it has connected."""

    pool: Pool
    address: str = ""


class Connection:
    def __init__(self, route: Route, connected: socket.socket, tls: ssl.SSLContext | None) -> None:
        endpoint = route.pool.endpoint
        self.address = route.address
        self.tls = tls
        try:
            connected.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.socket = tls.wrap_socket(connected, server_hostname=endpoint.host) if tls else connected
        except BaseException:
            connected.close()
            raise
        self.http = HTTPConnection(endpoint.host, endpoint.port)
        self.http.auto_open = 0  # it would reconnect without TLS
        self.http.sock = self.socket

    def has_ended(self) -> bool:
        """An idle connection is readable only if the peer has closed it."""
        if not hasattr(select, "poll"):
            return bool(select.select([self.socket], [], [], 0)[0])
        poll = select.poll()
        poll.register(self.socket, select.POLLIN)
        return bool(poll.poll(0))

    def interrupt(self) -> None:
        with suppress(OSError):
            # SSLSocket.shutdown() is not safe while another thread reads.
            socket.socket.shutdown(self.socket, socket.SHUT_RDWR)

    def close(self) -> None:
        self.http.close()


class Pool:
    def __init__(self, endpoint: Endpoint, tls: TlsFiles | None) -> None:
        self.endpoint = endpoint
        self._tls = tls if endpoint.is_tls else None
        self._idle: deque[Connection] = deque()
        self._failed_at: dict[str, float] = {}  # for each known address; 0 if it has not failed
        self._lookup: futures.Future[list[str]] | None = None

    @property
    def address_count(self) -> int:
        return len(self._failed_at) or 1

    def take(self, route: Route, timeout: float) -> Connection:
        """An idle or new connection. Records its address in `route`, even if the TLS handshake fails."""
        tls = self._tls.context() if self._tls else None
        with suppress(IndexError):
            while (connection := self._idle.pop()).has_ended() or connection.tls is not tls:
                connection.close()
            route.address = connection.address
            return connection
        route.address, connected = self._connect(timeout)
        connected.settimeout(timeout)
        return Connection(route, connected, tls)

    def give_back(self, connection: Connection) -> None:
        if len(self._idle) < MAX_IDLE_CONNECTIONS:
            self._idle.append(connection)
        else:
            connection.close()

    def avoid(self, address: str) -> None:
        """Tries the address last. Behind a balancer, any idle connection may lead to the same node."""
        if address in self._failed_at:
            self._failed_at[address] = now()
        self.close_idle()

    def close_idle(self) -> None:
        with suppress(IndexError):
            while True:
                self._idle.pop().close()

    def reset_after_fork(self) -> None:
        self._lookup = None
        self.close_idle()

    def _connect(self, timeout: float) -> tuple[str, socket.socket]:
        deadline, addresses = now() + timeout, self._addresses(timeout)
        while True:
            address, began = addresses.pop(0), now()
            limit = max((deadline - began) / (2 if addresses else 1), 0.01)
            try:
                return address, socket.create_connection((address, self.endpoint.port), limit)
            except OSError as error:
                self._failed_at[address] = now()
                if not addresses or is_interrupt(error, began, limit):
                    raise

    def _addresses(self, timeout: float) -> list[str]:
        """The one that failed last comes last. While the name server fails, the known addresses are used."""
        with suppress(ValueError):
            return [str(ipaddress.ip_address(self.endpoint.host))]
        if not self._lookup or self._lookup.done():
            try:
                self._lookup = spawn(self._resolve)  # getaddrinfo() has no timeout
            except RuntimeError:  # no thread can start while the interpreter exits
                return self._resolve()
        lookup = self._lookup
        futures.wait([lookup], timeout / 4 if self._failed_at else timeout)
        if not (failed_at := self._failed_at.copy()):
            if not lookup.done():
                raise OSError("the name lookup timed out")
            return list(lookup.result())
        return sorted(failed_at, key=failed_at.__getitem__)

    def _resolve(self) -> list[str]:
        found = socket.getaddrinfo(self.endpoint.host, self.endpoint.port, type=socket.SOCK_STREAM)
        # Unlike the tuple's first field, this keeps the zone of a link-local address.
        addresses = [socket.getnameinfo(entry[4], socket.NI_NUMERICHOST | socket.NI_NUMERICSERV)[0] for entry in found]
        self._failed_at = {address: self._failed_at.get(address, 0) for address in addresses}
        return addresses
