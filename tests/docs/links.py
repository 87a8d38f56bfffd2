#!/usr/bin/env python3
"""Checks relative links and anchors in Markdown, and the pages and headings that source files cite."""
import os
import re
import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote, urlsplit

OUTPUT_DIRECTORIES = {"build", "dist"}
SOURCE_SUFFIXES = {".h", ".cc", ".c", ".py", ".sh", ".txt", ".yaml", ".yml", ".in"}
LINK = re.compile(r"(?:\]\(|^\[[^\]]+\]: +)([^)\s]+)", re.M)
CITATION = re.compile(r'(?<![\w/])(docs/[\w/-]+\.md)(?:#([\w-]+)|,[\s/#]+\\?"([\w ]+)\\?")?')


def prose(page: Path) -> str:
    return re.sub(r"(?ms)^ *```.*?^ *```$", "", page.read_text("utf-8"))


def slug(heading: str) -> str:
    """The anchor that GitHub gives a heading."""
    return re.sub(r"[^\w -]", "", heading.strip().lower()).replace(" ", "-")


def anchors(page: Path) -> set[str]:
    counts = Counter(map(slug, re.findall(r"(?m)^#+ (.*)$", prose(page))))
    return {f"{name}-{index}" if index else name for name, count in counts.items() for index in range(count)}


def references(root: Path, file: Path) -> Iterator[tuple[Path, str]]:
    """The target and the anchor, possibly empty, of each local reference in a file."""
    if file.suffix == ".md":
        for url in map(urlsplit, LINK.findall(re.sub(r"`[^`]*`", "", prose(file)))):
            if not url.scheme:
                yield file.parent / unquote(url.path) if url.path else file, url.fragment
    elif file.suffix in SOURCE_SUFFIXES:
        for path, anchor, heading in CITATION.findall(file.read_text("utf-8", errors="replace")):
            yield root / path, anchor or slug(heading)


def source_files(root: Path) -> Iterator[Path]:
    for directory, children, names in os.walk(root):
        children[:] = sorted(name for name in children if name not in OUTPUT_DIRECTORIES and name[0] != ".")
        yield from (Path(directory, name) for name in sorted(names))


def problems(root: Path) -> Iterator[str]:
    for file in source_files(root):
        for target, anchor in references(root, file):
            place = f"{file.relative_to(root)}: {os.path.relpath(target, root)}"
            if not target.exists():
                yield f"{place} does not exist"
            elif anchor and target.suffix == ".md" and anchor not in anchors(target):
                yield f"{place} has no heading #{anchor}"


if __name__ == "__main__":
    sys.exit("\n".join(problems(Path(__file__).resolve().parents[2])) or 0)
