"""Small requests that touch large values do not stall the other keys of their shard."""
from http_api import HTTP, request
from load import incompressible, sending
from operation import Caller, Operation, Outcome, Target, Trait
from testbed import OPERATIONS, ProtectionTest, operations, sampled

VALUE_BYTES = 1_000_000
VALUES_IN_RANGE = 12
CONNECTIONS = 8
VALUES_PER_CONNECTION = 120  # that its requests touch together
GETS = 10


class Fairness(ProtectionTest):
    protection = "fairness"

    def test_gets_of_another_key_succeed(self) -> None:
        bed = self.start(shards=1, memory="256MiB")
        bed.put("page", "1")
        target = Target("large/", incompressible(VALUE_BYTES))
        for api in {each.api.key_prefix: each.api for each in OPERATIONS}.values():
            for suffix in ("", *range(1, VALUES_IN_RANGE)):
                bed.store(api, f"{target.key}{suffix}", target.value)
        costly = operations(Trait.SCANS | Trait.REWRITES | Trait.RETURNS_VALUE, without=Trait.CONSUMES)
        # Rewrites come last, because the engine is busy with their data for a while.
        for operation in sorted(sampled(costly), key=lambda each: each.has(Trait.REWRITES)):
            rewrites = operation.has(Trait.REWRITES)
            with self.checking(operation):
                self.check(operation, bed.prepare(operation, "", value=target.value) if rewrites else target)
            if rewrites or operation.api.has_concurrent_streams:
                bed.restart()  # drops the waiting requests, so that the next operation is not blamed for them

    def check(self, operation: Operation, target: Target) -> None:
        count = VALUES_PER_CONNECTION // (VALUES_IN_RANGE if operation.has(Trait.RANGE) else 1)
        with sending(operation.api, self.bed.node, [[operation.request(target)] * count] * CONNECTIONS,
                     reads=True) as load:
            self.eventually(lambda: any(load.transfer()), "the first response")
            for _ in range(GETS):
                load.transfer()
                reply = HTTP.execute(Caller(self.bed.node), request("GET", "/v1/kv/page"))
                self.expect(reply, Outcome.SERVED, f"beside {CONNECTIONS * count} of them, a get of another key")
