"""The declarations of the SDK's headers, as clang sees them.

The C header, the ABI baselines and the reference are all made from this model. A declaration that it cannot represent
is an error, so that none of the three is silently incomplete."""
import json
import re
import shutil
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import sdk_comments

INCLUDE = Path(__file__).resolve().parents[1] / "include"
CLANG = shutil.which("clang++") or shutil.which("clang++-14")
Node = dict[str, Any]


class SdkError(Exception):
    """The headers do not compile, or hold something that the tools cannot represent."""


@dataclass(kw_only=True)
class Declaration:
    name: str
    header: str  # such as "grey/kv.h"
    source: sdk_comments.Source


@dataclass(kw_only=True)
class Constant(Declaration):
    """A constant or an enumerator. A tuple is an array of characters without a terminator."""
    type: str
    value: int | str | tuple[str, ...] = 0


@dataclass(kw_only=True)
class Enum(Declaration):
    scoped: bool
    enumerators: list[Constant]


@dataclass(kw_only=True)
class Field(Declaration):
    type: str
    offset: int = 0
    new_name: str = ""  # of a renamed field, which shares an anonymous union with its successor


@dataclass(kw_only=True)
class Function(Declaration):
    type: str
    parameters: list[tuple[str, str]]  # name, possibly empty, and type
    has_body: bool

    @property
    def result(self) -> str:
        return self.type.split("(")[0].strip()


@dataclass(kw_only=True)
class Struct(Declaration):
    fields: list[Field]
    helpers: list[Function]
    size: int = 0
    alignment: int = 0

    @property
    def grows(self) -> bool:
        return self.fields[0].name == "struct_size" and not re.search(r"\bFrozen\b", self.source.comment)


@dataclass(kw_only=True)
class Interface(Declaration):
    base: str | None
    id: str | None
    methods: list[Function]


@dataclass
class Sdk:
    include: Path
    headers: list[str]
    declarations: dict[str, Declaration] = field(default_factory=dict)

    @property
    def version(self) -> str:
        parts = (self.declarations[name] for name in ("kSdkMajor", "kSdkMinor"))
        return ".".join(str(part.value) for part in parts if isinstance(part, Constant))

    def table(self, interface: Interface) -> list[Function]:
        """All virtual methods, inherited ones included, in the order of the function table."""
        base = self.declarations[interface.base] if interface.base else None
        return (self.table(base) if isinstance(base, Interface) else []) + interface.methods


def load(include: Path = INCLUDE) -> Sdk:
    """Reads grey/*.h and grey/draft/*.h below `include`."""
    paths = [path for pattern in ("grey/*.h", "grey/draft/*.h") for path in sorted(include.glob(pattern))]
    sdk = Sdk(include, [str(path.relative_to(include)) for path in paths])
    reader = _Reader(include)
    for node in _top_level(sdk, ""):
        if not Path(node["loc"].get("file", "")).is_relative_to(include) or node["kind"] == "LinkageSpecDecl":
            continue  # a system header, or the two symbols that a plugin exports
        if (node["kind"], node.get("name")) != ("NamespaceDecl", "grey"):
            raise reader.unsupported(node, "a declaration outside of namespace grey")
        for declaration in filter(None, map(reader.declaration, _children(node))):
            if sdk.declarations.setdefault(declaration.name, declaration) is not declaration:
                raise SdkError(f"{declaration.header}: {declaration.name} is declared twice")
    for each in sdk.declarations.values():
        names = [method.name for method in sdk.table(each)] if isinstance(each, Interface) else []
        if len(set(names)) != len(names):
            raise SdkError(f"{each.header}: {each.name} overloads or overrides a method")
    _evaluate(sdk)
    return sdk


def _top_level(sdk: Sdk, more: str, *flags: str) -> list[Node]:
    if not CLANG:
        raise SdkError("clang++ is missing (Debian: clang)")
    source = "".join(f"#include <{header}>\n" for header in sdk.headers) + more
    done = subprocess.run([CLANG, "-std=c++20", f"-I{sdk.include}", "-x", "c++", "-fsyntax-only", "-Xclang",
                           "-ast-dump=json", *flags, "-"], input=source, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise SdkError(done.stderr)
    current_file = ""

    def add_file(node: Node) -> Node:
        """Clang names a location's file only if it differs from that of the previous location."""
        nonlocal current_file
        if "offset" in node:
            current_file = node.setdefault("file", current_file)
        return node

    return json.loads(done.stdout[done.stdout.index("{"):], object_hook=add_file)["inner"]


def _children(node: Node) -> list[Node]:
    return [each for each in node.get("inner", []) if not each.get("isImplicit") and each["kind"] != "FullComment"]


def _descendants(node: Node, kind: str) -> Iterator[Node]:
    for each in _children(node):
        if each["kind"] == kind:
            yield each
        yield from _descendants(each, kind)


def _evaluate(sdk: Sdk) -> None:
    """Has the compiler compute every integer value, size and offset, as enumerators of one enum."""
    probes: list[tuple[Declaration, str, str]] = []
    for name, each in sdk.declarations.items():
        if isinstance(each, Constant) and isinstance(each.value, int):
            probes.append((each, "value", f"grey::{name}"))
        elif isinstance(each, Enum):
            probes += [(member, "value", f"grey::{name}::{member.name}") for member in each.enumerators]
        elif isinstance(each, Struct):
            probes += [(each, "size", f"sizeof(grey::{name})"), (each, "alignment", f"alignof(grey::{name})")]
            probes += [(member, "offset", f"__builtin_offsetof(grey::{name}, {member.name})") for member in each.fields]
    body = "".join(f"v{index} = static_cast<__int128>({text}),\n" for index, (_, _, text) in enumerate(probes))
    nodes = _top_level(sdk, f"enum SdkProbe : __int128 {{\n{body}}};\n", "-Xclang", "-ast-dump-filter=SdkProbe")
    for (target, attribute, _), node in zip(probes, nodes, strict=True):
        setattr(target, attribute, int(next(_descendants(node, "ConstantExpr"))["value"]))


def _type(node: Node) -> str:
    return re.sub(r"\b(grey::|class |struct |enum )", "", node.get("originalType", node["type"])["qualType"])


class _Reader:
    """Turns nodes of clang's syntax tree into declarations."""

    def __init__(self, include: Path) -> None:
        self._include = include

    def declaration(self, node: Node) -> Declaration | None:
        if node["kind"] == "CXXRecordDecl":
            return self._record(node) if node.get("completeDefinition") else None
        if node["kind"] == "EnumDecl":
            return self._enum(node)
        if node["kind"] == "VarDecl":
            return self._constant(node)
        if node["kind"] == "FunctionDecl":
            return self._function(node)
        if node["kind"] == "StaticAssertDecl":
            return None
        raise self.unsupported(node, f"a {node['kind']}")

    def unsupported(self, node: Node, what: str) -> SdkError:
        place = self._place(node)
        return SdkError(f"{place['header']}:{place['source'].line}: {place['name']}: {what} is not supported")

    def _place(self, node: Node) -> dict[str, Any]:
        begin, end = (each.get("expansionLoc", each) for each in (node["range"]["begin"], node["range"]["end"]))
        path = Path(begin["file"])
        return {"name": node.get("name", ""), "header": str(path.relative_to(self._include)),
                "source": sdk_comments.source(path.read_bytes(), begin["offset"], end["offset"] + end["tokLen"])}

    def _constant(self, node: Node) -> Constant:
        constant = Constant(**self._place(node), type=_type(node).removeprefix("const "))
        if not node.get("constexpr"):
            raise self.unsupported(node, "a variable")
        initializer = _children(node)[0]
        characters = [chr(each["value"]) for each in _children(initializer) if each["kind"] == "CharacterLiteral"]
        if initializer["kind"] == "StringLiteral" and constant.type.startswith("char["):
            constant.value = json.loads(initializer["value"])
        elif constant.type == f"char[{len(characters)}]":
            constant.value = tuple(characters)
        elif not re.fullmatch(r"u?int\d+_t|[A-Z]\w+", constant.type):
            raise self.unsupported(node, f"a constant of type {constant.type}")
        return constant

    def _enum(self, node: Node) -> Enum:
        if node.get("fixedUnderlyingType", {}).get("qualType") != "uint32_t" or "name" not in node:
            raise self.unsupported(node, "an enum that is unnamed or not based on uint32_t")
        enumerators = [Constant(**self._place(each), type=node["name"]) for each in _children(node)]
        return Enum(**self._place(node), scoped="scopedEnumTag" in node, enumerators=enumerators)

    def _function(self, node: Node) -> Function:
        children = _children(node)
        if "..." in _type(node):
            raise self.unsupported(node, "a variadic function")
        return Function(**self._place(node), type=_type(node),
                        parameters=[(each.get("name", ""), _type(each))
                                    for each in children if each["kind"] == "ParmVarDecl"],
                        has_body=any(each["kind"] == "CompoundStmt" for each in children))

    def _record(self, node: Node) -> Struct | Interface:
        members = [each for each in _children(node) if each["kind"] not in ("AccessSpecDecl", "WarnUnusedResultAttr")]
        if node["definitionData"].get("isPolymorphic"):
            return self._interface(node, members)
        if node["tagUsed"] != "struct" or "bases" in node or not members:
            raise self.unsupported(node, "a union, or a struct that is empty or has a base,")
        struct = Struct(**self._place(node), fields=[], helpers=[])
        for each in members:
            if each["kind"] == "FieldDecl" and not each.get("isBitfield"):
                struct.fields.append(Field(**self._place(each), type=_type(each)))
            elif each.get("tagUsed") == "union" and "name" not in each:
                struct.fields += self._renamed_field(each)
            elif each["kind"] == "CXXMethodDecl":
                struct.helpers.append(self._function(each))
            else:
                raise self.unsupported(each, "this member of a struct")
        return struct

    def _renamed_field(self, union: Node) -> list[Field]:
        members = _children(union)
        plain = [each for each in members if each["kind"] == "FieldDecl" and not each.get("isBitfield")]
        if len(members) != 2 or plain != members or _type(members[0]) != _type(members[1]):
            raise self.unsupported(union, "a union that is not a field's new and old name")
        new, old = (Field(**self._place(each), type=_type(each)) for each in members)
        old.new_name = new.name
        return [new, old]

    def _interface(self, node: Node, members: list[Node]) -> Interface:
        bases = node.get("bases", [])
        if len(bases) > 1 or any(base.get("isVirtual") or base["access"] != "public" for base in bases):
            raise self.unsupported(node, "multiple, virtual or private inheritance")
        interface = Interface(**self._place(node), base=_type(bases[0]) if bases else None, id=None, methods=[])
        access = "public" if node["tagUsed"] == "struct" else "private"
        for each in _children(node):
            access = each["access"] if each["kind"] == "AccessSpecDecl" else access
            if each["kind"] == "CXXMethodDecl" and access != "public":
                raise self.unsupported(each, "a method that is not public")
        for each in members:
            if each["kind"] == "CXXMethodDecl" and each.get("virtual"):
                interface.methods.append(self._function(each))
            elif (each["kind"], each.get("name")) == ("VarDecl", "kInterfaceId"):
                interface.id = str(self._constant(each).value)
            elif each["kind"] != "CXXDestructorDecl" or each.get("virtual"):
                raise self.unsupported(each, "this member of an interface")
        return interface
