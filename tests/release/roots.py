"""File system roots in which a release archive runs. Mounts end with the process; see isolate()."""
import os
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TREE / "tests/machines"))
import images  # noqa: E402

DIST = Path(os.environ.get("GREY_DIST", TREE / "dist"))
PREFIX = "/opt/any where"
EMULATOR = "qemu-aarch64-static"


def run(*command: object) -> str:
    done = subprocess.run(list(map(str, command)), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode != 0:
        raise AssertionError(f"{command} exited with {done.returncode}:\n{done.stdout[-3000:]}")
    return done.stdout


def isolate() -> None:
    """Restarts this program in a mount namespace of its own."""
    if os.environ.pop("GREY_TEST_ISOLATED", None) is None:
        os.environ["GREY_TEST_ISOLATED"] = "1"
        os.execvp("unshare", ["unshare", "--mount", "--propagation", "private", sys.executable, *sys.argv])


def toolchain(arch: str, pattern: str) -> Path:
    return next((TREE / f"build/dist-{arch}/toolchain").glob(pattern))


def unpack(arch: str, directory: Path) -> Path:
    archives = list(DIST.glob(f"grey-distributed-*-linux-{arch}.tar.gz"))
    if len(archives) != 1:
        raise AssertionError(f"{DIST} must hold one archive of packaging/build-release.sh --arch {arch}")
    directory.mkdir(parents=True)
    run("tar", "-xf", archives[0], "--strip-components=1", "-C", directory)
    return directory


class Root:
    """`directory`/bin has scripts that run greyd and greyctl in the root, which sees `shared` at the same path.

    `system` is a Debian suite, or "glibc" for nothing but the shared libraries of glibc 2.28."""

    def __init__(self, system: str, arch: str, directory: Path, shared: Path) -> None:
        self.directory, self.system, self.arch = directory, system, arch
        self._memory = directory / "memory"
        self._memory.mkdir(parents=True)
        run("mount", "-t", "tmpfs", "tmpfs", self._memory)
        self.path = self._memory / "root"
        self.path.mkdir()
        if system == "glibc":
            self._copy_glibc()
        else:
            self._mount_debian()
        for path in ("/dev", "/proc", "/sys", str(shared)):
            self.share(path)
        self.outside("/etc/hosts").write_text("127.0.0.1 localhost s3.grey.test\n")
        self.outside("/etc/nsswitch.conf").write_text("hosts: files\n")
        unpack(arch, self.outside(PREFIX))
        emulator = []
        if arch == "arm64":
            shutil.copy(f"/usr/bin/{EMULATOR}", self.path)
            emulator = [f"/{EMULATOR}", "-cpu", "cortex-a72"]
        (directory / "bin").mkdir()
        for name in ("greyd", "greyctl"):
            command = shlex.join(["chroot", str(self.path), *emulator, f"{PREFIX}/bin/{name}"])
            self.program(name).write_text(f'#!/bin/sh\nexec {command} "$@"\n')
            self.program(name).chmod(0o755)

    def close(self) -> None:
        run("umount", "--lazy", self._memory)

    def share(self, path: str) -> None:
        self.outside(path).mkdir(parents=True, exist_ok=True)
        run("mount", "--bind", path, self.outside(path))

    def outside(self, path: str) -> Path:
        return self.path / path.lstrip("/")

    def program(self, name: str) -> Path:
        return self.directory / "bin" / name

    def build_plugin(self, source: str) -> None:
        """With Debian's own compiler. The bare root has none, so it gets a plugin with a static C++ runtime."""
        if self.system == "glibc":
            source = str(self.outside(source))
            cmake = ["cmake"]
            options = [f"-DCMAKE_PREFIX_PATH={self.outside(PREFIX)}",
                       f"-DCMAKE_CXX_COMPILER={toolchain(self.arch, 'bin/*-g++')}",
                       "-DCMAKE_MODULE_LINKER_FLAGS=-static-libstdc++ -static-libgcc -pthread"]
        else:
            for package in Path(images.repository(["cmake", "g++", "make"], self.system)).glob("*.deb"):
                run("sh", "-c", 'dpkg-deb --fsys-tarfile "$0" | tar -x --keep-directory-symlink -C "$1"',
                    package, self.path)
            cmake = ["chroot", str(self.path), "cmake"]
            options = [f"-DCMAKE_PREFIX_PATH={PREFIX}"]
        run(*cmake, "-S", source, "-B", f"{source}/build", *options)
        run(*cmake, "--build", f"{source}/build")

    def _copy_glibc(self) -> None:
        for name in ("etc", "lib64", "tmp"):
            self.outside(name).mkdir()
        self.outside("lib").symlink_to("lib64")
        for library in toolchain(self.arch, "*/sysroot").glob("lib*/*.so.*"):
            shutil.copy(library, self.outside("lib64"))

    def _mount_debian(self) -> None:
        upper, work = self._memory / "upper", self._memory / "work"
        upper.mkdir()
        work.mkdir()
        run("mount", "-t", "overlay", "overlay", "-o",
            f"lowerdir={images.base(self.system)},upperdir={upper},workdir={work}", self.path)
