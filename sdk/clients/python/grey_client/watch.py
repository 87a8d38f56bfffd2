"""Watches that resume after a failure without missing or repeating an event."""
from __future__ import annotations

import threading
from collections import deque
from collections.abc import Callable, Generator, Mapping
from contextlib import closing, suppress
from dataclasses import dataclass, replace

from .api import FIRST_ATTEMPT_TIMEOUT, Api
from .data import Data, Event, Json, decode_item, duration
from .errors import AccessDenied, Compacted, Error, Unavailable
from .scope import Cancelled, Scope, backoff, current_scope, now
from .transport import Request

PROGRESS_INTERVAL = 2.0
TOLERANCE = 6.0  # how long a connection may be silent, and how far its node may lag


@dataclass(frozen=True)
class Line:
    events: list[Event]
    token: str | None
    is_synced: bool  # the initial listing is complete


def decode_event(document: Json) -> Event:
    item = decode_item(document)
    return Event(item.key, item.value, item.revision, document["type"])


def watch_request(query: Mapping[str, Data]) -> Request:
    return Request("GET", "/v1/watch", {**query, "progress": duration(PROGRESS_INTERVAL)}, is_stream=True)


def can_watch(api: Api, subject: Mapping[str, Data], scope: Scope) -> bool:
    try:
        response = api.call(watch_request(subject), scope, FIRST_ATTEMPT_TIMEOUT)
    except Error:
        return False
    with closing(response.lines(scope, TOLERANCE)) as lines:
        return "token" in next(lines, {})


def read_connection(api: Api, subject: Mapping[str, Data], token: str | None, initial: bool, scope: Scope,
                    timeout: float | None = None) -> Generator[Line, None, None]:
    """The lines of one connection, until it fails. Raises if none can be opened within `timeout`."""
    position = {"since": token} if token else {"initial": "true"} if initial else {}
    response = api.call(watch_request({**subject, **position}), scope, timeout)
    current_at = now()
    with closing(response.lines(scope, TOLERANCE)) as lines:
        for line in lines:
            if error := line.get("error"):
                if error["code"] == "compacted":
                    raise Compacted(error["message"], error["code"])
                break  # if the error is permanent, the next connection is refused with it
            yield Line([decode_event(event) for event in line.get("events", ())], line.get("token"), "synced" in line)
            if "events" in line:
                current_at = now() if "initial" in line else current_at
                continue
            if line.get("behind_ms") is not None:
                current_at = max(current_at, now() - line["behind_ms"] / 1000)
            if now() - current_at > TOLERANCE:
                # The node may be cut off. But if a shard has no quorum, all nodes lag and none opens
                # a new watch, while this one still delivers the events of the other shards.
                api.fail_over(response.endpoint)
                if can_watch(api, subject, scope):
                    return
                current_at = now()
    scope.check()
    api.fail_over(response.endpoint)


class KnownKeys:
    """Reduces a repeated listing to its differences from what was already reported."""

    def __init__(self) -> None:
        self._revisions: dict[str, int] = {}
        self._unlisted: set[str] = set()

    def begin_listing(self) -> None:
        self._unlisted = set(self._revisions)

    def changes(self, line: Line) -> list[Event]:
        events = [event for event in line.events if self._apply(event)]
        if line.is_synced:
            deleted = [Event(key, b"", 0, "delete") for key in sorted(self._unlisted)]
            events += filter(self._apply, deleted)
        return events

    def _apply(self, event: Event) -> bool:
        was_unlisted = event.key in self._unlisted
        self._unlisted.discard(event.key)
        if event.type != "put":
            return self._revisions.pop(event.key, None) is not None
        is_known = was_unlisted and self._revisions[event.key] == event.revision
        self._revisions[event.key] = event.revision
        return not is_known


def follow(api: Api, subject: Mapping[str, Data], initial: bool, scope: Scope, needs_listing: bool = False,
           on_denied: Callable[[AccessDenied], None] | None = None) -> Generator[Line, None, None]:
    """The lines of successive connections. The time limit ends with the first line, or the first listing.

    With `on_denied`, a rejected token from a file is reported and retried, since the file may be replaced."""
    token, has_started, known, pauses = None, False, KnownKeys(), backoff()
    deadline = now() + api.timeout
    while True:
        began = now()
        timeout = None if has_started else max(deadline - began, 0.1)
        if token is None:
            known.begin_listing()
        try:
            for line in read_connection(api, subject, token, initial, scope, timeout):
                token = line.token or token
                has_started = has_started or line.is_synced or not needs_listing
                if not has_started and not line.events and now() > deadline:
                    break
                yield replace(line, events=known.changes(line)) if initial else line
        except Compacted:
            if not initial:
                raise
            token = None
        except AccessDenied as error:
            if not (on_denied and has_started and error.status == 401 and api.settings.token_file):
                raise
            on_denied(error)
        except Unavailable:
            if not has_started:
                raise
        if not has_started and now() > deadline:
            raise Unavailable("every connection ended or stalled before the watch had started")
        if now() - began > TOLERANCE:
            pauses = backoff()
        scope.sleep(next(pauses))


class Watch:
    """An endless iterator of events. close() ends it, also from another thread. Each event goes to one thread."""

    def __init__(self, api: Api, key: Data | None, prefix: Data | None, initial: bool) -> None:
        subject = {name: value for name, value in (("key", key), ("prefix", prefix)) if value is not None}
        if len(subject) != 1:
            raise ValueError("pass either a key or a prefix")
        self._scope = Scope()
        self._reading = threading.Lock()
        self._taking = threading.Lock()
        self._failure: Error | None = None
        self._lines = follow(api, subject, initial, self._scope)
        with current_scope().on_cancel(self._scope.cancel):
            self._pending = deque(self._next_line().events)
        api.adopt(self)

    def next_events(self) -> list[Event]:
        """Waits for at least one event, and returns all that arrived with it. Empty once closed."""
        self._check_process()
        events = list(self._pending)
        self._pending.clear()
        with suppress(Cancelled):
            while not events:
                events = self._next_line().events
        return [] if self._scope.is_cancelled else events

    def _check_process(self) -> None:
        if self._scope.is_inherited:
            raise Error("a watch cannot be used after a fork; open another one")

    def _next_line(self) -> Line:
        with self._reading:
            try:
                if line := next(self._lines, None):
                    return line
            except Error as error:
                self._failure = error  # other threads must not mistake it for close()
        if self._failure and not self._scope.is_cancelled:
            raise self._failure
        raise Cancelled

    def close(self) -> None:
        self._scope.cancel()
        if not self._scope.is_inherited and self._reading.acquire(blocking=False):
            self._lines.close()
            self._reading.release()

    def __iter__(self) -> Watch:
        return self

    def __next__(self) -> Event:
        self._check_process()
        with self._taking:
            if not self._pending:
                self._pending.extend(self.next_events())
            if not self._pending or self._scope.is_cancelled:
                raise StopIteration
            return self._pending.popleft()

    def __enter__(self) -> Watch:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
