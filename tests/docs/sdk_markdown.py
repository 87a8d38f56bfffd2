"""Renders the declarations and comments of an SDK header as Markdown."""
import re
import sys
import textwrap
from collections.abc import Iterable, Iterator
from itertools import groupby
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "sdk/c"))
import sdk_comments  # noqa: E402
from sdk_model import Constant, Declaration, Enum, Function, Interface, Sdk, SdkError, Struct  # noqa: E402

TOKEN = re.compile(r"(`[^`]*`|[\w/-]+\.(?:h|md)\b|\b[A-Za-z]\w*(?:::\w+)?(?:\(\))?)")
# Longer names are linked wherever they occur; a name such as Status or Group may also be an ordinary word.
DISTINCTIVE = re.compile(r"[A-Z][a-z]+[A-Z]|\w+::|k[A-Z]")


def table(columns: list[str], rows: Iterable[list[str]]) -> str:
    lines = [columns, ["---"] * len(columns), *rows]
    return "\n".join("| " + " | ".join(cell.replace("|", r"\|") for cell in line) + " |" for line in lines)


def code(text: str, language: str = "cpp") -> str:
    return f"```{language}\n{text}\n```"


def _blocks(comment: str) -> Iterator[tuple[str, str]]:
    """Splits a comment into paragraphs ("text"), lists ("list") and indented lines ("code")."""
    kinds: list[str] = []
    lines = comment.split("\n")
    for line in lines:
        if line.startswith("- ") or (line.startswith(" ") and kinds[-1:] == ["list"]):
            kinds.append("list")
        else:
            kinds.append("code" if line.startswith(" ") else "text" if line else "blank")
    for kind, run in groupby(zip(kinds, lines), lambda pair: pair[0]):
        if kind != "blank":
            yield kind, "\n".join(line for _, line in run)


def _signature(function: Function) -> str:
    text = re.sub(r"(?s)\s*(\{.*|= 0)$", "", function.source.text).removeprefix("virtual ")
    text = " ".join(text.split()).replace("( ", "(") + ";"
    return textwrap.fill(text, 100, subsequent_indent="    ")


def _value(constant: Constant) -> str:
    if isinstance(constant.value, int):
        return "`UINT64_MAX`" if constant.value == 2**64 - 1 else str(constant.value)
    return f'`"{constant.value}"`' if isinstance(constant.value, str) else f"`{''.join(constant.value)}`, unterminated"


class Renderer:
    """`targets` maps the names of declarations and headers to links; `since` maps declarations to SDK versions."""

    def __init__(self, sdk: Sdk, targets: dict[str, str], since: dict[str, str]) -> None:
        self._sdk, self._targets, self._since = sdk, targets, since

    def link(self, name: str, shown: str = "") -> str:
        return f"[`{shown or name}`]({self._targets[name]})" if name in self._targets else f"`{shown or name}`"

    def inline(self, text: str) -> str:
        parts = TOKEN.split(" ".join(text.split()))
        escaped = "".join(self._token(part) if index % 2 else re.sub(r"([\\*<\[\]~$_])", r"\\\1", part)
                          for index, part in enumerate(parts))
        return re.sub(r"\\\*(\w[\w ]*\w)\\\*", r"*\1*", escaped)  # keep emphasis

    def _token(self, token: str) -> str:
        bare = token.strip("`")
        if bare.startswith("docs/") and bare.endswith(".md"):
            return f"[{bare}](../{bare.removeprefix('docs/')})"
        if bare.endswith(".h"):
            return self.link("grey/" + bare.removeprefix("grey/"), bare)
        if DISTINCTIVE.match(bare) and (name := re.split(r"::|\(", bare.removeprefix("grey::"))[0]) in self._targets:
            return self.link(name, bare)
        return f"`{bare}`" if token.endswith("()") or "::" in token else token

    def prose(self, comment: str) -> Iterator[str]:
        for kind, text in _blocks(comment):
            if kind == "code":
                yield code(textwrap.dedent(text), "text")
            elif kind == "list":
                yield "\n".join("- " + self.inline(item) for item in re.split(r"(?m)^- ", text)[1:])
            else:
                yield self.inline(text)

    def header(self, header: str) -> Iterator[str]:
        text = (self._sdk.include / header).read_text("utf-8")
        own = [each for each in self._sdk.declarations.values() if each.header == header]
        yield f"## {header}"
        yield from self.prose(sdk_comments.file_comment(text))
        for macro in re.findall(r"(?m)^#define (\w+) ", text):
            yield f"Defines the macro `{macro}`."
        if constants := [each for each in own if isinstance(each, Constant)]:
            yield table(["Constant", "Type", "Value", "Since", "Description"],
                        ([f"`{each.name}`", self._type(each.type), _value(each), self._since[each.name],
                          self._cell(each)] for each in constants))
        for each in own:
            if not isinstance(each, Constant):
                yield f"### {each.name}"
                yield from self._declaration(each)
        for block in re.findall(r'(?ms)^extern "C" \{\n(.*?)^\}', text):
            yield from ("### Exported symbols", code(block.strip()))

    def _declaration(self, each: Declaration) -> Iterator[str]:
        yield f"{self._summary(each)} Since SDK {self._since[each.name]}."
        if isinstance(each, Function):
            yield code(_signature(each))
        if not isinstance(each, Struct) or each.source.comment != "Frozen.":  # the summary says so
            yield from self.prose(each.source.comment)
        if isinstance(each, Enum):
            yield table(["Enumerator", "Value", "Description"],
                        ([f"`{member.name}`", _value(member), self._cell(member)]
                         for member in each.enumerators))
        elif isinstance(each, Struct):
            yield table(["Field", "Type", "Description"],
                        ([f"`{field.name}`", self._type(field.type), self._cell(field)]
                         for field in each.fields))
            yield from self._methods(each, each.helpers)
        elif isinstance(each, Interface):
            yield from self._methods(each, each.methods)

    def _summary(self, each: Declaration) -> str:
        if isinstance(each, Interface):
            return (f"Interface `{each.id}`" if each.id else "Interface") + (
                f", derived from {self.link(each.base)}." if each.base else ".")
        if isinstance(each, Struct):
            return f"{'Growing' if each.grows else 'Frozen'} struct of {each.size} bytes."
        if isinstance(each, Enum):
            return "Scoped enum." if each.scoped else "Unscoped enum."
        return "Inline function."

    def _cell(self, each: Declaration) -> str:
        return "<br>".join(self.inline(text) for text in (each.source.above, each.source.beside) if text)

    def _type(self, text: str) -> str:
        text = text.replace(" *", "*")
        return self.link(next((word for word in re.findall(r"\w+", text) if word in self._targets), text), text)

    def _methods(self, owner: Declaration, methods: list[Function]) -> Iterator[str]:
        """Methods that directly follow a commented one share its comment, as they do in the header."""
        groups: list[list[Function]] = []
        for method in methods:
            if method.source.starts_group or not groups or not groups[-1][0].source.above:
                groups.append([])
            groups[-1].append(method)
        for group in groups:
            if section := group[0].source.section:
                yield f"**The following methods:** {self.inline(section.lstrip('- '))}"
            yield f"#### {owner.name}::" + ", ".join(method.name for method in group)
            yield code("\n".join(map(_signature, group)))
            yield from self.prose(group[0].source.above)
            for method in group:
                if method.source.beside:
                    yield f"`{method.name}()`: {self.inline(method.source.beside)}"
                if method.has_body and isinstance(owner, Interface):
                    yield f"`{method.name}()` has a default implementation in C++."
            words = dict.fromkeys(re.findall(r"\w+", " ".join(method.type for method in group)))
            if types := [self.link(word) for word in words if word in self._targets and word != owner.name]:
                yield "Types: " + ", ".join(types) + "."


def check_complete(sdk: Sdk, header: str, markdown: str) -> None:
    """Fails if a line of the header's comments is missing from the rendered text."""
    def letters(text: str) -> str:
        return re.sub(r"[\W_]", "", text)

    shown = letters(re.sub(r"\]\([^)]*\)", "", markdown))
    for number, line in enumerate((sdk.include / header).read_text("utf-8").splitlines(), 1):
        is_forward_declaration_or_end = re.match(r"#endif|\}  // namespace|(class|struct) \w+;", line)
        if not is_forward_declaration_or_end and letters(line.partition("//")[2]) not in shown:
            raise SdkError(f"{header}:{number}: this comment belongs to no declaration, so the reference would omit it")
