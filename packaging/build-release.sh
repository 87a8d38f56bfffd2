#!/usr/bin/env bash
# Builds the release artifacts, which need only glibc 2.28: an archive, .deb and .rpm packages, and
# SHA256SUMS. Runs on x86-64 Debian 12 or 13, and needs micromamba; see docs/installation.md.
#   packaging/build-release.sh                  for x86-64, into dist/
#   packaging/build-release.sh --arch arm64     for arm64, cross-compiled
#   packaging/build-release.sh --output DIR     into another directory
# If you publish the packages, set GREY_MAINTAINER='Name <mail address>'.
set -euo pipefail
umask 022  # an installed greyd refuses group-writable plugin directories

fail() { echo "${0##*/}: $2" >&2; exit "$1"; }
step() { printf '== %s (%s s)\n' "$*" "$SECONDS"; }

arch=amd64 output=''
while [ $# -gt 0 ]; do
  [[ -n ${2:-} || ! $1 =~ ^--(arch|output)$ ]] || fail 2 "$1 needs a value; see --help"
  case "$1" in
    --arch) arch=$2; shift 2 ;;
    --output) output=$(realpath -m -- "$2"); shift 2 ;;
    -h | --help) sed -n '2,7p' "${BASH_SOURCE[0]}" | cut -c3-; exit 0 ;;
    *) fail 2 "unknown argument $1; see --help" ;;
  esac
done
cd -P "$(dirname "${BASH_SOURCE[0]}")/.."
[[ $arch =~ ^(amd64|arm64)$ ]] || fail 2 "--arch is '$arch'; expected amd64 or arm64"
[ "$(uname -m)" = x86_64 ] || fail 1 "the release compilers run only on x86-64; packaging/build-packages.sh builds for this machine"
[[ $PWD != *[[:space:]]* ]] || fail 1 "the bundled libraries cannot be compiled in a path with spaces; move the checkout"
command -v micromamba >/dev/null || fail 1 "micromamba is not on PATH; it installs the compiler from conda-forge"

work=$PWD/build/dist-$arch sources=$PWD/build/dist-sources
mkdir -p "${output:=$PWD/dist}" "$sources"
exec 8>"$work.lock"
flock -n 8 || { echo "Waiting for another release build for $arch"; flock 8; }
# shellcheck source=packaging/release/toolchain.sh
. packaging/release/toolchain.sh

step "dependencies"
packaging/install-deps.sh --release
flock "$sources" packaging/release/sources.py fetch "$sources"
recipe=$(cat packaging/release/{sources.json,toolchain.sh,toolchain.cmake,build-libraries.sh} | sha256sum)
if [ "$(cat "$work/recipe" 2>/dev/null)" != "$recipe" ]; then
  rm -rf "$work"
  micromamba create --quiet --yes --prefix "$work/toolchain" --override-channels --channel conda-forge \
    "${toolchain_packages[@]}"
  rm "$work/toolchain/lib/gcc/$triplet/$gcc/specs"  # it adds the toolchain to every run path
  echo "$recipe" >"$work/recipe"
fi

step "compiling the libraries"
packaging/release/build-libraries.sh "$arch" "$work" "$sources"
packaging/release/notices.sh "$arch" "$work" "$sources"

step "compiling Grey"
packaging/build.sh --preset portable -B "$work/grey" "${toolchain_options[@]}" installable

step "packing"
packaging/release/pack.sh "$work/grey" "$arch" "$output"
step "done"
ls -1sh "$output"
