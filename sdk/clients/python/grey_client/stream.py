"""Streams of changes, which resume after a failure without missing or repeating an event."""
from __future__ import annotations

from collections.abc import Callable, Generator, Mapping
from contextlib import closing
from dataclasses import dataclass, replace

from .api import Api
from .attempt import FIRST_ATTEMPT_TIMEOUT
from .data import Data, Event, Json, decode_item, duration
from .errors import AccessDenied, Compacted, Error, Unavailable
from .failover import Itinerary
from .outage import Outage
from .pool import Route
from .scope import Scope, backoff, now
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


class LineClock:
    """Dates the lines of one connection."""

    def __init__(self, requested_at: float, is_mirror: bool) -> None:
        self._requested_at = requested_at
        self._is_mirror = is_mirror
        self._written_at = self._dated_at = now()
        self.current_at = now()  # when the node was last known to keep up
        self.busy = 0.0  # the time that the consumer has taken since the last dated line

    def date(self, line: Json) -> float | None:
        """The `as_of` of a line that is read now."""
        if "initial" in line or "events" not in line:
            # After a pause or a slow callback, a line may have waited in a buffer. Its schedule dates it,
            # and only time spent waiting for the node can make it later than that.
            waited, self._dated_at, self.busy = now() - self._dated_at - self.busy, now(), 0.0
            gap = waited if "initial" in line else PROGRESS_INTERVAL + min(waited, PROGRESS_SLACK)
            self._written_at = min(now(), self._written_at + gap) if self._is_mirror else now()
        as_of = None
        if "initial" in line:
            self.current_at = now()
        elif "events" not in line:
            if line.get("behind_ms") is not None:
                as_of = self._written_at - line["behind_ms"] / 1000
                self.current_at = max(self.current_at, as_of)
            if "synced" in line:
                as_of = max(as_of or self._requested_at, self._requested_at)
        return as_of if "token" in line else None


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


class Stream:
    """Follows a key or prefix over successive connections.

    A mirror passes `on_interrupt`. For it, a rejected token from a file is retried, since the file may be replaced."""

    def __init__(self, api: Api, subject: Mapping[str, Data], initial: bool, scope: Scope,
                 on_interrupt: Callable[[Error], None] | None = None) -> None:
        self._api = api
        self._subject = subject
        self._initial = initial
        self._scope = scope
        self._on_interrupt = on_interrupt
        self._outage = Outage()  # until the stream has started, failures are not reported
        self._itinerary = Itinerary(api.router)

    def read_connection(self, token: str | None, timeout: float | None) -> Generator[Line, None, None]:
        """The lines of one connection, until it fails. Raises if none can be opened within `timeout`."""
        position = {"since": token} if token else {"initial": "true"} if self._initial else {}
        request = watch_request({**self._subject, **position})
        response = self._api.call(request, self._scope, timeout, itinerary=self._itinerary)
        clock, waiting_since = LineClock(response.sent_at, self._on_interrupt is not None), now()
        with closing(response.lines(self._scope, TOLERANCE)) as lines:
            for line in lines:
                waiting_since = now()
                if error := line.get("error"):
                    if error["code"] == "compacted":
                        raise Compacted(error["message"], error["code"])
                    if error["code"] == "unauthenticated":
                        self._api.settings.token.reread()
                        return  # the node is healthy, so there is no failover
                    break  # if the error is permanent, the next connection is refused with it
                as_of = clock.date(line)
                if is_lagging := "events" not in line and now() - clock.current_at > TOLERANCE:
                    self._outage.set(Unavailable("the node, a shard or this process has fallen behind"))
                elif as_of is not None and now() - as_of <= TOLERANCE:
                    self._outage.set(None)
                events = [decode_event(event) for event in line.get("events", ())]
                yield Line(events, line.get("token"), "synced" in line, as_of)
                clock.busy += now() - waiting_since
                if is_lagging:
                    # The node may be cut off. But if a shard has no quorum, all nodes lag and none opens
                    # a new watch, while this one still delivers the events of the other shards.
                    if self._can_open_another(replace(response.route, sent_at=now())):
                        return
                    clock.current_at = now()
                waiting_since = now()
        self._scope.check()
        if now() - waiting_since >= 0.75 * TOLERANCE:
            self._api.router.silent(replace(response.route, sent_at=waiting_since))
        self._itinerary.skip(response.route)
        self._outage.set(Unavailable("the connection has ended"))

    def follow(self, token: str | None, start_within: float, outage: Outage) -> Generator[Line, None, None]:
        """The lines of successive connections. A watch has started with its first line, a mirror with its listing."""
        has_started, known, pauses = False, KnownKeys(), backoff()
        deadline, is_mirror = now() + start_within, self._on_interrupt is not None
        while True:
            began = now()
            if token is None:
                known.begin_listing()
            try:
                for line in self.read_connection(token, None if has_started else max(deadline - began, 0.1)):
                    token = line.token or token
                    if has_started := has_started or line.is_synced or not is_mirror:
                        self._outage, self._itinerary.on_failure = outage, outage.set
                    elif not line.events and now() > deadline:
                        break
                    yield replace(line, events=known.changes(line)) if self._initial else line
                reason: Error = Unavailable("the connection has ended, or its node has fallen behind")
            except Compacted as error:
                if not self._initial:
                    raise
                token, reason = None, error
            except AccessDenied as error:
                if not (is_mirror and has_started and error.status == 401 and self._api.settings.token.file):
                    raise
                outage.set(reason := error)
            except Unavailable as error:
                if not has_started:
                    raise
                reason = error
            if self._on_interrupt:
                self._on_interrupt(reason)
            if not has_started and now() > deadline:
                raise Unavailable("every connection ended or stalled before the watch had started")
            if now() - began > TOLERANCE:
                pauses = backoff()
            self._scope.sleep(next(pauses))

    def _can_open_another(self, lagging: Route) -> bool:
        """Fails over from a lagging node if another one can serve the watch."""
        # If no node can, the next check continues with the nodes that this one had no time for.
        if not self._itinerary.failures:
            self._itinerary.skip(lagging)
        request = replace(watch_request(self._subject), defers_verdict=True)
        try:
            response = self._api.call(request, self._scope, FIRST_ATTEMPT_TIMEOUT, itinerary=self._itinerary)
        except Error:
            return False
        with closing(response.lines(self._scope, TOLERANCE)) as lines:
            if can_serve := "token" in next(lines, {}):
                self._itinerary.served(response.route, lagging)
            else:
                self._itinerary.skip(response.route)
        return can_serve
