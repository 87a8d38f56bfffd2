"""The asyncio client. It runs the synchronous one in threads, and interrupts them on cancellation."""
from __future__ import annotations

import asyncio
import inspect
import os
import weakref
from collections import deque
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Generator, Iterable
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from functools import cached_property, partial
from typing import Any, TypeVar, overload

from . import keys
from .client import Client
from .data import Data, Event, HasId, Item, Ttl, to_bytes
from .lease import Lease
from .lock import Lock
from .mirror import Mirror
from .scope import Scope, spawn
from .settings import Endpoints, File
from .txn import If, Op, TxnResult, conflict_pauses, swap
from .watch import Watch

T = TypeVar("T")
W = TypeVar("W", bound="AsyncResource")
R = TypeVar("R", Lease, Lock, Mirror, Watch)
MAX_CONCURRENT_CALLS = 64


async def in_thread(work: Callable[[], T], submit: Callable[[Callable[[], T]], Future[T]] = spawn,
                    discard: Callable[[Future[T]], object] | None = None) -> T:
    """If the task is cancelled, `discard` receives the future once it is done."""
    scope = Scope()
    future = submit(lambda: scope.run(work))
    try:
        return await asyncio.wrap_future(future)
    except asyncio.CancelledError:
        scope.cancel()
        if discard:
            future.add_done_callback(discard)
        raise


def close_unwanted(opened: Future[Any]) -> None:
    if not opened.exception():
        spawn(partial(opened.result().__exit__, asyncio.CancelledError))


class Opening(Coroutine[Any, Any, T]):
    """A resource that is being opened. Await it, or use it in `async with`, which also closes it."""

    def __init__(self, open_resource: Callable[[], R], wrap: Callable[[R], T]) -> None:
        self._open: Callable[[], Any] = open_resource
        self._wrap: Callable[[Any], T] = wrap

    @cached_property
    def _coroutine(self) -> Coroutine[Any, Any, T]:
        return self.__aenter__()

    def __await__(self) -> Generator[Any, None, T]:
        return self._coroutine.__await__()

    def send(self, value: Any) -> Any:
        return self._coroutine.send(value)

    def throw(self, *error: Any) -> Any:
        return self._coroutine.throw(*error)

    def close(self) -> None:
        self._coroutine.close()

    async def __aenter__(self) -> T:
        self._resource: Any = await in_thread(self._open, discard=close_unwanted)
        return self._wrap(self._resource)

    async def __aexit__(self, *error: object) -> None:
        await in_thread(partial(self._resource.__exit__, *error))


class OpeningWatch(Opening["AsyncWatch"]):
    async def __aiter__(self) -> AsyncIterator[Event]:
        async with self as watch:
            async for event in watch:
                yield event


class AsyncResource:
    def __init__(self, resource: Lease | Lock | Watch) -> None:
        self._exit: Callable[..., None] = resource.__exit__

    async def __aenter__(self: W) -> W:
        return self

    async def __aexit__(self, *error: object) -> None:
        await in_thread(partial(self._exit, *error))


def when_done(future: Future[Any]) -> asyncio.Event:
    """Unlike wrap_future(), the event can be awaited any number of times without leaving callbacks."""
    loop, done = asyncio.get_running_loop(), asyncio.Event()

    def notify(_: object) -> None:
        with suppress(RuntimeError):  # the loop is closed
            loop.call_soon_threadsafe(done.set)

    future.add_done_callback(notify)
    return done


class AsyncWatch(AsyncResource):
    """See Watch. Each event goes to one task. Cancelling a wait, as asyncio.wait_for() does, loses none."""

    def __init__(self, watch: Watch) -> None:
        super().__init__(watch)
        self._watch = watch
        self._pending: deque[Event] = deque()
        self._reading: Future[list[Event]] | None = None
        self._close = weakref.finalize(self, watch.close)

    async def close(self) -> None:
        self._pending.clear()
        self._close()

    def __aiter__(self) -> AsyncWatch:
        return self

    async def __anext__(self) -> Event:
        while not self._pending:
            if not self._reading:
                self._reading = spawn(self._watch.next_events)
                self._has_read = when_done(self._reading)
            reading = self._reading
            await self._has_read.wait()
            if not reading.result():
                raise StopAsyncIteration
            if reading is self._reading:  # otherwise, another task has queued these events
                self._pending.extend(reading.result())
                self._reading = None
        return self._pending.popleft()


class AsyncLease(AsyncResource):
    """See Lease."""

    def __init__(self, lease: Lease) -> None:
        super().__init__(lease)
        self._lease = lease
        self.id = lease.id

    @property
    def lost(self) -> bool:
        return self._lease.lost

    async def wait_lost(self, timeout: float | None = None) -> bool:
        return await in_thread(lambda: self._lease.wait_lost(timeout))

    async def close(self) -> None:
        await in_thread(self._lease.close)


class AsyncLock(AsyncResource):
    """See Lock."""

    def __init__(self, lock: Lock) -> None:
        super().__init__(lock)
        self._lock = lock
        self.name = lock.name
        self.key = lock.key
        self.fencing_token = lock.fencing_token
        self.guard = lock.guard

    @property
    def lost(self) -> bool:
        return self._lock.lost

    def check(self) -> None:
        self._lock.check()

    async def wait_lost(self, timeout: float | None = None) -> bool:
        return await in_thread(lambda: self._lock.wait_lost(timeout))

    async def release(self) -> None:
        await in_thread(self._lock.release)


class AsyncClient:
    """See Client. Up to 64 calls run at a time, not counting watches, leases and locks.

    A cancelled write may or may not be applied. A cancelled wait for a lock leaves the queue."""

    def __init__(self, endpoints: Endpoints | None = None, *, timeout: float = 30, token: str | None = None,
                 token_file: File | None = None, ca_file: File | None = None, cert_file: File | None = None,
                 key_file: File | None = None) -> None:
        self._client = Client(endpoints, timeout=timeout, token=token, token_file=token_file, ca_file=ca_file,
                              cert_file=cert_file, key_file=key_file)
        self._workers: dict[int, ThreadPoolExecutor] = {}  # by process id: threads do not survive a fork

    async def _call(self, work: Callable[[], T]) -> T:
        if os.getpid() not in self._workers:
            self._workers[os.getpid()] = ThreadPoolExecutor(MAX_CONCURRENT_CALLS, "grey-client")
        return await in_thread(work, self._workers[os.getpid()].submit)

    async def get(self, key: Data) -> Item | None:
        return await self._call(lambda: self._client.get(key))

    @overload
    async def put(self, key: Data, value: Data, *, ttl: Ttl | None = None, if_revision: int | None = None) -> int:
        ...

    @overload
    async def put(self, key: Data, value: Data, *, lease: HasId | str, if_revision: int | None = None) -> None:
        ...

    async def put(self, key: Data, value: Data, **options: Any) -> int | None:
        put: Callable[..., int | None] = self._client.put
        return await self._call(lambda: put(key, value, **options))

    async def delete(self, key: Data, *, if_revision: int | None = None) -> bool:
        return await self._call(lambda: self._client.delete(key, if_revision=if_revision))

    async def scan(self, prefix: Data = "", *, start: Data = "", end: Data = "",
                   reverse: bool = False) -> AsyncIterator[Item]:
        pages = keys.pages(self._client._api, prefix, start, end, reverse)
        while (page := await self._call(lambda: next(pages, None))) is not None:
            for item in page:
                yield item

    async def incr(self, key: Data, by: int = 1, *, ttl: Ttl | None = None) -> int:
        return await self._call(lambda: self._client.incr(key, by, ttl=ttl))

    async def txn(self, when: Iterable[If] = (), then: Iterable[Op] = (), otherwise: Iterable[Op] = ()) -> TxnResult:
        return await self._call(lambda: self._client.txn(when, then, otherwise))

    async def update(self, key: Data, change: Callable[[bytes | None], Data | Awaitable[Data]]) -> bytes:
        """`change` runs in the event loop, and may be a coroutine function."""
        pauses = conflict_pauses(key, self._client._api.timeout)
        while True:
            await asyncio.sleep(next(pauses))
            item = await self.get(key)
            changed: Any = change(item.value if item else None)
            value = to_bytes(await changed if inspect.isawaitable(changed) else changed)
            if await self.txn(*swap(key, item, value)):
                return value

    def watch(self, key: Data | None = None, *, prefix: Data | None = None, initial: bool = False) -> OpeningWatch:
        return OpeningWatch(lambda: self._client.watch(key, prefix=prefix, initial=initial), AsyncWatch)

    def mirror(self, prefix: Data) -> Opening[Mirror]:
        """Reading and closing a Mirror do not block."""
        return Opening(lambda: self._client.mirror(prefix), lambda mirror: mirror)

    def lease(self, ttl: Ttl = 15) -> Opening[AsyncLease]:
        return Opening(lambda: self._client.lease(ttl), AsyncLease)

    def lock(self, name: str, *, ttl: Ttl = 15, wait: float | None = None) -> Opening[AsyncLock]:
        return Opening(lambda: self._client.lock(name, ttl=ttl, wait=wait), AsyncLock)

    def elect(self, name: str, value: Data, *, ttl: Ttl = 15, wait: float | None = None) -> Opening[AsyncLock]:
        return Opening(lambda: self._client.elect(name, value, ttl=ttl, wait=wait), AsyncLock)

    async def leader(self, name: str) -> Item | None:
        return await self._call(lambda: self._client.leader(name))

    async def close(self) -> None:
        await in_thread(self._client.close)
        if workers := self._workers.pop(os.getpid(), None):
            workers.shutdown(wait=False)

    async def __aenter__(self) -> AsyncClient:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()
