"""Leases, backup chains and the reports of backup agents belong to someone."""
import dataclasses
import re
import secrets

from http_api import HTTP, Request, request
from operation import Outcome, Reply, Trait
from testbed import ProtectionTest, operations
from chain_fixture import POINT_ID

CHAINS = "/v1/snapshot/chains"
REPORTS = "/v1/cluster/backups"
HOUR_MS = 3_600_000


class LeaseOwnership(ProtectionTest):
    """A lease of an etcd keyspace belongs to the roles that cover its keys, any other to one identity."""

    protection = "ownership"

    def setUp(self) -> None:
        bed = self.start()
        bed.enable()
        for name in ("shop", "bank"):
            bed.set_prefix_role(name, f"{name}/", f"{name}/")
        self.shop, self.colleague, self.bank = (bed.identity(role)[1] for role in ("shop", "shop", "bank"))

    def check(self, owner: str, foreign_key: bool, situation: str) -> None:
        """The identity `shop` uses a lease of `owner` with a key of its own prefix."""
        bed = self.bed
        for operation in operations(Trait.LEASE | Trait.ATTACHES):
            with self.checking(operation):
                target = bed.prepare(operation, "shop/", owner)
                foreign = dataclasses.replace(target, prefix=f"bank/{target.prefix}")
                if foreign_key:
                    bed.store(operation.api, foreign.key, "1", target.lease)
                before = [bed.stored(operation.api, each) for each in (target, foreign)]
                reply = bed.send(operation, self.shop, target)
                if not foreign_key if operation.api.is_versioned else owner == self.shop:
                    self.expect(reply, Outcome.SERVED, situation)
                    assert foreign.key not in str(reply.content), f"{situation}, it revealed that key"
                    lists_keys = operation.has(Trait.READS) and operation.has(Trait.LEASE)
                    assert not lists_keys or target.key in str(reply.content), f"no key in {reply}"
                else:
                    self.expect(reply, Outcome.DENIED, situation)
                    assert before == [bed.stored(operation.api, each) for each in (target, foreign)], "it changed data"

    def test_own_lease(self) -> None:
        self.check(self.shop, False, "on the caller's lease")
        self.check(self.shop, True, "on the caller's lease with a key of another role")

    def test_lease_of_another_identity(self) -> None:
        self.check(self.colleague, False, "on a lease of another identity with the same role")
        self.check(self.bank, True, "on a lease with a key of another role")


class BackupOwnership(ProtectionTest):
    protection = "ownership"

    def setUp(self) -> None:
        bed = self.start(count=3)
        bed.enable()
        bed.set_role("reader", read=[""])
        self.owner, self.other = (bed.identity("reader")[1] for _ in range(2))
        self.operator = bed.create_identity("operator", read=[""], cluster="write")

    def attempt(self, secret: str, call: Request, outcome: Outcome, situation: str, node: int = 0) -> Reply:
        reply = Reply(Outcome.FAILED, None)
        with self.checking(f"HTTP {call.method} " + re.sub(r"[0-9a-f]{32}.*", "{id}", call.target)):
            reply = self.bed.execute(HTTP, secret, call, node)
            self.expect(reply, outcome, situation)
        return reply

    def check_chain(self, chain: str, point: str, when: str) -> str:
        """Returns the owner's newest restore point."""
        for node in range(len(self.bed.nodes)):
            advance = request("POST", chain, max_pause="5s", after=point)
            for verb, call in (("advancing", advance), ("restarting", request("POST", chain, max_pause="5s")),
                               ("closing", request("DELETE", chain))):
                self.attempt(self.other, call, Outcome.DENIED, f"{verb} another reader's chain {when}", node)
            self.bed.put("change", secrets.token_hex(4))
            reply = self.attempt(self.owner, advance, Outcome.SERVED, f"advancing the caller's chain {when}", node)
            if reply.outcome == Outcome.SERVED:
                point = reply.content[POINT_ID].hex()
        return point

    def check_report(self, name: str, when: str) -> None:
        for node in range(len(self.bed.nodes)):
            self.attempt(self.other, report(name, "forged"), Outcome.DENIED, f"for another's repository {when}", node)
            with self.checking(f"HTTP POST {REPORTS}"):
                assert "forged" not in str(self.bed.administer("GET", REPORTS)), "another reader's report was stored"
            self.attempt(self.owner, report(name), Outcome.SERVED, f"for the caller's repository {when}", node)

    def start_chain(self, secret: str) -> tuple[str, str]:
        chain = f"{CHAINS}/{secrets.token_hex(16)}"
        return chain, self.bed.require(HTTP, secret, request("POST", chain, max_pause="5s"))[POINT_ID].hex()

    def test_chains_and_reports_belong_to_the_identity_that_opened_them(self) -> None:
        chain, point = self.start_chain(self.owner)
        self.bed.require(HTTP, self.owner, report("nightly"))
        point = self.check_chain(chain, point, "before a restart")
        self.check_report("nightly", "before a restart")
        self.bed.restart()
        self.check_chain(chain, point, "after a restart")
        self.check_report("nightly", "after a restart")
        self.attempt(self.owner, request("DELETE", chain), Outcome.SERVED, "closing the caller's chain", 1)

        chain, point = self.start_chain(self.owner)
        for call in (request("POST", chain, max_pause="5s", after=point), request("DELETE", chain), report("nightly")):
            self.attempt(self.operator, call, Outcome.SERVED, "with cluster write permission", 2)

        for secret in (self.owner, self.other, self.owner):
            self.attempt(secret, report("nightly-once", max_age_ms=0), Outcome.SERVED, "for a one-off backup")
        self.attempt(self.other, report("nightly", max_age_ms=0), Outcome.DENIED,
                     "as a one-off report that would replace another's schedule")


def report(name: str, repository: str = "/backups", max_age_ms: int = HOUR_MS) -> Request:
    return request("POST", REPORTS, {"name": name, "repository": repository, "newest_ms": 1, "max_age_ms": max_age_ms})
