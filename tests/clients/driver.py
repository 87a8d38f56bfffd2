"""Serves remote.py's requests with the installed Python client: driver.py sync|asyncio."""
import asyncio
import dataclasses
import inspect
import itertools
import json
import socket
import sys
import threading
from collections.abc import AsyncGenerator, Iterator
from typing import Any

import grey_client

IS_ASYNC = sys.argv[1] == "asyncio"
LOOP = asyncio.new_event_loop()
OUTPUT = threading.Lock()
HANDLES = itertools.count(1)
OBJECTS: dict[int, Any] = {0: None}
HOSTS: dict[str, list[str]] = {}
SYSTEM_LOOKUP = socket.getaddrinfo
NOTICES: dict[str, list[bool]] = {}


def look_up(host: Any, *arguments: Any, **options: Any) -> list[Any]:
    if HOSTS.get(host) == []:
        raise socket.gaierror(socket.EAI_AGAIN, "no name server")
    return [entry for each in HOSTS.get(host, [host]) for entry in SYSTEM_LOOKUP(each, *arguments, **options)]


def decode(document: dict[str, Any]) -> Any:
    if "build" in document:
        builder, method, arguments, options = document["build"]
        return getattr(getattr(grey_client, builder), method)(*arguments, **options)
    if "hex" in document:
        return bytes.fromhex(document["hex"])
    return OBJECTS[document["handle"]] if "handle" in document else document


def encode(value: Any) -> object:
    if isinstance(value, bytes):
        return {"hex": value.hex()}
    if isinstance(value, (grey_client.Item, grey_client.OpResult)):
        return dataclasses.asdict(value)
    OBJECTS[handle := next(HANDLES)] = value
    return {"handle": handle}


def next_event(watch: Any) -> Any:
    return next(watch, None)


def hold(client: Any, name: str, **options: Any) -> None:
    with client.lock(name, **options) as held:
        held.wait_lost()


async def hold_async(client: Any, name: str, **options: Any) -> None:
    async with client.lock(name, **options) as held:
        await held.wait_lost()


# The members that are functions, statements or callbacks in Python.
ADAPTERS: dict[str, Any] = {
    "connect": lambda _, *arguments, **options:
        (grey_client.AsyncClient if IS_ASYNC else grey_client.Client)(*arguments, **options),
    "next": (lambda watch: anext(watch, None)) if IS_ASYNC else next_event,
    "snapshot": lambda mirror: list(mirror.snapshot().items()),
    "append_by_update": lambda client, key, suffix, **options:
        client.update(key, lambda old: (old or b"") + suffix, **options),
    "set_addresses": lambda _, name, addresses: HOSTS.update({name: addresses}),
    "error_code": lambda mirror: getattr(mirror.error, "code", None),
    "failed_batch": lambda client, ops: client.batch(ops),
    "log_changes": lambda client, prefix, log: client.mirror(prefix, on_change=lambda event: client.txn(
        then=[grey_client.Op.append(log, event.type + event.text)])),
    "with_notices": lambda client, log, member, *arguments, **options: getattr(client, member)(
        *arguments, **options, on_outage=lambda error: NOTICES.setdefault(log, []).append(error is not None)),
    "notices": lambda _, log: NOTICES.get(log, []),
    "outage_code": lambda resource: getattr(resource.outage, "code", None),
    "hold_until_lost": hold_async if IS_ASYNC else hold,
}


def invoke(request: dict[str, Any]) -> Any:
    target, name = OBJECTS[request["target"]], request["member"]
    if name in ADAPTERS:
        return ADAPTERS[name](target, *request["arguments"], **request["options"])
    member = getattr(target, name)
    result = member(*request["arguments"], **request["options"]) if callable(member) else member
    return list(result) if name == "scan" and isinstance(result, Iterator) else result


async def invoke_async(request: dict[str, Any]) -> Any:
    result = invoke(request)
    if isinstance(result, AsyncGenerator):
        return [item async for item in result]
    return await result if inspect.isawaitable(result) else result


def serve(request: dict[str, Any]) -> None:
    def call() -> Any:
        return asyncio.run_coroutine_threadsafe(invoke_async(request), LOOP).result() if IS_ASYNC else invoke(request)

    try:
        response = {"result": [call() for _ in range(request["repeat"])] if request["repeat"] else call()}
    except Exception as error:
        response = {"error": [type(error).__name__, getattr(error, "code", ""), str(error)]}
        if request["member"] == "failed_batch" and isinstance(error, grey_client.BatchFailed):
            response = {"result": [type(each).__name__ if isinstance(each, Exception) else each
                                   for each in error.results]}
    with OUTPUT:
        print(json.dumps({"id": request["id"], **response}, default=encode), flush=True)


setattr(socket, "getaddrinfo", look_up)
threading.Thread(target=LOOP.run_forever, daemon=True).start()
for line in sys.stdin:
    threading.Thread(target=serve, args=(json.loads(line, object_hook=decode),), daemon=True).start()
