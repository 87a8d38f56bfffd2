"""Calls a client in another process, so that one scenario can drive every language.

A request is a JSON line with `id`, `target`, `member`, `arguments`, `options` and `repeat`, in the names
of the Python client. driver.py, driver.mjs and go_driver respond with `id` and `result` or `error`."""
from __future__ import annotations

import itertools
import json
import os
import shutil
import subprocess
import sys
import threading
from collections.abc import Callable
from concurrent.futures import Future
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from packages import Packages

HERE = Path(__file__).resolve().parent
PATIENCE_S = 120


class Raised(Exception):
    """An exception of the client. `kind` is the name of its class."""

    def __init__(self, kind: str, code: str, message: str) -> None:
        super().__init__(f"{kind}: {message}")
        self.kind = kind
        self.code = code


class Builder:
    """Stands for If or Op, whose methods the driver calls."""

    def __init__(self, name: str) -> None:
        self._name = name

    def __getattr__(self, method: str) -> Callable[..., object]:
        return lambda *arguments, **options: {"build": [self._name, method, arguments, options]}


If, Op = Builder("If"), Builder("Op")


class Remote:
    """An object in a driver. Calling a member that is a property reads it."""

    def __init__(self, driver: Driver, handle: int) -> None:
        self.driver = driver
        self.handle = handle

    def start(self, member: str, *arguments: object, repeat: int | None = None, **options: object) -> Future[Any]:
        """With `repeat`, the result is the list of that many successive results."""
        return self.driver.send({"target": self.handle, "member": member, "arguments": arguments,
                                 "options": options, "repeat": repeat})

    def __getattr__(self, member: str) -> Callable[..., Any]:
        return lambda *arguments, **options: self.start(member, *arguments, **options).result(PATIENCE_S)


class Driver:
    """`name` is "sync", "asyncio", "typescript" or "go"."""

    def __init__(self, name: str, packages: Packages) -> None:
        self.name = name
        command = [sys.executable, "-B", str(HERE / "driver.py"), name]
        if name == "typescript":
            command = ["node", str(shutil.copy(HERE / "driver.mjs", packages.application))]
        elif name == "go":
            command = [str(packages.go_application / "driver")]
        environment = {key: value for key, value in os.environ.items() if not key.startswith("GREY_")}
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=1, text=True,
                                        cwd=packages.application, env=environment | {"PYTHONPATH": str(packages.site)})
        self._ids = itertools.count()
        self._waiting: dict[int, Future[Any]] = {}
        self._mutex = threading.Lock()
        self.root = Remote(self, 0)
        threading.Thread(target=self._read, daemon=True).start()

    def send(self, request: dict[str, object]) -> Future[Any]:
        assert self.process.stdin
        with self._mutex:
            number = next(self._ids)
            future = self._waiting[number] = Future()
            self.process.stdin.write(json.dumps({"id": number, **request}, default=self._encode) + "\n")
        return future

    def close(self) -> None:
        assert self.process.stdin
        self.process.kill()
        self.process.wait()
        self.process.stdin.close()

    def _read(self) -> None:
        assert self.process.stdout
        with self.process.stdout as lines:
            for line in lines:
                response = json.loads(line, object_hook=self._decode)
                future = self._waiting.pop(response["id"])
                if "error" in response:
                    future.set_exception(Raised(*response["error"]))
                else:
                    future.set_result(response["result"])
        for future in list(self._waiting.values()):
            future.set_exception(AssertionError(f"the {self.name} driver has ended"))

    @staticmethod
    def _encode(value: bytes | Remote) -> object:
        if isinstance(value, bytes):
            return {"hex": value.hex()}
        return {"handle": value.handle}

    def _decode(self, document: dict[str, Any]) -> object:
        if "hex" in document:
            return bytes.fromhex(document["hex"])
        if "handle" in document:
            return Remote(self, document["handle"])
        return SimpleNamespace(**document) if "revision" in document else document
