#!/usr/bin/env python3
"""Checks the SDK's headers against every release: its contract (sdk-X.Y.txt) and its layout (sdk-X.Y.abi).

After raising kSdkMinor, --write adds the two files of that version. It never replaces a file. To extend a version
that is not released yet, delete its two files first. When it is released, add them to released.sha256."""
import argparse
import hashlib
import platform
import shutil
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "sdk/c"))
import abigail  # noqa: E402
import contract  # noqa: E402
import sdk_model  # noqa: E402

SKIPPED = 77


def altered_files(baselines):
    for line in (baselines / "released.sha256").read_text("utf-8").splitlines():
        digest, name = line.split()
        path = baselines / name
        if not path.exists() or hashlib.sha256(path.read_bytes()).hexdigest() != digest:
            yield f"{name} belongs to a release and must not change: restore it from git"


def incompatibilities(sdk, library, baselines):
    for version, facts in contract.releases(baselines).items():
        yield from (f"SDK {version}: {each}" for each in contract.violations(facts, sdk))
        if library:
            if report := abigail.differences(baselines / f"sdk-{version}.abi", library, contract.grown(facts, sdk)):
                yield f"SDK {version}: {report}"


def run(options, scratch):
    if altered := list(altered_files(options.baselines)):
        sys.exit("\n".join(altered))
    sdk = sdk_model.load(options.include.resolve())
    text, layout = (options.baselines / f"sdk-{sdk.version}.{suffix}" for suffix in ("txt", "abi"))
    if options.write and (text.exists() or layout.exists()):
        sys.exit(f"SDK {sdk.version} already has a baseline, and --write never replaces one: raise kSdkMinor")
    library = abigail.build(sdk, scratch) if platform.machine() == "x86_64" and shutil.which("abidw") else None
    if problems := list(incompatibilities(sdk, library, options.baselines)):
        sys.exit("\n".join(problems) + "\nThis would break existing plugins. Add a new interface instead; see "
                 "docs/sdk-reference.md#compatibility-rules")
    if options.write:
        if not library:
            sys.exit("--write needs x86_64 and abidw (packaging/install-deps.sh --tests installs it)")
        contents = {text: contract.render(sdk), layout: abigail.render(library)}
        for path, content in contents.items():
            path.write_text(content, "utf-8")
    elif not text.exists():
        sys.exit(f"SDK {sdk.version} has no baseline: run {sys.argv[0]} --write")
    elif not library:
        print("The contracts hold. The layouts were not compared: that needs x86_64 and abidw")
    return 0


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--write", action="store_true", help="add the baseline of a new SDK version")
    parser.add_argument("--include", type=Path, default=sdk_model.INCLUDE, help="the headers to check")
    parser.add_argument("--baselines", type=Path, default=HERE, help="the directory of the baselines")
    options = parser.parse_args()
    if not sdk_model.CLANG:
        print("skipped: there is no clang++ (packaging/install-deps.sh --tests installs it)")
        return SKIPPED
    with tempfile.TemporaryDirectory() as scratch:
        try:
            return run(options, Path(scratch))
        except sdk_model.SdkError as error:
            sys.exit(str(error))


if __name__ == "__main__":
    sys.exit(main())
