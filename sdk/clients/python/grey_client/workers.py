"""Threads that are reused, start on demand and end when they are idle."""
from __future__ import annotations

import threading
from collections import deque
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import suppress
from queue import Empty, SimpleQueue
from typing import TypeVar

T = TypeVar("T")
Job = Callable[[], None]
IDLE_TIMEOUT = 10.0


class Workers:
    """The caller limits their number."""

    def __init__(self) -> None:
        self._idle: deque[SimpleQueue[Job | None]] = deque()

    def submit(self, work: Callable[[], T]) -> Future[T]:
        """Cancelling the future does not prevent the work."""
        future: Future[T] = Future()
        future.set_running_or_notify_cancel()

        def job() -> None:
            try:
                future.set_result(work())
            except BaseException as error:
                future.set_exception(error)

        try:
            inbox = self._idle.pop()
        except IndexError:
            inbox = SimpleQueue()
            threading.Thread(target=self._serve, args=(inbox,), name="grey-client", daemon=True).start()
        inbox.put(job)
        return future

    def close(self) -> None:
        with suppress(IndexError):
            while True:
                self._idle.pop().put(None)

    def _serve(self, inbox: SimpleQueue[Job | None]) -> None:
        while job := self._next(inbox):
            job()
            del job  # it refers to the result
            self._idle.append(inbox)

    def _next(self, inbox: SimpleQueue[Job | None]) -> Job | None:
        with suppress(Empty):
            return inbox.get(timeout=IDLE_TIMEOUT)
        try:
            self._idle.remove(inbox)
        except ValueError:  # it has just been chosen
            return inbox.get()
        return None
