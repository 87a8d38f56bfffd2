"""What the client tests share: the installed packages, and running a scenario with every client."""
from __future__ import annotations

import atexit
import functools
import os
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

from fault_proxy import FaultProxy
from packages import ROOT, Packages
from remote import Driver, Raised, Remote

sys.path.insert(0, str(ROOT / "tests/cluster"))
from access_fixture import AccessTest  # noqa: E402
from harness import on_each  # noqa: E402

CLIENTS = os.getenv("GREY_TEST_CLIENTS", "sync,asyncio,typescript,go").split(",")


@functools.cache
def installed() -> Packages:
    directory = tempfile.TemporaryDirectory(prefix="grey-clients-")
    atexit.register(directory.cleanup)
    packages = Packages(Path(directory.name))
    installers = {"typescript": packages.install_tarball, "go": packages.build_go_driver}
    on_each(list({installers.get(name, packages.install_wheel) for name in CLIENTS}), lambda install: install())
    return packages


@functools.cache
def drivers() -> list[Driver]:
    started = [Driver(name, installed()) for name in CLIENTS]
    for driver in started:
        atexit.register(driver.close)
    return started


def address(node: Any) -> str:
    return f"{node.host}:{node.api_port}"


class Run(ExitStack):
    """One client's run of a scenario. `name` makes its keys and locks unique."""

    def __init__(self, driver: Driver, scenario: str, cluster: Any) -> None:
        super().__init__()
        self.driver = driver
        self.name = f"{scenario}-{driver.name}"
        self.direct = address(cluster.nodes[0])
        self.proxies = [FaultProxy(node.api_port) for node in cluster.nodes]
        self.proxy = self.proxies[0]
        for proxy in self.proxies:
            self.callback(proxy.close)

    def connect(self, endpoints: object = None, **options: object) -> Remote:
        """By default through the proxies."""
        client = self.driver.root.connect(endpoints or [proxy.endpoint for proxy in self.proxies], **options)
        self.callback(client.close)
        return client


def scenario(method: Callable[[Any, Run], None]) -> Callable[[Any], None]:
    """Runs a test method with all clients at the same time."""

    def test(self: Any) -> None:
        def run_with(driver: Driver) -> None:
            try:
                with Run(driver, method.__name__, self.cluster) as run:
                    method(self, run)
            except Exception as error:
                raise AssertionError(f"failed with the {driver.name} client") from error

        on_each(drivers(), run_with)

    return test


class ClientTest(AccessTest):
    @classmethod
    def start_node(cls, configure: Any = None, **kv_options: str) -> Any:
        """A cluster of one node for all tests of the class."""
        return cls.start_shared_cluster(1, 2, {"kv": {"bootstrap_wait": "0s", **kv_options}}, configure)

    @classmethod
    def setUpClass(cls) -> None:
        cls.start_node()

    @contextmanager
    def raises(self, kind: str, code: str | None = None) -> Iterator[None]:
        with self.assertRaises(Raised) as caught:
            yield
        # The base class has a prefix in TypeScript, and there is no ValueError.
        aliases = {"Error": "GreyError", "ValueError": "TypeError"}
        self.assertIn(caught.exception.kind, (kind, aliases.get(kind)), caught.exception)
        if code is not None:
            self.assertEqual(caught.exception.code, code)
