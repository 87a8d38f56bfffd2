#!/usr/bin/env python3
"""Compiles a copy of every shipped plugin with its own CMake project and only the installed SDK.

    installed_sdk_test.py BUILD_DIR [COMMIT]    with COMMIT, the plugins of that release
    installed_sdk_test.py BUILD_DIR --sample    compiles each plugin.cc, and only preprocesses the other sources

It generates no code. tests/packages/out_of_tree_test.py also links the plugins and runs them."""
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]
PROJECT = """cmake_minimum_required(VERSION 3.25)
project(plugins LANGUAGES CXX)
add_compile_options(-fsyntax-only -w --param=ggc-min-heapsize=393216)
"""


def run(*command):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"{command[0]} failed:\n{done.stdout[-8000:]}")


def check(work, build_dir, commit=None, *, sample):
    # The subdirectory's script writes no manifest, so it does not disturb tests that pack this build.
    run("cmake", "--install", f"{build_dir}/sdk", "--component", "dev", "--prefix", work / "usr")
    if commit:
        run("git", "-C", TREE, "archive", "--output", work / "plugins.tar", commit, "plugins")
        run("tar", "-xf", work / "plugins.tar", "-C", work)
    else:
        shutil.copytree(TREE / "plugins", work / "plugins")
    names = sorted(path.parent.name for path in work.glob("plugins/*/plugin.cc"))
    assert {"api_etcd", "service_kv"} <= set(names), names
    project = PROJECT + "".join(f"add_subdirectory(plugins/{name})\n" for name in names)
    if sample:
        project += "".join(f"target_compile_options({name}_objects PRIVATE -E)\n" for name in names)
    (work / "CMakeLists.txt").write_text(project)
    run("cmake", "-GNinja", "-S", work, "-B", work / "build", f"-DCMAKE_PREFIX_PATH={work}/usr",
        "-DCMAKE_UNITY_BUILD=ON", "-DCMAKE_UNITY_BUILD_BATCH_SIZE=56", "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON")
    commands = [entry["command"] for entry in json.loads((work / "build/compile_commands.json").read_text())]
    assert not any(f"{TREE}/sdk" in command for command in commands), "the installed SDK refers to the source tree"
    objects = [command.split(" -o ")[1].split()[0] for command in commands]
    assert {path.split("/")[1] for path in objects} == set(names), objects
    run("ninja", "-C", work / "build", "-j", str(len(os.sched_getaffinity(0))), *objects)
    print(f"{len(names)} plugins compile")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as directory:
        check(Path(directory), *(word for word in sys.argv[1:] if word != "--sample"), sample="--sample" in sys.argv)
