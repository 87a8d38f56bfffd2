#!/usr/bin/env bash
# Builds packages that use this system's libraries, in dist/: grey-distributed, -client (greyctl
# alone), -dev (for plugin authors) and separate debug symbols.
#   packaging/build-packages.sh                  .deb and .rpm
#   packaging/build-packages.sh --deb            .deb only
#   packaging/build-packages.sh --rpm            .rpm only
#   packaging/build-packages.sh --version X      set the package version
#   packaging/build-packages.sh --output DIR     output directory (default: dist/)
#   packaging/build-packages.sh --clean          compile in a new directory instead of build/release
# If you publish the packages, set GREY_MAINTAINER='Name <mail address>'.
set -euo pipefail
umask 022  # an installed greyd refuses group-writable plugin directories
cd "$(dirname "${BASH_SOURCE[0]}")/.."

formats=(deb rpm) version='' output=./dist clean=0
while [ $# -gt 0 ]; do
  case "$1" in
    --deb) formats=(deb); shift ;;
    --rpm) formats=(rpm); shift ;;
    --clean) clean=1; shift ;;
    --version) version=${2:?--version needs a version, such as 0.1.1}; shift 2 ;;
    --output) output=${2:?--output needs a directory}; shift 2 ;;
    -h | --help) sed -n '2,10p' "${BASH_SOURCE[0]}" | cut -c3-; exit 0 ;;
    *) echo "${0##*/}: unknown argument $1; see --help" >&2; exit 2 ;;
  esac
done
tree_version=$(sed -n 's/^#define GREY_RELEASE_VERSION "\(.*\)"/\1/p' sdk/include/grey/version.h)
version=${version:-$tree_version}
# shellcheck source=packaging/packers.sh
. packaging/packers.sh
build=$PWD/build/release variables=(-DGREY_BUILD_DEV=ON)
if [ "$clean" = 1 ] || [ "$version" != "$tree_version" ]; then
  build=$PWD/build/packages
  variables+=(-DGREY_VERSION="$version")
fi
stage=$PWD/build/packages/stage

step() { printf '== %s (%s s)\n' "$*" "$SECONDS"; }

step "dependencies"
packaging/install-deps.sh --packages
arch=$(dpkg --print-architecture) libraries=system

step "compiling (about ten minutes on two cores, or one after the quick start)"
[ "$clean" = 0 ] || rm -rf "$build"
packaging/build.sh -B "$build" "${variables[@]}" installable

for format in "${formats[@]}"; do
  step "packing .$format"
  pack "$format"
done

step "done"
ls -1sh "$output"
echo "To install it here: apt install $output/grey-distributed_${version}_$arch.deb"
