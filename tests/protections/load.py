"""Many connections that are served in turn, on the test's own thread."""
import base64
import contextlib
import random
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from operation import Api, Caller, Pipeline


def incompressible(size: int) -> str:
    """Text that the engine's compression cannot shrink much."""
    return base64.b64encode(random.Random(size).randbytes(size))[:size].decode()


class Load:
    def __init__(self) -> None:
        self.pipelines: list[Pipeline] = []

    def write(self) -> None:
        for pipeline in self.pipelines:
            pipeline.write()

    def transfer(self) -> list[int]:
        """Also reads. Returns the bytes that each connection has received."""
        for pipeline in self.pipelines:
            if not pipeline.closed:
                pipeline.write()
                pipeline.read()
        return [pipeline.received_bytes for pipeline in self.pipelines]

    def is_answered(self) -> bool:
        """Transfers, and returns whether every connection has received something or was closed."""
        self.transfer()
        return all(pipeline.received_bytes or pipeline.closed for pipeline in self.pipelines)


@contextlib.contextmanager
def sending(api: Api, node: Any, connections: Iterable[Sequence[Any]], reads: bool) -> Iterator[Load]:
    """Opens a connection for each list of requests."""
    load = Load()
    try:
        for requests in connections:
            load.pipelines.append(api.pipeline(Caller(node), requests, reads))
            load.pipelines[-1].write()
        yield load
    finally:
        for pipeline in load.pipelines:
            pipeline.close()
