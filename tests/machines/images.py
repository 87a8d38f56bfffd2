"""What machines are made of, kept below build/machines: a Debian 12 base system, and repositories
of Debian packages, so that machines install what they need without a network. Each is named by a
hash of what goes into it, and is there completely or not at all."""
import fcntl
import hashlib
import os
import re
import shutil
import subprocess

CACHE = os.path.realpath(os.path.join(os.path.dirname(__file__), "..", "..", "build", "machines"))
SUITE = "bookworm"

BASE_PACKAGES = [
    "ca-certificates", "curl", "dbus", "iproute2", "iputils-ping", "libpam-systemd",
    "openssh-client", "openssh-server", "procps", "systemd", "systemd-sysv",
]

# Root of each machine reaches all others by ssh: they share a key and the keys of their sshd. Host
# name, addresses and repositories are a machine's own. dpkg's syncs are for a loss of power.
SETTLE_BASE = r"""
cd "$1"
rm -f etc/hostname etc/resolv.conf etc/apt/sources.list var/cache/apt/archives/*.deb
: >etc/machine-id
mkdir -p -m 700 root/.ssh
ssh-keygen -q -t ed25519 -N '' -C tests -f root/.ssh/id_ed25519
cp root/.ssh/id_ed25519.pub root/.ssh/authorized_keys
echo "* $(cat etc/ssh/ssh_host_ed25519_key.pub)" >etc/ssh/ssh_known_hosts
echo force-unsafe-io >etc/dpkg/dpkg.cfg.d/tests
chroot . systemctl -q enable systemd-networkd
chroot . systemctl -q mask apt-daily.timer apt-daily-upgrade.timer
"""

# Lets the base system's own apt choose and load packages, in a copy that is thrown away.
DOWNLOAD = r"""
base=$1 target=$2 mirror=$3 suite=$4
shift 4
mount -t tmpfs tmpfs "$base/mnt"
cd "$base/mnt"
mkdir upper work root
mount -t overlay overlay -o "lowerdir=$base,upperdir=upper,workdir=work" root
cp /etc/resolv.conf root/etc/
echo "deb $mirror $suite main" >root/etc/apt/sources.list
mount --bind "$target" root/srv
chroot root apt-get -q update
chroot root apt-get -q -o Dir::Cache::Archives=/srv install -y --download-only \
  --no-install-recommends "$@"
"""


def base(suite=SUITE):
    """The folder of the base system; a minute or two when it has to be made."""
    def make(folder):
        _run("debootstrap", "--variant=minbase", "--include=" + ",".join(BASE_PACKAGES), suite,
             folder, _mirror())
        _run("sh", "-ec", SETTLE_BASE, "sh", folder)

    return _cached("base", [suite, SETTLE_BASE, *BASE_PACKAGES], make)


def repository(packages, suite=SUITE):
    """A folder with these Debian packages and all that they need on the base system."""
    system = base(suite)

    def make(folder):
        _run("unshare", "--mount", "--propagation", "private", "sh", "-ec", DOWNLOAD, "sh", system,
             folder, _mirror(), suite, *packages)
        index(folder)

    return _cached("packages", [system, DOWNLOAD, *sorted(packages)], make)


def index(folder):
    """Makes a folder of .deb files a repository, or up to date as one."""
    listing = _run("dpkg-scanpackages", "--multiversion", ".", cwd=folder,
                   stderr=subprocess.DEVNULL)
    unfinished = os.path.join(folder, f"Packages.{os.getpid()}")  # other tests may be reading the index
    with open(unfinished, "w", encoding="utf-8") as file:
        file.write(listing)
    os.rename(unfinished, os.path.join(folder, "Packages"))


def needed_by(folder):
    """The names of Debian's packages that those of an indexed folder depend on."""
    with open(os.path.join(folder, "Packages"), encoding="utf-8") as file:
        text = file.read()
    own = set(re.findall(r"^Package: (\S+)", text, re.M))
    own |= {name.split()[0] for line in re.findall(r"^Provides: (.*)", text, re.M) for name in line.split(",")}
    lists = re.findall(r"^(?:Pre-)?Depends: (.*)", text, re.M)
    # Of alternatives the first: `a (>= 1) | b, c`.
    return {need.split()[0] for line in lists for need in line.split(",")} - own


def _mirror():
    """Where this machine itself gets Debian's packages from."""
    found = _run("apt-get", "indextargets", "--format", "$(REPO_URI)", "Created-By: Packages",
                 f"Codename: {SUITE}", "Component: main").split()
    return found[0] if found else "http://deb.debian.org/debian"


def _cached(kind, ingredients, make):
    name = hashlib.sha256("\n".join(ingredients).encode()).hexdigest()[:12]
    folder = os.path.join(CACHE, f"{kind}-{name}")
    os.makedirs(CACHE, exist_ok=True)
    with open(os.path.join(CACHE, "lock"), "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not os.path.isdir(folder):
            print(f"making {folder}, which stays for the next time", flush=True)
            unfinished = os.path.join(CACHE, f"unfinished-{kind}")
            shutil.rmtree(unfinished, ignore_errors=True)
            os.mkdir(unfinished)
            make(unfinished)
            os.rename(unfinished, folder)
    return folder


def _run(*command, cwd=None, stderr=subprocess.STDOUT):
    done = subprocess.run(command, cwd=cwd, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=stderr, text=True, check=False)
    if done.returncode != 0:
        last = "\n".join(done.stdout.splitlines()[-15:])
        raise RuntimeError(f"{command[0]} ended with {done.returncode}:\n{last}")
    return done.stdout
