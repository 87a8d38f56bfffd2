#!/usr/bin/env python3
"""Generates docs/greyctl.md from the output of greyctl --help."""
import re
import subprocess
import sys
from pathlib import Path

import generated_page
from links import slug

HEAD = """# greyctl reference

Generated from `greyctl --help` by `tests/docs/greyctl_docs.py`; do not edit. [Operations](operations.md) describes the
procedures that use these commands, and [Scripting greyctl](scripting.md) the conventions that they share.
"""


def help_paragraphs(build: Path, command: str = "") -> list[str]:
    text = subprocess.check_output([str(build / "bin/greyctl"), *command.split(), "--help"], text=True, timeout=60)
    return text.strip().split("\n\n")


def body(paragraph: str) -> str:
    return paragraph.partition("\n")[2]


def section(title: str, text: str) -> str:
    return f"\n## {title}\n\n```text\n{text}\n```\n"


def generate(build: Path) -> str:
    _title, _usage, *tasks, global_flags, _examples, exit_codes = help_paragraphs(build)
    text = HEAD
    names = []
    for task in tasks:
        text += f"\n| {task.partition(':')[0]} | Purpose |\n|---|---|\n"
        for line in body(task).splitlines():
            name, summary = re.split(r" {2,}", line.strip(), maxsplit=1)
            text += f"| [`{name}`](#{slug(name)}) | {summary} |\n"
            names.append(name)
    text += section("Global flags", body(global_flags)) + section("Exit codes", exit_codes)
    for name in names:
        *specific, _global_flag_names = help_paragraphs(build, name)
        text += section(name, "\n\n".join(specific))
    return text


if __name__ == "__main__":
    sys.exit(generated_page.main(generated_page.ROOT / "docs/greyctl.md", generate))
