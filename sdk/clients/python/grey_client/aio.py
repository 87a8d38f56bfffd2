"""The asyncio client. It runs the synchronous one in threads, and interrupts them on cancellation."""
from __future__ import annotations

import asyncio
import inspect
import os
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Callable, Coroutine, Generator, Iterable
from concurrent import futures
from concurrent.futures import Future
from contextlib import suppress
from functools import cached_property, partial
from typing import Any, TypeVar, overload

from . import keys
from .client import Client
from .data import Data, Duration, Event, HasId, Item, Ttl, to_bytes
from .errors import Error, Unavailable
from .lease import Lease
from .lock import Lock
from .mirror import Mirror
from .outage import OnOutage
from .scope import Scope, now, spawn, time_left
from .settings import Endpoints
from .slots import OVERDUE_AFTER, Lane, Slots, Turn
from .tls import File
from .txn import If, Op, OpResult, TxnResult, conflict_pauses, swap
from .watch import Watch
from .workers import Workers

T = TypeVar("T")
W = TypeVar("W", bound="AsyncResource")
R = TypeVar("R", Lease, Lock, Mirror, Watch)


async def in_thread(work: Callable[[], T], submit: Callable[[Callable[[], T]], Future[T]] = spawn,
                    discard: Callable[[Future[T]], object] | None = None) -> T:
    """If the task is cancelled, `discard` receives the future once it is done."""
    scope = Scope()
    future = submit(lambda: scope.run(work))
    result = asyncio.wrap_future(future)
    try:
        return await result
    except asyncio.CancelledError:
        result.cancel()
        scope.cancel()
        if discard:
            future.add_done_callback(discard)
        raise


async def acquire(lane: Lane, timeout: float | None) -> None:
    if lane.try_acquire():
        return
    granted = lane.request()
    try:
        await asyncio.wait([asyncio.wrap_future(granted)], timeout=timeout)
    except BaseException:
        if not granted.cancel():
            lane.release()
        raise
    if granted.cancel():
        raise Unavailable("the call timed out while it waited for this client's other calls")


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
        self._resource = resource

    @property
    def outage(self) -> Error | None:
        return self._resource.outage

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


def in_loop(name: str, callback: Callable[[T], object] | None) -> Callable[[T], None] | None:
    """A function for other threads, which runs the callback in the current event loop and waits for it."""
    if callback is None:
        return None
    if not callable(callback):
        raise TypeError(f"{name} must be callable, not {callback!r}")
    loop, report = asyncio.get_running_loop(), callback

    async def run(event: T) -> None:
        if inspect.isawaitable(result := report(event)):
            await result

    def call(event: T) -> None:
        future = asyncio.run_coroutine_threadsafe(run(event), loop)
        while not future.done() and not loop.is_closed():
            futures.wait([future], 1)
        if future.done() and not future.cancelled():
            future.result()

    return call


class AsyncScan(AsyncGenerator[Item, None]):
    """See Scan. It continues after a cancelled wait too."""

    def __init__(self, scan: keys.Scan, fetch: Callable[[], Awaitable[Any]]) -> None:
        self._scan = scan
        self._fetch = fetch
        self._fetching = asyncio.Lock()

    async def asend(self, _: None) -> Item:
        async with self._fetching:
            while not self._scan.items:
                if self._scan.cursor is None:
                    raise StopAsyncIteration
                self._scan.items, self._scan.cursor = await self._fetch()
            return self._scan.items.popleft()

    async def athrow(self, error: Any, value: Any = None, traceback: Any = None) -> Item:
        self._scan.items.clear()
        self._scan.cursor = None
        raise error if value is None else value


class AsyncWatch(AsyncResource):
    """See Watch. Each event goes to one task. Cancelling a wait, as asyncio.wait_for() does, loses none."""

    def __init__(self, watch: Watch) -> None:
        super().__init__(watch)
        self._watch = watch
        self._waiting: Future[bool] | None = None

    @property
    def position(self) -> str | None:
        return self._watch.position

    async def close(self) -> None:
        self._watch.close()

    def __aiter__(self) -> AsyncWatch:
        return self

    async def __anext__(self) -> Event:
        feed = self._watch._feed
        feed.check_process()
        while not feed.scope.is_cancelled:
            # The waiting thread must see the event before a task takes it, or it would wait on.
            if feed.pending and not self._waiting:
                return feed.pending.popleft()[0]
            if not self._waiting:
                self._waiting = spawn(feed.wait)
                self._has_waited = when_done(self._waiting)
            waiting = self._waiting
            await self._has_waited.wait()
            waiting.result()
            if waiting is self._waiting:  # otherwise, another task has started the next wait
                self._waiting = None
        raise StopAsyncIteration


class AsyncLease(AsyncResource):
    """See Lease."""

    def __init__(self, lease: Lease) -> None:
        super().__init__(lease)
        self._lease = lease
        self.id = lease.id

    @property
    def lost(self) -> bool:
        return self._lease.lost

    async def wait_lost(self, timeout: Duration | None = None) -> bool:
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

    async def wait_lost(self, timeout: Duration | None = None) -> bool:
        return await in_thread(lambda: self._lock.wait_lost(timeout))

    async def release(self) -> None:
        await in_thread(self._lock.release)


class AsyncClient:
    """See Client. Up to 64 calls run at a time, not counting watches, leases, locks and delayed calls.

    `on_outage` runs in the event loop, and may be async.
    A cancelled write may or may not be applied. A cancelled wait for a lock leaves the queue."""

    def __init__(self, endpoints: Endpoints | None = None, *, timeout: Duration = 30, token: str | None = None,
                 token_file: File | None = None, ca_file: File | None = None, cert_file: File | None = None,
                 key_file: File | None = None) -> None:
        self._client = Client(endpoints, timeout=timeout, token=token, token_file=token_file, ca_file=ca_file,
                              cert_file=cert_file, key_file=key_file)
        self._workers: dict[int, tuple[Workers, Slots]] = {}  # by process id: threads do not survive a fork

    async def _call(self, timeout: Duration | None, method: Callable[..., T], *arguments: Any, **options: Any) -> T:
        """A call's own timeout includes its wait for a worker."""
        deadline = None if timeout is None else now() + self._client._api.limit(timeout)
        if os.getpid() not in self._workers:
            self._workers.setdefault(os.getpid(), (Workers(), Slots()))
        workers, slots = self._workers[os.getpid()]
        await acquire(slots.regular, time_left(deadline))
        turn = Turn(slots, timeout is not None)

        def work() -> T:
            with turn.running():
                return method(*arguments, **options, timeout=time_left(deadline))

        timer = asyncio.get_running_loop().call_later(OVERDUE_AFTER, turn.mark_overdue)
        try:
            return await in_thread(work, workers.submit)
        except RuntimeError:  # no thread could start
            turn.end()
            raise
        finally:
            timer.cancel()

    async def get(self, key: Data, *, stale: bool = False, timeout: Duration | None = None) -> Item | None:
        return await self._call(timeout, self._client.get, key, stale=stale)

    @overload
    async def put(self, key: Data, value: Data, *, ttl: Ttl | None = None, if_revision: int | None = None,
                  timeout: Duration | None = None) -> int:
        ...

    @overload
    async def put(self, key: Data, value: Data, *, lease: HasId | str, if_revision: int | None = None,
                  timeout: Duration | None = None) -> None:
        ...

    async def put(self, key: Data, value: Data, **options: Any) -> int | None:
        put: Callable[..., int | None] = self._client.put
        return await self._call(options.pop("timeout", None), put, key, value, **options)

    async def delete(self, key: Data, *, if_revision: int | None = None, timeout: Duration | None = None) -> bool:
        return await self._call(timeout, self._client.delete, key, if_revision=if_revision)

    async def delete_prefix(self, prefix: Data, *, timeout: Duration | None = None) -> int:
        return await self._call(timeout, self._client.delete_prefix, prefix)

    async def batch(self, ops: Iterable[Op], *, timeout: Duration | None = None) -> list[OpResult | None]:
        return await self._call(timeout, self._client.batch, ops)

    def scan(self, prefix: Data = "", *, start: Data = "", end: Data = "", reverse: bool = False, stale: bool = False,
             timeout: Duration | None = None) -> AsyncIterator[Item]:
        scan = keys.Scan(self._client._api, prefix, start, end, reverse, stale)
        return AsyncScan(scan, lambda: self._call(timeout, scan.fetch))

    async def incr(self, key: Data, by: int = 1, *, ttl: Ttl | None = None, timeout: Duration | None = None) -> int:
        return await self._call(timeout, self._client.incr, key, by, ttl=ttl)

    async def txn(self, when: Iterable[If] = (), then: Iterable[Op] = (), otherwise: Iterable[Op] = (), *,
                  timeout: Duration | None = None) -> TxnResult:
        return await self._call(timeout, self._client.txn, when, then, otherwise)

    async def update(self, key: Data, change: Callable[[bytes | None], Data | Awaitable[Data]], *,
                     timeout: Duration | None = None) -> bytes:
        """`change` runs in the event loop, and may be a coroutine function."""
        limit = self._client._api.limit(timeout)
        pauses, deadline = conflict_pauses(key, limit), None if timeout is None else now() + limit
        while True:
            await asyncio.sleep(next(pauses))
            item = await self.get(key, timeout=time_left(deadline))
            changed: Any = change(item.value if item else None)
            value = to_bytes(await changed if inspect.isawaitable(changed) else changed)
            if await self.txn(*swap(key, item, value), timeout=time_left(deadline)):
                return value

    def watch(self, key: Data | None = None, *, prefix: Data | None = None, initial: bool = False,
              since: str | None = None, timeout: Duration | None = None,
              on_outage: OnOutage | None = None) -> OpeningWatch:
        return OpeningWatch(partial(self._client.watch, key, prefix=prefix, initial=initial, since=since,
                                    timeout=timeout, on_outage=in_loop("on_outage", on_outage)), AsyncWatch)

    def mirror(self, prefix: Data, *, on_change: Callable[[Event], object] | None = None,
               max_age: Duration | None = None, timeout: Duration | None = None,
               on_outage: OnOutage | None = None) -> Opening[Mirror]:
        """Reading and closing a Mirror do not block. `on_change` runs in the event loop, and may be async."""
        return Opening(partial(self._client.mirror, prefix, on_change=in_loop("on_change", on_change), max_age=max_age,
                               timeout=timeout, on_outage=in_loop("on_outage", on_outage)), lambda mirror: mirror)

    def lease(self, ttl: Ttl = 15, *, timeout: Duration | None = None,
              on_outage: OnOutage | None = None) -> Opening[AsyncLease]:
        return Opening(partial(self._client.lease, ttl, timeout=timeout, on_outage=in_loop("on_outage", on_outage)),
                       AsyncLease)

    def lock(self, name: str, *, ttl: Ttl = 15, wait: Duration | None = None,
             on_outage: OnOutage | None = None) -> Opening[AsyncLock]:
        return Opening(partial(self._client.lock, name, ttl=ttl, wait=wait, on_outage=in_loop("on_outage", on_outage)),
                       AsyncLock)

    def elect(self, name: str, value: Data, *, ttl: Ttl = 15, wait: Duration | None = None,
              on_outage: OnOutage | None = None) -> Opening[AsyncLock]:
        return Opening(partial(self._client.elect, name, value, ttl=ttl, wait=wait,
                               on_outage=in_loop("on_outage", on_outage)), AsyncLock)

    async def leader(self, name: str, *, timeout: Duration | None = None) -> Item | None:
        return await self._call(timeout, self._client.leader, name)

    async def close(self) -> None:
        await in_thread(self._client.close)
        if own := self._workers.get(os.getpid()):
            own[0].close()

    async def __aenter__(self) -> AsyncClient:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()
