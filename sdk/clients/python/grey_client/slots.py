"""The limits on AsyncClient's calls. Those in trouble have lanes of their own, so that they do not delay the others."""
from __future__ import annotations

import math
import threading
from collections import deque
from collections.abc import Iterator
from concurrent.futures import Future
from contextlib import contextmanager
from contextvars import ContextVar

from .scope import Scope, Wakeup, now

MAX_CONCURRENT_CALLS = 64
MAX_OVERDUE = 192
MAX_RETRYING = 1024  # each has a thread; further calls keep their first slot while they retry
OVERDUE_AFTER = 0.25


class Lane:
    """A counting semaphore for threads and event loops. Waiters are served in order."""

    def __init__(self, size: int = MAX_CONCURRENT_CALLS) -> None:
        self._free = size
        self._mutex = threading.RLock()
        self._waiting: deque[Future[None]] = deque()

    def try_acquire(self) -> bool:
        with self._mutex:
            if not self._free:
                return False
            self._free -= 1
            return True

    def request(self) -> Future[None]:
        """The caller holds a slot, unless it succeeds in cancelling the future."""
        granted: Future[None] = Future()
        with self._mutex:
            if self.try_acquire():
                granted.set_result(None)
            else:
                self._waiting.append(granted)
        return granted

    def acquire(self, scope: Scope, deadline: float) -> bool:
        """False if the deadline passes or the scope is cancelled first."""
        wakeup = Wakeup()
        with scope.on_cancel(wakeup.notify):
            granted = self.request()
            granted.add_done_callback(lambda _: wakeup.notify())
            wakeup.wait(None if deadline == math.inf else deadline - now())
        return not granted.cancel()

    def release(self) -> None:
        with self._mutex:
            while self._waiting:
                if (granted := self._waiting.popleft()).set_running_or_notify_cancel():
                    return granted.set_result(None)
            self._free += 1


class Slots:
    def __init__(self) -> None:
        # A call holds one of these three for its thread.
        self.regular = Lane()
        self.overdue = Lane(MAX_OVERDUE)  # first attempts that still wait for their response
        self.retrying = Lane(MAX_RETRYING)
        # A call that was refused repeatedly also needs one of these.
        self.refused = Lane()  # during an attempt
        self.throttled = Lane()  # after 429; it keeps the slot while it sleeps, as backpressure


class Turn:
    """The slots of one call, which has acquired a regular one."""

    def __init__(self, slots: Slots, has_own_timeout: bool) -> None:
        self._slots = slots
        self._has_own_timeout = has_own_timeout
        self._mutex = threading.Lock()
        self._held: Lane | None = slots.regular
        self._extra: Lane | None = None

    def mark_overdue(self) -> None:
        self._move(self._slots.overdue, self._slots.regular)

    def mark_retrying(self) -> None:
        self._move(self._slots.retrying, self._slots.regular, self._slots.overdue)

    def await_retry(self, scope: Scope, deadline: float, last_status: int) -> float | None:
        """Takes the slot for another attempt after repeated refusals. Returns the deadline, or None if it has passed.

        As with a call's first wait, the wait of a throttled call does not count against the client's timeout."""
        if self._extra:
            return deadline
        lane = self._slots.throttled if last_status == 429 else self._slots.refused
        began, is_excused = now(), last_status == 429 and not self._has_own_timeout
        if not lane.acquire(scope, math.inf if is_excused else deadline):
            return None
        self._extra = lane
        return deadline + (now() - began if is_excused else 0)

    def end_attempt(self) -> None:
        if self._extra is self._slots.refused:
            self._extra = None
            self._slots.refused.release()

    def end(self) -> None:
        with self._mutex:
            for lane in filter(None, (self._held, self._extra)):
                lane.release()
            self._held = self._extra = None

    @contextmanager
    def running(self) -> Iterator[None]:
        """Makes this the current turn of a thread, and ends it."""
        previous = current_turn.set(self)
        try:
            yield
        finally:
            current_turn.reset(previous)
            self.end()

    def _move(self, target: Lane, *sources: Lane) -> None:
        with self._mutex:
            if self._held and self._held in sources and target.try_acquire():
                self._held.release()
                self._held = target


current_turn: ContextVar[Turn | None] = ContextVar("grey_client.turn", default=None)


def pause(scope: Scope, seconds: float) -> None:
    """Sleeps before a retry, and lets other calls have the slot."""
    if turn := current_turn.get():
        turn.mark_retrying()
    scope.sleep(seconds)
