"""The packages, and the documented examples on them. A comment after a print is its expected output."""
import json
import re
import sys
import unittest

from fixture import ClientTest, address, installed
from packages import GO_MODULE, ROOT, go, run

MANUAL = "docs/applications.md"
RELEASE = "21d1052c"  # 0.4.0, whose programs must run unchanged


def released(path):
    return run(ROOT, "git", "show", f"{RELEASE}:{path}")


def blocks(page, language, read=lambda page: (ROOT / page).read_text()):
    return re.findall(rf"(?ms)^```{language}\n(.*?)^```$", read(page))


def examples_of(language, directory, **options):
    found = blocks(MANUAL, language, **options) + blocks(f"sdk/clients/{directory}/README.md", language, **options)
    assert len(found) > 1, f"the {language} examples are missing"
    return found


def current_and_released(language, directory):
    return list(dict.fromkeys(examples_of(language, directory) + examples_of(language, directory, read=released)))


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

    def test_the_manual_publishes_the_go_module(self):
        (script,) = [code for code in blocks(MANUAL, "sh") if "git archive" in code]
        mirror, module = installed().application / "go-mirror", installed().application / "go-fetching"
        run(installed().checkout, "sh", "-ec", script.replace("/srv/goproxy", str(mirror)))
        module.mkdir()
        go(module, "mod", "init", "example.com/application")
        go(module, "get", GO_MODULE + "@latest", GOPROXY=mirror.as_uri(), GONOSUMDB="grey.internal", GONOPROXY="none",
           GOMODCACHE=str(module / "cache"), GOFLAGS="-modcacherw")
        self.assertTrue(list(module.glob(f"cache/{GO_MODULE}@v*/client.go")))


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
        for code in current_and_released("python", "python"):
            output = self.execute(sys.executable, "-W", "error", self.write("example.py", code))
            self.assertEqual(output, re.findall(r"print\(.*  # (.*)", code), code)

    def test_the_readme(self):
        examples = blocks("README.md", "python")
        self.assertTrue(examples, "README.md has no Python example")
        for code in examples:
            self.assertTrue(self.execute(sys.executable, self.write("example.py", code)), code)

    def test_typescript(self):
        examples = current_and_released("typescript", "js")
        files = [self.write(f"example{number}.ts", code) for number, code in enumerate(examples)]
        installed().compile_typescript(*files)
        for file, code in zip(files, examples):
            output = self.execute("node", file.with_suffix(".js"))
            self.assertEqual(output, re.findall(r"console\.log\(.*; // (.*)", code), code)

    def check_go(self, module, examples):
        for code in examples:
            go(module, "build", "-ldflags=-w", self.write(module / "example.go", code))
            self.assertEqual(self.execute(module / "example"), re.findall(r"fmt\.Print.* // (.*)", code), code)

    def test_go(self):
        self.check_go(installed().go_application, examples_of("go", "go"))

    def test_go_programs_that_import_the_released_name(self):
        """The released driver uses nearly every exported name."""
        (module := installed().application / "go-released").mkdir()
        for name in ("main.go", "members.go"):
            (module / name).write_text(released(f"tests/clients/go_driver/{name}"))
        installed().add_go_client(module, "grey")
        go(module, "mod", "tidy")
        go(module, "build", "-buildvcs=false", "-ldflags=-w", ".")
        self.check_go(module, examples_of("go", "go", read=released))

    def test_four_common_tasks_take_at_most_twenty_lines(self):
        for language in ("python", "typescript"):
            code = blocks(MANUAL, language)[0]
            self.assertLessEqual(len(code.splitlines()), 20)
            for task in (".mirror(", ".lease(", "held.guard", "Op.add("):
                self.assertIn(task, code)
