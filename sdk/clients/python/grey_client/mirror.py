"""A local copy of the keys under a prefix."""
from __future__ import annotations

import threading
from collections.abc import Generator, ItemsView, Iterator, Mapping, ValuesView
from contextlib import closing
from typing import Any, TypeVar, overload

from .api import Api
from .data import Data, Event, key_text
from .errors import AccessDenied, Error
from .scope import Scope, current_scope, spawn
from .watch import Line, follow

T = TypeVar("T")


class Mirror(Mapping[str, bytes]):
    """Maps whole keys to values. A thread keeps it current; during an outage it keeps the last state.

    Once it can no longer follow the cluster, for example after close(), reading it raises an Error."""

    def __init__(self, api: Api, prefix: Data) -> None:
        self._values: dict[str, bytes] = {}
        self._mutex = threading.Lock()
        self._iterated = threading.local()
        self._failure: Exception | None = None
        self._denied: AccessDenied | None = None
        self._scope = Scope()
        lines = follow(api, {"prefix": prefix}, True, self._scope, needs_listing=True, on_denied=self._deny)
        with current_scope().on_cancel(self._scope.cancel):
            for line in lines:
                self._apply(line.events)
                if line.is_synced:
                    break
        spawn(lambda: self._follow(lines))
        api.adopt(self)

    @property
    def denied(self) -> AccessDenied | None:
        """The error, while the token file's token is rejected. The mirror keeps its last state and retries."""
        return self._denied

    def snapshot(self) -> dict[str, bytes]:
        """A copy that does not change."""
        self._check()
        with self._mutex:
            return dict(self._values)

    def close(self) -> None:
        self._scope.cancel()

    def _follow(self, lines: Generator[Line, None, None]) -> None:
        try:
            with closing(lines):
                for line in lines:
                    self._apply(line.events)
        except Exception as error:
            self._failure = error

    def _deny(self, error: AccessDenied) -> None:
        self._denied = error

    def _apply(self, events: list[Event]) -> None:
        self._denied = None
        with self._mutex:
            for event in events:
                if event.type == "put":
                    self._values[event.key] = event.value
                else:
                    self._values.pop(event.key, None)

    def _check(self) -> None:
        if self._scope.is_inherited:
            raise Error("a mirror cannot be used after a fork; open another one")
        if self._scope.is_cancelled:
            raise Error("the mirror is closed")
        if self._failure:
            raise self._failure.with_traceback(None)

    @overload
    def get(self, key: Data, /) -> bytes | None:
        ...

    @overload
    def get(self, key: Data, /, default: bytes | T) -> bytes | T:
        ...

    def get(self, key: Data, /, default: object = None) -> object:
        self._check()
        with self._mutex:
            return self._values.get(key_text(key), default)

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
        return len(self._values)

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
