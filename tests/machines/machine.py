"""Booted Debian 12 machines on this one, for tests of what is installed, started and upgraded.

    machine.skip_unless_available()
    with machine.Machines(["node-1", "node-2"], packages=["haproxy"], folders=["dist"]) as machines:
        status, output = machines["node-1"].run("apt-get update && apt-get install -y haproxy")

Each is a copy of one base system, booted by systemd-nspawn, on a bridge with the others and without
another network. node-2 is also node-2.grey.internal, and root of node-1 may `ssh node-2`. The first
has the addresses 10.0.0.1 and fd00::1, as in the deployment guide, and so on. What can be installed:
the .deb files in `folders`, Debian's packages of `packages`, and what both need.
`suite="trixie"` boots Debian 13 instead.

Their disks are in this machine's memory: a sync costs nothing there, and proves nothing. All of it,
mounts and network included, lives as long as a few processes, which die with the thread that made
the machines.
"""
import glob
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time

import images

SKIPPED = 77  # SKIP_RETURN_CODE in CMakeLists.txt
DOMAIN = "grey.internal"
GROUP = "grey-machines-"
ENVIRONMENT = ["env", "-i", "HOME=/root", "LANG=C.UTF-8", "USER=root",
               "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"]

# What the machines have in common: a bridge, and a file system for what they change.
DISKS = os.path.join(images.CACHE, "disks")
HUB = """
ip link add bridge type bridge
ip link set bridge up
mkdir -p "$1"
mount -t tmpfs tmpfs "$1"
echo ready
exec sleep infinity
"""

# Arguments: the machine's folder, the base system, control groups, "--", more options of nspawn.
# Without control groups of its own each systemd would take the other machines' services for its.
BOOT = r"""
cd "$1"
base=$2
shift 2
while [ "$1" != -- ]; do mkdir -p "$1"; echo $$ >"$1/cgroup.procs"; shift; done
shift
mkdir -p /run/systemd/nspawn
mount -t tmpfs tmpfs /run/systemd/nspawn
mount -t overlay overlay -o "lowerdir=$base,upperdir=upper,workdir=work" root
exec systemd-nspawn --boot --register=no --keep-unit --console=passive --resolv-conf=off \
  --timezone=off --link-journal=no --directory=root --network-bridge=bridge "$@"
"""

# What a container may forbid.
TRIAL = "ip link add bridge type bridge; mount -t tmpfs tmpfs /mnt; cd /mnt; mkdir a b c d; " \
    "mount -t overlay overlay -o lowerdir=a,upperdir=b,workdir=c d"

# A service that failed degrades a machine, which runs all the same.
BOOTED = "systemctl is-system-running --wait | grep -E 'running|degraded' && " \
    "/lib/systemd/systemd-networkd-wait-online --timeout=30"


class Unavailable(Exception):
    """Machines cannot be booted here; the text says why."""


def why_not():
    """None, or why machines cannot be booted here."""
    if os.geteuid() != 0:
        return "it needs root"
    missing = [tool for tool in ("debootstrap", "dpkg-scanpackages", "ip", "nsenter", "setpriv",
                                 "systemd-nspawn", "unshare") if not shutil.which(tool)]
    if missing:
        return f"not installed: {', '.join(missing)} (packaging/install-deps.sh --tests does it)"
    tried = subprocess.run(["unshare", "--mount", "--net", "sh", "-ec", TRIAL], check=False,
                           stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    return tried.stdout.strip() if tried.returncode else None


def skip_unless_available():
    """Ends this program with the status that ctest counts as skipped."""
    reason = why_not()
    if reason:
        print(f"skipped: machines cannot be booted here: {reason}", flush=True)
        sys.exit(SKIPPED)


class Machine:
    """One machine. `name` is its host name, `address` its IPv4 address."""

    def __init__(self, name, address, boot):
        self.name, self.address = name, address
        self._boot = boot
        self._console = tempfile.TemporaryFile()
        self._process = self._leader = None

    def run(self, command, limit_s=300, stdin=subprocess.DEVNULL):
        """Runs a script of bash as root: (exit status, all output). 124: it took too long."""
        # Into a file: what the command leaves in the background may hold its output open.
        with tempfile.TemporaryFile() as output:
            done = subprocess.run(self.command("timeout", "-k", "5", str(limit_s), "bash", "-c",
                                               "cd; " + command),
                                  stdin=stdin, stdout=output, stderr=subprocess.STDOUT, check=False)
            output.seek(0)
            return done.returncode, output.read().decode(errors="replace")

    def check(self, command, limit_s=300):
        """As run(), for a command that has to succeed: its output."""
        status, output = self.run(command, limit_s)
        assert status == 0, f"{self.name}: {command}: exit status {status}:\n{output}"
        return output

    def command(self, *command):
        """The command on this machine that runs `command` on that one."""
        return ["nsenter", "--all", f"--target={self._leader}", *ENVIRONMENT, *command]

    def put(self, source, target):
        """Copies a file of this machine there."""
        with open(source, "rb") as file:
            status, output = self.run(f"cat >'{target}'", stdin=file)
        assert status == 0, output

    def get(self, source, target):
        """Copies a file from there to this machine."""
        with open(target, "wb") as file:
            subprocess.run(self.command("cat", source), stdout=file, check=True)

    def start(self):
        """Boots; wait_until_booted() says when that is done."""
        self._process = subprocess.Popen(self._boot, stdin=subprocess.DEVNULL, stdout=self._console,
                                         stderr=subprocess.STDOUT)

    def wait_until_booted(self, limit_s=60):
        end = time.monotonic() + limit_s
        while time.monotonic() < end and self._process.poll() is None:
            self._leader = self._find_leader()
            if self._leader and self.run(BOOTED)[0] == 0:
                return
            time.sleep(0.05)
        self.kill()
        self._console.seek(0)
        last = self._console.read().decode(errors="replace").splitlines()[-8:]
        raise Unavailable(f"{self.name} did not boot:\n" + "\n".join(last))

    def stop(self, limit_s=120):
        """Shuts down as an operator would: services are stopped first. start() boots again."""
        self.run("systemctl poweroff")
        self._process.wait(limit_s)

    def kill(self):
        """Ends every process at once. What they have written stays, synced or not."""
        if self._process and self._process.poll() is None:
            for nspawn in _children(self._process.pid) or [self._process.pid]:
                os.kill(int(nspawn), signal.SIGKILL)
            self._process.wait()

    def _find_leader(self):
        """The pid of the machine's systemd, once it runs: below unshare and systemd-nspawn."""
        try:
            for nspawn in _children(self._process.pid):
                for pid in _children(nspawn):
                    with open(f"/proc/{pid}/comm", encoding="ascii") as name:
                        if name.read() == "systemd\n":
                            return pid
        except OSError:
            pass  # one of them has just ended
        return None


class Machines:
    """Machines by name; `with` boots them and ends them, however it is left."""

    def __init__(self, names, packages=(), folders=(), suite=images.SUITE):
        folders = [os.path.realpath(folder) for folder in folders]
        for folder in folders:
            images.index(folder)
            packages = {*packages, *images.needed_by(folder)}
        self._sources = ([images.repository(packages, suite)] if packages else []) + folders
        self._base = images.base(suite)
        self._addresses = {name: f"10.0.0.{number}" for number, name in enumerate(names, 1)}
        self._hub = None
        self._machines = {}

    def __getitem__(self, name):
        return self._machines[name]

    def __iter__(self):
        return iter(self._machines.values())

    def __enter__(self):
        _remove_dead_groups()
        try:
            self._hub = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--mount", "sh", "-ec", HUB,
                 "sh", DISKS],
                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
            if not self._hub.stdout.readline():
                raise Unavailable("no namespaces with a bridge and a file system")
            for name in self._addresses:
                self._write_settings(name)
                self._machines[name] = Machine(name, self._addresses[name],
                                               self._boot_command(name))
                self._machines[name].start()
            for machine in self:
                machine.wait_until_booted()
            return self
        except BaseException:
            self.__exit__()
            raise

    def __exit__(self, *_):
        for machine in self:
            machine.kill()
            machine._console.close()
        if self._hub:
            self._hub.kill()
            self._hub.communicate()
        _remove_groups(os.getpid())

    def _write_settings(self, name):
        hosts = "".join(f"{address} {other}.{DOMAIN} {other}\n"
                        for other, address in self._addresses.items())
        files = {"hostname": name + "\n", "hosts": "127.0.0.1 localhost\n" + hosts,
                 "systemd/network/80-container-host0.network":
                     f"[Match]\nName=host0\n[Network]\nAddress={self._addresses[name]}/24\n"
                     f"Address={self._addresses[name].replace('10.0.0.', 'fd00::')}/64\n"
                     "IPv6AcceptRA=no\n",
                 "apt/sources.list": "".join(f"deb [trusted=yes] file:/srv/packages-{number} ./\n"
                                             for number in range(len(self._sources)))}
        disk = f"/proc/{self._hub.pid}/root{DISKS}/{name}"
        for part in ("work", "root"):
            os.makedirs(os.path.join(disk, part))
        for path, text in files.items():
            path = os.path.join(disk, "upper/etc", path)
            os.makedirs(os.path.dirname(path), exist_ok=True)
            with open(path, "w", encoding="utf-8") as file:
                file.write(text)

    def _boot_command(self, name):
        hub = f"/proc/{self._hub.pid}/ns"
        groups = [os.path.join(group, f"{GROUP}{os.getpid()}", name) for group in _own_groups()]
        binds = [f"--bind-ro={source}:/srv/packages-{number}"
                 for number, source in enumerate(self._sources)]
        return ["setpriv", "--pdeathsig", "KILL",
                "nsenter", f"--net={hub}/net", f"--mount={hub}/mnt",
                "unshare", "--mount", "--propagation", "private", "--mount-proc", "--pid", "--fork",
                "--kill-child", "sh", "-ec", BOOT, "sh", f"{DISKS}/{name}", self._base, *groups,
                "--", f"--machine={name}", *binds]


def _children(pid):
    try:
        with open(f"/proc/{pid}/task/{pid}/children", encoding="ascii") as file:
            return file.read().split()
    except OSError:
        return []  # it has ended


def _own_groups():
    """This process's control groups in the hierarchies that a systemd uses."""
    with open("/proc/self/cgroup", encoding="utf-8") as file:
        for line in file:
            _, controllers, path = line.strip().split(":", 2)
            root = {"name=systemd": "/sys/fs/cgroup/systemd", "": "/sys/fs/cgroup/unified"}.get(
                controllers)
            if root:
                yield (root if os.path.isdir(root) else "/sys/fs/cgroup") + path.rstrip("/")


def _remove_dead_groups():
    """Control groups are all that is left of a test that was killed."""
    for group in _own_groups():
        for path in glob.glob(os.path.join(group, f"{GROUP}*")):
            pid = path.rpartition("-")[2]
            if not os.path.exists(f"/proc/{pid}"):
                _remove_groups(pid)


def _remove_groups(pid):
    for group in _own_groups():
        for path, _, _ in os.walk(os.path.join(group, f"{GROUP}{pid}"), topdown=False):
            _remove_group(path)


def _remove_group(path):
    """The kernel needs a moment to end what was killed."""
    end = time.monotonic() + 10
    while True:
        try:
            return os.rmdir(path)
        except FileNotFoundError:
            return None  # a concurrent test removed it
        except OSError:
            if time.monotonic() > end:
                raise
            time.sleep(0.02)
