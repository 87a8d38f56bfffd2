"""The addresses and connections of one endpoint, which may lead to several nodes."""
from __future__ import annotations

import ipaddress
import socket
from collections import deque
from collections.abc import Mapping
from concurrent import futures
from contextlib import suppress
from dataclasses import dataclass, field
from typing import cast

from .connection import Connection
from .health import Health
from .scope import now, spawn
from .settings import Endpoint
from .tls import TlsFiles

MAX_IDLE_CONNECTIONS = 64


def is_interrupt(error: BaseException, began: float, timeout: float) -> bool:
    """Signal handlers often raise TimeoutError. Unlike a socket's, theirs can come before the timeout."""
    return isinstance(error, (TimeoutError, InterruptedError)) and error.errno is None and now() < began + 0.9 * timeout


@dataclass
class Route:
    """Where an attempt went. The address is empty until one has been chosen."""

    pool: Pool
    address: str = ""
    is_fresh: bool = False  # on a connection of its own
    failed: Mapping[str, int] = field(default_factory=dict)  # the addresses that its call tries last, by rank
    sent_at: float = field(default_factory=now)


class Pool:
    def __init__(self, endpoint: Endpoint, tls: TlsFiles | None) -> None:
        self.endpoint = endpoint
        self.health = Health()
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
            while not route.is_fresh:
                if (connection := self._idle.pop()).tls is tls and not connection.has_ended():
                    route.address = connection.address
                    return connection
                connection.close()
        connected = self._connect(route, timeout)
        connected.settimeout(timeout)
        return Connection(self.endpoint, route.address, connected, tls)

    def give_back(self, connection: Connection) -> None:
        if len(self._idle) < MAX_IDLE_CONNECTIONS:
            self._idle.append(connection)
        else:
            connection.close()

    def avoid(self, address: str) -> None:
        """Tries the address last."""
        if address in self._failed_at:
            self._failed_at[address] = now()
        if self.address_count > 1 and any(each.address == address for each in self._idle.copy()):
            self.close_idle()

    def drop(self, unless_done_since: float) -> None:
        """Closes the idle connections. Behind a balancer, any of them may lead to a node that has failed."""
        if self.health.claim_drop(unless_done_since):
            self.close_idle()

    def close_idle(self) -> None:
        with suppress(IndexError):
            while True:
                self._idle.pop().close()

    def reset_after_fork(self) -> None:
        self._lookup = None
        self.close_idle()

    def _connect(self, route: Route, timeout: float) -> socket.socket:
        deadline, addresses = now() + timeout, self._addresses(timeout)
        addresses.sort(key=lambda address: route.failed.get(address, 0))
        while True:
            address = route.address = addresses.pop(0)
            began = now()
            limit = max((deadline - began) / (2 if addresses else 1), 0.01)
            try:
                return socket.create_connection((address, self.endpoint.port), limit)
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
        targets = [cast("tuple[str, int]", entry[4]) for entry in found]
        # Unlike the tuple's first field, this keeps the zone of a link-local address.
        addresses = [socket.getnameinfo(each, socket.NI_NUMERICHOST | socket.NI_NUMERICSERV)[0] for each in targets]
        self._failed_at = {address: self._failed_at.get(address, 0) for address in addresses}
        return addresses
