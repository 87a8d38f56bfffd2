#!/usr/bin/env python3
"""Crosses every data operation of every client API with every protection; see README.md.

The *_table.py files declare what each operation does, and the *_checks.py files derive their expectations from that.
To run one protection, name its class: protections_test.py Quota"""
from access_checks import Audit, Permission, Quota, RateLimit
from completeness_checks import Completeness
from disk_checks import Disk
from etcd_api import GATEWAY
from fairness_checks import Fairness
from memory_checks import Memory
from operation import Outcome, Trait
from ownership_checks import BackupOwnership, LeaseOwnership
from testbed import ProtectionTest, operations
from visibility_checks import Metrics, Sampling
from harness import main, quick

__all__ = ["Audit", "BackupOwnership", "Completeness", "Disk", "Fairness", "LeaseOwnership", "Memory", "Metrics",
           "Permission", "Quota", "RateLimit", "Sampling"]


class EtcdPort(ProtectionTest):
    protection = "permission"

    @quick
    def test_the_gateway_serves_a_role_only_inside_its_prefix(self):
        bed = self.start()
        bed.enable()
        bed.set_prefix_role("shop", "shop/", "shop/")
        _, secret = bed.identity("shop")
        for operation in operations(Trait.KEY | Trait.RANGE):
            if operation.api is GATEWAY:
                with self.checking(operation):
                    for parent, outcome in (("shop/", Outcome.SERVED), ("bank/", Outcome.DENIED)):
                        reply = bed.send(operation, secret, bed.prepare(operation, parent))
                        self.expect(reply, outcome, f"under {parent}")


if __name__ == "__main__":
    main()
