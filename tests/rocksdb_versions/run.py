#!/usr/bin/env python3
"""Builds the RocksDB plugin against other versions of RocksDB, runs its corruption and encryption
tests with each, and moves a cluster's data between them.
Needs micromamba and apt, but no privileges.

The build directory must have the targets `product` and `grey_testkit`. Each version becomes an
installation in build/rocksdb-versions/VERSION, where only the RocksDB plugin differs."""
import argparse
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

HERE = Path(__file__).resolve().parent
TREE = HERE.parents[1]
sys.path[:0] = [str(TREE / "tests/applications"), str(TREE / "tests/etcd")]

import programs  # noqa: E402
from install import InstallError, execute, install_once  # noqa: E402

ROOT = TREE / "build/rocksdb-versions"
PLUGIN = TREE / "plugins/storage_rocksdb"
INCLUDES = [f"-I{TREE / 'sdk' / part / 'include'}" for part in (".", "cipher", "common", "testkit")]
VERSIONS = ["8.5", "9.1", "debian13", "11.8"]
# Without libstdc++6, which is too old for code from GCC 16. The compiler's own serves RocksDB too.
DEBIAN_PACKAGES = ["librocksdb-dev", "librocksdb9.10", "libc6", "libgcc-s1",
                   "libgflags2.2", "libsnappy1v5", "liblz4-1", "libzstd1", "liburing2"]


class RocksDb(NamedTuple):
    """An unpacked RocksDB, with the libraries that it needs."""
    headers: Path
    libraries: Path
    loader: Path


def install_rocksdb(version: str) -> RocksDb:
    into = ROOT / "packages" / version
    loader = Path(re.findall(r"/\S*/ld-linux\S+", execute("ldd", "/bin/sh"))[0])
    if version == "debian13":
        programs.ROOT.mkdir(parents=True, exist_ok=True)
        install_once(into, " ".join(DEBIAN_PACKAGES),
                     lambda: programs.unpack_debian_13(into, DEBIAN_PACKAGES))
        libraries = next(into.glob("usr/lib/*-linux-gnu"))
        return RocksDb(into / "usr/include/rocksdb", libraries, libraries / loader.name)
    install_once(into, version, lambda: execute(
        "micromamba", "create", "--yes", "--prefix", into, "--override-channels",
        "--channel", "conda-forge", f"rocksdb={version}"))
    return RocksDb(into / "include/rocksdb", into / "lib", loader)


def make_prefix(prefix: Path, build: Path, rocksdb: RocksDb) -> None:
    shutil.rmtree(prefix, ignore_errors=True)
    for name in ("bin", "include", "libexec", "objects"):
        (prefix / name).mkdir(parents=True)
    (prefix / "include/rocksdb").symlink_to(rocksdb.headers)
    shutil.copytree(build / "lib/grey/plugins", prefix / "lib/grey/plugins")
    shutil.copy(build / "bin/greyd", prefix / "libexec")
    shutil.copy(build / "CMakeCache.txt", prefix)  # a build tree may be group-writable
    # greyd finds its plugins relative to /proc/self/exe, which is this loader.
    loader = shutil.copy(rocksdb.loader, prefix / "libexec/ld.so")
    for name in ("greyd", "corruption_test"):
        words = [loader, "--library-path", rocksdb.libraries, prefix / "libexec" / name]
        wrapper = prefix / "bin" / name
        wrapper.write_text(f'#!/bin/sh\nexec {shlex.join(map(str, words))} "$@"\n')
        wrapper.chmod(0o755)


def compile_together(prefix: Path, name: str, sources: list[Path]) -> Path:
    """Compiles one unoptimized translation unit, which takes the least time."""
    unit, output = prefix / f"objects/{name}.cc", prefix / f"objects/{name}.o"
    unit.write_text("".join(f'#include "{source}"\n' for source in sources))
    cache = ["ccache"] if shutil.which("ccache") else []
    execute(*cache, "c++", "-std=c++23", "-fPIC", "-fvisibility=hidden", *INCLUDES, f"-I{PLUGIN}",
            "-isystem", prefix / "include", "-c", unit, "-o", output)
    return output


def build_plugin(prefix: Path, build: Path, rocksdb: RocksDb) -> None:
    sources = [path for path in sorted(PLUGIN.rglob("*.cc")) if not path.stem.endswith("_test")]
    plugin = compile_together(prefix, "plugin", sources)
    test = compile_together(prefix, "test", [PLUGIN / "rocks_corruption_test.cc",
                                             *sorted(PLUGIN.glob("*/*_test.cc"))])
    libraries = [str(build / "sdk/common/libgrey_common.a"),
                 str(rocksdb.libraries / "librocksdb.so"), "-lxxhash", "-llz4", "-lzstd", "-lcrypto",
                 "-Wl,--allow-shlib-undefined"]
    execute("c++", "-shared", plugin, *libraries,
            f"-Wl,--version-script={TREE / 'sdk/cmake/plugin.exports'}",
            "-o", prefix / "lib/grey/plugins/storage_rocksdb.so")
    execute("c++", test, plugin, build / "sdk/testkit/libgrey_testkit.a",
            build / "sdk/cipher/libgrey_cipher.a", *libraries,
            "-lgtest_main", "-lgtest", "-o", prefix / "libexec/corruption_test")


def passes(*command: str | Path) -> bool:
    print("==", *command, flush=True)
    return subprocess.run(command, timeout=1800, check=False).returncode == 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("versions", nargs="*", default=VERSIONS, metavar="VERSION",
                        help="debian13, or a version in conda-forge (default: %(default)s)")
    parser.add_argument("--build-dir", type=Path, default=TREE / "build/release")
    parser.add_argument("--build-only", action="store_true", help="run no tests")
    arguments = parser.parse_args()
    build = arguments.build_dir.resolve()
    failed = []
    for version in arguments.versions:
        prefix, rocksdb = ROOT / version, install_rocksdb(version)
        make_prefix(prefix, build, rocksdb)
        build_plugin(prefix, build, rocksdb)
        if arguments.build_only:
            continue
        if not passes(prefix / "bin/corruption_test", "--gtest_brief=1"):
            failed.append(f"corruption, encryption and point-read tests with {version}")
        if not passes(sys.executable, HERE / "data_exchange_test.py", build, prefix, "-k=rocksdb"):
            failed.append(f"data exchange with {version}")
    for name in failed:
        print(f"FAILED: {name}")
    return 1 if failed else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except InstallError as error:
        sys.exit(f"run.py: {error}")
