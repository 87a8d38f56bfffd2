"""Permissions, rate limits, quotas and the audit log."""
import time

from operation import Operation, Outcome, Target, Trait
from testbed import OPERATIONS, ProtectionTest, operations, operations_without_data
from http_api import HTTP, request

EVERYTHING = Trait.ALL_KEYS | Trait.BACKUP  # needs a role with the empty prefix


class AccessChecks(ProtectionTest):
    def events(self, kind: str, identity: str) -> list[dict[str, object]]:
        return [event for event in self.bed.audit(kind) if event["identity"] == identity]

    def close_chains(self, operation: Operation) -> None:
        """A cluster has only a few at a time."""
        if operation.has(Trait.BACKUP):
            self.bed.require(HTTP, self.bed.admin, request("DELETE", "/v1/snapshot/chains/all"))


class Permission(AccessChecks):
    protection = "permission"

    def setUp(self) -> None:
        self.start().enable()

    def expect_denial(self, operation: Operation, secret: str, target: Target, situation: str) -> None:
        before = self.bed.stored(operation.api, target)
        self.expect(self.bed.send(operation, secret, target), Outcome.DENIED, situation)
        assert self.bed.stored(operation.api, target) == before, f"{situation}, it was denied but changed data"

    def test_a_role_is_confined_to_its_prefix(self) -> None:
        bed = self.bed
        bed.set_prefix_role("shop", "shop/", "shop/")
        bed.set_prefix_role("bank", "bank/", "bank/")
        _, bank = bed.identity("bank")
        denied = {}
        for operation in operations():
            with self.checking(operation):
                identity, shop = bed.identity("shop")
                if not operation.has(Trait.ANY_LEASE):
                    self.expect_denial(operation, shop, bed.prepare(operation, "bank/", bank), "outside the prefix")
                    denied[identity] = operation
                if not operation.has(EVERYTHING):
                    reply = bed.send(operation, shop, bed.prepare(operation, "shop/", shop))
                    self.expect(reply, Outcome.SERVED, "inside the prefix")
        recorded = {event["identity"] for event in bed.audit("denial")}
        for identity, operation in denied.items():
            with self.checking(operation):
                self.eventually(lambda: identity in recorded or self.events("denial", identity),
                                "the denial in the audit log")

    def test_it_needs_exactly_the_declared_permissions(self) -> None:
        bed = self.bed
        roles = {Trait.NO_DATA: "nothing", Trait.READS: "reading", Trait.WRITES: "writing",
                 Trait.READS | Trait.WRITES: "both"}
        secrets = {}
        for rights, name in roles.items():
            bed.set_prefix_role(name, "" if rights & Trait.READS else None, "" if rights & Trait.WRITES else None)
            secrets[rights] = bed.identity(name)[1]
        for operation in operations():
            needs = operation.traits & (Trait.READS | Trait.WRITES)
            with self.checking(operation):
                for rights, secret in secrets.items():
                    situation = f"with a role that permits {roles[rights]}"
                    target = bed.prepare(operation, "", secret if rights & Trait.WRITES else None)
                    if needs & rights == needs:
                        self.expect(bed.send(operation, secret, target), Outcome.SERVED, situation)
                    elif not (operation.has(Trait.ANY_LEASE) and rights & Trait.READS):  # the APIs differ in that
                        self.expect_denial(operation, secret, target, situation)
                self.close_chains(operation)

    def test_operations_without_data_need_no_permission(self) -> None:
        self.bed.set_role("nothing")
        _, secret = self.bed.identity("nothing")
        for operation in operations_without_data() + operations(Trait.STATUS):
            with self.checking(operation):
                reply = self.bed.send(operation, secret, Target("none/"))
                assert reply.outcome != Outcome.DENIED, f"it is declared to use no data, but was denied: {reply}"


class RateLimit(AccessChecks):
    protection = "rate limit"
    UNLIMITED = Trait.PRIORITY | Trait.CHANNEL | Trait.BACKUP

    def setUp(self) -> None:
        self.start().enable()
        self.bed.set_prefix_role("slow", "", "", rate=1)

    def test_a_second_request_is_refused_or_delayed(self) -> None:
        bed = self.bed
        # Flushes come first: they delete one key per second.
        for operation in reversed(operations(without=self.UNLIMITED)):
            with self.checking(operation):
                _, secret = bed.identity("slow")
                target = bed.prepare(operation, "", secret)
                began = time.monotonic()
                replies = [bed.send(operation, secret, target) for _ in range(2)]
                assert replies[1].outcome == Outcome.RATE_LIMITED or time.monotonic() - began >= 1, (
                    f"at a rate of 1, two requests passed within a second: {replies}")

    def test_exempt_operations_are_served_at_the_limit(self) -> None:
        bed = self.bed
        for operation in operations(self.UNLIMITED):
            with self.checking(operation):
                _, secret = bed.identity("slow")
                target = bed.prepare(operation, "", secret)
                put = operation.api.put(Target("other/"))
                self.eventually(lambda: bed.execute(operation.api, secret, put).outcome == Outcome.RATE_LIMITED,
                                "a refusal of puts")
                self.expect(bed.send(operation, secret, target), Outcome.SERVED, "at the rate limit")


class Quota(AccessChecks):
    protection = "quota"

    def test_only_what_adds_data_is_refused(self) -> None:
        bed = self.start()
        targets = [(operation, bed.prepare(operation, "full/")) for operation in operations()]
        for api in {each.api.key_prefix: each.api for each in OPERATIONS}.values():
            bed.store(api, "full/ballast", "1")
            bed.administer("POST", "/v1/cluster/quotas", {"prefix": api.key_prefix or "full/", "bytes": 1})
            self.eventually(lambda: bed.execute(api, None, api.put(Target("full/"))).outcome == Outcome.OVER_QUOTA,
                            f"{api.name} put: quota: a refusal")
        for operation, target in targets:
            with self.checking(operation):
                before = bed.stored(operation.api, target)
                reply = bed.send(operation, None, target)
                self.expect(reply, Outcome.OVER_QUOTA if operation.has(Trait.ADDS) else Outcome.SERVED, "at the quota")
                if operation.has(Trait.ADDS) or not operation.has(Trait.WRITES):
                    assert bed.stored(operation.api, target) == before, "it changed data"


class Audit(AccessChecks):
    protection = "audit"

    def test_bulk_deletes_and_backups_are_recorded_and_nothing_else(self) -> None:
        bed = self.start()
        bed.enable()
        bed.set_prefix_role("all", "", "")
        for operation in operations():
            with self.checking(operation):
                is_recorded = operation.has(Trait.BULK | Trait.BACKUP)
                identity, secret = bed.identity("all")
                target = bed.prepare(operation, "", secret)
                self.expect(bed.send(operation, secret, target), Outcome.SERVED, "with all permissions")
                if not is_recorded:
                    assert not self.events("action", identity), "it is recorded, and would displace other actions"
                    continue
                self.eventually(lambda: self.events("action", identity), f"an action of {identity} in the audit log")
                if operation.has(Trait.RANGE):
                    events = self.events("action", identity)
                    assert any(target.prefix in str(each["object"]) for each in events), f"no prefix in {events}"
