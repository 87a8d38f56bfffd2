"""Requests for single keys and ranges."""
from collections.abc import Iterator, Mapping
from urllib.parse import quote

from .api import Api
from .data import Data, Item, checked_revision, decode_item, key_text, to_bytes
from .errors import NotFound
from .transport import Request, Response


def key_path(key: Data) -> str:
    if not to_bytes(key):
        raise ValueError("a key must not be empty")
    return "/v1/kv/" + quote(to_bytes(key), safe="")


def precondition(revision: int | None) -> dict[str, str]:
    if revision is None:
        return {}
    return {"If-Match": f'"{int(revision)}"'} if checked_revision(revision) else {"If-None-Match": "*"}


def get(api: Api, key: Data) -> Item | None:
    try:
        response = api.call(Request("GET", key_path(key)))
    except NotFound:
        return None
    return Item(key_text(key), response.body, response.revision())


def put(api: Api, key: Data, value: Data, query: Mapping[str, str], if_revision: int | None) -> Response:
    return api.call(Request("PUT", key_path(key), query, precondition(if_revision), to_bytes(value), is_write=True))


def delete(api: Api, key: Data, if_revision: int | None) -> bool:
    try:
        api.call(Request("DELETE", key_path(key), headers=precondition(if_revision), is_write=True))
    except NotFound:
        return False
    return True


def pages(api: Api, prefix: Data, start: Data = "", end: Data = "", reverse: bool = False) -> Iterator[list[Item]]:
    parameters: dict[str, Data] = {"prefix": prefix, "start": start, "end": end, "reverse": "true" if reverse else ""}
    query = {name: value for name, value in parameters.items() if to_bytes(value)}
    while True:
        page = api.call(Request("GET", "/v1/kv", query)).json()
        yield [decode_item(item) for item in page["items"]]
        if "next" not in page:
            return
        query["cursor"] = page["next"]
