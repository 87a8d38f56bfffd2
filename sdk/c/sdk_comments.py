"""Finds the comments that belong to a declaration. Clang attaches only Doxygen comments reliably."""
import re
from dataclasses import dataclass


@dataclass
class Source:
    line: int
    text: str  # of the declaration
    section: str  # a comment further up that a blank line separates from it
    above: str  # the comment lines directly above it
    beside: str  # the comment after it on its last line, with continuation lines
    starts_group: bool  # a blank line or a comment separates it from the previous declaration

    @property
    def comment(self) -> str:
        return "\n".join(filter(None, (self.above, self.beside)))


def uncomment(lines: list[str]) -> str:
    return "\n".join(re.sub(r"^\s*// ?", "", line) for line in lines)


def _comment_run(lines: list[str], column: int) -> list[str]:
    """The first lines that are only a comment, starting in `column`."""
    count = 0
    while count < len(lines) and lines[count].startswith(" " * column + "//"):
        count += 1
    return lines[:count]


def file_comment(header: str) -> str:
    return uncomment(_comment_run(header.split("\n"), 0))


def source(header: bytes, begin: int, end: int) -> Source:
    """Describes the declaration between two byte offsets."""
    *earlier, indent = header[:begin].decode().split("\n")
    rest, *later = header[end:].decode().split("\n")
    above = [] if indent.strip() else _comment_run(earlier[::-1], len(indent))[::-1]
    before = earlier[:len(earlier) - len(above)]
    section = _comment_run(before[-2::-1], len(indent))[::-1] if indent.isspace() and before[-1:] == [""] else []
    beside = []
    if trailing := re.match(r"[;,]?\s*(?=//)", rest):
        column = len(header[:end].decode().rpartition("\n")[2]) + trailing.end()
        beside = [rest[trailing.end():], *_comment_run(later, column)]
    return Source(len(earlier) + 1, header[begin:end].decode(), uncomment(section), uncomment(above),
                  uncomment(beside), bool(above) or not earlier or not earlier[-1].strip())
