#!/usr/bin/env python3
"""Generates the index of docs/sdk-reference.md, and the pages under docs/sdk, from the SDK's headers.

The part of sdk-reference.md above the marker is written by hand, and sdk_topics.ini assigns headers to pages."""
import argparse
import configparser
import sys
from collections.abc import Iterator
from pathlib import Path

from generated_page import ROOT
from links import slug

sys.path[:0] = [str(ROOT / "sdk/c"), str(ROOT / "tests/abi")]
import contract  # noqa: E402
import sdk_comments  # noqa: E402
import sdk_model  # noqa: E402
from sdk_markdown import Renderer, check_complete, table  # noqa: E402
from sdk_model import Constant, Interface, Sdk, SdkError  # noqa: E402

INDEX = ROOT / "docs/sdk-reference.md"
PAGES = ROOT / "docs/sdk"
MARKER = "<!-- tests/docs/sdk_docs.py generates the rest of this page. -->\n"
NOTICE = ("Part of the [SDK reference](../sdk-reference.md), which has the [glossary](../sdk-reference.md#glossary). "
          "Generated from the headers by `tests/docs/sdk_docs.py`; do not edit.")


def first_versions(sdk: Sdk) -> dict[str, str]:
    """For each declaration, the SDK version that made it stable."""
    releases = contract.releases()
    since = {}
    for name in sdk.declarations:
        homes = {version: facts[f"header {name}"] for version, facts in releases.items() if f"header {name}" in facts}
        drafts = [version for version, header in homes.items() if "/draft/" in header]
        stable = next((version for version in homes if version not in drafts), "unreleased")
        since[name] = f"{stable} (draft in {drafts[0]})" if drafts else stable
    return since


class Reference:
    def __init__(self, sdk: Sdk) -> None:
        self.sdk = sdk
        self.since = first_versions(sdk)
        parser = configparser.ConfigParser()
        parser.read(Path(__file__).with_name("sdk_topics.ini"), "utf-8")
        self.topics = {f"{name}.md": parser[name] for name in parser.sections()}
        self.page_of = {f"grey/{header}": page for page, topic in self.topics.items()
                        for header in topic["headers"].split()}
        if odd := set(self.page_of) ^ {header for header in sdk.headers if "/draft/" not in header}:
            raise SdkError(f"tests/docs/sdk_topics.ini and the SDK disagree about {', '.join(sorted(odd))}")

    def renderer(self, prefix: str = "") -> Renderer:
        targets = {header: f"{prefix}{page}#{slug(header)}" for header, page in self.page_of.items()}
        for name, each in self.sdk.declarations.items():
            anchor = slug(each.header if isinstance(each, Constant) else name)
            targets[name] = f"{prefix}{self.page_of[each.header]}#{anchor}"
        return Renderer(self.sdk, targets, self.since)

    def page(self, page: str) -> Iterator[str]:
        topic, renderer = self.topics[page], self.renderer()
        headers = [header for header, home in self.page_of.items() if home == page]
        if any(slug(name) == slug(topic["title"]) for name in self.sdk.declarations):
            raise SdkError(f"the title of {page} would take the anchor of a type: change it in sdk_topics.ini")
        yield from (f"# {topic['title']}", topic["summary"], NOTICE)
        yield table(["Header", "Types and functions"], (
            [renderer.link(header), ", ".join(renderer.link(name) for name, each in self.sdk.declarations.items()
                                              if each.header == header and not isinstance(each, Constant))]
            for header in headers))
        for header in headers:
            text = "\n\n".join(renderer.header(header))
            check_complete(self.sdk, header, text)
            yield text

    def index(self) -> Iterator[str]:
        renderer = self.renderer("sdk/")
        yield "## Topics"
        yield table(["Page", "Contents"], ([f"[{topic['title']}](sdk/{page})", topic["summary"]]
                                           for page, topic in self.topics.items()))
        yield "## Interfaces"
        yield table(["Id", "Class", "Header", "Since SDK"], sorted(
            [f"`{each.id}`", renderer.link(name), renderer.link(each.header), self.since[name]]
            for name, each in self.sdk.declarations.items() if isinstance(each, Interface) and each.id))
        yield "## Glue headers"
        yield table(["Header", "Purpose"], (
            [f"`grey/glue/{path.name}`",
             renderer.inline(sdk_comments.file_comment(path.read_text("utf-8")).replace("\n", " ").split(". ")[0]
                             .rstrip("."))]
            for path in sorted(self.sdk.include.glob("grey/glue/*.h"))))

    def files(self) -> dict[Path, str]:
        handwritten, marker, _ = INDEX.read_text("utf-8").partition(MARKER)
        if not marker:
            raise SdkError(f"{INDEX.name} has lost the line {MARKER}")
        pages = {PAGES / page: "\n\n".join(self.page(page)) + "\n" for page in self.topics}
        return {INDEX: f"{handwritten}{marker}\n" + "\n\n".join(self.index()) + "\n", **pages}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="fail if a page is out of date; write nothing")
    options = parser.parse_args()
    try:
        files = Reference(sdk_model.load()).files()
    except SdkError as error:
        sys.exit(str(error))
    obsolete = [path for path in PAGES.glob("*.md") if path not in files]
    stale = [path for path, text in files.items() if not path.exists() or path.read_text("utf-8") != text]
    if options.check and stale + obsolete:
        names = ", ".join(str(path.relative_to(ROOT)) for path in stale + obsolete)
        sys.exit(f"out of date: {names}; run {sys.argv[0]}")
    for path in obsolete:
        path.unlink()
    for path in stale:
        path.write_text(files[path], "utf-8")


if __name__ == "__main__":
    main()
