#!/usr/bin/env bash
# Installs dependencies on Debian 12, Debian 13 and Ubuntu 24.04. On other systems, prints what is
# needed, and leaves the check of the libraries to CMake. Needs no privileges when nothing is missing.
# GCC 16, CMake 4.4 and, for the full tests, Node.js 26 must be installed; see packaging/toolchain/install.sh.
#   packaging/install-deps.sh                 for the build
#   packaging/install-deps.sh --core-tests    also for tests/run.sh
#   packaging/install-deps.sh --full-tests    also for tests/run.sh --full (alias: --quick-tests)
#   packaging/install-deps.sh --tests         also for all tests
#   packaging/install-deps.sh --packages      also for building .deb and .rpm packages
#   packaging/install-deps.sh --release       also for packaging/build-release.sh
#   packaging/install-deps.sh --containers    also for the tests of the image and the Helm chart
set -euo pipefail

root=${GREY_TEST_ROOT:-}  # tests supply their own system files
policy=$root/usr/sbin/policy-rc.d

build=(
  libc6-dev binutils ninja-build pkgconf curl
  librocksdb-dev liblmdb-dev liblz4-dev libzstd-dev libyaml-cpp-dev libspdlog-dev libfmt-dev libssl-dev
  libcurl4-openssl-dev libxxhash-dev prometheus-cpp-dev liblua5.1-0-dev lua-cjson-dev lua-bitop-dev libjs-chart.js
  libnghttp2-dev libprotozero-dev zlib1g-dev
)
optional=(ccache mold libmimalloc-dev liburing-dev)
servers=(haproxy nginx prometheus redis-server)
core_tests=(libgtest-dev libgmock-dev libsqlite3-dev python3 openssl xz-utils)
full_tests=(
  "${core_tests[@]}" git make abigail-tools e2fsprogs jq
  clang libc++-dev libc++abi-dev redis-tools python3-redis "${servers[@]}"
  clang-format flake8 mypy shellcheck python3-pip python3-setuptools python3-wheel
  golang-go zsh fish
  g++  # the distribution's, for plugins and earlier releases
)
# Ubuntu has Chromium only as a snap, so the web console's tests are skipped there. It also lacks
# LLVM 22, which lint and fuzzing need.
[[ $(cat "$root/etc/os-release" 2>/dev/null) == *noble* ]] ||
  full_tests+=(chromium chromium-driver python3-selenium fonts-dejavu-core clang-tidy-22 clang-tools-22)
# The example consensus plugin needs Debian 12's version of libraft.
[[ $(cat "$root/etc/os-release" 2>/dev/null) != *bookworm* ]] || full_tests+=(libraft-dev)
other_tests=(
  iproute2 iptables libnetfilter-queue-dev btrfs-progs
  debootstrap dpkg-dev lintian rpmlint systemd-container python3-jsonschema python3-yaml
)
[[ $(cat "$root/etc/os-release" 2>/dev/null) == *noble* ]] || other_tests+=(clang-22 libclang-rt-22-dev llvm-22)
containers=(buildah debootstrap dpkg-dev iproute2 jq openssl procps python3 python3-yaml)
# The optional dependencies change the binaries, so reproducible packages require them.
packages=(debhelper dpkg-dev fakeroot patchelf rpm debugedit elfutils "${optional[@]}")
release=("${packages[@]}" binutils-aarch64-linux-gnu debian-archive-keyring jq make python3 qemu-user-static)

# Fails on a system whose package names are unknown.
boost_version() (
  # shellcheck source=/dev/null
  [ ! -r "$root/etc/os-release" ] || . "$root/etc/os-release"
  case "${UBUNTU_CODENAME:-${VERSION_CODENAME:-}}" in
    bookworm) echo 1.81 ;;
    trixie | noble) echo 1.83 ;;
    *) return 1 ;;
  esac
)

print_requirements() {
  cat <<TEXT
Dependencies are installed automatically only on Debian 12, Debian 13 and Ubuntu 24.04. Grey needs:
  tools:      GCC 16+, CMake 4.4+, Ninja, pkg-config, curl
  libraries:  Boost 1.81+ (JSON, URL, Program Options), OpenSSL 3, libcurl, RocksDB, LMDB, LZ4, zstd, xxHash,
              yaml-cpp, spdlog, fmt, prometheus-cpp, Lua 5.1, lua-cjson, lua-bitop, nghttp2, protozero, zlib,
              all with their headers; Chart.js 3 (cmake -DGREY_CHART_JS=/path/to/chart.min.js)
  optional:   ccache, mold, mimalloc, liburing
TEXT
  [ $# -eq 0 ] || echo "  also, by their Debian names: $*"
  echo "Continuing. CMake will report any library that is missing."
}

# require_version NAME MINIMUM COMMAND...
require_version() {
  local output found='none was found'
  if output=$("${@:3}" 2>/dev/null) && [[ $output =~ [0-9]+(\.[0-9]+)* ]]; then
    ! printf '%s\n' "$2" "${BASH_REMATCH[0]}" | sort --check=quiet --version-sort || return 0
    found="$3 is version ${BASH_REMATCH[0]}"
  fi
  echo "${0##*/}: Grey needs $1 $2 or later, but $found." \
    "If your system has no package of it, run packaging/toolchain/install.sh as root." >&2
  exit 1
}

not_installed() {
  local package
  for package; do
    dpkg-query -W -f '${db:Status-Status}\n' "$package" 2>/dev/null | grep -qx installed ||
      echo "$package"
  done
}

as_root() {
  if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo "$@"; fi
}

apt_get() {
  as_root env DEBIAN_FRONTEND=noninteractive \
    apt-get -qq -y --no-install-recommends -o DPkg::Lock::Timeout=600 "$@" >/dev/null
}

# Debian starts a server when it is installed and at every boot, but the tests need only its
# binary. An administrator's own policy and servers are left as they are.
install_without_services() (
  local server status=0
  if [ ! -e "$policy" ] && [ ! -L "$policy" ]; then
    trap 'as_root rm -f "$policy"' EXIT
    printf '#!/bin/sh\nexit 101\n' | as_root tee "$policy" >/dev/null
    as_root chmod 755 "$policy"
  fi
  apt_get install "$@" || status=$?
  [ "$status" -eq 0 ] ||
    echo "If apt cannot locate packages on Ubuntu, run: sudo add-apt-repository universe" >&2
  for server in "${servers[@]}"; do
    [[ " $* " == *" $server "* && ! -e $root/etc/systemd/system/$server.service ]] || continue
    as_root update-rc.d "$server" disable || echo "cannot disable $server; it may start at boot" >&2
  done
  exit "$status"
)

case "$*" in
  "") extra=() ;;
  --core-tests) extra=("${core_tests[@]}") ;;
  --full-tests | --quick-tests) extra=("${full_tests[@]}") ;;
  --tests) extra=("${full_tests[@]}" "${other_tests[@]}" "${packages[@]}") ;;
  --packages) extra=("${packages[@]}") ;;
  --release) extra=("${release[@]}") ;;
  --containers) extra=("${containers[@]}") ;;
  *) echo "usage: ${0##*/} [--core-tests | --full-tests | --tests | --packages | --release | --containers]" >&2; exit 2 ;;
esac

read -ra compiler <<<"${CXX:-c++}"
[ "$*" = --release ] || require_version GCC 16 "${compiler[@]}" -dumpversion  # that build brings its own
require_version CMake 4.4 cmake --version
[[ ! $* =~ ^--(full-|quick-)?tests$ ]] || require_version Node.js 26 node --version

boost=$(boost_version) || { print_requirements "${extra[@]}"; exit 0; }
build+=(libboost{,-program-options,-filesystem,-json,-url,-system}"$boost"-dev)

mapfile -t missing < <(not_installed "${build[@]}" "${extra[@]}")
[ "${#missing[@]}" -gt 0 ] || exit 0
if [ "$(id -u)" -ne 0 ] && ! command -v sudo >/dev/null; then
  echo "${0##*/}: run as root, or install sudo; missing packages: ${missing[*]}" >&2
  exit 1
fi

echo "Installing ${#missing[@]} packages: ${missing[*]}"
apt_get update
install_without_services "${missing[@]}"
mapfile -t missing < <(not_installed "${optional[@]}")
[ "${#missing[@]}" -gt 0 ] || exit 0
echo "Installing optional packages: ${missing[*]}"
! apt_get install "${missing[@]}" || exit 0
for package in "${missing[@]}"; do
  apt_get install "$package" || echo "Continuing without $package"
done
