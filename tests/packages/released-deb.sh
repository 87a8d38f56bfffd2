#!/usr/bin/env bash
# Builds the server's .deb of a past release with that release's own packaging and Debian 12's compiler:
#   released-deb.sh COMMIT DIRECTORY
# Does nothing if DIRECTORY exists. The programs are not optimized, to save compilation time.
set -euo pipefail
umask 022
commit=$1 output=$(realpath -m "$2")
[ ! -d "$output" ] || exit 0
grep -q bookworm /etc/os-release || { echo "${0##*/}: must run on Debian 12" >&2; exit 1; }

work=$output.unfinished
mkdir -p "$work"/{source,packages}
git -C "$(dirname "${BASH_SOURCE[0]}")/../.." archive "$commit" | tar -x -C "$work/source"
cd "$work/source"
CXX=/usr/bin/g++ nice -n 5 packaging/build.sh -DCMAKE_BUILD_TYPE=Debug -DCMAKE_CXX_FLAGS_DEBUG=-O0 product manual

cp -r packaging/debian .
sed -i '/call install,grey-distributed-dev/d' debian/rules
sed -i 's/@MAINTAINER@/Tests <tests@grey-distributed.invalid>/' debian/{control,changelog}
# The default libstdc++ may be GCC 16's, which belongs to no package.
printf 'libstdc++ 6 libstdc++6\nlibgcc_s 1 libgcc-s1\n' >debian/shlibs.local
GREY_BUILD=$PWD/build/release DEB_BUILD_OPTIONS=noautodbgsym DPKG_DEB_COMPRESSOR_LEVEL=0 \
  dpkg-buildpackage -b -us -uc >/dev/null
mv "$work"/grey-distributed_*.deb "$work/packages"
mv "$work/packages" "$output"
rm -rf "$work"
