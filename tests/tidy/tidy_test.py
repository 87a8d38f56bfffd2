#!/usr/bin/env python3
"""The rules of the tree that a compiler does not know: which folder may include which, how long a file
or a function may be, and calls that have a better replacement here. Run by ctest; --self-test plants
each fault in a copy and expects it to be found."""

import fnmatch
import os
import re
import sys
import tempfile

from coroutines import SERVICE, check_callbacks, check_coroutines

# What a folder's files may include besides their own folder and the C++ and system libraries.
# sdk stands on nothing; kernel and plugins on the sdk; a plugin on no other plugin; the CLI on the
# descriptor's layout and on what judges certificates.
KERNEL = re.compile(r"^(config|plugin|host|peers|daemon|offline|encryption|check|containment)/")
SDK = re.compile(r"^grey/")

# Within a plugin, where its README says so: what stands below does not know what stands above.
LAYERS = {
    "plugins/consensus_raft": ["core", "log", "sharing", "driver", "upkeep"],
    "plugins/service_kv": ["layout", "runtime", "shard", "request", "txn", "lease", "watch", "control", "split",
                           "rebuild", "backup", "hot", "reserved", "admin",
                           "cluster", "events", "sampling", "diagnostics", "upkeep", "recovery", "quota",
                           "versioned", "authentication", "access", "extension", "encryption"],
}

# The directories of api_resp group files by feature, so its layers are assigned per file, lowest first.
# A file belongs to the layer with the longest pattern that matches it.
RESP = "plugins/api_resp/"
RESP_LAYERS = {
    "base": "reply.* request_parser.* words.* call_later.h pacer.* request_metrics.h scripting/script.* "
            "notifications/notification_flags.*",
    "lua": "lua/*",
    "plans": "plan.* work.h command.h lifetime.* subcommands.* optimistic/overlay.* values/* key_commands.cc "
             "server_commands.cc string_commands.cc",
    "store": "context.h login.h transaction.* databases.* command_keys.* key_walk.*",
    "node": "bus/* pubsub/* keyspace/* scripting/* scan_places.* optimistic/key_turns.* optimistic/turn_table.*",
    "execution": "plan_work.* step_batch.* pipeline.* optimistic/* scripting/script_runner.*",
    "connection": "connection.* authentication.* pubsub/subscriber.* notifications/* introspection/*",
    "handlers": "multi.* connection_commands.cc introspection/*_command.cc keyspace/*_command* "
                "keyspace/keyspace_work.h pubsub/pubsub_commands.cc scripting/script_commands.*",
    "session": "dialog.* session.* command.cc context.cc resp_api.* plugin.cc",
}

MAX_HEADER, MAX_SOURCE, MAX_FUNCTION, MAX_COLUMNS = 250, 500, 70, 100

# Calls whose replacement is better, each with what to use.
BANNED = [
    (re.compile(r"\b(sprintf|strcpy|strcat|gets)\("), "std::string or std::snprintf", r"^(sdk/testkit/|tests/)|_test\.cc$"),
    (re.compile(r"\bstd::(rand|srand)\b|\brand\(\)"), "the host's Random", r"^tests/"),
    (re.compile(r"\bsystem_clock::now|\bsteady_clock::now|\bclock_gettime\("),
     "Clock or Loop::now_ns of the host", r"^(kernel/host/|kernel/daemon/|sdk/testkit/|tests/|cli/)|_test\.cc$|_benchmark\.cc$|^kernel/plugin/manual_loop"),
    (re.compile(r"\bstd::this_thread::sleep_for|\busleep\(|(?<![_\w.>])(?<!co_await )(?<!Async<bool> )sleep\("),
     "a timer, or a wait for the event itself", r"^(tests/bench/|tests/cluster/faulty|sdk/testkit/check/greyd_run|kernel/host/|cli/http_client|cli/verbs/(cluster_(status|verify|wait)|job))|_test\.cc$"),
]

COROUTINE_BUGS = "coroutine_bugs.cc"
CONSOLE = "plugins/api_http/console/"
SCRIPTS = (".js", ".mjs", ".cjs", ".ts", ".mts")
# An absolute or protocol-relative URL. XML namespaces are names, which no browser fetches.
EXTERNAL_URL = re.compile(r"""\b(https?|wss?)://(?!www\.w3\.org/(2000/svg|1999/xlink)["'])[\w\[]|["'`(=]//[\w\[]""", re.I)


def source_files(root, suffixes=(".h", ".cc")):
    for top in ("sdk", "kernel", "plugins", "cli", "packaging", "tests"):
        for folder, subfolders, names in os.walk(os.path.join(root, top)):
            subfolders[:] = [s for s in sorted(subfolders) if s not in ("build", "node_modules")]
            if folder.endswith("include/grey/c"):  # made by sdk/c
                continue
            for name in sorted(names):
                if name.endswith(suffixes):
                    yield os.path.relpath(os.path.join(folder, name), root)


def local_plugins(root):
    plugins = os.path.join(root, "plugins")
    return sorted(p for p in os.listdir(plugins) if os.path.isdir(os.path.join(plugins, p)))


def exists_beside(root, path, include):
    """Whether `include` names a file of the including file's own folder tree (its plugin, or cli)."""
    parts = path.split("/")
    depth = 2 if parts[0] == "plugins" else 1
    for cut in range(len(parts) - 1, depth - 1, -1):
        if os.path.exists(os.path.join(root, *parts[:cut], include)):
            return True
    return False


def check_order(root, path, text):
    """A source file includes its own header first: so each such header is seen to compile alone.
    headers_test.py compiles the others."""
    header = path[:-len(".cc")] + ".h"
    if not path.endswith(".cc") or not os.path.exists(os.path.join(root, header)):
        return
    first = re.search(r'^\s*#\s*include\s+["<]([^">]+)[">]', text, re.M)
    if not first or not ("/" + header).endswith("/" + first.group(1)):
        yield f"{path}: the first include is not its own header"


def check_includes(root, path, text):
    top = path.split("/")[0]
    is_test = path.endswith("_test.cc") or re.search(r"/(testing|fake_|[a-z_]*_fixture)", path)
    for number, line in enumerate(text.split("\n"), 1):
        match = re.match(r'\s*#\s*include\s+(["<])([^">]+)[">]', line)
        if not match:
            continue
        include = match.group(2)
        where = f"{path}:{number}: "
        if match.group(1) == "<":
            if SDK.match(include) or KERNEL.match(include) or exists_beside(root, path, include):
                yield where + f"<{include}> is a file of the tree: include it with quotes"
            continue
        if include.startswith("grey/draft/"):
            yield where + f'"{include}" is a draft header: include "{include.replace("draft/", "")}"'
        elif ".." in include.split("/"):
            yield where + f'"{include}" climbs out of its folder'
        elif include == "testing/test_authority.h" and (is_test or path.startswith("sdk/testkit/check/")):
            continue  # sdk/credentials: certificates for everybody's tests
        elif SDK.match(include):
            testkit = include.startswith(("grey/testkit/", "grey/cipher/fake_"))
            if testkit and not (is_test or path.startswith(("sdk/testkit/", "tests/"))):
                yield where + f'"{include}": only tests stand on the testkit'
            if include.startswith("grey/cipher/") and path.startswith("sdk/include/"):
                yield where + f'"{include}" needs OpenSSL, and the SDK\'s core must not'
            if top == "cli" and not re.match(r"grey/((plugin|kv_versioned)\.h|glue/(duration|wire)\.h|common/|credentials/|backup/)", include):
                yield where + f'"{include}": the CLI speaks HTTP and knows no more of the SDK than plugin.h, keyspace limits, durations, byte encoding and the internal libraries'
        elif top == "sdk":
            if path.startswith("sdk/testkit/sim") or exists_beside(root, path, include):
                continue
            yield where + f'"{include}": the SDK stands on nothing but the language'
        elif top == "kernel":
            if not KERNEL.match(include) and not exists_beside(root, path, include):
                yield where + f'"{include}": the kernel includes itself and the SDK'
        elif top == "plugins":
            if exists_beside(root, path, include):
                continue
            if is_test and include.startswith("memory_storage"):
                continue  # the engine without a disk stands in for engines in tests of others
            what = "the kernel" if KERNEL.match(include) else "another plugin or an unknown file"
            yield where + f'"{include}" is of {what}: a plugin includes itself and the SDK'
        elif top == "cli" and include != "version.h" and not exists_beside(root, path, include):
            yield where + f'"{include}": the CLI includes itself only'


def check_layers(path, text):
    if path.endswith("_test.cc"):
        return
    for plugin, layers in LAYERS.items():
        layer = path.removeprefix(plugin + "/").split("/")[0]
        if not path.startswith(plugin) or layer not in layers:
            continue
        above = "|".join(layers[layers.index(layer) + 1:])
        for found in re.findall(rf'^\s*#\s*include\s+"((?:{above})/[^"]+)"', text, re.M) if above else []:
            yield f'{path}: "{found}" stands above {layer}/'


def resp_layer_of(name):
    matches = [(len(pattern), layer) for layer, patterns in RESP_LAYERS.items() for pattern in patterns.split()
               if fnmatch.fnmatchcase(name, pattern)]
    return max(matches)[1] if matches else None


def check_resp_layers(path, text):
    if not path.startswith(RESP) or path.endswith("_test.cc") or "/testing_" in path:
        return
    layers, own = list(RESP_LAYERS), resp_layer_of(path.removeprefix(RESP))
    if own is None:
        yield f"{path}: the file has no layer; add it to RESP_LAYERS"
        return
    for include in re.findall(r'^\s*#\s*include\s+"(?!grey/)([^"]+)"', text, re.M):
        if resp_layer_of(include) not in layers[:layers.index(own) + 1]:
            yield f'{path}: "{include}" is not in the layer {own} or a lower one'


def count_lines(lines):
    return sum(not line.lstrip().startswith("//") for line in lines)


def check_sizes(path, text):
    lines = text.split("\n")
    limit = MAX_HEADER if path.endswith(".h") else MAX_SOURCE
    if (size := count_lines(lines[:-1])) > limit:
        yield f"{path}: {size} lines without comments; at most {limit}: split it by responsibility"
    for number, line in enumerate(lines, 1):
        if len(line) > MAX_COLUMNS and "http" not in line:
            yield f"{path}:{number}: {len(line)} columns; at most {MAX_COLUMNS}"
    start = None
    for number, line in enumerate(lines, 1):
        if re.match(r"^[A-Za-z].*[({,]$", line) and not re.match(
                r"^([A-Z_]+\(|namespace|class|struct|enum|union|extern|#|using|typedef|template|constexpr|const )", line):
            start = start or number
        elif re.match(r"^}", line):
            if start and (size := count_lines(lines[start - 1:number])) > MAX_FUNCTION:
                yield f"{path}:{start}: a function of {size} lines; at most {MAX_FUNCTION}"
            start = None
        elif line.endswith(";") and re.match(r"^\S", line):
            start = None


def check_calls(path, text):
    for pattern, instead, allowed in BANNED:
        if re.search(allowed, path):
            continue
        for number, line in enumerate(text.split("\n"), 1):
            if pattern.search(line.split("//")[0]):
                yield f"{path}:{number}: use {instead} instead"


def check_interface_ids(path, text):
    """Only the headers that tests/abi freezes may define an interface between plugins."""
    if os.path.dirname(path) == "sdk/include/grey" or path.endswith("_test.cc"):
        return
    for found in re.finditer(r'\bkInterfaceId(\[\w*\])?\s*(=(?!=| "")|\{)|(?<![=!])=\s*"grey\.[\w.]+/\d+"|'
                             r'\b(query|expose|extension|interface_of)\(\s*"', text):
        number = text.count("\n", 0, found.start()) + 1
        yield f"{path}:{number}: an interface id outside sdk/include/grey; declare the interface there"


def check_guard(path, text):
    if path.endswith(".h") and not re.search(r"^#ifndef (GREY|MY_PLUGIN)\w*_H_$", text, re.M):
        yield f"{path}: no include guard GREY..._H_"


def check_web_file(path, text):
    """Prettier limits the columns, and ESLint the length of functions."""
    lines = text.splitlines()
    code = re.sub(r"(?ms)^[ \t]*/\*.*?\*/\n?", "", text).splitlines()
    if (size := count_lines(code)) > MAX_SOURCE:
        yield f"{path}: {size} lines without comments; at most {MAX_SOURCE}: split it by responsibility"
    for number, line in enumerate(lines, 1):
        if path.startswith(CONSOLE) and EXTERNAL_URL.search(line):
            yield f"{path}:{number}: an external URL; the console must work without the internet"


def check(root):
    problems = []
    for path in source_files(root):
        with open(os.path.join(root, path), encoding="utf-8") as file:
            text = file.read()
        for rule in (lambda: check_includes(root, path, text), lambda: check_sizes(path, text),
                     lambda: check_order(root, path, text), lambda: check_layers(path, text),
                     lambda: check_resp_layers(path, text), lambda: check_interface_ids(path, text),
                     lambda: check_calls(path, text), lambda: check_guard(path, text),
                     lambda: check_callbacks(path, text)):
            problems.extend(rule())
        if path != "tests/tidy/" + COROUTINE_BUGS:
            problems.extend(check_coroutines(path, text))
    for path in source_files(root, (*SCRIPTS, ".css", ".html", ".svg")):
        with open(os.path.join(root, path), encoding="utf-8") as file:
            problems.extend(check_web_file(path, file.read()))
    return problems


PLANTED = {
    "plugins/a/x.cc": ('#include "host/loop_group.h"\n', "the kernel"),
    "plugins/a/y.cc": ('#include "only_in_b.h"\n', "another plugin"),
    "kernel/plugin/x.cc": ('#include "service.h"\n', "the kernel includes itself"),
    "sdk/include/grey/x.h": ('#ifndef GREY_X_H_\n#include "host/x.h"\n', "the SDK stands on nothing"),
    "cli/x.cc": ('#include "grey/host.h"\n', "no more of the SDK"),
    "plugins/a/keys.cc": ('#include "grey/cipher/fake_data_keys.h"\n', "only tests"),
    "sdk/include/grey/glue/keys.h": ('#include "grey/cipher/record_cipher.h"\n', "needs OpenSSL"),
    "plugins/a/draft.cc": ('#include "grey/draft/peers.h"\n', "is a draft header"),
    "sdk/include/grey/glue/draft.h": ('#ifndef GREY_D_H_\n#include "grey/draft/peers.h"\n', "is a draft header"),
    "plugins/a/z.cc": ('#include "../b/only_in_b.h"\n', "climbs out"),
    "plugins/a/long.h": ("#ifndef GREY_L_H_\n" + "int x;\n" * 300, "at most 250"),
    "plugins/a/wide.cc": ("// " + "x" * 120 + "\n", "at most 100"),
    "plugins/a/call.cc": ("void f() { sprintf(a, b); }\n", "use std::string"),
    "plugins/a/clock.cc": ("auto t = std::chrono::steady_clock::now();\n", "Loop::now_ns"),
    "plugins/a/angled.cc": ("#include <host/loop_group.h>\n", "with quotes"),
    "kernel/peers/angled.cc": ("#include <grey/host.h>\n", "with quotes"),
    "plugins/a/own.cc": ('#include <vector>\n\n#include "own.h"\n', "not its own header"),
    "plugins/consensus_raft/log/up.cc": ('#include "driver/wire.h"\n', "stands above"),
    RESP + "pubsub/up.cc": ('#include "pubsub/subscriber.h"\n', "not in the layer node"),
    RESP + "pubsub/relative.cc": ('#include "subscriber.h"\n', "not in the layer node"),
    RESP + "unassigned.cc": ("int x;\n", "has no layer"),
    "sdk/common/id.h": ('static constexpr char kInterfaceId[] =\n    "grey.x/1";\n', "an interface id outside"),
    "sdk/include/grey/glue/id.h": ('constexpr auto kId = "grey.x/1";\n', "an interface id outside"),
    "plugins/a/id.cc": ('auto* x = kv->query("private/1");\n', "an interface id outside"),
    "plugins/a/lambda.cc": ("auto f = []() -> Async<> { co_await g(); };\n", "outside a named function"),
    SERVICE + "txn/delete.cc": ("void A::f() { delete this; }\n", "self-deletion; write a job"),
    SERVICE + "txn/self.cc": ("std::unique_ptr<A> self(this);\n", "self-deletion; write a job"),
    SERVICE + "txn/shared.cc": ("struct A : std::enable_shared_from_this<A> {};\n", "from_this; write a job"),
    SERVICE + "txn/sink.cc": ("struct A : OperationSink {};\n", "OperationSink; write a job"),
    SERVICE + "txn/scan.cc": ("class A : public B,\n  private ScanDone {};\n", "ScanDone class; write a job"),
    SERVICE + "txn/call.cc": ("router->calls()->call(a, b);\n", "call or after; write a job"),
    SERVICE + "txn/after.cc": ("calls->after(a, b);\n", "call or after; write a job"),
    SERVICE + "access/key_requests.cc": ("loop->make_timer(this);\n", "make_timer; write a job"),
    SERVICE + "cluster/genesis.cc": ("// make_timer\n", "is unused"),
    "plugins/a/guard.h": ("int x;\n", "no include guard"),
    "plugins/a/function.cc": ("int f(\n    int x) {\n" + "  x;\n" * 80 + "}\n", "a function of"),
    "tests/long.mjs": ("/** Why. */\nf();\n" * 501, "501 lines"),
    CONSOLE + "remote.js": ('fetch("https://example.com/");\n', "an external URL"),
    CONSOLE + "remote.css": ("@import url(//example.com/font.css);\n", "an external URL"),
    CONSOLE + "remote.svg": ('<svg xmlns="http://www.w3.org/2000/svg"\n href="http://www.w3.org/a.png">', ":2: an external"),
}


def self_test():
    if found := list(check_sizes("a.h", "int f() {\n" + "  // why\n" * 300 + "}\n")):
        return [f"comment lines were counted: {found}"]
    with open(os.path.join(os.path.dirname(__file__), COROUTINE_BUGS), encoding="utf-8") as file:
        lines = file.readlines()
    found = list(check_coroutines(COROUTINE_BUGS, "".join(lines)))
    if [int(p.split(":")[1]) for p in found] != [n for n, line in enumerate(lines, 1) if "// rejected" in line]:
        return [f"the findings differ from the marked lines: {found}"]
    for path, (text, expected) in PLANTED.items():
        with tempfile.TemporaryDirectory() as root:
            for folder in ("plugins/a", "plugins/b", "plugins/consensus_raft/log", "kernel", "sdk", "cli", "tests"):
                os.makedirs(os.path.join(root, folder))
            with open(os.path.join(root, "plugins/b/only_in_b.h"), "w", encoding="utf-8") as file:
                file.write("#ifndef GREY_B_H_\n")
            with open(os.path.join(root, "plugins/a/own.h"), "w", encoding="utf-8") as file:
                file.write("#ifndef GREY_OWN_H_\n")
            os.makedirs(os.path.dirname(os.path.join(root, path)), exist_ok=True)
            with open(os.path.join(root, path), "w", encoding="utf-8") as file:
                file.write(text)
            found = check(root)
            if not any(p.startswith(path) and expected in p for p in found):
                return [f"the fault planted in {path} was not found; found: {found}"]
    return []


def main():
    root = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
    problems = self_test() if "--self-test" in sys.argv else check(root)
    for problem in problems:
        print(problem)
    print(f"{len(problems)} problems")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
