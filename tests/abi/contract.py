"""What an SDK release promises, as one fact per line, and the check that later headers keep those facts.

A fact is `KIND NAME: VALUE`. Facts may be added but not changed or removed; violations() has the exceptions."""
import json
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "sdk/c"))
import sdk_comments  # noqa: E402
from sdk_model import CLANG, Constant, Enum, Function, Interface, Sdk, Struct  # noqa: E402

Facts = dict[str, str]
Fact = tuple[str, str]
CHANGES_WITH_EVERY_RELEASE = {"constant kSdkMinor", "c-macro GREY_SDK_MINOR"}


def version_key(version: str) -> list[int]:
    return [int(part) for part in version.split(".")]


def releases(directory: Path = HERE) -> dict[str, Facts]:
    """The facts of each release, oldest first."""
    versions = sorted((path.stem.removeprefix("sdk-") for path in directory.glob("sdk-*.txt")), key=version_key)
    return {version: _parse((directory / f"sdk-{version}.txt").read_text("utf-8")) for version in versions}


def _parse(text: str) -> Facts:
    lines = (line.partition(": ") for line in text.splitlines() if not line.startswith("#"))
    return {key: value for key, _, value in lines}


def render(sdk: Sdk) -> str:
    head = f"# The contract of SDK {sdk.version}, written by abi_test.py --write. It never changes after the release.\n"
    return head + "".join(f"{key}: {value}\n" for key, value in facts(sdk).items())


def facts(sdk: Sdk) -> Facts:
    found = {f"include {path.relative_to(sdk.include)}": "exists" for path in sorted(sdk.include.rglob("*.h"))}
    for name, each in sdk.declarations.items():
        found[f"header {name}"] = each.header
        if isinstance(each, Constant):
            found[f"constant {name}"] = f"{each.type} = {json.dumps(each.value)}"
        elif isinstance(each, Function):
            found[f"function {name}"] = each.type
        elif isinstance(each, Enum):
            found.update(_enum_facts(sdk, each))
        elif isinstance(each, Struct):
            found.update(_struct_facts(each))
        elif isinstance(each, Interface):
            found.update(_interface_facts(sdk, each))
    found.update(_c_facts(sdk.include / "grey/c/grey.h"))
    return {key: value for key, value in found.items() if key not in CHANGES_WITH_EVERY_RELEASE}


def _enum_facts(sdk: Sdk, enum: Enum) -> Iterator[Fact]:
    yield f"enum {enum.name}", "scoped" if enum.scoped else "unscoped"
    about_file = sdk_comments.file_comment((sdk.include / enum.header).read_text("utf-8"))
    if "Frozen" in enum.source.comment or re.search(r"enums\s+are\s+frozen", about_file):
        yield f"enumerator-count {enum.name}", str(len(enum.enumerators))
    for each in enum.enumerators:
        yield f"enumerator {enum.name}::{each.name}", str(each.value)


def _struct_facts(struct: Struct) -> Iterator[Fact]:
    yield f"{'minimum-size' if struct.grows else 'size'} {struct.name}", str(struct.size)
    yield f"alignment {struct.name}", str(struct.alignment)
    for each in struct.fields:
        yield f"field {struct.name}::{each.name}", f"offset {each.offset}, {each.type}"
    for helper in struct.helpers:
        yield f"function {struct.name}::{helper.name}", helper.type


def _interface_facts(sdk: Sdk, interface: Interface) -> Iterator[Fact]:
    name, table = interface.name, sdk.table(interface)
    yield f"interface {name}", f"base {interface.base or 'none'}, {len(table)} methods"
    if interface.id:
        yield f"id {name}", interface.id
    for slot, method in enumerate(interface.methods, len(table) - len(interface.methods)):
        yield f"method {name}::{method.name}", f"slot {slot}, {method.type}"
        if method.parameters:  # the types alone would not show that two parameters were swapped
            yield f"parameters {name}::{method.name}", ", ".join(each or "_" for each, _ in method.parameters)
        if method.has_body:
            yield f"default {name}::{method.name}", "exists"
            body = re.sub(r"//.*", "", method.source.text).partition("{")[2]
            yield f"default-body {name}::{method.name}", " ".join(["{", *body.split()])


def _c_facts(header: Path) -> Iterator[Fact]:
    def clang(*flags: str) -> str:
        output = subprocess.check_output([str(CLANG), "-x", "c", "-std=c11", *flags, str(header)], text=True)
        return output.replace("_Bool", "bool")  # clang prints either

    for name, value in sorted(re.findall(r"(?m)^#define (GREY_\w+) (.*)$", clang("-E", "-dM"))):
        yield f"c-macro {name}", value if re.fullmatch(r'[\w()]+|".*"|{.*}', value) else "exists"
    for node in json.loads(clang("-fsyntax-only", "-Xclang", "-ast-dump=json"))["inner"]:
        name, members = node.get("name", ""), node.get("inner", [])
        if node["kind"] == "EnumDecl":
            for each in members:
                yield f"c-enumerator {each['name']}", each["inner"][0]["value"]
        elif node["kind"] == "RecordDecl" and name.startswith("grey_"):
            # An anonymous union is one member with two names.
            for index, member in enumerate(each for each in members if not each.get("isImplicit")):
                for each in member["inner"] if member["kind"] == "RecordDecl" else [member]:
                    yield f"c-member {name}.{each['name']}", f"index {index}, {each['type']['qualType']}"
        elif name.startswith("grey_"):
            yield f"c-name {name}", node["type"]["qualType"]


def _included_by(sdk: Sdk, header: str) -> set[str]:
    """The header and all that it includes, directly or not."""
    found, pending = set(), [header]
    while pending:
        if (each := pending.pop()) not in found and (sdk.include / each).exists():
            found.add(each)
            pending += re.findall(r'(?m)^#include "(.*)"', (sdk.include / each).read_text("utf-8"))
    return found


def _holds(key: str, promised: str, current: Facts, sdk: Sdk) -> bool:
    kind, name = key.split()
    if kind == "header":  # a declaration may move, if its old header still provides it
        return current.get(key) in _included_by(sdk, promised)
    if kind == "minimum-size":  # a struct may also stop growing
        return int(current.get(key, 0)) >= int(promised) or current.get(f"size {name}") == promised
    return current.get(key) == promised


def violations(released: Facts, sdk: Sdk) -> Iterator[str]:
    current = facts(sdk)
    for key, promised in released.items():
        if not _holds(key, promised, current, sdk):
            yield f"{key}: was `{promised}`, is " + (f"`{current[key]}`" if key in current else "missing")
    owners = {value: key for key, value in released.items() if key.startswith("id ")}
    for name, each in sdk.declarations.items():
        if isinstance(each, Interface) and each.id and owners.setdefault(each.id, f"id {name}") != f"id {name}":
            yield f"id {name}: {each.id} already identifies another interface"
        old_size = int(released.get(f"minimum-size {name}") or released.get(f"size {name}") or 0)
        # A field in what was padding would be uninitialized when an older build fills the struct.
        fields = each.fields if isinstance(each, Struct) else []
        known = {alias for field in fields if f"field {name}::{field.name}" in released
                 for alias in (field.name, field.new_name)}
        for field in fields:
            if field.name not in known and field.offset < old_size:
                yield f"field {name}::{field.name}: is new at offset {field.offset}, inside the old {old_size} bytes"


def grown(released: Facts, sdk: Sdk) -> list[str]:
    """The structs that have grown as they may."""
    return [name for name, each in sdk.declarations.items()
            if isinstance(each, Struct) and each.size > int(released.get(f"minimum-size {name}", each.size))]
