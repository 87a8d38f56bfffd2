#!/usr/bin/env bash
# Runs long test campaigns on build/release; see docs/testing.md.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

releases=(c485336 bde5898d b81b5d11 21d1052c)

build_release() {
  local release=$1
  mkdir -p "build/$release"
  git archive "$release" | tar -x -C "build/$release"
  (cd "build/$release" && cmake --preset package >/dev/null && cmake --build --preset package)
}

# Since 0.3.0, the preset "package" builds in build/release.
released_greyd() {
  local release=$1 tree=release
  case $release in c485336 | bde5898d) tree=package ;; esac
  echo "$PWD/build/$release/build/$tree/bin/greyd"
}

campaign_lint() {
  tests/lint/lint.py --each
}

campaign_reproducible() {
  python3 tests/packages/built.py --recompile
  python3 tests/packages/rules_test.py Rules.test_two_builds_are_equal
}

campaign_aged() {
  # One process per class, so that each has the harness's whole time limit.
  for class in Members Returns Backups LostHistory Repair EngineChange Levels; do
    python3 tests/aged/aged_test.py "$class"
  done
  for release in "${releases[@]}"; do
    build_release "$release"
    GREY_RELEASED_GREYD=$(released_greyd "$release") python3 tests/encryption/downgrade_test.py
    for engine in rocksdb lmdb; do
      GREY_RELEASED_GREYD=$(released_greyd "$release") \
        python3 tests/aged/aged_test.py "ReleaseUpgrade.test_$engine"
    done
  done
  python3 tests/aged/coordination_test.py
}

campaign_administration() {
  build_release 21d1052c
  GREY_RELEASED_GREYD=$(released_greyd 21d1052c) python3 tests/compat/mixed_versions_test.py
}

campaign_corruption() {
  for engine in rocksdb lmdb; do
    python3 tests/damage/live_corruption_test.py --engine "$engine" --rounds 200
  done
}

campaign_disks() {
  for class in LongStop LongCluster LongClusterLmdb LongBtrfs LongBtrfsLmdb; do
    python3 tests/faults/disk_reclaim_test.py "$class"
  done
}

campaign_simulation() {
  seq 0 9 | xargs -P "$(nproc)" -I {} \
    build/release/bin/greysim --seeds "1{}000..1{}999" --nodes both --target both
  build/release/bin/greysim --seeds 1..1000 --nodes both --target kv --scenario rolling
}

campaign_traffic() {
  for nodes in 7 25 64; do
    build/release/bin/greysim traffic --nodes "$nodes" --shards 1024 --loops 4 --rate 100000 --requests 30000
  done
}

campaign_combined() {
  seq 0 9 | xargs -P "$(nproc)" -I {} \
    build/release/bin/greysim --seeds "{}000..{}999" --nodes both --target kv --clients combined
  python3 tests/combined/combined_test.py
}

campaign_encryption() {
  seq 0 9 | xargs -P "$(nproc)" -I {} \
    build/release/bin/greysim --seeds "{}000..{}299" --nodes both --target both --encryption --require-mark encryption:
  seq 0 9 | xargs -P "$(nproc)" -I {} \
    build/release/bin/greysim --seeds "{}000..{}199" --nodes both --target kv --clients combined --encryption
}

campaign_splits() {
  build_release bde5898d
  for engine in rocksdb lmdb; do
    for variant in without_faults with_kills; do
      GREY_RELEASED_GREYD=$(released_greyd bde5898d) \
        python3 tests/splits/growth_test.py --long --engine "$engine" "Growth.test_$variant"
    done
  done
}

campaign_overload() {
  python3 tests/overload/overload_test.py --long
}

campaign_soak() {
  printf '%s\n' rocksdb lmdb | xargs -n 1 -P 2 python3 tests/combined/soak.py --engine
}

campaign_applications() {
  python3 tests/applications/run.py
}

campaign_etcd() {
  python3 tests/etcd/applications_test.py
  python3 tests/etcd/kubernetes_test.py Migration Snapshots Restore Faults
}

campaign_guide() {
  python3 tests/guide/run.py --preload-mib 1024 docs/deployment.md docs/upgrade-notes.md
}

campaign_containers() {
  packaging/install-deps.sh --containers
  python3 tests/containers/run.py
  python3 tests/containers/run.py --deb image_test
}

campaign_sanitizers() {
  # GCC 12's LeakSanitizer can misjudge the size of a plugin's thread-local storage, and crash at exit.
  local -x ASAN_OPTIONS=intercept_tls_get_addr=0
  for preset in asan tsan; do
    cmake --preset "$preset" >/dev/null
    cmake --build "build/$preset" --target gtests greyd greyctl api_{etcd,http,resp} consensus_raft service_kv \
      key_provider_file membership_swim metrics_prometheus storage_{lmdb,rocksdb} transport_{tcp,tls}
    TSAN_OPTIONS="suppressions=\"$PWD/tests/sanitizers/tsan.supp\" history_size=7 die_after_fork=0" \
      UBSAN_OPTIONS=halt_on_error=1:print_stacktrace=1 \
      ctest --test-dir "build/$preset" --output-on-failure --no-tests=error -j "$(nproc)" -L gtest
    python3 tests/sanitizers/cluster_test.py --build-dir "build/$preset"
    TSAN_OPTIONS="suppressions=\"$PWD/tests/sanitizers/tsan.supp\" history_size=7" UBSAN_OPTIONS=halt_on_error=1 \
      python3 tests/combined/combined_test.py --build-dir "build/$preset"
  done
}

campaign_fuzzing() {
  cmake --preset fuzz >/dev/null
  cmake --build --preset fuzz
  tests/fuzz/campaign.py
}

campaign_rocksdb() {
  python3 tests/rocksdb_versions/run.py
}

campaign_release() {
  local -x GREY_DIST=$PWD/build/dist
  rm -rf "$GREY_DIST"
  for arch in amd64 arm64; do
    packaging/build-release.sh --arch "$arch" --output "$GREY_DIST"
  done
  python3 tests/release/packages_test.py --dist "$GREY_DIST"
  for class in Binaries Systems MixedBuilds; do
    python3 tests/release/archive_test.py "$class"
  done
  tests/release/arm64_units.sh
}

campaign_debian13() {
  tests/portable/clean_root.sh trixie
}

for name in "${@:-}"; do
  declare -F "campaign_$name" >/dev/null || {
    echo "usage: ${0##*/} NAME...; the names are $(compgen -A function campaign_ | cut -d _ -f 2 | xargs)" >&2
    exit 2
  }
done
for name in "$@"; do
  echo "== $name"
  "campaign_$name"
done
