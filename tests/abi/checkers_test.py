#!/usr/bin/env python3
"""Changes a copy of the SDK's headers, and expects the ABI check and the C header's generator to notice."""
import platform
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "sdk/c"))
import make_header  # noqa: E402
import sdk_model  # noqa: E402

RETAIN, RELEASE = "virtual void retain() noexcept = 0;", "virtual void release() noexcept = 0;"
NEW_INTERFACE = """class Novel : public Object {
 public:
  static constexpr char kInterfaceId[] = "%s";
  virtual void run() noexcept = 0;
};"""
# Header, old text, new text, and the start of the expected message.
BREAKS = [
    ("object.h", RETAIN, "virtual void SWAPPED", "SDK 1.0: method Object::retain: was `slot 1"),
    ("object.h", RELEASE, RETAIN, "SDK 1.0: method Object::release: was `slot 2"),
    ("object.h", "virtual void SWAPPED", RELEASE, "SDK 1.0: c-member grey_object_functions.retain"),
    ("kv_watch.h", "uint64_t behind_ms()", "uint32_t behind_ms()", "SDK 1.1: method KvWatch::behind_ms"),
    ("service.h", " protected:", "virtual void more() noexcept = 0;\n protected:", "SDK 1.0: interface Service"),
    ("state_machine.h", "    (void)entry;\n    return false;\n  }", "PURE", "SDK 1.0: default StateMachine::foretell"),
    ("state_machine.h", "{\nPURE", "= 0;", "SDK 1.1: default StateMachine::foretell"),
    ("group.h", "(uint32_t write_quorum, uint32_t read_quorum)", "(uint32_t read_quorum, uint32_t write_quorum)",
     "SDK 1.1: parameters Group::set_quorums"),
    ("storage.h", "out->longest_value = INT64_MAX", "out->longest_value = 0", "SDK 1.1: default-body Storage::limits"),
    ("kv_watch.h", "uint32_t listed;", "int32_t listed;", "SDK 1.1: field KvEventBatch::listed"),
    ("membership.h", "uint64_t incarnation;", "uint64_t incarnation, more;", "SDK 1.0: size MemberState"),
    ("consensus.h", "uint64_t begin_term;", "uint64_t begin_term, more;", "SDK 1.1: size GroupOptions"),
    ("peers.h", "char zone[72];", "char zone[72], in_padding;", "SDK 1.1: field PeerInfo::in_padding"),
    ("consensus.h", "uint32_t reserved;", "uint32_t other;", "SDK 1.1: field GroupOptions::reserved"),
    ("kv_admission.h", "uint64_t rules_generation", "uint32_t rules_generation", "SDK 1.2: method KvAdmission::rules_"),
    ("kv_leases.h", "revoke = 3", "revoke = 4", "SDK 1.1: enumerator KvLeaseVerb::revoke"),
    ("kv_txn.h", "kKeepTtl = 4", "kKeepTtl = 512", "SDK 1.0: c-enumerator GREY_KV_TXN_FLAG_KKEEPTTL"),
    ("membership.h", "dead = 2", "dead = 2, gone = 3", "SDK 1.1: enumerator-count MemberHealth"),
    ("maintenance.h", "= UINT64_MAX", "= UINT64_MAX - 1", "SDK 1.0: constant kWholeFile"),
    ("peers.h", "kChannelService = 3", "kChannelService = 9", "SDK 1.0: c-macro GREY_CHANNEL_SERVICE"),
    ("kv_namespaces.h", '= "reserved"', '= "reserver"', "SDK 1.1: constant kKvNamespaceMarker"),
    ("consensus.h", '"grey.consensus/1"', '"grey.consensus/2"', "SDK 1.0: id Consensus"),
    ("api.h", "}  // namespace grey", NEW_INTERFACE % "grey.kv/1" + "}", "SDK 1.1: id Novel: grey.kv/1 already"),
    ("draft/snapshot.h", '#include "grey/snapshot.h"', "", "SDK 1.0: header SnapshotReader"),
]
# A declaration, and a part of the expected message.
UNTRANSLATABLE = {
    "using Number = uint32_t;": "TypeAliasDecl is not supported",
    "inline constexpr double kRatio = 0.5;": "a constant of type double",
    "enum class Wide : uint64_t { a };": "not based on uint32_t",
    "struct Bits { uint32_t bit : 1; };": "this member of a struct",
    "struct Either { union { uint32_t a; uint64_t b; }; };": "not a field's new and old name",
    "class Owner : public Object { virtual ~Owner(); };": "this member of an interface",
    "class Hidden : public Object { virtual void run() noexcept = 0; };": "a method that is not public",
    "struct Callback { void (*call)(); };": "no C translation of the type",
    "constexpr int twice(int x) { return 2 * x; }": "no C translation of twice",
    "#define GREY_MAGIC 1": "no C translation of GREY_MAGIC",
    "inline constexpr uint32_t kKvCodeOk = 1;": "the same C name: GREY_KV_CODE_OK",
    "struct Keyword { uint32_t restrict; };": "not valid C11",
}


class Checkers(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.include = shutil.copytree(sdk_model.INCLUDE, Path(scratch.name, "include").resolve())
        self.baselines = shutil.copytree(HERE, Path(scratch.name, "abi"))

    def replace(self, header, old, new):
        path = self.include / "grey" / header
        text = path.read_text("utf-8")
        self.assertEqual(text.count(old), 1, f"{old!r} in {header}")
        path.write_text(text.replace(old, new), "utf-8")

    def add(self, declarations):
        (self.include / "grey/zz.h").write_text(f'#include "grey/kv.h"\nnamespace grey {{\n{declarations}\n}}\n')

    def c_header(self):
        return make_header.generate(sdk_model.load(self.include))

    def check(self, *arguments):
        """Regenerates the C header, as a developer would, and runs the ABI check."""
        (self.include / "grey/c/grey.h").write_text(self.c_header(), "utf-8")
        done = subprocess.run([sys.executable, HERE / "abi_test.py", "--include", self.include, "--baselines",
                               self.baselines, *arguments], capture_output=True, text=True, timeout=300, check=False)
        return done.returncode, done.stderr

    def baseline_files(self):
        return {path.name: path.read_bytes() for path in self.baselines.glob("sdk-*.*") if path.is_file()}

    def raise_minor_version(self):
        minor = sdk_model.load(self.include).declarations["kSdkMinor"].value
        self.replace("plugin.h", f"kSdkMinor = {minor};", "kSdkMinor = 999;")

    def test_incompatible_changes_are_reported(self):
        for header, old, new, _ in BREAKS:
            self.replace(header, old, new)
        (self.include / "grey/glue/prefix.h").unlink()
        status, report = self.check()
        self.assertEqual(status, 1)
        expected = [message for _, _, _, message in BREAKS] + ["SDK 1.0: include grey/glue/prefix.h"]
        if platform.machine() == "x86_64" and shutil.which("abidw"):
            expected += ["SDK 1.0: abidiff has exited", "SDK 1.1: abidiff has exited"]
        self.assertEqual([message for message in expected if message not in report], [], report)

    def test_additions_are_accepted(self):
        self.add(NEW_INTERFACE % "grey.novel/1" + "\ninline constexpr uint32_t kNovel = 1;")
        self.replace("kv.h", "uint64_t revision_count;", "uint64_t revision_count;\n  uint64_t more;")
        self.replace("kv_leases.h", "revoke = 3,", "revoke = 3, more = 99,")
        self.assertEqual(self.check(), (0, ""))

    def test_write_replaces_nothing(self):
        before = self.baseline_files()
        self.add(NEW_INTERFACE % "grey.novel/1")
        self.assertIn("never replaces", self.check("--write")[1])
        self.raise_minor_version()
        self.replace("kv_leases.h", "revoke = 3", "revoke = 4")
        self.assertIn("KvLeaseVerb::revoke", self.check("--write")[1])
        self.assertEqual(self.baseline_files(), before)

    @unittest.skipUnless(platform.machine() == "x86_64" and shutil.which("abidw"), "needs x86_64 and abidw")
    def test_a_new_version_needs_a_baseline(self):
        before = self.baseline_files()
        self.raise_minor_version()
        self.assertIn("has no baseline", self.check()[1])
        self.assertEqual(self.check("--write"), (0, ""))
        self.assertEqual(set(self.baseline_files()) - set(before), {"sdk-1.999.txt", "sdk-1.999.abi"})

    def test_a_changed_baseline_is_reported(self):
        (self.baselines / "sdk-1.0.txt").write_text("")
        self.assertIn("sdk-1.0.txt belongs to a release", self.check()[1])

    def test_computed_constants_reach_the_c_header(self):
        self.add("inline constexpr uint64_t kShifted = uint64_t{1} << 40;\n"
                 "inline constexpr KvCode kTyped = KvCode{17};\n"
                 "enum class Computed : uint32_t { first = 1 << 3, second };")
        header = self.c_header()
        for line in ("GREY_SHIFTED UINT64_C(1099511627776)", "GREY_TYPED 17", "GREY_COMPUTED_SECOND = 9"):
            self.assertIn(line + "\n", header)

    def test_the_c_header_omits_nothing_silently(self):
        for declaration, message in UNTRANSLATABLE.items():
            with self.subTest(declaration), self.assertRaisesRegex(sdk_model.SdkError, message):
                self.add(declaration)
                self.c_header()


if __name__ == "__main__":
    if not sdk_model.CLANG:
        print("skipped: there is no clang++")
        sys.exit(77)
    unittest.main()
