#!/usr/bin/env bash
# Builds the packages in dist/: grey-distributed, grey-distributed-dev (for plugin authors)
# and separate debug symbols.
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
# The project has no address of its own; this one is reserved for leading nowhere.
maintainer=${GREY_MAINTAINER:-The authors of Grey Distributed <authors@grey-distributed.invalid>}
[[ $maintainer =~ ^[^\<\>]+\ \<[^\<\>@\ ]+@[^\<\>@\ ]+\>$ ]] || {
  echo "${0##*/}: GREY_MAINTAINER is '$maintainer'; expected 'Name <mail@example.org>'" >&2
  exit 2
}
build=$PWD/build/release variables=(-DGREY_BUILD_DEV=ON)
if [ "$clean" = 1 ] || [ "$version" != "$tree_version" ]; then
  build=$PWD/build/packages
  variables+=(-DGREY_VERSION="$version")
fi
stage=$PWD/build/packages/stage

step() { printf '== %s (%s s)\n' "$*" "$SECONDS"; }

# Runs a packer: its output is worth reading only when it fails.
quietly() {
  "$@" >"$stage/log" 2>&1 || { tail -n 15 "$stage/log" >&2; exit 1; }
}

# The text of one of Debian's files, with its maintainer.
filled_in() {
  local text
  text=$(<"packaging/debian/$1")
  printf '%s\n' "${text//@MAINTAINER@/"$maintainer"}"
}

pack_deb() {
  cp -r packaging/debian "$stage/source/"
  filled_in control >"$stage/source/debian/control"
  filled_in changelog | sed "1s/(.*)/($version)/" >"$stage/source/debian/changelog"
  cd "$stage/source"
  GREY_BUILD=$build quietly dpkg-buildpackage -b -us -uc
  cd "$OLDPWD"
  mv "$stage"/*.deb "$output"
}

pack_rpm() {
  local spec=$stage/grey-distributed.spec
  cp packaging/rpm/grey-distributed.spec "$spec"
  # Debian's changelog in the other format.
  filled_in changelog | awk -v version="$version" '
    /^grey-distributed / { if (entries++) { version = substr($2, 2, length($2) - 2) } text = "" }
    /^  / { text = text (/^  \*/ ? "- " substr($0, 5) : "  " substr($0, 5)) "\n" }
    /^ -- / {
      sub(/^ -- /, ""); split($0, part, "  "); split(part[2], date, /,? /)
      printf "* %s %s %s %s %s - %s-1\n%s\n", date[1], date[3], date[2], date[4], part[1], version, text
    }' >>"$spec"
  quietly rpmbuild -bb --define "_topdir $stage/rpm" --define "grey_version $version" \
    --define "packager $maintainer" --define "grey_build $build" --define "grey_source $PWD" "$spec"
  mv "$stage"/rpm/RPMS/*/*.rpm "$output"
}

step "dependencies"
packaging/install-deps.sh --packages
# One time for everything that packages date, so that two builds of one commit are equal.
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null ||
  filled_in changelog | dpkg-parsechangelog -l - -S Timestamp)}
export SOURCE_DATE_EPOCH

step "compiling (about five minutes on two cores, or one after the quick start)"
[ "$clean" = 0 ] || rm -rf "$build"
packaging/build.sh -B "$build" "${variables[@]}" installable

mkdir -p "$output"
for format in "${formats[@]}"; do
  step "packing .$format"
  rm -rf "$stage"
  mkdir -p "$stage/source"
  "pack_$format"
done

step "done"
ls -1sh "$output"
echo "To install it here: apt install $output/grey-distributed_${version}_$(dpkg --print-architecture).deb"
