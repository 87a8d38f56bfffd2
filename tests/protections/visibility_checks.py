"""The busiest keys and clients, and the request metrics."""
from typing import Any

from operation import Operation, Outcome, Target, Trait
from testbed import ProtectionTest, operations, operations_without_data

NOT_REQUESTS = Trait.CHANNEL | Trait.BACKUP  # they do not address the key-value service's keys or leases
BATCH = 10  # operations with up to two keys each fill the list of keys
DURATIONS = "grey_kv_request_duration_seconds_count"


def batches() -> list[list[Operation]]:
    """A bulk delete can name any number of keys, so these get a batch of their own."""
    ordinary = operations(without=NOT_REQUESTS | Trait.BULK)
    return [*(ordinary[first:first + BATCH] for first in range(0, len(ordinary), BATCH)), operations(Trait.BULK)]


class Sampling(ProtectionTest):
    protection = "sampling"

    def test_keys_and_clients_are_listed(self) -> None:
        bed = self.start()
        bed.enable()
        bed.set_prefix_role("all", "", "")
        for batch in batches():
            identities = [bed.identity("all") for _ in batch]
            targets = [bed.prepare(operation, "", secret) for operation, (_, secret) in zip(batch, identities)]
            bed.restart()  # empties the lists
            for operation, (_, secret), target in zip(batch, identities, targets):
                bed.send(operation, secret, target)
            for operation, (identity, secret), target in zip(batch, identities, targets):
                with self.checking(operation):
                    self.check(operation, identity, secret, target)

    def check(self, operation: Operation, identity: str, secret: str, target: Target) -> None:
        names_key = operation.has(Trait.KEY) and not operation.has(Trait.WATCH)
        key = operation.api.key_prefix + target.key
        keys: list[Any] = []
        clients: list[Any] = []

        def is_listed() -> bool:
            stats = self.bed.stats()
            keys[:] = [each["key"] for each in stats["busiest_keys"]]
            clients[:] = [each["identity"] for each in stats["busiest_clients"]]
            return identity in clients and (key in keys or not names_key)

        def repeat() -> bool:
            """Samples expire, and under load only some requests are sampled."""
            self.bed.send(operation, secret, target)
            return False

        self.eventually(lambda: is_listed() or repeat(),
                        lambda: f"the key {key} in {keys}" if identity in clients else f"{identity} in {clients}")
        if not names_key and not operation.has(Trait.WRITES):
            assert key not in keys, "it must count only for its client"


class Metrics(ProtectionTest):
    protection = "metrics"

    def totals(self) -> tuple[int, int]:
        node, = self.bed.stats()["nodes"]
        return node["requests_total"], sum(node["latency"]["counts"])

    def expect_increase(self, metric: str, before: float) -> None:
        self.eventually(lambda: self.bed.metric(metric) > before, f"an increase of {metric}")

    def test_requests_are_counted(self) -> None:
        bed = self.start()
        for operation in operations(without=NOT_REQUESTS):
            metrics = ["grey_kv_requests_total", *([] if operation.has(Trait.WATCH) else [DURATIONS])]
            with self.checking(operation):
                target = bed.prepare(operation, "")
                before = [bed.metric(name) for name in metrics]
                self.expect(bed.send(operation, None, target), Outcome.SERVED, "without access control")
                for name, value in zip(metrics, before):
                    self.expect_increase(name, value)

    def test_watches_and_commands_without_keys_have_no_latency(self) -> None:
        """Their durations would distort the percentiles of real requests."""
        bed = self.start()
        for operation in operations(Trait.WATCH | Trait.CHANNEL) + operations_without_data():
            with self.checking(operation):
                before = bed.metric(DURATIONS)
                bed.send(operation, None, Target("none/"))
                assert bed.metric(DURATIONS) == before, f"it is counted in {DURATIONS}"

    def test_the_statistics_and_the_percentile_cover_each_api(self) -> None:
        """The statistics are cached briefly, so one figure covers all operations of an API."""
        bed = self.start()
        timed = operations(without=NOT_REQUESTS | Trait.WATCH)
        for api in dict.fromkeys(operation.api for operation in timed):
            targets = [(operation, bed.prepare(operation, "")) for operation in timed if operation.api is api]
            bed.restart()
            with self.checking(f"{api.name}, all operations"):
                assert bed.metric("grey_request_latency_p99") == 0, "an idle node has a latency"
                for operation, target in targets:
                    bed.send(operation, None, target)
                self.expect_increase("grey_request_latency_p99", 0)
            with self.checking(f"{api.name}, all operations"):
                expected = max(len(targets), bed.metric(DURATIONS))
                self.eventually(lambda: min(self.totals()) >= expected,
                                lambda: f"{expected} requests and latencies in /v1/cluster/stats: {self.totals()}")
