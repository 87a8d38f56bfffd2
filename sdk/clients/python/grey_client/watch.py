"""A stream's events as an iterator."""
from __future__ import annotations

import threading
import weakref
from collections import deque
from collections.abc import Generator
from contextlib import closing

from .api import Api
from .data import Data, Event
from .errors import Error
from .outage import Outage
from .scope import Scope, Wakeup, spawn
from .stream import PROGRESS_INTERVAL, Line, Stream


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
                 timeout: float, outage: Outage) -> None:
        subject = {name: value for name, value in (("key", key), ("prefix", prefix)) if value is not None}
        if len(subject) != 1:
            raise ValueError("pass either a key or a prefix")
        if since and initial:
            raise ValueError("pass either since or initial")
        self._outage = outage
        self._taking = threading.Lock()
        self._feed = feed = Feed(since)
        weakref.finalize(self, feed.scope.cancel).atexit = False
        lines = Stream(api, subject, initial, feed.scope).follow(since, timeout, outage)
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

    @property
    def outage(self) -> Error | None:
        """Why the watch is disconnected or more than 6 seconds behind, if it is. It resumes automatically."""
        return self._outage.error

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
