#!/bin/sh
# install-libcurl.sh VERSION prints the directory of that libcurl, after installing it in build/ if necessary.
# Exits 77 without micromamba.
set -eu
prefix=$(cd "$(dirname "$0")/../.." && pwd)/build/libcurl-$1

if [ ! -e "$prefix/lib/libcurl.so.4" ]; then
  command -v micromamba >/dev/null || exit 77
  micromamba create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge "libcurl=$1" >&2
fi
echo "$prefix/lib"
