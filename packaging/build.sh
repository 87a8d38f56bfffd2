#!/usr/bin/env bash
# Builds in build/release, the tree that the quick start, the tests and the packages share.
#   packaging/build.sh                  everything that `cmake --install build/release` needs
#   packaging/build.sh TARGET...        these targets; `product` is greyd, greyctl and the plugins
#   packaging/build.sh -DNAME=VALUE     also set a CMake variable
#   packaging/build.sh -B DIR           use another directory, without tests
#   packaging/build.sh --preset NAME    use another preset, in build/NAME
#   packaging/build.sh --print-jobs     print the number of jobs and exit
# CMAKE_BUILD_PARALLEL_LEVEL sets the number of jobs. The default is one per core and 1.5 GiB of memory.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

default_jobs() {
  local bytes limit jobs
  bytes=$(($(getconf _PHYS_PAGES) * $(getconf PAGESIZE)))
  limit=$(cat /sys/fs/cgroup/memory.max 2>/dev/null) || true
  if [[ $limit =~ ^[0-9]+$ ]] && ((limit < bytes)); then bytes=$limit; fi
  jobs=$((bytes / (1536 << 20)))
  echo $((jobs < 1 ? 1 : jobs < $(nproc) ? jobs : $(nproc)))
}

jobs=${CMAKE_BUILD_PARALLEL_LEVEL:-$(default_jobs)}
build=build/release preset='' variables=() targets=()
while [ $# -gt 0 ]; do
  [[ $# -gt 1 || ! $1 =~ ^(-B|--preset)$ ]] || { echo "${0##*/}: $1 needs a value; see --help" >&2; exit 2; }
  case "$1" in
    -B) build=$2; shift ;;
    --preset) preset=$2; build=build/${preset/#package/release}; shift ;;
    -D?*) variables+=("$1") ;;
    --print-jobs) echo "$jobs"; exit 0 ;;
    -h | --help) sed -n '2,9p' packaging/build.sh | cut -c3-; exit 0 ;;
    -*) echo "${0##*/}: unknown argument $1; see --help" >&2; exit 2 ;;
    *) targets+=("$1") ;;
  esac
  shift
done

mkdir -p "$build"
exec 9>"$build/.lock"
flock -n 9 || { echo "Waiting for another build in $build"; flock 9; }

# These two presets compile the product identically. A tree that has tests keeps them.
[ ! -e "$build/tests/cluster/CTestTestfile.cmake" ] || : "${preset:=release}"
: "${preset:=package}"
cmake --preset "$preset" -B "$build" "${variables[@]}" >/dev/null
packaging/with-progress.sh cmake --build "$build" -j "$jobs" --target "${targets[@]:-installable}"
