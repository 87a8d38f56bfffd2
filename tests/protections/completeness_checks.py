"""The tables cover everything that the product serves, and their declarations are consistent."""
import collections

from etcd_api import GATEWAY, GRPC, gateway_paths
from http_api import HTTP
from http_table import EXEMPT_TAGS
from operation import SCOPES, Trait
from redis_api import REDIS
from testbed import OPERATIONS, ProtectionTest


class Completeness(ProtectionTest):
    protection = "all protections"

    def test_every_operation_has_an_entry(self) -> None:
        bed = self.start()
        paths = bed.node.document("/v1/openapi.json")["paths"]
        routes = {f"{method.upper()} {path}" for path, item in paths.items() for method, route in item.items()
                  if "tags" in route and not set(route["tags"]) <= EXEMPT_TAGS}
        commands = {command[0].upper(): command for command in bed.require(REDIS, None, [["COMMAND"]])}
        methods = set(gateway_paths())
        for api, served in ((HTTP, routes), (REDIS, set(commands)), (GRPC, methods), (GATEWAY, methods)):
            declared = {each.subject for each in OPERATIONS if each.api is api}
            for subject in sorted(served ^ declared):
                with self.checking(f"{api.name} {subject}"):
                    self.fail("it has no entry in tests/protections" if subject in served else
                              "it has an entry, but the product's table does not list it")
        for operation in OPERATIONS:
            if operation.api is REDIS and operation.subject in commands:
                with self.checking(operation):
                    flags = commands[operation.subject][2]
                    assert "write" not in flags or operation.has(Trait.WRITES), "COMMAND says that it writes"
                    assert "readonly" not in flags or operation.has(Trait.READS), "COMMAND says that it reads"

    def test_the_declarations_are_consistent(self) -> None:
        names = collections.Counter(map(str, OPERATIONS))
        for operation in OPERATIONS:
            with self.checking(operation):
                assert names[str(operation)] == 1, "several entries have this name"
                if operation.traits not in (Trait.NO_DATA, Trait.STATUS, Trait.IDLE):
                    assert (operation.traits & SCOPES).value.bit_count() == 1, "it must address exactly one thing"
                    assert operation.has(Trait.READS | Trait.WRITES), "it must need a permission"
