"""The packages that these tests judge, made from this tree: this version's, the same once more, and those
of a next version. Run as a program it makes them."""
import glob
import os
import re
import subprocess
import sys

TREE = os.path.realpath(os.path.join(os.path.dirname(__file__), "..", ".."))
sys.path.insert(0, os.path.join(TREE, "tests", "machines"))
import next_package  # noqa: E402

FOLDER = os.path.join(TREE, "build", "packages-tests")
with open(os.path.join(TREE, "sdk/include/grey/version.h"), encoding="utf-8") as header:
    VERSION = re.search(r'GREY_RELEASE_VERSION "(.+)"', header.read()).group(1)
NEXT_VERSION = VERSION + ".1"
PUBLISHER = "A Publisher & Sons <packages@example.org>"  # of the next version
THIS, AGAIN, NEXT = (os.path.join(FOLDER, name) for name in ("this", "again", "next"))


def build(folder, *arguments, **environment):
    subprocess.run(["rm", "-rf", folder], check=True)
    subprocess.run([os.path.join(TREE, "packaging/build-packages.sh"), "--output", folder, *arguments],
                   check=True, env={**os.environ, **environment})


def pack_archive(folder, tree):
    arch = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
    subprocess.run(["packaging/release/pack.sh", tree, arch, folder, "archive"], cwd=TREE, check=True)


def main():
    os.environ["GREY_FAST_COMPRESSION"] = "1"
    build(NEXT, "--deb", "--version", NEXT_VERSION, GREY_MAINTAINER=PUBLISHER)
    package, = glob.glob(f"{NEXT}/grey-distributed_*.deb")
    next_package.make(package, package)
    # ccache supplies the objects, unless the `reproducible` campaign turns it off.
    build(AGAIN, "--clean", **({"CCACHE_RECACHE": "1"} if sys.argv[1:] == ["--recompile"] else {}))
    pack_archive(AGAIN, "build/packages")
    build(THIS)
    pack_archive(THIS, "build/release")


if __name__ == "__main__":
    main()
