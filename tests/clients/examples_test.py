"""The packages, and the documented examples on them. A comment after a print is its expected output."""
import json
import re
import sys
import unittest

from fixture import ClientTest, address, installed
from packages import ROOT, go, run

MANUAL = "docs/applications.md"


def blocks(page, language):
    return re.findall(rf"(?ms)^```{language}\n(.*?)^```$", (ROOT / page).read_text())


class Packaging(unittest.TestCase):
    def test_the_python_client_installs_from_a_git_url(self):
        target = installed().application / "from-git"
        installed().install_from_git(target)
        where = run(target, sys.executable, "-c", "import grey_client; print(grey_client.__file__)")
        self.assertEqual(where.strip(), str(target / "grey_client/__init__.py"))

    def test_the_packages_have_types_the_licence_and_the_release_version(self):
        release = re.search(r'GREY_RELEASE_VERSION "([\d.]+)', (ROOT / "sdk/include/grey/version.h").read_text())[1]
        wheel = installed().site / f"grey_client-{release}.dist-info"
        package = installed().application / "node_modules/grey-client"
        manifest = json.loads((package / "package.json").read_text())
        self.assertEqual((manifest["version"], manifest.get("dependencies")), (release, None))
        self.assertNotIn("Requires-Dist", (wheel / "METADATA").read_text())
        self.assertTrue((installed().site / "grey_client/py.typed").exists())
        for directory in (wheel, package):
            self.assertEqual(next(directory.rglob("LICENSE")).read_text(), (ROOT / "LICENSE").read_text())
        self.assertEqual(run(installed().application, "node", "-p", "require('grey-client').Client.name"), "Client\n")


class Examples(ClientTest):
    def write(self, name, code):
        file = installed().application / name
        file.write_text(re.sub(r"(127\.0\.0\.1|localhost):808\d", address(self.cluster.nodes[0]), code))
        return file

    def execute(self, *command):
        self.cluster.administer("DELETE", "/v1/kv?all=true&timeout=30s")
        return run(installed().application, *command, PYTHONPATH=str(installed().site),
                   GREY_ENDPOINTS=address(self.cluster.nodes[0])).splitlines()

    def test_python(self):
        examples = blocks(MANUAL, "python") + blocks("sdk/clients/python/README.md", "python")
        self.assertGreater(len(examples), 1)
        for code in examples:
            output = self.execute(sys.executable, "-W", "error", self.write("example.py", code))
            self.assertEqual(output, re.findall(r"print\(.*  # (.*)", code), code)

    def test_the_readme(self):
        examples = blocks("README.md", "python")
        self.assertTrue(examples, "README.md has no Python example")
        for code in examples:
            self.assertTrue(self.execute(sys.executable, self.write("example.py", code)), code)

    def test_typescript(self):
        examples = blocks(MANUAL, "typescript") + blocks("sdk/clients/js/README.md", "typescript")
        self.assertGreater(len(examples), 1)
        files = [self.write(f"example{number}.ts", code) for number, code in enumerate(examples)]
        installed().compile_typescript(*files)
        for file, code in zip(files, examples):
            output = self.execute("node", file.with_suffix(".js"))
            self.assertEqual(output, re.findall(r"console\.log\(.*; // (.*)", code), code)

    def test_go(self):
        examples = blocks(MANUAL, "go") + blocks("sdk/clients/go/README.md", "go")
        self.assertGreater(len(examples), 1)
        for code in examples:
            go(installed().go_application, "build", "-ldflags=-w", self.write("go/example.go", code))
            output = self.execute(installed().go_application / "example")
            self.assertEqual(output, re.findall(r"fmt\.Print.* // (.*)", code), code)

    def test_four_common_tasks_take_at_most_twenty_lines(self):
        for language in ("python", "typescript"):
            code = blocks(MANUAL, language)[0]
            self.assertLessEqual(len(code.splitlines()), 20)
            for task in (".mirror(", ".lease(", "held.guard", "Op.add("):
                self.assertIn(task, code)
