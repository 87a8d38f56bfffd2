"""Runs clang-tidy on batches and single files. Only a single run can fail the lint: a batch names suspects."""
import os
import re
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import cpp_batches
import pass_cache
from cpp_units import Unit, gcc_library_flag, scan, unchanged_since_scan
from lint_tools import CLANG_TIDY, CORES, Command, passes, run

ERROR = re.compile(r"^(.+?):(\d+):\d+: error: (.*)", re.M)
# Suffixes of cache keys. A pass in a batch does not prove that the file compiles alone.
SINGLE, BATCHED = ".single", ".batched"


def clang_tidy(path: str, units: list[Unit], flags: list[str], *options: str) -> Command:
    headers = [header for unit in units for header in unit.linted if header.endswith(".h")]
    # Clang does not normalize paths, and some include directories end in "/..".
    names = "|".join(re.escape(header).replace("/", r"/([^/]+/\.\./)*") for header in headers)
    return [CLANG_TIDY, "--quiet", "--warnings-as-errors=*", f"--header-filter=(^|/)({names or '/'})$", *options,
            path, "--", *flags, gcc_library_flag(), "-w"]


def remember(unit: Unit, mode: str) -> None:
    if unit.key and unchanged_since_scan(unit):
        pass_cache.add(unit.key + mode)


def check_single(unit: Unit) -> bool:
    """After a pass in a batch, it only remains to compile the file alone, which is five times faster."""
    needs_tidy = unit.linted and not pass_cache.contains(unit.key + BATCHED)
    passed = passes(clang_tidy(unit.path, [unit], unit.flags) if needs_tidy
                    else [unit.compiler, *unit.flags, "-fsyntax-only", "-w", unit.path])
    if passed:
        remember(unit, SINGLE)
    return passed


def check_batch(batch: list[Unit]) -> list[Unit]:
    """Returns the units that still need a single run."""
    if len(batch) < 2:
        return batch
    text, origins = cpp_batches.concatenate(batch)
    with tempfile.NamedTemporaryFile("w", encoding="utf-8", suffix=".cc") as main:
        main.write(text)
        main.flush()
        flags = [*cpp_batches.merged_flags(batch), "-ferror-limit=0"]
        done = run(clang_tidy(main.name, batch, flags, "--config-file=.clang-tidy"))
    errors = ERROR.findall(done.stdout)
    suspects: set[Unit] = set()
    for path, line, _ in errors:
        suspects.update([origins[int(line) - 1]] if path == main.name else responsible_for(path, batch))
    if done.returncode != 0:
        reason = errors[0][2] if errors else f"exit status {done.returncode}"
        if done.returncode < 0 or not suspects:
            suspects = set(batch)
        print(f"lint: rechecking {' '.join(sorted(unit.path for unit in suspects))} singly: {reason}", flush=True)
    others = [unit for unit in batch if unit not in suspects]
    if "[clang-diagnostic-error]" in done.stdout:  # a compile error can hide findings in any file
        return [*suspects, *check_batch(others)]
    for unit in others:
        remember(unit, BATCHED)
    return list(suspects)


def responsible_for(header: str, batch: list[Unit]) -> list[Unit]:
    path = os.path.realpath(header).removeprefix(os.getcwd() + "/")
    return [unit for unit in batch if path in unit.linted] or [unit for unit in batch if path in unit.inputs] or batch


def check(units: list[Unit], singly: set[str]) -> list[bool]:
    """Returns one result for each unit, in no particular order. The paths in `singly` must also compile alone."""
    with tempfile.TemporaryDirectory() as scratch:
        scan(units, Path(scratch))
    pending = [unit for unit in units if not pass_cache.contains(unit.key + SINGLE)
               and (unit.path in singly or not pass_cache.contains(unit.key + BATCHED))]
    batched = [unit for unit in pending
               if unit.linted and cpp_batches.can_batch(unit) and not pass_cache.contains(unit.key + BATCHED)]
    singles = [unit for unit in pending if unit not in batched or unit.path in singly]
    with ThreadPoolExecutor(CORES) as pool:
        for suspects in pool.map(check_batch, cpp_batches.group(batched)):
            singles += [unit for unit in suspects if unit not in singles]
        results = list(pool.map(check_single, singles))
    pass_cache.trim()
    print(f"lint: C++: {len(units) - len(pending)} cached, {len(pending) - len(singles)} batched, "
          f"{len(singles)} single")
    return results + [True] * (len(units) - len(singles))
