# shellcheck shell=bash
# The .deb and .rpm packers, shared by build-packages.sh and release/pack.sh. Source this file in
# the root of the source tree, and set these variables before calling pack:
#   build      the compiled CMake tree (absolute)
#   stage      a scratch directory (absolute), which pack empties
#   output     the output directory
#   version    the package version
#   arch       the Debian architecture
#   libraries  "system", or "bundled" for the release build
# GREY_FAST_COMPRESSION=1 trades size for time.
declare build stage output version arch libraries

# The project has no address of its own, so the default is in a reserved domain.
maintainer=${GREY_MAINTAINER:-The authors of Grey Distributed <authors@grey-distributed.invalid>}
[[ $maintainer =~ ^[^\<\>]+\ \<[^\<\>@\ ]+@[^\<\>@\ ]+\>$ ]] || {
  echo "${0##*/}: GREY_MAINTAINER is '$maintainer'; expected 'Name <mail@example.org>'" >&2
  exit 2
}

# Ubuntu's dpkg-deb defaults to zstd, which Debian reads only since version 12.
export DPKG_DEB_COMPRESSOR_TYPE=xz DPKG_DEB_COMPRESSOR_LEVEL=6
gzip_level=6
if [ "${GREY_FAST_COMPRESSION:-0}" = 1 ]; then
  DPKG_DEB_COMPRESSOR_TYPE=gzip DPKG_DEB_COMPRESSOR_LEVEL=1 gzip_level=1
fi

# Shows a command's output only if it fails.
quietly() {
  "$@" >"$stage/log" 2>&1 || { tail -n 15 "$stage/log" >&2; exit 1; }
}

# Prints a file of packaging/ with its placeholders replaced.
filled_in() {
  local text
  text=$(<"packaging/$1")
  text=${text//'#LEFTOVERS#'/"$(grep -v '^#' packaging/leftovers.sh)"}
  printf '%s\n' "${text//@MAINTAINER@/"$maintainer"}"
}

# install_all ROOT PREFIX
install_all() {
  local component
  for component in runtime dev bundled; do
    DESTDIR=$1 quietly cmake --install "$build" --prefix "$2" --component "$component"
  done
}

pack_deb() {
  local debian=$stage/source/debian file
  mkdir "$stage/source"
  cp -r packaging/debian "$debian"
  for file in control changelog grey-distributed.postrm; do
    filled_in "debian/$file" >"$debian/$file"
  done
  sed -i "1s/(.*)/($version)/" "$debian/changelog"
  quietly env -C "$stage/source" GREY_BUILD="$build" GREY_LIBRARIES="$libraries" \
    dpkg-buildpackage -b -us -uc --no-check-builddeps --host-arch "$arch"
  mv "$stage"/*.deb "$output"
}

rpm_changelog() {
  filled_in debian/changelog | awk -v version="$version" '
    /^grey-distributed / { if (entries++) { version = substr($2, 2, length($2) - 2) } text = "" }
    /^  / { text = text (/^  \*/ ? "- " substr($0, 5) : "  " substr($0, 5)) "\n" }
    /^ -- / {
      sub(/^ -- /, ""); split($0, part, "  "); split(part[2], date, /,? /)
      printf "* %s %s %s %s %s - %s-1\n%s\n", date[1], date[3], date[2], date[4], part[1], version, text
    }'
}

pack_rpm() {
  local spec=$stage/grey-distributed.spec root=$stage/root private options=()
  { filled_in rpm/grey-distributed.spec; rpm_changelog; } >"$spec"
  install_all "$root" /usr
  install -D -m 644 -t "$root/usr/share/licenses/grey-distributed" LICENSE
  if [ "$libraries" = system ]; then
    packaging/rpm/bundle-libraries.sh "$root"
  else
    options=(--with bundled --target "$(gnu_cpu)-linux")
  fi
  private=$(find "$root/usr/lib/grey/lib" -name '*.so*' -printf '%f\n' | sed 's/[.+]/[&]/g' | paste -sd '|')
  quietly rpmbuild -bb "${options[@]}" --define "_topdir $stage/rpm" --define "grey_version $version" \
    --define "packager $maintainer" --define "grey_root $root" --define "grey_private $private" \
    --define "_binary_payload w$gzip_level.gzdio" "$spec"
  mv "$stage"/rpm/RPMS/*/*.rpm "$output"
}

gnu_cpu() {
  dpkg-architecture --force --host-arch "$arch" --query DEB_HOST_GNU_CPU 2>/dev/null
}

# pack FORMAT
pack() {
  # One timestamp for everything, so that two builds of one commit are identical.
  SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null ||
    filled_in debian/changelog | dpkg-parsechangelog -l - -S Timestamp)}
  export SOURCE_DATE_EPOCH
  rm -rf "$stage"
  mkdir -p "$stage" "$output"
  "pack_$1"
}
