"""Watch clients for fault tests: one stream, and a follower that resumes on any node and records what it receives."""
from __future__ import annotations

import collections
import contextlib
import http.client
import json
import random
import threading
import time
import urllib.parse
from collections.abc import Callable
from typing import Any, NamedTuple

from harness import Node, wait_until

PATIENCE_S = 90
SILENCE_S = 3  # three missed progress lines: the node is paused
TEMPORARY_CODES = ("starting", "read_only", "no_quorum", "busy")


class WatchError(Exception):
    """An error response, or with status 200 the last line of a stream."""

    def __init__(self, status: int, error: dict[str, Any]) -> None:
        super().__init__(status, error)
        self.status, self.code, self.message = status, error["code"], error["message"]


class Stream:
    """One watch request. Raises WatchError, or OSError if the connection fails."""

    def __init__(self, node: Node, timeout_s: float = PATIENCE_S, **parameters: str) -> None:
        self._connection = http.client.HTTPConnection(node.host, node.api_port, timeout=timeout_s)
        self._response: http.client.HTTPResponse | None = None
        try:
            self._connection.request("GET", "/v1/watch?" + urllib.parse.urlencode({"progress": "1s", **parameters}))
            self._response = self._connection.getresponse()
            if self._response.status != 200:
                raise WatchError(self._response.status, json.load(self._response)["error"])
        except BaseException as error:
            self.close()
            if isinstance(error, http.client.HTTPException):
                raise ConnectionError(error) from error
            raise

    def next_line(self) -> dict[str, Any]:
        assert self._response
        try:
            text = self._response.readline()
        except http.client.HTTPException as error:
            raise ConnectionError(error) from error
        if not text.endswith(b"\n"):
            raise ConnectionError("the stream ended without an error line")
        line = json.loads(text)
        if "error" in line:
            raise WatchError(200, line["error"])
        return line

    def close(self) -> None:
        if self._response:
            self._response.close()
        self._connection.close()


def open_stream(node: Node, **parameters: str) -> Stream:
    """Retries after temporary failures."""
    def attempt() -> Stream | None:
        try:
            return Stream(node, PATIENCE_S, **parameters)
        except WatchError as error:
            if error.code not in TEMPORARY_CODES:
                raise
            return None

    return wait_until(attempt, PATIENCE_S, f"a watch of {parameters} on {node.id}", 0.1)


def current_token(node: Node, **parameters: str) -> str:
    with contextlib.closing(open_stream(node, **parameters)) as stream:
        return stream.next_line()["token"]


class Event(NamedTuple):
    type: str
    value: str | None
    revision: int
    listed: bool
    received_at: float


class Follower:
    """Resumes on a random one of `nodes` after a failure, and after up to `hop_after` lines if that is set.

    `parameters` has key or prefix, and since or initial.
    """

    def __init__(self, name: str, nodes: list[Node], parameters: dict[str, str], hop_after: int | None = None,
                 clock: Callable[[], float] = time.monotonic) -> None:
        self.name = name
        self.events: dict[str, list[Event]] = collections.defaultdict(list)
        self.received = 0
        self.connections = 0
        self.last_failure: Exception | None = None
        self.error: Exception | None = None
        self._nodes, self._hop_after, self._clock = nodes, hop_after, clock
        self._parameters = dict(parameters)
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._run, name=name, daemon=True)
        self._thread.start()

    def stop(self) -> None:
        self._stopping.set()
        self._thread.join(PATIENCE_S)

    def covers(self, key: str) -> bool:
        if "key" in self._parameters:
            return key == self._parameters["key"]
        return key.startswith(self._parameters["prefix"])

    def mirror(self) -> dict[str, tuple[str | None, int]]:
        """The value and revision of each key that exists according to the events."""
        latest = {key: events[-1] for key, events in self.events.copy().items() if events}
        return {key: (event.value, event.revision) for key, event in latest.items() if event.type == "put"}

    def _run(self) -> None:
        while not self._stopping.is_set():
            try:
                self._follow(random.choice(list(self._nodes)))
            except Exception as failure:
                if not isinstance(failure, OSError) and getattr(failure, "code", None) not in TEMPORARY_CODES:
                    self.error = failure
                    return
                self.last_failure = failure
                self._stopping.wait(0.05)

    def _follow(self, node: Node) -> None:
        if "initial" in self._parameters:  # an interrupted listing starts again
            self.events.clear()
        with contextlib.closing(Stream(node, SILENCE_S, **self._parameters)) as stream:
            self.connections += 1
            lines, limit = 0, self._hop_after and random.randint(1, self._hop_after)
            while not self._stopping.is_set() and (lines != limit or "initial" in self._parameters):
                self._record(stream.next_line())
                lines += "since" in self._parameters

    def _record(self, line: dict[str, Any]) -> None:
        for event in line.get("events", []):
            self.events[event["key"]].append(Event(event["type"], event.get("value"), int(event["revision"]),
                                                   line.get("initial", False), self._clock()))
            self.received += 1
        if "token" in line:
            assert "since" in self._parameters or line.get("synced"), f"a token before the end of the listing: {line}"
            self._parameters.pop("initial", None)
            self._parameters["since"] = line["token"]
