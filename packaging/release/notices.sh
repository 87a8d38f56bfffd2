#!/usr/bin/env bash
# Writes the licences and versions of the bundled libraries to WORK/third-party.
#   notices.sh amd64|arm64 WORK SOURCES
set -euo pipefail
arch=$1 work=$2 sources=$3
# shellcheck source=packaging/release/toolchain.sh
. packaging/release/toolchain.sh
notices=$work/third-party

# notice NAME VERSION LICENCE-FILE...
notice() {
  printf '%-16s %s\n' "$1" "$2" >>"$notices/versions.txt"
  cat "${@:3}" >"$notices/$1.txt"
}

rm -rf "$notices"
mkdir "$notices"
for name in $(jq -r 'keys - ["googletest"] | .[]' packaging/release/sources.json); do
  mapfile -t files < <(find "$sources/$name" -maxdepth 2 -type f -regextype posix-extended \
    -regex ".*/$name/((LICENSE|COPY|NOTICE)[^/]*|debian/copyright)" | LC_ALL=C sort)
  notice "$name" "$(<"$sources/$name.version")" "${files[@]:?$name has no licence file}"
done
notice chart.js "$(dpkg-query -W -f '${Version}' libjs-chart.js)" /usr/share/doc/libjs-chart.js/copyright
notice gcc-runtime "$gcc" "$work/toolchain/share/licenses/gcc/RUNTIME.LIBRARY.EXCEPTION" /usr/share/common-licenses/GPL-3
