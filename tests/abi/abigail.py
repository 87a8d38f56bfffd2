"""Records and compares the layout that g++ gives the SDK's types, with libabigail."""
import re
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "sdk/c"))
from make_header import snake  # noqa: E402
from sdk_model import Enum, Interface, Sdk, Struct  # noqa: E402


def build(sdk: Sdk, directory: Path) -> Path:
    """Builds a library with one function per type. abidw omits methods without a body, so an interface is shown as
    its function table in the C header, which sdk/c/make_header.py keeps equal to the class."""
    lines = [f'#include "{header}"' for header in sdk.headers]
    # Both languages declare the two exported symbols.
    lines += ["#define grey_plugin_descriptor grey_c_descriptor", "#define grey_plugin_create grey_c_create",
              '#include "grey/c/grey.h"']
    for name, each in sdk.declarations.items():
        if isinstance(each, Interface):
            mark = "_" + re.sub(r"\W", "_", each.id) if each.id else ""
            lines.append(f'extern "C" void show_{name}{mark}(::grey_{snake(name)}_functions*) {{}}')
        elif isinstance(each, (Enum, Struct)):
            lines.append(f'extern "C" void show_{name}(grey::{name}*) {{}}')
    library = directory / "sdk.so"
    subprocess.run(["g++", "-std=c++20", "-g", "-O0", "-fPIC", "-shared", f"-I{sdk.include}", "-x", "c++", "-",
                    "-o", str(library)], input="\n".join(lines) + "\n", text=True, check=True)
    return library


def render(library: Path) -> str:
    return subprocess.check_output(["abidw", "--no-corpus-path", "--no-comp-dir-path", "--no-show-locs", str(library)],
                                   text=True)


def differences(baseline: Path, library: Path, grown: list[str]) -> str:
    """abidiff's report, or "" if the library is compatible. `grown` names structs that may have a new end."""
    suppressions = library.with_name("suppressions")
    suppressions.write_text("".join(f"[suppress_type]\n  name_regexp = ^(grey::{name}|grey_{snake(name)})$\n"
                                    for name in grown), "utf-8")
    done = subprocess.run(["abidiff", "--no-show-locs", "--no-added-syms", "--no-default-suppression",
                           "--suppressions", str(suppressions), str(baseline), str(library)],
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    return f"abidiff has exited with {done.returncode}:\n{done.stdout}" if done.returncode else ""
