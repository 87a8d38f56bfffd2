#!/usr/bin/env bash
# Packs a compiled release tree, and lists the output directory's artifacts in SHA256SUMS.
#   packaging/release/pack.sh BUILD_DIR amd64|arm64 OUTPUT_DIR [archive|deb|rpm]...
# The default is all three formats. An archive can also be made of an ordinary build, and then
# needs that build's system libraries. GREY_FAST_COMPRESSION=1 trades size for time.
# If you publish the packages, set GREY_MAINTAINER='Name <mail address>'.
set -euo pipefail
umask 022  # an installed greyd refuses group-writable plugin directories
export LC_ALL=C

refuse() { echo "${0##*/}: $*" >&2; exit 2; }

case ${1:-} in -h | --help) sed -n '2,6p' "${BASH_SOURCE[0]}" | cut -c3-; exit 0 ;; esac
[ $# -ge 3 ] || refuse "expected BUILD_DIR amd64|arm64 OUTPUT_DIR; see --help"
build=$(realpath -m "$1") arch=$2 output=$(realpath -m "$3") libraries=bundled
shift 3
[ $# -gt 0 ] || set -- archive deb rpm
case $arch in
  amd64) machine=X86-64 ;;
  arm64) machine=AArch64 ;;
  *) refuse "unknown architecture $arch (available: amd64, arm64)" ;;
esac
[[ $(readelf -h "$build/bin/greyd" 2>&1) == *Machine:*$machine* ]] ||
  refuse "$build/bin/greyd is missing or was not compiled for $arch"
version=$(sed -n 's/^CMAKE_PROJECT_VERSION:STATIC=//p' "$build/CMakeCache.txt")

cd "$(dirname "${BASH_SOURCE[0]}")/../.."
# shellcheck source=packaging/packers.sh
. packaging/packers.sh
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
stage=$scratch/stage

# Function names stay, for profiles and core dumps.
strip_debug_info() {
  local strip file
  strip=$(gnu_cpu)-linux-gnu-strip
  find "$@" -type f | while read -r file; do
    if readelf -h "$file" &>/dev/null; then "$strip" --strip-debug -D "$file"; fi
  done
}

pack_archive() {
  local name=grey-distributed-$version-linux-$arch
  local top=$stage/$name
  install_all "$stage/root" /usr/local
  mv "$stage/root/usr/local" "$top"
  mv "$stage/root/etc" "$top"
  cp LICENSE "$top"
  filled_in release/install.sh >"$top/install.sh"
  chmod +x "$top/install.sh"
  strip_debug_info "$top/bin" "$top/lib"
  tar -c -C "$stage" --format=gnu --sort=name --owner=0 --group=0 --numeric-owner \
    --mode=u+w,go=rX,a-s --mtime="@$SOURCE_DATE_EPOCH" "$name" | gzip -n "-$gzip_level" >"$top.tar.gz"
  mv "$top.tar.gz" "$output"
}

cmake --install "$build" --prefix "$scratch/bundled" --component bundled >/dev/null
for format; do
  case $format in
    archive) ;;
    deb | rpm) [ -e "$scratch/bundled/lib/grey/lib/libcrypto-grey.so.3" ] ||
      refuse "$build uses the system's libraries; pack it with packaging/build-packages.sh" ;;
    *) refuse "unknown format $format (available: archive, deb, rpm)" ;;
  esac
done
for format; do
  echo "== packing $format for $arch"
  pack "$format"
done

cd "$output"
shopt -s nullglob
sha256sum grey-distributed*.{tar.gz,deb,rpm} >SHA256SUMS
