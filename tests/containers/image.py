"""Builds packaging/container/Containerfile with buildah on a debootstrap base, without a registry."""
import hashlib
import json
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

TREE = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TREE / "tests/machines"))
import images  # noqa: E402

WORK = TREE / "build/containers"
# The built image: its file system, its configuration, and a hash of what it was built from.
ROOT, CONFIG, STAMP = (WORK / "image" / name for name in ("root", "config.json", "stamp"))
SOURCES = [TREE / ".dockerignore", TREE / "config/etc/grey.yaml",
           *sorted((TREE / "packaging/container").glob("[Cg]*"))]


def config() -> dict[str, Any]:
    return json.loads(CONFIG.read_text())


def build(package: Path) -> None:
    """Takes a release archive or a .deb. Needs a private mount namespace, for buildah's mounts."""
    base = images.base()
    stamp = hashlib.sha256(b"".join([base.encode(), *(path.read_bytes() for path in [package, *SOURCES])])).hexdigest()
    if STAMP.exists() and STAMP.read_text() == stamp:
        return
    print(f"building the image from {package}", flush=True)
    shutil.rmtree(ROOT.parent, ignore_errors=True)
    ROOT.parent.mkdir(parents=True)
    with tempfile.TemporaryDirectory() as name:
        scratch = Path(name)
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", scratch], check=True)
        try:
            _build(base, package, scratch)
        finally:
            subprocess.run(["umount", "--lazy", scratch], check=True)
    STAMP.write_text(stamp)


def _build(base: str, package: Path, scratch: Path) -> None:
    def buildah(*arguments: str | Path, check: bool = True) -> str:
        done = subprocess.run(["buildah", "--root", scratch / "storage", "--runroot", scratch / "run",
                               "--storage-driver", "overlay", *arguments], capture_output=True, text=True, check=False)
        if (done.returncode == 0) != check:
            raise RuntimeError(f"buildah {arguments[0]} exited with {done.returncode}:\n{done.stdout}{done.stderr}")
        return done.stdout.strip() if check else done.stderr

    context = scratch / "context"
    for source in SOURCES:
        (context / source.relative_to(TREE)).parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(source, context / source.relative_to(TREE))
    (context / "dist").mkdir()
    shutil.copy(package, context / "dist")
    images.index(context / "dist")
    repository = images.repository(sorted(images.needed_by(context / "dist") | {"ca-certificates", "curl", "jq"}))

    (scratch / "sources.list").write_text("deb [trusted=yes] file:/srv ./\n")
    container = buildah("from", "scratch")
    subprocess.run(["cp", "-a", f"{base}/.", buildah("mount", container)], check=True)
    buildah("copy", container, scratch / "sources.list", "/etc/apt/sources.list")
    buildah("commit", "--rm", container, "localhost/base")

    # The OCI format has no health check.
    command: list[str | Path] = [
        "build", "--format", "docker", "--isolation", "chroot", "--pull-never", "--volume", f"{repository}:/srv:ro",
        "--build-arg", "BASE_IMAGE=localhost/base", "--file", context / "packaging/container/Containerfile",
        "--tag", "localhost/grey", context]
    older = context / "dist" / re.sub(r"(?=\d)", "0~", package.name, count=1)
    older.touch()
    if "exactly one version" not in buildah(*command, check=False):
        raise RuntimeError("the build does not explain that dist/ holds two versions")
    older.unlink()
    buildah(*command)
    CONFIG.write_text(json.dumps(json.loads(buildah("inspect", "localhost/grey"))["Docker"]["config"]))
    subprocess.run(["cp", "-a", buildah("mount", buildah("from", "--pull-never", "localhost/grey")), ROOT], check=True)
