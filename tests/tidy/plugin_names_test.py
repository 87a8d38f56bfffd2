#!/usr/bin/env python3
"""The kernel knows no plugin by name: what it needs to know belongs in the plugin's descriptor."""

import re
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]

# Configuration selects plugins, so it names them: the keys' defaults, and the settings of `greyd --dev`.
CONFIGURATION = {"config/config_keys.cc", "daemon/dev_node.cc"}
# The key providers' names, which occur in most messages about files and commands.
ORDINARY_WORDS = {"file", "command"}
# String literals that contain a plugin's name for another reason.
EXCEPTIONS = {
    "command_line.cc": r".*, and etcd on 127\.0\.0\.1:2379 .*",  # the help of --dev
    "daemon/runtime_sizing.cc": r" of memory",
    "host/machine_limits.cc": r"memory(\.\w+)?",  # the cgroup controller
}

# Comments, numbers and characters are matched so that a quote in one starts no string.
TOKEN = re.compile(r"""//[^\n]*|/\*.*?\*/|\b\d[\w']*|'(?:\\.|[^'\\])*'|\#include[^\n]*"""
                   r'|R"(?P<mark>\w*)\((?P<raw>.*?)\)(?P=mark)"|"(?P<plain>(?:\\.|[^"\\])*)"', re.S)
KERNEL_KEYS = re.compile(r"security\.tls|runtime\.memory")


def shipped_plugins():
    """Each plugin's name and directory name. Plugins that a user added to the tree do not count."""
    listed = (ROOT / "plugins/CMakeLists.txt").read_text(encoding="utf-8")
    directories = [path.parent.name for path in ROOT.glob("plugins/*_*/plugin.cc")
                   if re.search(rf"\b{re.escape(path.parent.name)}\b", listed)]
    return {*directories, *(name.rsplit("_", 1)[1] for name in directories)} - ORDINARY_WORDS


def findings(path, source, names):
    for token in TOKEN.finditer(source):
        text = token["raw"] or token["plain"]
        if not text or re.fullmatch(EXCEPTIONS.get(path, ""), text):
            continue
        words = re.findall(r"\w+", re.sub(r"\\.", " ", KERNEL_KEYS.sub(" ", text)))
        for name in sorted(names.intersection(words)):
            line = source.count("\n", 0, token.start()) + 1
            yield f"kernel/{path}:{line}: names the plugin {name}; declare the property in its descriptor"


class PluginNames(unittest.TestCase):
    names = shipped_plugins()

    def test_the_kernel_names_no_plugin(self):
        found = []
        for file in sorted((ROOT / "kernel").rglob("*")):
            path = file.relative_to(ROOT / "kernel").as_posix()
            is_test = re.search(r"_test\.cc$|\btest(data|ing)\b", path)
            if file.suffix in (".h", ".cc") and not is_test and path not in CONFIGURATION:
                found += findings(path, file.read_text(encoding="utf-8"), self.names)
        self.assertFalse(found, "\n" + "\n".join(found))

    def test_names_are_found(self):
        for source in ('name != "tls"', '"tls.reload"', '"plugins.options.resp.address"', '"api_etcd.so"',
                       'R"(api:\n  [http])"', r'"use\nlmdb"', """f(1'000, '"', "memory", 2'000)"""):
            with self.subTest(source):
                self.assertEqual(len(list(findings("x.cc", source, self.names))), 1)

    def test_other_text_is_accepted(self):
        source = '#include "grey/kv.h"\nf("security.tls.enabled", "network.raft_addr", "TLS");  // "raft"'
        self.assertEqual(list(findings("x.cc", source, self.names)), [])


if __name__ == "__main__":
    unittest.main()
