"""Requests for single keys and ranges."""
from collections import deque
from collections.abc import Iterator, Mapping
from urllib.parse import quote

from .api import Api
from .data import Data, Item, checked_revision, decode_item, key_text, to_bytes
from .errors import Error, NotFound, Unavailable, UnknownOutcome
from .scope import current_scope, now
from .slots import pause
from .transport import Request, Response


def key_path(key: Data) -> str:
    if not to_bytes(key):
        raise ValueError("a key must not be empty")
    return "/v1/kv/" + quote(to_bytes(key), safe="")


def precondition(revision: int | None) -> dict[str, str]:
    if revision is None:
        return {}
    return {"If-Match": f'"{int(revision)}"'} if checked_revision(revision) else {"If-None-Match": "*"}


def consistency(stale: bool) -> dict[str, Data]:
    return {"consistency": "stale"} if stale else {}


def get(api: Api, key: Data, stale: bool = False, timeout: float | None = None) -> Item | None:
    try:
        response = api.call(Request("GET", key_path(key), consistency(stale)), timeout=timeout)
    except NotFound:
        return None
    return Item(key_text(key), response.body, response.revision(), age=response.age() if stale else None)


def put(api: Api, key: Data, value: Data, query: Mapping[str, str], if_revision: int | None,
        timeout: float | None = None) -> Response:
    request = Request("PUT", key_path(key), query, precondition(if_revision), to_bytes(value), is_write=True)
    return api.call(request, timeout=timeout)


def delete(api: Api, key: Data, if_revision: int | None, timeout: float) -> bool:
    try:
        api.call(Request("DELETE", key_path(key), headers=precondition(if_revision), is_write=True), timeout=timeout)
    except NotFound:
        return False
    return True


def delete_step(api: Api, prefix: Data, cursor: str, timeout: float) -> Response:
    query = {"prefix": prefix, "cursor": cursor} if cursor else {"prefix": prefix}
    try:
        return api.call(Request("DELETE", "/v1/kv", query, is_write=True, resend="freely"), timeout=timeout)
    except Error as error:
        if error.status != 400 or not cursor:
            raise
    return delete_step(api, prefix, "", timeout)  # nodes before version 0.5.0 reject a cursor


def delete_prefix(api: Api, prefix: Data, timeout: float) -> int:
    if not to_bytes(prefix):
        raise ValueError("the prefix must not be empty: that would delete every key")
    deleted, deadline, cursor = 0, now() + timeout, ""
    may_have_deleted = False
    try:
        while (remaining := deadline - now()) > 0:
            response = delete_step(api, prefix, cursor, remaining)
            step = response.json()
            cursor = step.get("next", cursor)
            deleted += step["deleted"]
            # A cursor counts too: an old node's rejection of it hides the step's earlier attempts.
            may_have_deleted |= deleted > 0 or response.may_be_repeat or bool(cursor)
            if not step["more"]:
                return deleted
            if step["deleted"]:
                deadline = now() + timeout
            else:
                pause(current_scope(), 0.1)
        raise Unavailable("the prefix delete made no progress")
    except Unavailable as error:
        if not may_have_deleted:
            raise
        progress = f"{deleted} keys were deleted" if deleted else "keys may have been deleted"
        raise UnknownOutcome(f"{progress}, and more may remain: {error}", error.code) from error


class Scan(Iterator[Item]):
    """Not a generator, which would look complete after an exception. This continues where it was."""

    def __init__(self, api: Api, prefix: Data, start: Data = "", end: Data = "", reverse: bool = False,
                 stale: bool = False, timeout: float | None = None) -> None:
        bounds: dict[str, Data] = {"prefix": prefix, "start": start, "end": end, "reverse": "true" if reverse else ""}
        self._query = {name: value for name, value in bounds.items() if to_bytes(value)} | consistency(stale)
        self._api = api
        self._timeout = timeout
        self.items: deque[Item] = deque()
        self.cursor: str | None = ""  # None after the last page

    def fetch(self, timeout: float | None) -> tuple[deque[Item], str | None]:
        """The next values of `items` and `cursor`."""
        query = dict(self._query)
        if self.cursor:
            query["cursor"] = self.cursor
        response = self._api.call(Request("GET", "/v1/kv", query), timeout=timeout)
        page, age = response.json(), response.age() if "consistency" in query else None
        return deque(decode_item(item, age) for item in page["items"]), page.get("next")

    def __next__(self) -> Item:
        while not self.items:
            if self.cursor is None:
                raise StopIteration
            self.items, self.cursor = self.fetch(self._timeout)
        item = self.items[0]
        del self.items[0]  # a signal handler can run after a call such as popleft()
        return item
