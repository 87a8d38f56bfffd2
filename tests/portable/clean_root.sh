#!/usr/bin/env bash
# Runs the README's commands on the last commit in a new Debian root: as a user with sudo, under
# umask 002 and in a path with spaces. Needs root, debootstrap and micromamba.
#   tests/portable/clean_root.sh bookworm|trixie                the quick start, tests/run.sh and --full
#   tests/portable/clean_root.sh bookworm|trixie --quickstart   only the quick start
#   tests/portable/clean_root.sh bookworm|trixie --stage N      one of the three, in the root of the stage before
# The root stays in build/roots if a command fails, and between stages.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

usage() { sed -n '2,7p' tests/portable/clean_root.sh | cut -c3- >&2; exit 2; }

[[ ${1:-} =~ ^(bookworm|trixie)$ ]] || usage
quickstart="packaging/quickstart.sh; packaging/quickstart.sh clean"
create=1 remove=1
case "${*:2}" in
  "") commands="$quickstart; tests/run.sh; tests/run.sh --full" ;;
  --quickstart) commands=$quickstart ;;
  "--stage 1") commands=$quickstart remove=0 ;;
  "--stage 2") commands=tests/run.sh create=0 remove=0 ;;
  "--stage 3") commands="tests/run.sh --full" create=0 ;;
  *) usage ;;
esac
suite=$1
root=$PWD/build/roots/$suite
checkout="/home/tester/grey checkout"

# Mounts and processes end with the namespaces, and the shell stays to reap orphans. The network is
# shared, because apt needs it.
# shellcheck disable=SC2016
in_root() {
  unshare --mount --pid --fork --kill-child --propagation private sh -ec '
    mount --bind "$0" "$0"
    mount -t proc proc "$0/proc"
    mount --rbind /dev "$0/dev"
    mount --rbind /sys "$0/sys"
    chroot "$0" env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin LANG=C.UTF-8 "$@"
    exit' "$root" "$@"
}

create_root() {
  local mirror
  # shellcheck disable=SC2016
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Component: main' |
    grep -m 1 '/debian/$') || mirror=http://deb.debian.org/debian

  echo "== a new $suite root"
  rm -rf --one-file-system "$root"
  mkdir -p "$root"
  unshare --mount --propagation private \
    debootstrap --variant=minbase --include=sudo,ca-certificates "$suite" "$root" "$mirror" >/dev/null
  # Debian 12 has LLVM 22 only there.
  echo "deb ${mirror%/}-security $suite-security main" >>"$root/etc/apt/sources.list"
  packaging/toolchain/install.sh "$root"
  cp /etc/resolv.conf /etc/hosts "$root/etc/"
  echo force-unsafe-io >"$root/etc/dpkg/dpkg.cfg.d/tests"
  echo 'tester ALL=(ALL) NOPASSWD: ALL' >"$root/etc/sudoers.d/tester"
  in_root useradd --create-home tester
  (umask 002 && git clone --quiet --no-hardlinks . "$root$checkout")
  in_root chown -R tester: "$checkout"
}

# The root downloads through the host's network, where a proxy may have its own certificate authority.
trust_local_authorities() {
  local directory=/usr/local/share/ca-certificates
  [ -d "$directory" ] || return 0
  cp -RLT "$directory" "$root$directory"
  in_root update-ca-certificates >/dev/null
}

[ "$create" = 0 ] || create_root
[ -d "$root$checkout" ] || { echo "${0##*/}: $root has no checkout; run --stage 1 first" >&2; exit 1; }
trust_local_authorities

# Node.js has its own list of certificate authorities, and reads the system's only on request.
# shellcheck disable=SC2016
in_root NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt runuser -u tester -- bash -ec '
  umask 002
  cd "$0"
  eval "$1"' "$checkout" "$commands"
[ "$remove" = 0 ] || rm -rf --one-file-system "$root"
