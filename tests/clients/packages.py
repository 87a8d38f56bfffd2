"""Builds the clients' packages from a copy of their sources, and installs them outside the checkout."""
import os
import shutil
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# Debian's interpreter, because it has pip, setuptools and wheel without a package index.
PIP = ["/usr/bin/python3", "-m", "pip", "--disable-pip-version-check", "--no-cache-dir"]
GO_MODULE = "grey.internal/grey"
OFFLINE = ["--no-index", "--no-build-isolation"]


def run(directory: Path, *command: object, **variables: str) -> str:
    environment = {name: value for name, value in os.environ.items() if not name.startswith("GREY_")}
    done = subprocess.run([str(word) for word in command], cwd=directory, env=environment | variables,
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300, check=False)
    if done.returncode != 0:
        raise AssertionError(f"{command} exited with {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout


def go(directory: Path, *arguments: object, **variables: str) -> str:
    home = os.getenv("HOME") or str(ROOT / "build/go-home")  # Go needs one for its caches
    defaults = {"GOPROXY": "off", "GOWORK": "off", "GO111MODULE": "on", "HOME": home}
    return run(directory, "go", *arguments, **defaults | variables)


class Packages:
    """An application directory: `site` has the wheel, `node_modules` the npm package, and `go` a module."""

    def __init__(self, directory: Path) -> None:
        self.checkout = directory / "checkout"
        self.application = directory / "application"
        self.site = self.application / "site"
        self.go_module = self.checkout / "sdk/clients/go"
        self.go_application = self.application / "go"
        self.application.mkdir()
        outputs = shutil.ignore_patterns("build", "dist", "node_modules", "__pycache__", "*.egg-info", "*.tgz")
        shutil.copytree(ROOT / "sdk/clients", self.checkout / "sdk/clients", ignore=outputs)
        git = ["git", "-c", "user.name=test", "-c", "user.email=test@example.com"]
        for arguments in (["init"], ["add", "."], ["commit", "-m", "Clients"]):
            run(self.checkout, *git, *arguments)

    def install_wheel(self) -> None:
        run(self.application, *PIP, "wheel", *OFFLINE, self.checkout / "sdk/clients/python")
        run(self.application, *PIP, "install", *OFFLINE, "--target", self.site, *self.application.glob("*.whl"))

    def install_from_git(self, target: Path) -> None:
        url = f"git+{self.checkout.as_uri()}#subdirectory=sdk/clients/python"
        run(self.application, *PIP, "install", *OFFLINE, "--target", target, url)

    def install_tarball(self) -> None:
        (self.application / "package.json").write_text('{"private": true, "type": "module"}')
        tarball = run(self.application, "npm", "pack", "--silent", self.checkout / "sdk/clients/js").strip()
        run(self.application, "npm", "install", "--offline", "--no-audit", "--no-fund", tarball)

    def add_go_client(self, directory: Path, name: str) -> None:
        """Makes the directory a module, and adds the client under this name as the manual does."""
        go(directory, "mod", "init", "driver")
        go(directory, "mod", "edit", f"-require={name}@v0.0.0", f"-replace={name}={self.go_module}")

    def build_go_driver(self) -> None:
        shutil.copytree(ROOT / "tests/clients/go_driver", self.go_application, ignore=shutil.ignore_patterns("go.mod"))
        self.add_go_client(self.go_application, GO_MODULE)
        go(self.go_application, "build", "-buildvcs=false", ".")

    def compile_typescript(self, *files: Path) -> None:
        """Type-checks the files against the installed package, and writes JavaScript beside them."""
        tools = self.checkout / "sdk/clients/js/node_modules"
        run(self.application, tools / ".bin/tsc", "--strict", "--module", "node16", "--target", "es2022",
            "--lib", "es2022", "--skipLibCheck", "--typeRoots", tools / "@types", "--types", "node", *files)
