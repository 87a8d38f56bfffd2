"""A loopback proxy in front of one node, which loses, withholds or replaces responses."""
from __future__ import annotations

import json
import math
import re
import socket
import threading
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from functools import cached_property
from time import monotonic, sleep

Responder = Callable[[socket.socket], None]
FORWARD, DROP_RESPONSE = "forward", "drop the response"
Action = str | Responder


@dataclass(frozen=True)
class Seen:
    """The head of a request."""

    head: str
    at: float
    connection: socket.socket

    def matches(self, pattern: str) -> bool:
        return re.match(pattern, self.head) is not None

    @property
    def body_size(self) -> int:
        found = re.search(r"\r\nContent-Length: (\d+)", self.head, re.IGNORECASE)
        return int(found[1]) if found else 0

    @cached_property
    def session(self) -> tuple[str, int] | None:
        found = re.search(r"Grey-Client-Id: (\w+)\r\nGrey-Serial: (\d+)", self.head)
        return (found[1], int(found[2])) if found else None


def respond(status: int, document: object, *headers: str, keep_alive: bool = False) -> Responder:
    body = json.dumps(document)
    headers += () if keep_alive else ("Connection: close",)
    lines = [f"HTTP/1.1 {status} Injected", f"Content-Length: {len(body)}", *headers, "", body]
    return lambda client: client.sendall("\r\n".join(lines).encode())


def refuse(status: int, code: str, *headers: str, keep_alive: bool = False) -> Responder:
    return respond(status, {"error": {"code": code, "message": f"injected {code}"}}, *headers, keep_alive=keep_alive)


def disconnect(*sockets: socket.socket) -> None:
    for each in sockets:
        with suppress(OSError):
            each.shutdown(socket.SHUT_RDWR)


class FaultProxy:
    """`rule` chooses the action for each request. While `is_silent`, nothing is forwarded.

    `rate` limits each connection's bytes per second."""

    def __init__(self, node_port: int, host: str = "127.0.0.1", port: int = 0) -> None:
        self.rule: Callable[[Seen], Action] = lambda _: FORWARD
        self.is_silent = False
        self.rate = math.inf
        self.seen: list[Seen] = []
        self.dropped = 0
        self._node_port = node_port
        self._clients: set[socket.socket] = set()
        self._frozen: set[socket.socket] = set()
        self._listener = socket.create_server((host, port), backlog=512)
        self.port = self._listener.getsockname()[1]
        self.endpoint = f"{host}:{self.port}"
        threading.Thread(target=self._accept, daemon=True).start()

    def script(self, pattern: str, *actions: Action, then: Action = FORWARD) -> None:
        """Applies the actions in turn to the requests that match, and `then` to the later ones."""
        remaining = iter(actions)
        self.rule = lambda seen: next(remaining, then) if seen.matches(pattern) else FORWARD

    def requests(self, pattern: str) -> list[Seen]:
        return [seen for seen in self.seen if seen.matches(pattern)]

    @property
    def connections(self) -> int:
        return len(self._clients)

    def freeze(self) -> None:
        """The open connections forward no more requests, as if a firewall had forgotten them."""
        self._frozen = self._clients.copy()

    def cut(self) -> None:
        disconnect(*self._clients.copy())

    def close(self) -> None:
        disconnect(self._listener)
        self._listener.close()
        self.cut()

    def _accept(self) -> None:
        with suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=(self._listener.accept()[0],), daemon=True).start()

    def _serve(self, client: socket.socket) -> None:
        self._clients.add(client)
        with suppress(OSError), client, socket.create_connection(("127.0.0.1", self._node_port)) as node:
            for each in (client, node):
                each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            drops = threading.Event()
            responses = threading.Thread(target=self._relay_responses, args=(node, client, drops), daemon=True)
            responses.start()
            with suppress(OSError):
                self._relay_requests(client, node, drops)
            disconnect(client, node)
            responses.join()
        self._clients.discard(client)

    def _receive(self, source: socket.socket) -> bytes:
        data = source.recv(1 << 16)
        if self.rate < math.inf:
            sleep(len(data) / self.rate)
        return data

    def _relay_requests(self, client: socket.socket, node: socket.socket, drops: threading.Event) -> None:
        action: Action = FORWARD
        unread = 0  # the rest of a refused request's body, which can arrive together with the next request
        while data := self._receive(client):
            data, unread = data[unread:], max(unread - len(data), 0)
            if data.startswith(b"GET /healthz"):
                action = FORWARD
            elif re.match(rb"[A-Z]+ /v1/", data):
                while b"\r\n\r\n" not in data and (more := client.recv(1 << 16)):
                    data += more  # a long head arrives in pieces
                head, _, body = data.partition(b"\r\n\r\n")
                self.seen.append(seen := Seen(head.decode(), monotonic(), client))
                action = self.rule(seen)
                if action == DROP_RESPONSE:
                    drops.set()
                elif callable(action):
                    unread = max(seen.body_size - len(body), 0)
                    action(client)
            if not callable(action) and not self.is_silent and client not in self._frozen:
                node.sendall(data)

    def _relay_responses(self, node: socket.socket, client: socket.socket, drops: threading.Event) -> None:
        with suppress(OSError):
            while (data := self._receive(node)) and not drops.is_set():
                if not self.is_silent:
                    client.sendall(data)
        self.dropped += drops.is_set()
        disconnect(client)
