#!/usr/bin/env python3
"""Writes the SDK's C header from its C++ ones, as clang sees them.

  make_header.py > ../include/grey/c/grey.h     after a change to the interfaces
  make_header.py --check                        whether that is so, and both have the same layout

A class of the SDK is a function table: its virtual methods in their order, without a destructor in
it. A C struct with a pointer to such a table is the same thing."""
import argparse
import glob
import io
import json
import os
import platform
import re
import shutil
import subprocess
import sys
import tempfile
import textwrap

HERE = os.path.dirname(os.path.abspath(__file__))
INCLUDE = os.path.join(HERE, "..", "include")
MADE = os.path.join(INCLUDE, "grey/c/grey.h")
CLANG = shutil.which("clang++") or shutil.which("clang++-14")

HEAD = """\
/* The interfaces of Grey Distributed in C. Made by sdk/c/make_header.py; what each of them promises, on
 * which thread and who owns what stands in the C++ header of the same name, which reads like this one.
 *
 * An object is a struct with a pointer to its functions, each of which gets the object first:
 *   host->functions->log(host)
 * A plugin fills such tables itself. Every object that grey_object_functions begins with is counted;
 * one that begins with `extension`, or with neither, is borrowed. */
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
/* The first members of every descriptor. One with options says .option_count, too. */
#define GREY_DESCRIPTOR_HEAD                                                                 \\
  .magic = {'G', 'R', 'E', 'Y', 'P', 'L', 'U', 'G'}, .struct_size = sizeof(struct grey_plugin_descriptor), \\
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


def headers():
    return sorted(os.path.basename(path) for path in glob.glob(f"{INCLUDE}/grey/*.h"))


def syntax_tree():
    source = "".join(f"#include <grey/{name}>\n" for name in headers())
    done = subprocess.run([CLANG, "-std=c++20", f"-I{INCLUDE}", "-x", "c++", "-fsyntax-only", "-Xclang",
                           "-ast-dump=json", "-"], input=source, capture_output=True, text=True, check=True)
    return json.loads(done.stdout)


def snake(name):
    return re.sub(r"(?<=[a-z0-9])(?=[A-Z])", "_", name).lower()


class Header:
    def __init__(self, tree):
        self.records, self.enums, self.constants, self.order = {}, {}, {}, []
        for node in tree["inner"]:
            if node.get("kind") == "NamespaceDecl" and node.get("name") == "grey":
                for each in node.get("inner", []):
                    self._take(each)

    def _take(self, node):
        kind, name = node["kind"], node.get("name")
        if kind == "CXXRecordDecl" and node.get("completeDefinition"):
            self.records[name] = node
            self.order.append(name)
        elif kind == "EnumDecl":
            self.enums[name] = node
            self.order.append(name)
        elif kind == "VarDecl" and (number := integer(node)) is not None:
            self.constants[name] = number
            self.order.append(name)

    def type_of(self, text):
        """A C++ type of the border in C, without the name that it belongs to."""
        text = re.sub(r"\bgrey::", "", text).replace("class ", "").replace("struct ", "")
        found = re.fullmatch(r"(const )?(\w+)( const)?\s*([*\s]*(?:const)?[*\s]*)", text)
        assert found, text
        constant, name, _, pointers = found.groups()
        if name in self.enums:
            name = "uint32_t" if not text.endswith("*") else f"grey_{snake(name)}"
        elif name in self.records or name not in ("void", "bool", "char", "double", "float", "int8_t", "uint8_t",
                                                  "uint16_t", "int32_t", "uint32_t", "int64_t", "uint64_t", "int"):
            name = f"struct grey_{snake(name)}"
        return f"{constant or ''}{name}{' ' if pointers.strip() else ''}{pointers.replace(' ', '')}"

    def declare(self, qualified, name):
        """A member or parameter, arrays included."""
        base, _, arrays = qualified.partition("[")
        kind = self.type_of(base.strip())
        space = "" if kind.endswith("*") else " "
        return f"{kind}{space}{name}{'[' + arrays if arrays else ''}"

    def methods(self, name):
        """[(name, result, parameters)] of a class and those that it stands on."""
        found = []
        for base in self.records[name].get("bases", []):
            found += self.methods(base["type"]["qualType"].split("::")[-1])
        own = [each for each in self.records[name].get("inner", [])
               if each["kind"] == "CXXMethodDecl" and each.get("virtual")]
        for method in own:
            parameters = [(each.get("name", ""), each["type"]["qualType"])
                          for each in method.get("inner", []) if each["kind"] == "ParmVarDecl"]
            result = method["type"]["qualType"].split("(")[0].strip()
            assert method["name"] not in [other for other, _, _ in found], f"{name}::{method['name']} twice"
            found.append((method["name"], result, parameters))
        return found

    def fields(self, name):
        return [(each["name"], each["type"]["qualType"]) for each in self.records[name].get("inner", [])
                if each["kind"] == "FieldDecl"]

    def interface_id(self, name):
        for each in self.records[name].get("inner", []):
            if each["kind"] == "VarDecl" and each["name"] == "kInterfaceId":
                return literal(each)
        return None

    def write(self, out):
        out.write(HEAD)
        for name in self.order:
            if name in self.records:
                out.write(f"struct grey_{snake(name)};\n")
        for name in self.order:
            out.write("\n")
            if name in self.constants:
                out.write(f"#define GREY_{snake(name[1:]).upper()} {self.constants[name]}\n")
            elif name in self.enums:
                self._write_enum(name, out)
            elif self.methods(name):
                self._write_interface(name, out)
            else:
                members = "".join(f"  {self.declare(kind, field)};\n" for field, kind in self.fields(name))
                out.write(f"struct grey_{snake(name)} {{\n{members}}};\n")
        out.write("\n" + TAIL)

    def _write_enum(self, name, out):
        prefix = f"GREY_{snake(name).upper()}_"
        values, number = [], -1
        for each in self.enums[name]["inner"]:
            number = integer(each) if integer(each) is not None else number + 1
            values.append(f"  {prefix}{each['name'].upper()} = {number}")
        out.write("enum {\n" + ",\n".join(values) + "\n};\n")
        out.write(f"typedef uint32_t grey_{snake(name)};\n")

    def _write_interface(self, name, out):
        own = f"struct grey_{snake(name)}"
        if self.interface_id(name):
            out.write(f'#define GREY_{snake(name).upper()}_ID "{self.interface_id(name)}"\n')
        out.write(f"{own}_functions {{\n")
        for method, result, parameters in self.methods(name):
            # Of what is not named in the C++ header the type says enough.
            given = [self.declare(kind, parameter) for parameter, kind in parameters]
            kind = self.type_of(result)
            line = (f"{kind}{'' if kind.endswith('*') else ' '}(*{method})"
                    f"({', '.join([own + ' *self', *(each.strip() for each in given)])});")
            out.write(textwrap.fill(line, 100, initial_indent="  ", subsequent_indent=" " * 6) + "\n")
        out.write(f"}};\n{own} {{\n  const {own}_functions *functions;\n}};\n")

    def write_layout(self, out):
        for header in headers():
            out.write(f'#include "grey/{header}"\n')
        # The two entry points are declared in both.
        out.write("#define grey_plugin_descriptor grey_c_descriptor\n#define grey_plugin_create grey_c_create\n"
                  '#include "grey/c/grey.h"\n')
        for name in self.order:
            if name not in self.records or self.methods(name):
                continue
            in_c = f"struct ::grey_{snake(name)}"
            out.write(f"static_assert(sizeof({in_c}) == sizeof(grey::{name}));\n")
            for field, _ in self.fields(name):
                out.write(f"static_assert(offsetof({in_c}, {field}) == offsetof(grey::{name}, {field}));\n")
        # By the Itanium ABI a pointer to a virtual method has its place in the table, in bytes, and one.
        out.write("#include <cstring>\n#include <iostream>\nint wrong = 0;\n"
                  "template <typename Method> void expect(Method method, size_t place, const char* name) {\n"
                  "  size_t found; std::memcpy(&found, &method, sizeof(found));\n"
                  "  if (found != place + 1) { ++wrong; std::cerr << name << \" is elsewhere\\n\"; }\n}\n"
                  "int main() {\n")
        for name in self.order:
            for method, _, _ in self.methods(name) if name in self.records else []:
                out.write(f"  expect(&grey::{name}::{method}, offsetof(struct ::grey_{snake(name)}_functions, {method}), "
                          f"\"{name}::{method}\");\n")
        out.write("  return wrong != 0;\n}\n")


def literals(node):
    for each in node.get("inner", []):
        if each["kind"] in ("IntegerLiteral", "StringLiteral"):
            yield each["value"]
        yield from literals(each)


def integer(node):
    """Of a constant that is one number; null for what is computed."""
    if any(each["kind"] not in ("ConstantExpr", "ImplicitCastExpr", "IntegerLiteral", "FullComment")
           for each in node.get("inner", [])):
        return None
    found = [value for value in literals(node) if value.isdigit()]
    return int(found[0]) if len(found) == 1 else None


def literal(node):
    return json.loads(next(literals(node)))


def check(header):
    made, layout = io.StringIO(), io.StringIO()
    header.write(made)
    with open(MADE, encoding="utf-8") as file:
        if file.read() != made.getvalue():
            sys.exit("the C++ headers have changed: sdk/c/make_header.py > sdk/include/grey/c/grey.h")
    header.write_layout(layout)
    with tempfile.TemporaryDirectory() as folder:
        program = os.path.join(folder, "layout")
        subprocess.run(["g++", "-std=c++20", f"-I{INCLUDE}", "-x", "c++", "-", "-o", program], text=True,
                       input=layout.getvalue(), check=True)
        if platform.machine() == "x86_64":
            subprocess.run([program], check=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--check", action="store_true")
    options = parser.parse_args()
    if not CLANG:
        sys.exit("clang++ is missing (Debian: clang)")
    header = Header(syntax_tree())
    if options.check:
        check(header)
    else:
        header.write(sys.stdout)


if __name__ == "__main__":
    main()
