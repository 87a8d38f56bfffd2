#!/usr/bin/env python3
"""Lints every file added since the baseline release. Older files are exempt, also when moved.

C++: clang-format and clang-tidy. Python: flake8, and mypy unless it is a *_test.py. Shell: shellcheck.
JavaScript and TypeScript: Prettier and ESLint, and tsc for the web console. CSS and HTML: Prettier.
Exit status: 0 clean, 1 findings, 2 the check could not run.
"""
import argparse
import json
import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "npm"))
import npm_tools  # noqa: E402

CONSOLE = "plugins/api_http/console/"
BASELINE = "c485336ebcaf14022cedb02603f021b998461913"
Command = list[str]


class LintError(Exception):
    """The check cannot run."""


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


def is_script(path: str, suffix: str, interpreter: bytes) -> bool:
    with open(path, "rb") as file:
        return path.endswith(suffix) or re.match(rb"#!.*\b" + interpreter + rb"\b", file.readline(200)) is not None


def python_commands(files: list[str]) -> list[Command]:
    commands = [["flake8", "--max-line-length=120", *files]] if files else []
    sources = [path for path in files if not path.endswith("_test.py")]
    # One run per directory, because scripts import their siblings by bare name.
    for directory in sorted({os.path.dirname(path) for path in sources}):
        commands.append(["mypy", "--strict", "--allow-untyped-calls", "--allow-subclassing-any", "--no-warn-return-any",
                         "--follow-imports=silent", "--ignore-missing-imports", "--cache-dir=/dev/null",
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
    return commands


def clang_tidy_commands(files: list[str], build_dir: Path) -> list[Command]:
    if not files:
        return []
    database = build_dir / "compile_commands.json"
    if not database.exists():
        raise LintError(f"{database} is missing: run cmake --preset release, or pass --fast")
    # One entry per file, without GCC's precompiled header, which Clang cannot read.
    entries = {entry["file"]: entry for entry in reversed(json.loads(database.read_text()))}
    for entry in entries.values():
        entry["command"] = re.sub(r' -include ("[^"]*cmake_pch\.hxx"|\S*cmake_pch\.hxx)', "", entry["command"])
    (build_dir / "lint").mkdir(exist_ok=True)
    (build_dir / "lint" / database.name).write_text(json.dumps(list(entries.values())))
    # A header has no entry and borrows the flags of a similar file, which may not use the SDK.
    includes = [f"--extra-arg=-I{path}" for path in sorted(Path.cwd().glob("sdk/**/include"))]
    commands = []
    for path in files:
        stem = os.path.splitext(path)[0]
        if path.endswith(".h") and stem + ".cc" in files:
            continue  # checked with its source file
        own_header = re.escape(stem + ".h") + "$" if stem + ".h" in files else "^$"
        commands.append(["clang-tidy", "--quiet", "--warnings-as-errors=*", f"--header-filter={own_header}",
                         "--extra-arg=-w", *includes, "-p", str(build_dir / "lint"), path])
        if path.endswith(".c"):
            commands[-1] += ["--", "-std=c11"]  # the database has only C++ flags to borrow
    return commands


def lint_commands(files: list[str], build_dir: Path, fast: bool) -> list[Command]:
    cpp = [path for path in files if path.endswith((".cc", ".h", ".c"))]
    shell = [path for path in files if is_script(path, ".sh", rb"(ba)?sh")]
    commands = python_commands([path for path in files if is_script(path, ".py", rb"python3?")])
    commands += web_commands(files, rewrite=False)
    if shell:
        commands.append(["shellcheck", *shell])
    if cpp:
        commands.append(["clang-format", "--dry-run", "--Werror", *cpp])
    return commands if fast else commands + clang_tidy_commands(cpp, build_dir)


def passes(command: Command) -> bool:
    try:
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    except FileNotFoundError as error:
        raise LintError(f"{command[0]} is not installed: run packaging/install-deps.sh --tests") from error
    if done.returncode != 0:
        print(f"{os.path.basename(command[0])} failed:\n{done.stdout}", flush=True)
    return done.returncode == 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("files", nargs="*", help="lint only the new files among or under these paths")
    parser.add_argument("--fast", action="store_true", help="skip clang-tidy")
    parser.add_argument("--format", action="store_true", help="reformat with Prettier instead of checking")
    parser.add_argument("--root", type=Path, default=Path(__file__).resolve().parents[2], help="the repository")
    parser.add_argument("--build-dir", type=Path, default=Path("build/release"), help="relative to the repository")
    parser.add_argument("--baseline", default=BASELINE, help="the commit whose files are exempt")
    options = parser.parse_args()
    selected = {os.path.relpath(path, options.root) for path in options.files}
    os.chdir(options.root)
    try:
        files = [path for path in new_files(options.baseline)
                 if not selected or selected & {path, *map(str, Path(path).parents)}]
        commands = (web_commands(files, rewrite=True) if options.format
                    else lint_commands(files, options.build_dir, options.fast))
        with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
            results = list(pool.map(passes, commands))
    except (LintError, npm_tools.InstallError) as error:
        print(f"lint: {error}", file=sys.stderr)
        return 2
    print(f"lint: {len(files)} new files; {results.count(False)} of {len(results)} checks failed")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
