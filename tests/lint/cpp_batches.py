"""Joins sources into batches, because clang-tidy spends most of its time on the library headers they share.

A batch holds the sources' text instead of including them: some checks see only the main file.
"""
import functools
import os
import re
from collections import defaultdict
from pathlib import Path

from cpp_units import QUOTED_INCLUDE, Unit, configurations, read, resolve

UNNAMED_NAMESPACE = re.compile(r"^namespace \{$(.*?)^\}  // namespace$", re.M | re.S)
# Entry points collide, and macros and global using-directives would leak into later files.
NEEDS_OWN_RUN = re.compile(r'^(extern "C"|int main\(|GREY_PLUGIN|#define|#undef|using namespace grey)', re.M)


def may_have_unused_using(text: str) -> bool:
    """In a batch, another file's use of the same name would hide the finding."""
    code = re.sub(r'//.*|"(?:\\.|[^"\\\n])*"', "", text)
    names = re.findall(r"^using [\w:]*::(\w+);", code, re.M)
    aliases = re.findall(r"^ *namespace (\w+) =", code, re.M)
    return not all(re.search(rf"(?<![\w:.]){use}\b", code) for use in names + [alias + "::" for alias in aliases])


def can_batch(unit: Unit) -> bool:
    text = read(unit.path)
    if not unit.inputs or configurations(unit.path) != [".clang-tidy"] or may_have_unused_using(text):
        return False
    return unit.path.endswith(".h") or (unit.path.endswith(".cc") and not NEEDS_OWN_RUN.search(text))


@functools.cache
def tested_macros(path: str) -> set[str]:
    return set(re.findall(r"\w+", " ".join(re.findall(r"^# *(?:el)?if.*", read(path), re.M))))


def group(units: list[Unit]) -> list[list[Unit]]:
    """One batch per component, largest first. A batch gets the flags of all its members, so they must agree
    on the language standard and on the macros that the project's own files test."""
    project_files = {path for unit in units for path in unit.inputs if not os.path.isabs(path)}
    significant = {"-std", "-DNDEBUG", *(f"-D{macro}" for path in project_files for macro in tested_macros(path))}
    batches = defaultdict(list)
    for unit in units:
        component = Path(unit.path).parent.parts[:2 if unit.path.startswith(("plugins/", "tests/")) else 1]
        batches[component, frozenset(flag for flag in unit.flags if flag.split("=")[0] in significant)].append(unit)
    return sorted(batches.values(), key=len, reverse=True)


def merged_flags(batch: list[Unit]) -> list[str]:
    return list(dict.fromkeys(flag for unit in batch for flag in unit.flags if flag != "-xc++"))


def concatenate(batch: list[Unit]) -> tuple[str, list[Unit]]:
    """Returns the main file's text, and the unit that each of its lines comes from."""
    texts, origins = [], []
    for index, unit in enumerate(batch):
        if unit.path.endswith(".h"):
            text = f'#include "{os.path.abspath(unit.path)}"'
        else:
            text = QUOTED_INCLUDE.sub(lambda found: f'#include "{resolve(found[1], unit.path, unit.flags)}"',
                                      read(unit.path))
        if unit.path.endswith("_test.cc"):
            text = UNNAMED_NAMESPACE.sub(rf"namespace batched_{index} {{ namespace {{\1}}}}", text)
        texts.append(text + "\n")
        origins += [unit] * texts[-1].count("\n")
    return "".join(texts), origins
