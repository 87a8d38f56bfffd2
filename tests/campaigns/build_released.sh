#!/usr/bin/env bash
# Compiles an earlier release in build/COMMIT, unless an earlier call has finished that.
# It uses the distribution's compiler, for which that release was written.
#   tests/campaigns/build_released.sh COMMIT
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

[[ ${1:-} =~ ^[0-9a-f]{7,40}$ ]] || { echo "usage: ${0##*/} COMMIT" >&2; exit 2; }
[ ! -e "build/$1/build/complete" ] || exit 0

mkdir -p "build/$1"
git archive "$1" | tar -x -C "build/$1"
cd "build/$1"
CXX=/usr/bin/g++ cmake --preset package >/dev/null
cmake --build --preset package
touch build/complete
