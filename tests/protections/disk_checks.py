"""A quota counts only current values, so the history of overwritten ones needs a limit of its own."""
import json
import subprocess

from etcd_api import GRPC
from http_api import HTTP, request
from load import incompressible
from operation import Operation, Trait
from testbed import ProtectionTest, operations
from harness import PATIENCE_S, Settings

MIB = 1 << 20
VALUE_BYTES = 60_000
COMPACTIONS = "grey_kv_keyspace_early_compactions_total"


class Disk(ProtectionTest):
    protection = "disk"

    def set_quota(self, prefix: str, size: int) -> None:
        self.bed.administer("POST", "/v1/cluster/quotas", {"prefix": prefix, "bytes": size})

    def expect_limit(self, size: int) -> None:
        self.eventually(lambda: self.bed.keyspace().get("history_limit_bytes") == size,
                        lambda: f"a history_limit_bytes of {size} in {self.bed.keyspace()}")

    def check_keyspace_history(self, operation: Operation, limit: int) -> None:
        bed = self.bed
        target = bed.prepare(operation, "", value=incompressible(VALUE_BYTES))
        compactions = bed.metric(COMPACTIONS)
        for _ in range(2 * limit // VALUE_BYTES):
            bed.require(operation.api, None, operation.request(target))
        self.eventually(lambda: bed.keyspace()["history_bytes"] <= limit,
                        lambda: f"at most {limit} bytes of history in {bed.keyspace()}")
        self.eventually(lambda: bed.metric(COMPACTIONS) > compactions, f"an increase of {COMPACTIONS}")
        assert target.value in bed.gateway().values(key=target.key, range_end="").values(), "the current value is gone"

    def check_watch_history(self, operation: Operation) -> None:
        bed = self.bed
        target = bed.prepare(operation, "watched/", value=incompressible(VALUE_BYTES))
        position = bed.require(HTTP, None, request("GET", "/v1/watch", prefix="watched/"))["token"]
        for _ in range(MIB // VALUE_BYTES):
            bed.require(operation.api, None, operation.request(target))
        resume = request("GET", "/v1/watch", prefix="watched/", since=position)
        self.eventually(lambda: bed.execute(HTTP, None, resume).content.get("code") == "compacted", "a compaction")

    def advice(self) -> list[str]:
        done = subprocess.run([Settings.greyctl(), "doctor", "-o", "json"], env=self.bed.node.environment(),
                              capture_output=True, timeout=PATIENCE_S, check=False)
        return [each["id"] for each in json.loads(done.stdout)["findings"] if each["severity"] == "advice"]

    def test_a_quota_limits_the_history_of_a_keyspace(self) -> None:
        self.start()
        self.set_quota(GRPC.key_prefix, 3 * MIB // 4)
        for operation in operations(Trait.OVERWRITES):
            if operation.api.is_versioned:
                with self.checking(operation):
                    self.check_keyspace_history(operation, 4 * MIB)
        with self.checking("etcd, all operations"):
            self.eventually(lambda: "keyspaces.history_limit" in self.advice(), "doctor's keyspaces.history_limit")
        with self.checking("etcd, all operations"):
            self.expect_limit(4 * MIB)
            self.set_quota(GRPC.key_prefix, 2 * MIB)
            self.expect_limit(8 * MIB)

    def test_an_option_limits_the_history_of_a_keyspace(self) -> None:
        self.start(keyspace_history="5MiB")
        operation = next(each for each in operations(Trait.OVERWRITES) if each.api.is_versioned)
        with self.checking(operation):
            self.expect_limit(5 * MIB)
            self.check_keyspace_history(operation, 5 * MIB)

    def test_the_history_of_other_keys_is_limited(self) -> None:
        """It exists for watches, so it is gone when a watch can no longer resume."""
        self.start(watch_history="256KiB")
        self.set_quota("", 2 * MIB)
        for operation in operations(Trait.OVERWRITES):
            if not operation.api.is_versioned:
                with self.checking(operation):
                    self.check_watch_history(operation)
