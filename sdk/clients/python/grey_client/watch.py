"""Watches that resume after a failure without missing or repeating an event."""
from __future__ import annotations

import threading
import weakref
from collections import deque
from collections.abc import Callable, Generator, Mapping
from contextlib import closing
from dataclasses import dataclass, replace

from .api import FIRST_ATTEMPT_TIMEOUT, Api
from .data import Data, Event, Json, decode_item, duration
from .errors import AccessDenied, Compacted, Error, Unavailable
from .scope import Scope, Wakeup, backoff, now, spawn
from .transport import Request

PROGRESS_INTERVAL = 2.0
PROGRESS_SLACK = 0.2  # how much later than scheduled a progress line may be dated
TOLERANCE = 6.0  # how long a connection may be silent, and how far its node may lag


@dataclass(frozen=True)
class Line:
    events: list[Event]
    token: str | None
    is_synced: bool  # the initial listing is complete
    as_of: float | None  # every change before this time has been reported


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
                    timeout: float | None = None, is_mirror: bool = False) -> Generator[Line, None, None]:
    """The lines of one connection, until it fails. Raises if none can be opened within `timeout`."""
    position = {"since": token} if token else {"initial": "true"} if initial else {}
    response = api.call(watch_request({**subject, **position}), scope, timeout)
    current_at = written_at = dated_at = now()
    busy = 0.0  # the time that the consumer has taken since dated_at
    with closing(response.lines(scope, TOLERANCE)) as lines:
        for line in lines:
            if error := line.get("error"):
                if error["code"] == "compacted":
                    raise Compacted(error["message"], error["code"])
                if error["code"] == "unauthenticated":
                    api.settings.token.reread()
                    return  # the node is healthy, so there is no failover
                break  # if the error is permanent, the next connection is refused with it
            as_of = None
            if "initial" in line or "events" not in line:
                # After a pause or a slow callback, a line may have waited in a buffer. Its schedule dates it,
                # and only time spent waiting for the node can make it later than that.
                waited, dated_at, busy = now() - dated_at - busy, now(), 0.0
                gap = waited if "initial" in line else PROGRESS_INTERVAL + min(waited, PROGRESS_SLACK)
                written_at = min(now(), written_at + gap) if is_mirror else now()
            if "initial" in line:
                current_at = now()
            elif "events" not in line:
                if line.get("behind_ms") is not None:
                    as_of = written_at - line["behind_ms"] / 1000
                    current_at = max(current_at, as_of)
                if "synced" in line:
                    as_of = max(as_of or response.sent_at, response.sent_at)
            events = [decode_event(event) for event in line.get("events", ())]
            yielded_at = now()
            yield Line(events, line.get("token"), "synced" in line, as_of if "token" in line else None)
            busy += now() - yielded_at
            if "events" in line:
                continue
            if now() - current_at > TOLERANCE:
                # The node may be cut off. But if a shard has no quorum, all nodes lag and none opens
                # a new watch, while this one still delivers the events of the other shards.
                api.fail_over(response.route)
                if can_watch(api, subject, scope):
                    return
                current_at = now()
    scope.check()
    api.fail_over(response.route)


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


def follow(api: Api, subject: Mapping[str, Data], token: str | None, initial: bool, scope: Scope, start_within: float,
           on_outage: Callable[[Error], None] | None = None) -> Generator[Line, None, None]:
    """The lines of successive connections. A watch has started with its first line, a mirror with its listing.

    A mirror passes `on_outage`. For it, a rejected token from a file is retried, since the file may be replaced."""
    has_started, known, pauses = False, KnownKeys(), backoff()
    deadline, is_mirror = now() + start_within, on_outage is not None
    while True:
        began = now()
        timeout = None if has_started else max(deadline - began, 0.1)
        if token is None:
            known.begin_listing()
        try:
            for line in read_connection(api, subject, token, initial, scope, timeout, is_mirror):
                token = line.token or token
                has_started = has_started or line.is_synced or not is_mirror
                if not has_started and not line.events and now() > deadline:
                    break
                yield replace(line, events=known.changes(line)) if initial else line
            outage: Error = Unavailable("the connection has ended, or its node has fallen behind")
        except Compacted as error:
            if not initial:
                raise
            token, outage = None, error
        except AccessDenied as error:
            if not (is_mirror and has_started and error.status == 401 and api.settings.token.file):
                raise
            outage = error
        except Unavailable as error:
            if not has_started:
                raise
            outage = error
        if on_outage:
            on_outage(outage)
        if not has_started and now() > deadline:
            raise Unavailable("every connection ended or stalled before the watch had started")
        if now() - began > TOLERANCE:
            pauses = backoff()
        scope.sleep(next(pauses))


class Feed:
    """Reads a watch in a thread, where no signal handler's exception can break the stream's state."""

    def __init__(self, position: str | None) -> None:
        self.scope = Scope()
        self.pending: deque[tuple[Event, str | None]] = deque()  # each with the position before its line
        self.position = position  # after the pending events
        self.adding = threading.RLock()
        self._failure: Exception | None = None
        self._arrived = Wakeup()
        self._wanted = Wakeup()

    def add(self, line: Line) -> None:
        with self.adding:
            self.pending.extend([(event, self.position) for event in line.events])
            self.position = line.token or self.position
        self._arrived.notify()

    def run(self, lines: Generator[Line, None, None]) -> None:
        try:
            with closing(lines), self.scope.on_cancel(self._wanted.notify), self.scope.on_cancel(self._arrived.notify):
                for line in lines:
                    self.add(line)
                    while len(self.pending) > len(line.events) > 0:  # read only one line ahead
                        self.scope.check()
                        self._wanted.wait(PROGRESS_INTERVAL)
        except Exception as error:
            self._failure = error
            self._arrived.notify()

    def check_process(self) -> None:
        if self.scope.is_inherited:
            raise Error("a watch cannot be used after a fork; open another one")

    def wait(self) -> bool:
        """Waits for a pending event, in one thread at a time. False once closed."""
        while not (self.pending or self._failure or self.scope.is_cancelled):
            self._wanted.notify()
            self._arrived.wait()
        if self._failure and not self.pending and not self.scope.is_cancelled:
            raise self._failure.with_traceback(None)
        return not self.scope.is_cancelled


class Watch:
    """An endless iterator of events. close() ends it, also from another thread. Each event goes to one thread.

    After an exception such as KeyboardInterrupt has interrupted a wait, the iteration can continue."""

    def __init__(self, api: Api, key: Data | None, prefix: Data | None, initial: bool, since: str | None,
                 timeout: float) -> None:
        subject = {name: value for name, value in (("key", key), ("prefix", prefix)) if value is not None}
        if len(subject) != 1:
            raise ValueError("pass either a key or a prefix")
        if since and initial:
            raise ValueError("pass either since or initial")
        self._taking = threading.Lock()
        self._feed = feed = Feed(since)
        weakref.finalize(self, feed.scope.cancel).atexit = False
        lines = follow(api, subject, since, initial, feed.scope, timeout)
        feed.add(feed.scope.open(lambda: next(lines)))
        spawn(lambda: feed.run(lines))
        api.adopt(self)

    @property
    def position(self) -> str | None:
        """Pass it as `since` to continue after the events returned so far. None during the initial listing.

        Events that arrived together are all repeated unless the last of them has been returned."""
        self._feed.check_process()
        with self._feed.adding:
            try:
                return self._feed.pending[0][1]
            except IndexError:
                return self._feed.position

    def next_events(self) -> list[Event]:
        """Waits for at least one event, and returns all that arrived with it. Empty once closed."""
        return self._take(everything=True)

    def _take(self, everything: bool) -> list[Event]:
        self._feed.check_process()
        pending = self._feed.pending
        taken: list[tuple[Event, str | None]] = []
        try:
            with self._taking:
                if self._feed.wait():
                    for _ in range(len(pending) if everything else 1):
                        taken += [pending[0]]  # no calls here: a signal handler can run after one
                        del pending[0]
            events = [event for event, _ in taken]
        except BaseException:
            pending.extendleft(reversed(taken))
            raise
        return events

    def close(self) -> None:
        self._feed.scope.cancel()

    def __iter__(self) -> Watch:
        return self

    def __next__(self) -> Event:
        if events := self._take(everything=False):
            return events[0]
        raise StopIteration

    def __enter__(self) -> Watch:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
