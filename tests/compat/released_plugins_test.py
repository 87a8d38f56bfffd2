#!/usr/bin/env python3
"""Plugin sources of release d95aa9c (SDK 0.3) compile against the current headers, and run. The headers of
release c485336 (SDK 1.0) still declare what they did, and so do those of grey/common in b81b5d11 (SDK 1.1)."""
import pathlib
import re
import shutil
import subprocess

import fixtures
from harness import SOURCE_DIR, ClusterTest, Settings, main, make_directory

RELEASE = "d95aa9c"
COMPILE = ["g++", "-std=c++20", f"-I{SOURCE_DIR}/sdk/include"]
COMPILERS = ("g++", "/usr/bin/g++")  # the project's, and the distribution's, with which plugins are often built
PLUGINS = ("storage_memory", "transport_tcp")
SDK_1_0 = "c485336"
# Between them they use the draft headers of membership, peers, consensus and storage.
SDK_1_0_SOURCES = ("membership_swim/swim_membership.cc", "consensus_raft/plugin.cc", "storage_memory/plugin.cc")
# Types, constants, aliases and functions, which start in the first column when at namespace scope.
DECLARATION = re.compile(r"(?:class|struct|enum class) (?:\[\[\w+\]\] )?(\w+) [{:f]|using (\w+) =|"
                         r"(?:inline|constexpr) [^(=]*?\b(?!operator)(\w+)(?:\(|(?:\[\d*\])? =)")


def declared_names(headers, path):
    """The qualified names that a header declares, itself or through the SDK headers it includes."""
    names, namespaces = set(), []
    for line in headers[path].read_text().splitlines():
        if included := re.match(r'#include "(grey/.*)"', line):
            names |= declared_names(headers, included[1])
        elif opened := re.match(r"namespace ([\w:]+) {$", line):
            namespaces.append(opened[1])
        elif line.startswith("}  // namespace"):
            namespaces.pop()
        elif namespaces and (declared := DECLARATION.match(line)):
            names.add("::".join([*namespaces, declared[declared.lastindex]]))
    return names


class ReleasedTree(ClusterTest):
    release = None

    def setUp(self):
        self.tree = pathlib.Path(make_directory("released-"))
        self.addCleanup(shutil.rmtree, self.tree)
        archive = subprocess.check_output(["git", "-C", SOURCE_DIR, "archive", self.release, "sdk", "plugins"])
        subprocess.run(["tar", "-x", "-C", self.tree], input=archive, check=True)


class ReleasedHeaders(ReleasedTree):
    release = SDK_1_0

    def test_each_header_alone_declares_what_it_did(self):
        headers = {str(path.relative_to(self.tree / root)): path
                   for root in ("sdk/include", "sdk/testkit/include") for path in (self.tree / root).rglob("*.h")}
        self.assertLessEqual({"grey::Group", "grey::StateMachine"}, declared_names(headers, "grey/draft/consensus.h"))
        self.assertIn("grey::kChannelMembership", declared_names(headers, "grey/draft/peers.h"))
        for path in sorted(headers):
            with self.subTest(path):
                uses = "".join(f"using {name};\n" for name in sorted(declared_names(headers, path)))
                subprocess.run([*COMPILE, f"-I{SOURCE_DIR}/sdk/testkit/include", "-fsyntax-only", "-x", "c++", "-"],
                               input=f"#include <{path}>\nnamespace used {{\n{uses}}}\n", text=True, check=True)

    def test_sources_that_use_draft_headers_compile(self):
        for source in SDK_1_0_SOURCES:
            with self.subTest(source):
                path = self.tree / "plugins" / source
                subprocess.run([*COMPILE, f"-I{path.parent}", "-fsyntax-only", path], check=True)


class ReleasedCommonHeaders(ReleasedTree):
    release = "b81b5d11"
    compile = [*COMPILE, f"-I{SOURCE_DIR}/sdk/common/include", "-fsyntax-only", "-x", "c++", "-"]

    def test_each_header_alone_declares_what_it_did(self):
        headers = {str(path.relative_to(self.tree / root)): path
                   for root in ("sdk/include", "sdk/common/include") for path in (self.tree / root).rglob("*.h")}
        self.assertIn("grey::KvAccounting", declared_names(headers, "grey/common/memory_hold.h"))
        for path in sorted(path for path in headers if path.startswith("grey/common/")):
            with self.subTest(path):
                uses = "".join(f"using {name};\n" for name in sorted(declared_names(headers, path)))
                subprocess.run(self.compile, input=f"#include <{path}>\nnamespace used {{\n{uses}}}\n", text=True,
                               check=True)

    def test_the_flag_fields_keep_their_old_names_and_positions(self):
        source = """#include <grey/common/kv_retries.h>
                    #include <grey/common/new_group.h>
                    constexpr grey::GroupOptions named{.struct_size = 1, .reserved = grey::kGroupIsNew};
                    constexpr grey::KvTxnOptions ordered{1, 0, 0, grey::kKvRecallResults, {2}, 3};
                    static_assert(named.reserved == 1 && ordered.session_id[0] == 2 && ordered.serial == 3);"""
        for compiler in ("g++", "clang++"):
            subprocess.run([compiler, *self.compile[1:]], input=source, text=True, check=True)

    def test_the_templates_compile(self):
        for kind in ("api", "consensus"):
            for compiler in COMPILERS:
                subprocess.run([compiler, *COMPILE[1:], "-fsyntax-only",
                                self.tree / "sdk/template" / kind / "plugin.cc"], check=True)


class ReleasedPlugins(ReleasedTree):
    release = RELEASE

    def test_every_include_path_and_the_template(self):
        include = self.tree / "sdk/include"
        source = "".join(f"#include <{path.relative_to(include)}>\n" for path in include.rglob("*.h"))
        self.assertIn("<grey/consensus.h>", source)
        subprocess.run([*COMPILE, "-fsyntax-only", self.tree / "sdk/template/plugin.cc", "-x", "c++", "-"],
                       input=source, text=True, check=True)

    def test_the_engine_and_the_transport_serve_requests(self):
        directory = Settings.copy_plugins(self.tree)
        (self.tree / "bin").mkdir()
        greyd = shutil.copy(Settings.greyd(), self.tree / "bin")
        for name in PLUGINS:
            sources = [path for path in (self.tree / "plugins" / name).glob("*.cc") if not path.stem.endswith("_test")]
            subprocess.run([*COMPILE, "-fPIC", "-shared", "-fvisibility=hidden", "-Wl,-z,now",
                            f"-Wl,--version-script={SOURCE_DIR}/sdk/cmake/plugin.exports", *sources,
                            "-o", directory / f"{name}.so"], check=True)
        cluster = self.make_cluster(3, {"engine: rocksdb": "engine: memory"}, greyd=greyd)
        cluster.start().wait_healthy(60)
        first, second, _ = cluster.nodes
        for name in PLUGINS:
            self.assertIn(f"0.1.0 ({directory / name}.so)", first.log())
        fixtures.put_all(first, {"key": b"value"})
        with second.client() as client:
            self.assertEqual(client.get("key").body, b"value")
            self.assertEqual([item["key"] for item in client.scan_all()[0]], ["key"])


if __name__ == "__main__":
    main()
