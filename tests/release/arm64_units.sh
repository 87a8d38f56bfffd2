#!/usr/bin/env bash
# Runs the core unit tests under qemu, in the tree of `packaging/build-release.sh --arch arm64`.
#   tests/release/arm64_units.sh [TEST...]
set -euo pipefail
cd -P "$(dirname "${BASH_SOURCE[0]}")/../.."
arch=arm64 work=$PWD/build/dist-arm64
# shellcheck source=packaging/release/toolchain.sh
. packaging/release/toolchain.sh

[ $# -gt 0 ] || set -- {common,cipher,backup}_test raft_core_test consensus_raft_log_test service_kv_{shard,keyspace}_test
# CMake requires SQLite for the storage template, which is not built here.
packaging/build.sh --preset portable -B "$work/grey" "${toolchain_options[@]}" -DGREY_BUILD_TESTS=ON \
  -DSQLite3_INCLUDE_DIR=/usr/include -DSQLite3_LIBRARY=sqlite3 "$@"
ctest --test-dir "$work/grey" --output-on-failure --no-tests=error -j "$(nproc)" -R "^($(IFS='|' && echo "$*"))\$"
