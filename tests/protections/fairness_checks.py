"""Small requests that touch large values do not stall the other keys of their shard."""
from http_api import HTTP, request
from load import incompressible, sending
from operation import Caller, Operation, Outcome, Trait
from testbed import ProtectionTest, operations

VALUE_BYTES = 1_000_000
VALUES_IN_RANGE = 8
CONNECTIONS = 8
REQUESTS = 120  # per connection
GETS = 10


class Fairness(ProtectionTest):
    protection = "fairness"

    def test_gets_of_another_key_succeed(self) -> None:
        bed = self.start(shards=1, memory="256MiB")
        bed.put("page", "1")
        costly = operations(Trait.SCANS | Trait.REWRITES | Trait.RETURNS_VALUE, without=Trait.CONSUMES)
        for operation in costly:
            with self.checking(operation):
                self.check(operation)
            bed.restart()  # drops the waiting requests, so that the next operation is not blamed for them

    def check(self, operation: Operation) -> None:
        bed = self.bed
        target = bed.prepare(operation, "", value=incompressible(VALUE_BYTES))
        for number in range(1, VALUES_IN_RANGE if operation.has(Trait.RANGE) else 1):
            bed.store(operation.api, f"{target.key}-{number}", target.value)
        requests = [operation.request(target)] * REQUESTS
        with sending(operation.api, bed.node, [requests] * CONNECTIONS, reads=True) as load:
            self.eventually(lambda: any(load.transfer()), "the first response")
            for _ in range(GETS):
                load.transfer()
                reply = HTTP.execute(Caller(bed.node), request("GET", "/v1/kv/page"))
                self.expect(reply, Outcome.SERVED, f"beside {CONNECTIONS * REQUESTS} of them, a get of another key")
