"""What a client makes a node hold is charged, bounded and released."""
import contextlib
import dataclasses
import pathlib
import re
import time
from collections.abc import Callable, Iterator

from etcd_api import GatewayApi
from load import Load, incompressible, sending
from operation import Operation, Target, Trait
from testbed import ProtectionTest, operations, sampled
from harness import PATIENCE_S, wait_until

MIB = 1 << 20
BUDGET_MIB = 128  # runtime.memory; a node may use twice as much
CHARGED = "grey_client_memory_bytes"
VALUE_BYTES = 60_000  # below the sizes from which the APIs treat a value as large
EVENT_BYTES = 1_000_000
WATCHERS = 100
# The gateway copies an event into each socket while the budget has space, so sharing shows only beyond that.
GATEWAY_WATCHERS = 400
QUIET_S = 0.1


class Memory(ProtectionTest):
    protection = "memory"

    def setUp(self) -> None:
        self.start(memory=f"{BUDGET_MIB}MiB")

    def resident_mib(self, field: str) -> int:
        status = pathlib.Path(f"/proc/{self.bed.node.process.pid}/status").read_text()
        return int(re.findall(rf"{field}:\s+(\d+)", status)[0]) >> 10

    def settle(self, step: Callable[[], object]) -> None:
        """Until the node makes no more progress. Returning early could hide a fault, but not cause a failure."""
        def progress() -> tuple[object, ...]:
            return step(), self.bed.metric("grey_kv_requests_total"), self.resident_mib("VmHWM")

        last, since = progress(), time.monotonic()

        def is_quiet() -> bool:
            nonlocal last, since
            if (now := progress()) != last:
                last, since = now, time.monotonic()
            return time.monotonic() - since > QUIET_S or self.resident_mib("VmHWM") > 2 * BUDGET_MIB

        wait_until(is_quiet, PATIENCE_S, "the node to stop working")

    def expect_charge(self, load: Load, size: int, what: str) -> None:
        def is_charged() -> bool:
            load.write()
            return self.bed.metric(CHARGED) >= size

        self.eventually(is_charged, lambda: f"{size} bytes in {CHARGED} for {what}; it is {self.bed.metric(CHARGED)}")

    def expect_bounded(self, what: str) -> None:
        peak = self.resident_mib("VmHWM")
        assert peak <= 2 * BUDGET_MIB, f"{what} took the node to {peak} MiB, with a budget of {BUDGET_MIB}"

    @contextlib.contextmanager
    def holding(self, operation: Operation) -> Iterator[None]:
        """A check whose connections are closed at its end."""
        self.bed.restart()  # memory that the allocator has kept would hide growth
        with self.checking(operation):
            yield
            self.eventually(lambda: self.bed.metric(CHARGED) == 0,
                            lambda: f"the release of {self.bed.metric(CHARGED)} bytes after the connections closed")

    def test_unread_responses(self) -> None:
        for operation in sampled(operations(Trait.RETURNS_VALUE)):
            with self.holding(operation):
                target = self.bed.prepare(operation, "", value=incompressible(VALUE_BYTES))
                requests = [operation.request(target)]
                if operation.has(Trait.CONSUMES):
                    requests.append(operation.api.put(target))
                # A request that writes as much as it returns is limited by the disk long before the memory.
                is_light = operation.has(Trait.CONSUMES | Trait.REWRITES)
                connections = [requests * 30] if is_light else [requests * 500] * 16
                with sending(operation.api, self.bed.node, connections, reads=False) as load:
                    self.expect_charge(load, VALUE_BYTES // 2, "unread responses")
                    self.settle(load.write)
                    self.expect_bounded("unread responses")

    def long_keys(self, operation: Operation, count: int) -> Iterator[list[object]]:
        """The requests of each connection. An HTTP/1 watch is the last request of its connection."""
        is_last = operation.has(Trait.WATCH) and not operation.api.has_concurrent_streams
        share = 1 if is_last else 50
        for first in range(0, count, share):
            yield [operation.request(Target(f"{number}/", key_bytes=operation.longest_key))
                   for number in range(first, first + share)]

    def test_long_keys_are_charged(self) -> None:
        count = 50
        for operation in operations(Trait.HOLDS_KEY):
            with self.holding(operation), sending(operation.api, self.bed.node, self.long_keys(operation, count),
                                                  reads=True) as load:
                self.eventually(load.is_answered, "the responses")
                self.settle(load.transfer)
                self.expect_charge(load, count * operation.longest_key, f"{count} long keys")

    def test_long_keys_are_bounded(self) -> None:
        count = 3500
        for operation in operations(Trait.HOLDS_KEY):
            with self.holding(operation), sending(operation.api, self.bed.node, self.long_keys(operation, count),
                                                  reads=True) as load:
                self.settle(load.transfer)
                self.expect_bounded(f"{count} long keys")

    def test_idle_streams(self) -> None:
        count = 1000
        for operation in operations(Trait.IDLE):
            requests = [operation.request(Target("idle/"))] * count
            with self.holding(operation), sending(operation.api, self.bed.node, [requests], reads=True) as load:
                self.expect_charge(load, count * 100, f"{count} idle streams")

    def test_watchers_share_an_event(self) -> None:
        for operation in operations(Trait.EVENTS):
            with self.holding(operation):
                self.check_fan_out(operation, Target(self.bed.unique("event") + "/"))

    def check_fan_out(self, operation: Operation, target: Target) -> None:
        event = dataclasses.replace(target, value=incompressible(EVENT_BYTES))
        source: Callable[[Target], object] = operation.api.put
        if operation.has(Trait.CHANNEL):
            source, = (each.request for each in operations(Trait.CHANNEL) if each.has(Trait.WRITES))
        self.bed.require(operation.api, None, source(target))  # waits until the port serves
        count = GATEWAY_WATCHERS if isinstance(operation.api, GatewayApi) else WATCHERS
        with sending(operation.api, self.bed.node, [[operation.request(target)]] * count, reads=True) as load:
            self.eventually(load.is_answered, "the watchers' first responses")
            before = self.resident_mib("VmRSS")
            self.bed.require(operation.api, None, source(event))
            self.settle(load.write)
            charged = self.bed.metric(CHARGED)
            wait_until(lambda: min(load.transfer()) >= EVENT_BYTES, PATIENCE_S, "the event at every watcher", 0)
            growth = self.resident_mib("VmHWM") - before
            assert growth * MIB < count * EVENT_BYTES / 3, f"{count} watchers of 1 MB took {growth} MiB"
            assert charged >= EVENT_BYTES / 2, f"an unread event of 1 MB counted as {charged} bytes in {CHARGED}"
