#!/usr/bin/env python3
"""Checks that the index leads to every page, and that the links which releases cite resolve."""
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path

import links

# The index must link these directly.
TASKS = ("installation.md", "backups.md#undoing-a-mistake", "operations.md#replacing-a-node",
         "etcd.md#migration", "security.md#rotate-the-ca")


def linked_pages(manual: Path, page: Path) -> set[Path]:
    """A link to a subdirectory leads to the pages in it."""
    pages: set[Path] = set()
    for target, _ in links.references(manual.parent, page):
        target = target.resolve()
        if manual in target.parents:
            pages.update(target.glob("*.md") if target.is_dir() else [target])
    return {each for each in pages if each.suffix == ".md" and each.exists()}


def index_problems(manual: Path, tasks: Iterable[str]) -> Iterator[str]:
    """The index links each top-level page; a page in a subdirectory may take a second link."""
    index = manual / "README.md"
    direct = linked_pages(manual, index) | {index}
    indirect = direct.union(*(linked_pages(manual, page) for page in direct))
    for page in sorted(manual.rglob("*.md")):
        if page not in (direct if page.parent == manual else indirect):
            yield f"the index does not lead to {page.relative_to(manual)}"
    for task in tasks:
        if task not in links.LINK.findall(links.prose(index)):
            yield f"the index does not link the task {task}"


def released_link_problems(manual: Path, released: Iterable[str]) -> Iterator[str]:
    for link in released:
        name, _, anchor = link.partition("#")
        if not (manual / name).is_file() or anchor and anchor not in links.anchors(manual / name):
            yield f"a release cites {link}, which no longer exists; restore the page or heading"


def main() -> str | int:
    here = Path(__file__).resolve().parent
    manual = here.parents[1] / "docs"
    lines = (here / "released_links.txt").read_text("utf-8").splitlines()
    released = [line for line in lines if line and not line.startswith("#")]
    problems = [*index_problems(manual, TASKS), *released_link_problems(manual, released)]
    return "\n".join(problems) or 0


if __name__ == "__main__":
    sys.exit(main())
