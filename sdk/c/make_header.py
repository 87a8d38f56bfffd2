#!/usr/bin/env python3
"""Writes the SDK's C header from its C++ ones, as clang sees them.

  make_header.py > ../include/grey/c/grey.h     after a change to the interfaces
  make_header.py --check                        whether that is so, and both have the same layout

A class of the SDK is a function table: its virtual methods in their order, without a destructor in
it. A C struct with a pointer to such a table is the same thing."""
import argparse
import io
import json
import os
import platform
import re
import subprocess
import sys
import tempfile
import textwrap

import sdk_model
from sdk_model import Constant, Enum, Function, Interface, SdkError, Struct

SCALARS = re.compile(r"void|bool|char|double|float|int|u?int(8|16|32|64)_t")
# What is translated by hand, in TAIL and _write_status_name(), or is valid C as it is.
TRANSLATED = {"ok_status", "make_status", "status_name", "Status::ok", "GREY_PLUGIN_EXPORT", "GREY_RELEASE_VERSION",
              "grey_plugin_descriptor", "grey_plugin_create"}
WITH_OLDER_NAMES = {"KvAccessCode", "KvIntegerCompare", "KvTxnFlag", "KvVersions", "KvWatchCode", "KvWatchFlag"}

HEAD = """\
/* The interfaces of Grey Distributed in C. Made by sdk/c/make_header.py; what each of them promises, on
 * which thread and who owns what stands in the C++ header of the same name, which reads like this one.
 *
 * An object is a struct with a pointer to its functions, each of which gets the object first:
 *   host->functions->log(host)
 * A plugin fills such tables itself. Every object that grey_object_functions begins with is counted;
 * one that begins with `extension`, or with neither, is borrowed.
 *
 * A table has no defaults: set every entry, also where the C++ method has a body. For
 * GREY_RELEASE_VERSION, include grey/version.h, which is valid C. */
#ifndef GREY_C_GREY_H_
#define GREY_C_GREY_H_

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif
"""

TAIL = """\
static inline struct grey_status grey_make_status(uint32_t code, const char *text, int32_t os_error) {
  struct grey_status status = {code, os_error, text};
  return status;
}
static inline struct grey_status grey_ok_status(void) {
  return grey_make_status(GREY_STATUS_CODE_OK, "", 0);
}
static inline bool grey_status_ok(struct grey_status status) {
  return status.code == GREY_STATUS_CODE_OK;
}

/* The first members of every descriptor. One with options says .option_count, too. */
#define GREY_DESCRIPTOR_HEAD                                                                 \\
  .magic = GREY_DESCRIPTOR_MAGIC, .struct_size = sizeof(struct grey_plugin_descriptor),      \\
  .sdk_major = GREY_SDK_MAJOR, .sdk_minor = GREY_SDK_MINOR

/* What a plugin defines: its descriptor, in a section that is read before any code runs, and its one
 * function. */
#define GREY_PLUGIN_EXPORT __attribute__((visibility("default")))
extern GREY_PLUGIN_EXPORT __attribute__((section(".grey.plugin"))) const struct grey_plugin_descriptor
    grey_plugin_descriptor;
GREY_PLUGIN_EXPORT struct grey_plugin *grey_plugin_create(struct grey_host *host,
                                                          struct grey_error_text *error);

#ifdef __cplusplus
}
#endif

#endif /* GREY_C_GREY_H_ */
"""


def snake(name):
    return re.sub(r"(?<=[a-z0-9])(?=[A-Z])", "_", name).lower()


def constant_name(name):
    if not re.match("k[A-Z]", name):
        raise SdkError(f"{name}: the name of a constant must look like kName")
    return f"GREY_{snake(name[1:]).upper()}"


def enumerator_name(enum, member):
    """An enumerator of an unscoped enum is named like a constant, as it is in C++."""
    return qualified_name(enum, member) if enum.scoped else constant_name(member.name)


def qualified_name(enum, member):
    return f"GREY_{snake(enum.name).upper()}_{member.name.upper()}"


def literal(constant):
    if isinstance(constant.value, str):
        return json.dumps(constant.value)
    if isinstance(constant.value, tuple):
        return "{" + ", ".join(map(repr, constant.value)) + "}"
    if constant.value < 0:
        raise SdkError(f"{constant.header}: {constant.name}: a negative constant is not supported")
    if constant.type.endswith("64_t"):
        return f"{constant.type[:-2].upper()}_C({constant.value})"
    return f"{constant.value}{'u' if constant.value >= 2**31 else ''}"


class Header:
    def __init__(self, sdk):
        self.sdk = sdk
        if missing := sorted(set(self._handwritten()) - TRANSLATED):
            raise SdkError(f"no C translation of {', '.join(missing)}: add it to sdk/c/make_header.py")

    def _handwritten(self):
        """The names of functions, macros and exported symbols."""
        yield from (each.name for each in self.all(Function))
        yield from (f"{each.name}::{helper.name}" for each in self.all(Struct) for helper in each.helpers)
        for header in self.sdk.headers:
            text = re.sub(r"//.*", "", (self.sdk.include / header).read_text("utf-8"))
            yield from re.findall(r"(?m)^\s*#\s*define\s+(\w+)\b(?<!_H_)", text)
            for block in re.findall(r'(?s)extern "C"(.*)', text):
                yield from re.findall(r"(\w+)(?:\([^()]*\))?;", block)

    def all(self, kind):
        return [each for each in self.sdk.declarations.values() if isinstance(each, kind)]

    def type_of(self, text):
        """A C++ type of the border in C, without the name that it belongs to."""
        found = re.fullmatch(r"(const )?(\w+)( const)?\s*([*\s]*(?:const)?[*\s]*)", text)
        if not found:
            raise SdkError(f"no C translation of the type {text}")
        constant, name, _, pointers = found.groups()
        declaration = self.sdk.declarations.get(name)
        if isinstance(declaration, Enum):
            name = "uint32_t" if not text.endswith("*") else f"grey_{snake(name)}"
        elif declaration:
            name = f"struct grey_{snake(name)}"
        elif not SCALARS.fullmatch(name):
            raise SdkError(f"no C translation of the type {text}")
        return f"{constant or ''}{name}{' ' if pointers.strip() else ''}{pointers.replace(' ', '')}"

    def declare(self, qualified, name):
        """A member or parameter, arrays included."""
        base, _, arrays = qualified.partition("[")
        kind = self.type_of(base.strip())
        space = "" if kind.endswith("*") else " "
        return f"{kind}{space}{name}{'[' + arrays if arrays else ''}"

    def write(self, out):
        out.write(HEAD)
        for each in self.all((Struct, Interface)):
            out.write(f"struct grey_{snake(each.name)};\n")
        for each in self.all((Constant, Enum, Interface, Struct)):
            out.write("\n")
            if isinstance(each, Constant):
                out.write(f"#define {constant_name(each.name)} {literal(each)}\n")
            elif isinstance(each, Enum):
                self._write_enum(each, out)
            elif isinstance(each, Interface):
                self._write_interface(each, out)
            else:
                self._write_struct(each, out)
        self._write_older_names(out)
        self._write_status_name(out)
        out.write(TAIL)

    def _write_struct(self, struct, out):
        members = []
        for field in struct.fields:
            member = f"  {self.declare(field.type, field.name)};\n"
            members.append(f"  union {{\n  {members.pop()}  {member}  }};\n" if field.new_name else member)
        out.write(f"struct grey_{snake(struct.name)} {{\n{''.join(members)}}};\n")

    def _write_enum(self, enum, out):
        values = [f"  {enumerator_name(enum, each)} = {each.value}" for each in enum.enumerators]
        out.write("enum {\n" + ",\n".join(values) + "\n};\n")
        out.write(f"typedef uint32_t grey_{snake(enum.name)};\n")

    def _write_older_names(self, out):
        values = [f"  {qualified_name(enum, each)} = {each.value}"
                  for enum in self.all(Enum) if enum.name in WITH_OLDER_NAMES for each in enum.enumerators]
        out.write("\n/* How the header spelled these flags and codes before SDK 1.1. */\n"
                  "enum {\n" + ",\n".join(values) + "\n};\n")

    def _write_status_name(self, out):
        codes = self.sdk.declarations["StatusCode"]
        cases = "".join(f'    case {enumerator_name(codes, each)}: return "{each.name}";\n' for each in codes.enumerators)
        out.write("\nstatic inline const char *grey_status_name(uint32_t code) {\n"
                  f'  switch (code) {{\n{cases}    default: return "unknown_code";\n  }}\n}}\n')

    def _write_interface(self, interface, out):
        own = f"struct grey_{snake(interface.name)}"
        if interface.id:
            out.write(f'#define GREY_{snake(interface.name).upper()}_ID "{interface.id}"\n')
        out.write(f"{own}_functions {{\n")
        for method in self.sdk.table(interface):
            # Of what is not named in the C++ header the type says enough.
            given = [self.declare(kind, parameter) for parameter, kind in method.parameters]
            kind = self.type_of(method.result)
            line = (f"{kind}{'' if kind.endswith('*') else ' '}(*{method.name})"
                    f"({', '.join([own + ' *self', *(each.strip() for each in given)])});")
            out.write(textwrap.fill(line, 100, initial_indent="  ", subsequent_indent=" " * 6) + "\n")
        out.write(f"}};\n{own} {{\n  const {own}_functions *functions;\n}};\n")

    def write_layout(self, out):
        for header in self.sdk.headers:
            out.write(f'#include "{header}"\n')
        # The two entry points are declared in both.
        out.write("#define grey_plugin_descriptor grey_c_descriptor\n#define grey_plugin_create grey_c_create\n"
                  '#include "grey/c/grey.h"\n#include <string_view>\n')
        self._write_value_checks(out)
        for each in self.all(Struct):
            in_c, name = f"struct ::grey_{snake(each.name)}", each.name
            out.write(f"static_assert(sizeof({in_c}) == sizeof(grey::{name}));\n")
            for field in each.fields:
                out.write(f"static_assert(offsetof({in_c}, {field.name}) == offsetof(grey::{name}, {field.name}));\n")
        # By the Itanium ABI a pointer to a virtual method has its place in the table, in bytes, and one.
        out.write("#include <cstring>\n#include <iostream>\nint wrong = 0;\n"
                  "template <typename Method> void expect(Method method, size_t place, const char* name) {\n"
                  "  size_t found; std::memcpy(&found, &method, sizeof(found));\n"
                  "  if (found != place + 1) { ++wrong; std::cerr << name << \" is elsewhere\\n\"; }\n}\n"
                  "int main() {\n")
        for each in self.all(Interface):
            for method in self.sdk.table(each):
                name = f"{each.name}::{method.name}"
                out.write(f"  expect(&grey::{name}, offsetof(struct ::grey_{snake(each.name)}_functions, {method.name}), "
                          f"\"{name}\");\n")
        out.write("  for (uint32_t code = 0; code < 256; ++code) {\n"
                  "    if (std::strcmp(grey_status_name(code), grey::status_name(grey::StatusCode{code})) == 0) continue;\n"
                  "    ++wrong; std::cerr << \"status code \" << code << \" has another name\\n\";\n  }\n"
                  "  return wrong != 0;\n}\n")

    def _write_value_checks(self, out):
        for each in self.all(Constant):
            in_c, name = constant_name(each.name), each.name
            if isinstance(each.value, int):
                out.write(f"static_assert({in_c} == static_cast<uint64_t>(grey::{name}));\n")
            else:
                out.write(f"constexpr char {name}[] = {in_c};\nstatic_assert(std::string_view({name}, sizeof({name})) == "
                          f"std::string_view(grey::{name}, sizeof(grey::{name})));\n")
        for enum in self.all(Enum):
            for each in enum.enumerators:
                out.write(f"static_assert({enumerator_name(enum, each)} == "
                          f"static_cast<uint32_t>(grey::{enum.name}::{each.name}));\n")


def generate(sdk):
    """The C header. It is compiled here to find, for example, a C keyword that is used as a name."""
    made = io.StringIO()
    Header(sdk).write(made)
    names = re.findall(r"(?m)^(?:#define|  )\s*(GREY_\w+) ", made.getvalue())
    if twice := sorted({name for name in names if names.count(name) > 1}):
        raise SdkError(f"two declarations have the same C name: {', '.join(twice)}")
    done = subprocess.run(["cc", "-std=c11", "-Wall", "-Wextra", "-Wpedantic", "-Werror", "-fsyntax-only",
                           f"-I{sdk.include}", "-x", "c", "-"], text=True, capture_output=True, check=False,
                          input=made.getvalue() + '#include "grey/version.h"\n')
    if done.returncode != 0:
        raise SdkError(f"the header is not valid C11:\n{done.stderr}")
    return made.getvalue()


def check(sdk):
    if (sdk.include / "grey/c/grey.h").read_text("utf-8") != generate(sdk):
        sys.exit("the C++ headers have changed: sdk/c/make_header.py > sdk/include/grey/c/grey.h")
    layout = io.StringIO()
    Header(sdk).write_layout(layout)
    with tempfile.TemporaryDirectory() as folder:
        program = os.path.join(folder, "layout")
        subprocess.run(["g++", "-std=c++20", f"-I{sdk.include}", "-x", "c++", "-", "-o", program], text=True,
                       input=layout.getvalue(), check=True)
        if platform.machine() == "x86_64":
            subprocess.run([program], check=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--check", action="store_true")
    options = parser.parse_args()
    try:
        if options.check:
            check(sdk_model.load())
        else:
            sys.stdout.write(generate(sdk_model.load()))
    except SdkError as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
