"""The C and C++ files to check, with their compiler flags and a hash of everything that a check reads."""
import functools
import hashlib
import json
import os
import re
import shlex
import shutil
import subprocess
from dataclasses import dataclass, field
from pathlib import Path

from lint_tools import CLANG_SCAN_DEPS, CLANG_TIDY, CORES, Command, LintError, run

Database = dict[str, Command]
QUOTED_INCLUDE = re.compile(r'^#include "([^"]+)"', re.M)


@dataclass(eq=False)
class Unit:
    """A source with its own header, or a header that has no new source."""
    path: str
    compiler: str
    flags: list[str]
    linted: list[str]  # the files whose findings count; empty for an exempt source, which is only compiled
    inputs: list[str] = field(default_factory=list)  # empty if preprocessing failed
    key: str = ""


@functools.cache
def read(path: str) -> str:
    return Path(path).read_text(encoding="utf-8", errors="replace")


@functools.cache
def gcc_library_flag() -> str:
    """Gives Clang the headers of the default GCC. It would otherwise choose the newest one below /usr."""
    return f"--gcc-install-dir={Path(run(['g++', '-print-libgcc-file-name']).stdout.strip()).parent}"


def configure(build_dir: Path) -> None:
    done = run(["cmake", "--preset", "release", "-B", str(build_dir), "-DCMAKE_UNITY_BUILD=OFF"])
    if done.returncode != 0:
        raise LintError(f"cannot configure {build_dir}; fix the error, or pass --fast:\n{done.stdout}")


def load_database(build_dir: Path) -> Database:
    """Maps each source to its compiler and flags, one word per flag."""
    path = build_dir / "compile_commands.json"
    if not path.exists():
        raise LintError(f"{path} is missing: omit --build-dir, or pass --fast")
    database: Database = {}
    for entry in json.loads(path.read_text()):
        command = []
        words = iter(shlex.split(entry["command"]))
        for word in words:
            if word in ("-o", "-c"):
                next(words)
            else:
                command.append(word + next(words) if word in ("-isystem", "-include") else word)
        database.setdefault(os.path.relpath(os.path.realpath(entry["file"])), command)
    return database


def command_for(path: str, database: Database) -> Command:
    if path in database:
        return database[path]
    sdk = [f"-I{include}" for include in sorted(Path.cwd().glob("sdk/**/include"))]
    if path.endswith(".c"):
        return ["cc", "-std=c11", *sdk]
    # Borrows from the nearest directory. The longest command is a test's, which has the most include paths.
    nearest = max(database, key=lambda other: (os.path.commonprefix([path, other]).count("/"), len(database[other])))
    return [*database[nearest], *sdk, *(["-xc++"] if path.endswith(".h") else [])]


def make_units(new: list[str], exempt: list[str], database: Database) -> list[Unit]:
    units = []
    for path in new + exempt:
        stem = os.path.splitext(path)[0]
        if not (path.endswith(".h") and stem + ".cc" in new):
            compiler, *flags = command_for(path, database)
            linted = sorted({path, stem + ".h"}.intersection(new)) if path in new else []
            units.append(Unit(path, compiler, flags, linted))
    return units


def source_for(path: str, database: Database) -> str | None:
    """The source that proves `path` compiles alone. tests/tidy/headers_test.py covers headers that have none."""
    own = os.path.splitext(path)[0] + ".cc"
    if own in database:
        return own
    for source in filter(os.path.isfile, database):
        first = QUOTED_INCLUDE.search(read(source))
        if first and path.endswith(first[1]) and resolve(first[1], source, database[source]) == os.path.abspath(path):
            return source
    return None


def resolve(include: str, source: str, flags: list[str]) -> str:
    directories = [os.path.dirname(source), *(flag[2:] for flag in flags if flag.startswith("-I"))]
    candidates = (os.path.abspath(os.path.join(directory, include)) for directory in directories)
    return next(filter(os.path.isfile, candidates), include)


def scan(units: list[Unit], scratch: Path) -> None:
    """Sets each unit's inputs and key. Scanning on every run also notices a header that shadows another."""
    database = scratch / "scan.json"
    database.write_text(json.dumps([
        {"directory": os.getcwd(), "file": unit.path,
         "arguments": [shutil.which(unit.compiler) or unit.compiler, *unit.flags, gcc_library_flag(), "-w",
                       "-c", unit.path, "-o", str(index)]}
        for index, unit in enumerate(units)]))
    rules = run([CLANG_SCAN_DEPS, f"--compilation-database={database}", "-j", str(CORES)], subprocess.DEVNULL).stdout
    for target, prerequisites in re.findall(r"^(\d+):(.*)", rules.replace("\\\n", ""), re.M):
        unit = units[int(target)]
        unit.inputs = sorted(set(map(input_path, re.findall(r"(?:\\ |\S)+", prerequisites))))
        unit.key = cache_key(unit)


@functools.cache
def input_path(prerequisite: str) -> str:
    """Undoes Make's quoting. The result is relative for a file of the checkout."""
    path = re.sub(r"\\([ #])", r"\1", prerequisite).replace("$$", "$")
    return os.path.realpath(path).removeprefix(os.getcwd() + "/")


def configurations(path: str) -> list[str]:
    return [str(parent / ".clang-tidy") for parent in Path(path).parents if (parent / ".clang-tidy").exists()]


def digest(path: str) -> str:
    return hashlib.sha256(Path(path).read_bytes()).hexdigest()


initial_digest = functools.cache(digest)


@functools.cache
def tool_identity(tool: str) -> list[str]:
    version = re.sub(r"Host CPU.*", "", run([tool, "--version"]).stdout)
    return [version, *(digest(str(script)) for script in sorted(Path(__file__).parent.glob("cpp_*.py")))]


def cache_key(unit: Unit) -> str:
    parts = [tool_identity(CLANG_TIDY if unit.linted else unit.compiler), unit.path, unit.linted,
             [flag.replace(os.getcwd(), ".") for flag in unit.flags],
             [(path, initial_digest(path)) for path in unit.inputs + configurations(unit.path)]]
    return hashlib.sha256(json.dumps(parts).encode()).hexdigest()


def unchanged_since_scan(unit: Unit) -> bool:
    return all(os.path.isfile(path) and digest(path) == initial_digest(path)
               for path in unit.inputs + configurations(unit.path) if not os.path.isabs(path))
