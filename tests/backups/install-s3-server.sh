#!/bin/sh
# Prints the path of an rclone that has `serve s3`, after installing it in build/s3-server if necessary.
# Exits 77 if there is neither such an rclone nor micromamba.
set -eu
prefix=$(cd "$(dirname "$0")/../.." && pwd)/build/s3-server

serves_s3() { "$1" serve s3 --help 2>/dev/null | grep -q -e --auth-key; }

if command -v micromamba >/dev/null; then
  mkdir -p "$(dirname "$prefix")"
  # Tests run in parallel.
  exec 9>"$prefix.lock"
  flock 9
  if ! serves_s3 "$prefix/bin/rclone"; then
    micromamba create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge 'rclone>=1.70' >&2
  fi
  echo "$prefix/bin/rclone"
elif serves_s3 rclone; then
  command -v rclone
else
  echo "the S3 tests need micromamba, or rclone 1.70 or later on PATH" >&2
  exit 77
fi
