#!/usr/bin/env python3
"""Lints every file added since the baseline release. Older files are exempt, also when moved.

C++: clang-format and clang-tidy. Python: flake8, and mypy unless it is a *_test.py. Shell: shellcheck.
JavaScript and TypeScript: Prettier and ESLint, and tsc for the web console and the client.
CSS and HTML: Prettier. Go: gofmt, and go vet for files in a module.
Recently changed C++ sources, old or new, must also compile alone, which a unity build does not prove.
Exit status: 0 clean, 1 findings, 2 the check could not run.
"""
import argparse
import os
import re
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import cpp_checks
import cpp_units
from lint_tools import CLANG_FORMAT_VERSION, CORES, Command, LintError, has_other_clang_format, passes

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "npm"))
import npm_tools  # noqa: E402

CONSOLE = "plugins/api_http/console/"
PYTHON_CLIENT = "sdk/clients/python/"
JS_CLIENT = "sdk/clients/js/"
BASELINE = "c485336ebcaf14022cedb02603f021b998461913"
LAST_BUILD_WITHOUT_UNITY = "bde5898d"
LAST_COMPLETE_PASS = "5a497295"  # a commit on which this script passed without --changed
MANY_CHANGED = 200
BUILD_DIR = Path("build/lint")
CPP = (".cc", ".h", ".c")
MAX_CHANGED = 10


def git(*arguments: str) -> list[str]:
    """Runs a git command that prints NUL-terminated fields, and returns them."""
    done = subprocess.run(["git", *arguments], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise LintError(f"{done.stderr.strip()}\nLinting needs a clone with full history (git fetch --unshallow).")
    return done.stdout.split("\0")[:-1]


def new_files(baseline: str) -> list[str]:
    exempt = set(git("ls-tree", "-r", "-z", "--name-only", baseline))
    # Following renames commit by commit also recognizes a file that was moved and later rewritten.
    only_renames = ["-z", "--find-renames", "--diff-filter=R", "--name-status"]
    renames = git("log", "--reverse", "--format=", *only_renames, f"{baseline}..HEAD")
    renames += git("diff", *only_renames, "HEAD")
    for source, destination in zip(renames[1::3], renames[2::3]):
        if source in exempt:
            exempt.add(destination)
    present = git("ls-files", "-z", "--cached", "--others", "--exclude-standard")
    return sorted(path for path in set(present) - exempt if os.path.isfile(path))


def changed_files(since: str) -> list[str]:
    """Uncommitted files, then committed ones, newest first."""
    paths = git("diff", "-z", "--name-only", "HEAD") + git("ls-files", "-z", "--others", "--exclude-standard")
    paths += git("log", "-z", "--format=", "--name-only", f"{since}..HEAD")
    return list(dict.fromkeys(paths))


def due_for_tidy(new: list[str], options: argparse.Namespace) -> list[str]:
    """With --changed: the files that differ from the last complete pass, and a share of the others."""
    changed = set(git("diff", "-z", "--name-only", "--no-renames", options.last_pass))
    changed.update(git("ls-files", "-z", "--others", "--exclude-standard"))
    if any(os.path.basename(path) == ".clang-tidy" for path in changed):
        return new
    # A header is checked with its source. A contiguous share spans few components, so it needs few batches.
    stems = sorted({os.path.splitext(path)[0] for path in new})
    due = {os.path.splitext(path)[0] for path in changed.intersection(new)}
    if len(due) > MANY_CHANGED:
        print(f"lint: {len(due)} units have changed since {options.last_pass}; to make this faster, "
              "run tests/lint/lint.py and advance LAST_COMPLETE_PASS")
    if options.share:
        number, count = options.share
        due.update(stems[len(stems) * (number - 1) // count:len(stems) * number // count])
    return [path for path in new if os.path.splitext(path)[0] in due]


def parse_share(text: str) -> tuple[int, int]:
    found = re.fullmatch(r"(\d+)/(\d+)", text)
    if not found or not 1 <= int(found[1]) <= int(found[2]):
        raise argparse.ArgumentTypeError("expected K/N with K from 1 to N, such as 3/8")
    return int(found[1]), int(found[2])


def select(paths: list[str], selected: set[str]) -> list[str]:
    return [path for path in paths
            if os.path.isfile(path) and (not selected or selected & {path, *map(str, Path(path).parents)})]


def is_script(path: str, suffix: str, interpreter: bytes) -> bool:
    with open(path, "rb") as file:
        return path.endswith(suffix) or re.match(rb"#!.*\b" + interpreter + rb"\b", file.readline(200)) is not None


def python_commands(files: list[str]) -> list[Command]:
    commands = [["flake8", "--max-line-length=120", *files]] if files else []
    if any(path.startswith(PYTHON_CLIENT) for path in files):
        commands.append(["mypy", "--strict", "--python-version=3.10", f"--cache-dir={BUILD_DIR}/mypy/{PYTHON_CLIENT}",
                         f"{PYTHON_CLIENT}grey_client"])
    sources = [path for path in files if not path.endswith("_test.py") and not path.startswith(PYTHON_CLIENT)]
    # One run per directory, because scripts import their siblings by bare name.
    for directory in sorted({os.path.dirname(path) for path in sources}):
        commands.append(["mypy", "--strict", "--allow-untyped-calls", "--allow-subclassing-any", "--no-warn-return-any",
                         "--follow-imports=silent", "--ignore-missing-imports",
                         f"--cache-dir={BUILD_DIR}/mypy/{directory}",
                         *(path for path in sources if os.path.dirname(path) == directory)])
    return commands


def web_commands(files: list[str], rewrite: bool) -> list[Command]:
    scripts = [path for path in files if path.endswith((".js", ".mjs", ".cjs", ".ts", ".mts"))]
    formatted = scripts + [path for path in files if path.endswith((".css", ".html"))]
    if not formatted:
        return []
    tools = npm_tools.install() / ".bin"
    if rewrite:
        return [[str(tools / "prettier"), "--write", *formatted]]
    commands = [[str(tools / "prettier"), "--check", *formatted]]
    if scripts:
        commands.append([str(tools / "eslint"), "--config=tests/lint/eslint.config.mjs", "--max-warnings=0", *scripts])
    if any(path.startswith(CONSOLE) for path in scripts):
        commands.append([str(tools / "tsc"), "--project", "tests/lint/tsconfig.json"])
    if any(path.startswith(JS_CLIENT) for path in scripts):
        commands.append([str(tools / "tsc"), "--project", JS_CLIENT, "--noEmit",
                         "--typeRoots", str(tools.parent / "@node18")])
    return commands


def go_passes(name: str, arguments: list[str], directory: Path) -> bool:
    """Any standard output is a finding, because gofmt reports differences with status 0."""
    command = name.split() + arguments
    if not shutil.which(command[0]):
        raise LintError(f"{command[0]} is not installed: run packaging/install-deps.sh --full-tests")
    home = os.getenv("HOME") or str(Path("build/go-home").resolve())  # Go needs one for its caches
    done = subprocess.run(command, cwd=directory, env=os.environ | {"GOPROXY": "off", "GOWORK": "off", "HOME": home},
                          capture_output=True, text=True, check=False)
    if done.returncode != 0 or done.stdout:
        print(f"{name} failed in {directory}:\n{done.stdout}{done.stderr}", flush=True)
        return False
    return True


def check_go(files: list[str]) -> list[bool]:
    sources = [path for path in files if path.endswith(".go")]
    # The programs without a module need etcd's libraries, which only their own tests install.
    packages = {path.parent for path in map(Path, sources) if any((each / "go.mod").exists() for each in path.parents)}
    results = [go_passes("gofmt", ["-d", *sources], Path())] if sources else []
    return results + [go_passes("go vet", ["."], package) for package in sorted(packages)]


def check_cpp(files: list[str], selected: set[str], options: argparse.Namespace) -> list[bool]:
    new = [path for path in files if path.endswith(CPP)]
    if options.changed:
        new = due_for_tidy(new, options)
    candidates = git("ls-files", "-z") if options.each else changed_files(options.since)
    candidates = [path for path in select(candidates, selected) if path.endswith(CPP)]
    if not new and not candidates:
        return []
    database = cpp_units.load_database(options.build_dir) if options.build_dir else {}
    # A unity build does not list the flags of each source.
    if not options.build_dir or any("/Unity/unity_" in source for source in database):
        cpp_units.configure(BUILD_DIR)
        database = cpp_units.load_database(BUILD_DIR)
    singly = set(new) if options.each else set()
    for source in filter(None, (cpp_units.source_for(path, database) for path in candidates)):
        if not options.each and len(singly | {source}) > MAX_CHANGED:
            print(f"lint: only the last {MAX_CHANGED} changed sources are checked singly; --each checks all")
            break
        singly.add(source)
    return cpp_checks.check(cpp_units.make_units(new, sorted(singly - set(new)), database), singly)


def lint_commands(files: list[str]) -> list[Command]:
    cpp = [path for path in files if path.endswith(CPP)]
    shell = [path for path in files if is_script(path, ".sh", rb"(ba)?sh")]
    commands = python_commands([path for path in files if is_script(path, ".py", rb"python3?")])
    commands += web_commands(files, rewrite=False)
    if shell:
        commands.append(["shellcheck", *shell])
    if cpp and has_other_clang_format():
        print(f"lint: the C++ layout is not checked, because that needs clang-format {CLANG_FORMAT_VERSION}")
    elif cpp:
        commands.append(["clang-format", "--dry-run", "--Werror", *cpp])
    return commands


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("files", nargs="*", help="lint only the new files among or under these paths")
    parser.add_argument("--fast", action="store_true", help="skip clang-tidy and the compiler")
    parser.add_argument("--each", action="store_true", help="check every C++ source singly (slow)")
    parser.add_argument("--changed", action="store_true",
                        help="run clang-tidy only on the files that differ from the last complete pass")
    parser.add_argument("--share", type=parse_share, metavar="K/N", help="with --changed: also on the Kth of N shares")
    parser.add_argument("--last-pass", default=LAST_COMPLETE_PASS, help="the commit of the last complete pass")
    parser.add_argument("--format", action="store_true", help="reformat with Prettier instead of checking")
    parser.add_argument("--root", type=Path, default=Path(__file__).resolve().parents[2], help="the repository")
    parser.add_argument("--build-dir", type=Path, help=f"a non-unity build to use instead of {BUILD_DIR}")
    parser.add_argument("--since", default=LAST_BUILD_WITHOUT_UNITY, help="only later commits count as changes")
    parser.add_argument("--baseline", default=BASELINE, help="the commit whose files are exempt")
    options = parser.parse_args()
    if missing := [path for path in options.files if not os.path.exists(path)]:
        parser.error(f"no such file or directory: {', '.join(missing)}")
    if options.share and not options.changed:
        parser.error("--share needs --changed")
    selected = {os.path.relpath(path, options.root) for path in options.files}
    os.chdir(options.root)
    try:
        files = select(new_files(options.baseline), selected)
        commands = web_commands(files, rewrite=True) if options.format else lint_commands(files)
        with ThreadPoolExecutor(CORES) as pool:
            results = list(pool.map(passes, commands))
        if not options.format:
            results += check_go(files)
        if not options.fast and not options.format:
            results += check_cpp(files, selected, options)
    except (LintError, npm_tools.InstallError) as error:
        print(f"lint: {error}", file=sys.stderr)
        return 2
    print(f"lint: {len(files)} new files; {results.count(False)} of {len(results)} checks failed")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
