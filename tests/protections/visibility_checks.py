"""The busiest keys and clients, and the request metrics."""
from operation import Operation, Outcome, Target, Trait
from testbed import ProtectionTest, operations, operations_without_data

NOT_REQUESTS = Trait.CHANNEL | Trait.BACKUP  # they do not address the key-value service's keys or leases
BATCH = 10  # operations with up to two keys each fill the list of keys
REQUESTS = "grey_kv_requests_total"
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
            self.refresh()
            for operation, (identity, secret), target in zip(batch, identities, targets):
                with self.checking(operation):
                    self.check(operation, identity, secret, target)

    def refresh(self) -> None:
        stats = self.bed.stats()
        self.keys = [each["key"] for each in stats["busiest_keys"]]
        self.clients = [each["identity"] for each in stats["busiest_clients"]]

    def check(self, operation: Operation, identity: str, secret: str, target: Target) -> None:
        names_key = operation.has(Trait.KEY) and not operation.has(Trait.WATCH)
        key = operation.api.key_prefix + target.key

        def is_listed() -> bool:
            if identity in self.clients and (key in self.keys or not names_key):
                return True
            # Samples expire, and under load only some requests are sampled.
            self.bed.send(operation, secret, target)
            self.refresh()
            return False

        self.eventually(is_listed, lambda: f"{key} in the keys {self.keys}" if identity in self.clients else
                        f"{identity} in the clients {self.clients}")
        if not names_key and not operation.has(Trait.WRITES):
            assert key not in self.keys, "it must count only for its client"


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
            is_timed = not operation.has(Trait.WATCH)
            with self.checking(operation):
                target = bed.prepare(operation, "")
                before = {name: bed.metric(name) for name in (REQUESTS, *([DURATIONS] if is_timed else []))}
                self.expect(bed.send(operation, None, target), Outcome.SERVED, "without access control")
                for name, value in before.items():
                    self.expect_increase(name, value)

    def test_requests_are_in_the_statistics(self) -> None:
        bed = self.start()
        targets = [(each, bed.prepare(each, "")) for each in operations(without=NOT_REQUESTS | Trait.WATCH)]
        bed.restart()  # so that no cached figure lags behind the preparations
        totals = self.totals()

        def have_risen() -> bool:
            nonlocal totals
            before, totals = totals, self.totals()
            return all(now > then for now, then in zip(totals, before))

        for operation, target in targets:
            with self.checking(operation):
                bed.send(operation, None, target)
                self.eventually(have_risen, "an increase of requests_total and the latency counts in /v1/cluster/stats")

    def test_watches_and_commands_without_keys_have_no_latency(self) -> None:
        """Their durations would distort the percentiles of real requests."""
        bed = self.start()
        for operation in operations(Trait.WATCH | Trait.CHANNEL) + operations_without_data():
            with self.checking(operation):
                before = bed.metric(DURATIONS)
                bed.send(operation, None, Target("none/"))
                assert bed.metric(DURATIONS) == before, f"it is counted in {DURATIONS}"

    def test_the_percentile_covers_each_api(self) -> None:
        bed = self.start()
        for operation in {each.api: each for each in operations(Trait.OVERWRITES)}.values():
            bed.restart()
            with self.checking(operation):
                assert bed.metric("grey_request_latency_p99") == 0, "an idle node has a latency"
                bed.send(operation, None, Target("first/"))
                self.expect_increase("grey_request_latency_p99", 0)
