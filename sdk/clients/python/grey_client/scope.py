"""Time, background threads, and the cancellation of blocking calls from another thread."""
import math
import os
import random
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from queue import Empty, SimpleQueue
from typing import TypeVar

T = TypeVar("T")


def now() -> float:
    """A monotonic clock that, on Linux, also runs while the machine is suspended."""
    return time.clock_gettime(time.CLOCK_BOOTTIME) if hasattr(time, "CLOCK_BOOTTIME") else time.monotonic()


def time_left(deadline: float | None) -> float | None:
    """As a timeout, which must be positive."""
    return None if deadline is None else max(deadline - now(), 0.001)


def backoff(longest: float = 1.0) -> Iterator[float]:
    """Endless, exponentially growing pauses with jitter."""
    pause = 0.02
    while True:
        yield random.uniform(pause / 2, pause)
        pause = min(2 * pause, longest)


def spawn(work: Callable[[], T]) -> Future[T]:
    """Runs `work` in a new daemon thread. Cancelling the future does not prevent that."""
    future: Future[T] = Future()
    future.set_running_or_notify_cancel()

    def run() -> None:
        try:
            future.set_result(work())
        except Exception as error:
            future.set_exception(error)

    threading.Thread(target=run, name="grey-client", daemon=True).start()
    return future


class Wakeup:
    """Wakes one thread. Unlike threading.Event, it is safe in and around signal handlers and finalizers."""

    def __init__(self) -> None:
        self._queue: SimpleQueue[None] = SimpleQueue()

    def notify(self) -> None:
        if self._queue.empty():
            self._queue.put(None)

    def wait(self, seconds: float | None = None) -> None:
        with suppress(Empty):
            self._queue.get(timeout=None if seconds is None else max(seconds, 0))


class Cancelled(Exception):
    """Ends the blocking calls of a cancelled Scope. It never reaches the application."""


class Scope:
    def __init__(self, deadline: float = math.inf) -> None:
        self.deadline = deadline  # it shortens the client's timeout
        self._pid = os.getpid()
        self.is_cancelled = False
        self._mutex = threading.RLock()
        self._callbacks: list[Callable[[], None]] = []

    @property
    def is_inherited(self) -> bool:
        """True after a fork: the scope's threads and sockets belong to the parent process."""
        return self._pid != os.getpid()

    def cancel(self) -> None:
        if self.is_inherited:
            return
        with self._mutex:
            self.is_cancelled = True
            for callback in list(self._callbacks):
                callback()

    def check(self) -> None:
        if self.is_cancelled:
            raise Cancelled

    def sleep(self, seconds: float) -> None:
        wakeup = Wakeup()
        with self.on_cancel(wakeup.notify):
            wakeup.wait(seconds)
        self.check()

    @contextmanager
    def on_cancel(self, callback: Callable[[], None]) -> Iterator[None]:
        """Raises Cancelled if it is too late. The callback never runs after the block has ended."""
        with self._mutex:
            self.check()
            self._callbacks.append(callback)
        try:
            yield
        finally:
            with self._mutex:
                self._callbacks.remove(callback)

    def open(self, work: Callable[[], T]) -> T:
        """Waits for `work` in another thread. If it fails or the caller is interrupted, cancels this scope."""
        try:
            with current_scope().on_cancel(self.cancel):
                return spawn(work).result()
        except BaseException:
            self.cancel()
            raise

    def run(self, work: Callable[[], T]) -> T:
        """Makes this the current scope of the calls in `work`."""
        previous = _current.set(self)
        try:
            return work()
        finally:
            _current.reset(previous)


_current: ContextVar[Scope | None] = ContextVar("grey_client.scope", default=None)


def current_scope() -> Scope:
    return _current.get() or Scope()
