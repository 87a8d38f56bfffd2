"""A local copy of the keys under a prefix."""
from __future__ import annotations

import logging
import math
import threading
import weakref
from collections.abc import Callable, Generator, ItemsView, Iterator, Mapping, ValuesView
from contextlib import closing
from functools import partial
from typing import Any, TypeVar, overload

from .api import Api
from .data import Data, Duration, Event, key_text, positive_seconds
from .errors import AccessDenied, Error, Unavailable
from .outage import Outage
from .scope import Scope, now, spawn
from .stream import TOLERANCE, Line, Stream

T = TypeVar("T")


class State:
    """What a mirror's thread updates. It does not refer to the Mirror, so that a dropped one is collected."""

    def __init__(self) -> None:
        self.values: dict[str, bytes] = {}
        self.mutex = threading.Lock()
        self.as_of = -math.inf
        self.outage: Error | None = None
        self.failure: Exception | None = None

    def load(self, lines: Iterator[Line]) -> None:
        for line in lines:
            self._apply(line)
            if line.is_synced:
                return

    def run(self, lines: Generator[Line, None, None], report: Callable[[list[Event]], None] | None) -> None:
        try:
            with closing(lines):
                for line in lines:
                    self._apply(line)
                    if report:
                        report(line.events)
        except Exception as error:
            self.failure = error

    def set_outage(self, error: Error) -> None:
        self.outage = error

    def _apply(self, line: Line) -> None:
        with self.mutex:
            for event in line.events:
                if event.type == "put":
                    self.values[event.key] = event.value
                else:
                    self.values.pop(event.key, None)
            if line.as_of is not None:
                self.as_of, self.outage = max(self.as_of, line.as_of), None
            elif self.outage:
                self.outage = Unavailable("the mirror has reconnected and is catching up")


class Mirror(Mapping[str, bytes]):
    """Maps whole keys to values. A thread keeps it current; during an outage it keeps the last state.

    Once it can no longer follow the cluster, for example after close(), reading it raises an Error."""

    def __init__(self, api: Api, prefix: Data, on_change: Callable[[Event], object] | None,
                 max_age: Duration | None, timeout: float, outage: Outage) -> None:
        if on_change is not None and not callable(on_change):
            raise TypeError(f"on_change must be callable, not {on_change!r}")
        self._max_age = math.inf if max_age is None else positive_seconds("max_age", max_age)
        self._state = state = State()
        self._outage = outage
        self._iterated = threading.local()
        self._scope = Scope()
        weakref.finalize(self, self._scope.cancel).atexit = False
        lines = Stream(api, {"prefix": prefix}, True, self._scope, state.set_outage).follow(None, timeout, outage)
        self._scope.open(lambda: state.load(lines))
        # A mirror with a callback is useful without a reference, so then the thread holds one.
        report = None if on_change is None else partial(self._report, on_change)
        spawn(lambda: state.run(lines, report))
        api.adopt(self)

    @property
    def age(self) -> float:
        """The copy has every change made more than this many seconds ago. Up to 5 on a healthy cluster."""
        return now() - self._state.as_of

    @property
    def stale(self) -> bool:
        """Whether the mirror is disconnected, catching up, closed or more than 6 seconds behind."""
        return self.error is not None

    @property
    def error(self) -> Exception | None:
        """Why the mirror is stale, or None."""
        if error := self._end_reason() or self._state.outage:
            return error
        return Unavailable("the node, a shard or this process has fallen behind") if self.age > TOLERANCE else None

    @property
    def outage(self) -> Error | None:
        """Why the mirror is disconnected or more than 6 seconds behind, if it is."""
        return self._outage.error

    @property
    def denied(self) -> AccessDenied | None:
        """The error, while the token file's token is rejected. The mirror keeps its last state and retries."""
        outage = self._state.outage
        return outage if isinstance(outage, AccessDenied) else None

    def snapshot(self) -> dict[str, bytes]:
        """A copy that does not change."""
        self._check()
        with self._state.mutex:
            return dict(self._state.values)

    def close(self) -> None:
        self._scope.cancel()

    def _report(self, on_change: Callable[[Event], object], events: list[Event]) -> None:
        for event in events:
            self._scope.check()
            try:
                on_change(event)
            except Exception:
                logging.getLogger("grey_client").exception("a mirror's on_change failed for %r", event.key)

    def _end_reason(self) -> Exception | None:
        if self._scope.is_inherited:
            return Error("a mirror cannot be used after a fork; open another one")
        return Error("the mirror is closed") if self._scope.is_cancelled else self._state.failure

    def _check(self) -> None:
        if reason := self._end_reason():
            raise reason.with_traceback(None)
        if (age := self.age) > self._max_age:
            raise Unavailable(f"the mirror may be {age:.1f} s behind, which exceeds max_age", "stale") from self.error

    @overload
    def get(self, key: Data, /) -> bytes | None:
        ...

    @overload
    def get(self, key: Data, /, default: bytes | T) -> bytes | T:
        ...

    def get(self, key: Data, /, default: object = None) -> object:
        self._check()
        with self._state.mutex:
            return self._state.values.get(key_text(key), default)

    def __contains__(self, key: Any) -> bool:
        return self.get(key) is not None

    def __getitem__(self, key: Data) -> bytes:
        # dict(mirror) lists the keys, then looks each up. So a key object from this thread's last
        # iteration can be looked up once more, even if the key has been deleted since.
        _, listed = vars(self._iterated).get("items", {}).pop(id(key), (key, None))
        value: bytes | None = self.get(key, listed)
        if value is None:
            raise KeyError(key)
        return value

    def __len__(self) -> int:
        self._check()
        return len(self._state.values)

    def __iter__(self) -> Iterator[str]:
        snapshot = self.snapshot()
        self._iterated.items = {id(key): (key, value) for key, value in snapshot.items()}
        return iter(snapshot)

    def items(self) -> ItemsView[str, bytes]:
        return self.snapshot().items()

    def values(self) -> ValuesView[bytes]:
        return self.snapshot().values()

    def __enter__(self) -> Mirror:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    async def __aenter__(self) -> Mirror:
        return self

    async def __aexit__(self, *_: object) -> None:
        self.close()
