#!/usr/bin/env bash
# Installs the dependencies, builds and runs the tests; see docs/testing.md.
#   tests/run.sh                  core unit tests, simulator seeds, a cluster test of each major feature
#   tests/run.sh --full           also lint, the other unit and cluster tests, a short simulation
#   tests/run.sh --system         also network faults, packages, the guide and one rotation slot; needs root
#   tests/run.sh --rotation N     --system with this slot, instead of the one that the commit hash chooses
#   tests/run.sh --long           --system and every campaign of tests/long.sh; takes days, and resumes if repeated
#   tests/run.sh --only PATTERN   build and run only the tests whose names match, such as 'watch|lease';
#                                 repeatable; add --full or --system to install the tools of that tier
#   tests/run.sh --list           print the names of the tests instead of running them
#   tests/run.sh --soak MINUTES   --full, and simulate for this many minutes
#   tests/run.sh --no-asan        leave out the sanitizer builds and fuzzing
#   tests/run.sh --no-machines    leave out the packages, the guide, the release builds, containers and Debian 13
#   tests/run.sh --no-skips       fail if a test is skipped
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
umask 022  # greyd refuses plugins that other users can change

usage_error() { echo "${0##*/}: $*" >&2; exit 2; }

sim_minutes=
marks_minutes=60  # so long a run must come to every mark
asan=1
machines=1
full=0
system=0
long=0
list=0
only=
slot=
summary_flags=()
while [ $# -gt 0 ]; do
  case "$1" in
    --soak)
      sim_minutes=${2:-} full=1
      [[ $sim_minutes =~ ^[0-9]+$ ]] || usage_error "--soak needs a number of minutes"
      shift 2 ;;
    --only)
      [[ ${2:-} == [!-]* ]] || usage_error "--only needs a regular expression, such as 'watch|lease'"
      only+=${only:+|}$2
      shift 2 ;;
    --rotation)
      slot=${2:-} full=1 system=1
      [[ $slot =~ ^[0-9]+$ ]] || usage_error "--rotation needs the number of a slot"
      shift 2 ;;
    --full) full=1; shift ;;
    --system) full=1; system=1; shift ;;
    --long) full=1; system=1; long=1; shift ;;
    --list) list=1; shift ;;
    --no-asan) asan=0; shift ;;
    --no-machines) machines=0; shift ;;
    --no-skips) summary_flags=(--no-skips); shift ;;
    -h | --help) sed -n '2,14p' tests/run.sh | cut -c3-; exit 0 ;;
    *) usage_error "unknown argument $1; see --help" ;;
  esac
done

[[ -z $only || ($long = 0 && -z $sim_minutes$slot) ]] ||
  usage_error "--only cannot be combined with --long, --soak or --rotation"
[[ $long = 0 || -z $slot ]] || usage_error "--long covers every slot, so it cannot be combined with --rotation"

cores=$(nproc)
slots=$((cores < 6 ? 3 * cores : 18))  # most tests wait; beyond 18, the disk and the test ports run short
results=$PWD/build/test-results
# shellcheck source=tests/runner/stages.sh
. tests/runner/stages.sh

excluded="sanitizer"  # labels
[ "$system" = 1 ] || [ -n "$only" ] || excluded+="|faults|machines|packages|guide|long-sample|rotating"
[ "$machines" = 1 ] || excluded+="|packages|guide"
[ "$long" = 1 ] || [ -n "$only" ] || excluded+="|extended"
filter=()
this_slot=() description='' sanitizer_group='' lint_share=''
if [ -n "$only" ]; then filter=(-R "$only"); elif [ "$full" = 0 ]; then filter=(-L quick); fi

prepare() {
  local tier=--core-tests
  [ "$full" = 0 ] || tier=--full-tests
  [ "$system" = 0 ] || tier=--tests
  packaging/install-deps.sh "$tier" &&
    { [ "$full" = 0 ] || tests/npm/npm_tools.py; } &&
    mkdir -p build/release && flock build/release/.lock cmake --preset release >/dev/null
}

# Sets $slot, its $description, $sanitizer_group and $lint_share, and the ctest filter $this_slot.
choose_slot() {
  local choice other_slots
  choice=$(tests/runner/rotation.py build/release ${slot:+"$slot"}) || exit 2
  { read -r slot; read -r description; read -r sanitizer_group; read -r lint_share; read -r other_slots; } <<<"$choice"
  this_slot=(-E "$other_slots")
}

describe_slot() { [ -z "$description" ] || echo "$description; to repeat it: tests/run.sh --rotation $slot"; }

# test_names CTEST-FILTER...
test_names() {
  ctest --test-dir build/release -N "$@" 2>/dev/null | sed -n 's/^ *Test *#[0-9]*: //p'
}

# build_for CTEST-FILTER...
build_for() {
  local targets
  targets=$(tests/runner/build_targets.py build/release "$@") &&
    printf %s "$targets" | xargs --no-run-if-empty --delimiter='\n' packaging/build.sh
}

# suite NAME CTEST-ARGUMENT...
suite() {
  stage "$1" ctest --test-dir build/release --output-on-failure --no-tests=error \
    --output-junit "$results/$1.xml" --test-output-truncation head "${this_slot[@]}" "${@:2}"
}

simulate() {
  local greysim=(build/release/bin/greysim --minutes "${sim_minutes:-0.25}" --nodes both)
  if [ "${sim_minutes:-0}" -ge "$marks_minutes" ]; then
    "${greysim[@]}" --target both --require-marks
  else
    printf '%s\n' registers kv | xargs -n 1 -P 2 "${greysim[@]}" --target
  fi
}

# run_selected NAME CTEST-FILTER...
run_selected() {
  required_stage "$1 build" build_for "${@:2}"
  suite "$1 tests" -j "$slots" "${@:2}"
}

# Everything in --full or --system that the quick tier has not run.
run_remaining() {
  [ "$asan" = 1 ] || sanitizer_group=
  required_stage "full build" packaging/build.sh all
  [ "$system" = 0 ] || required_stage "rotation build" build_for -L rotating -LE "$excluded" "${this_slot[@]}"
  [ -z "$sanitizer_group" ] ||
    required_stage "sanitizer build" tests/sanitizers/run.py --build-only "$sanitizer_group"
  suite "parallel tests" -j "$slots" -LE "$excluded|quick|serial|compute|extended"
  # These have time limits, so they start only now, when there is idle time.
  on_idle_cores suite "compute tests" -j "$cores" -L compute -LE "$excluded|quick|extended"
  [ -z "$sanitizer_group" ] ||
    stage "sanitizer tests" tests/sanitizers/run.py --junit "$results/sanitizer tests.xml" "$sanitizer_group"
  suite "serial tests" -L serial -LE "$excluded|quick|extended"
  stage "simulation" simulate
  wait_for_idle_stages
}

run_tier() {
  [ "$full" = 0 ] || on_idle_cores stage "lint" \
    env GLIBC_TUNABLES=glibc.malloc.hugetlb=1 tests/lint/lint.py --changed ${lint_share:+--share "$lint_share"}
  run_selected quick -L quick
  [ "$full" = 0 ] || run_remaining
}

require_a_match() {
  [ -n "$(test_names "${filter[@]}" -LE "$excluded")" ] ||
    usage_error "no test name matches '$only', or it is not a regular expression; see --list --long"
}

if [ "$list" = 1 ]; then
  full=0 system=0 prepare >&2
  require_a_match
  [ -z "$slot" ] || choose_slot
  test_names "${filter[@]}" -LE "$excluded" "${this_slot[@]}"
  exit
fi

if [ "$long" = 1 ]; then
  prepare || exit
  omissions=()
  [ "$asan" = 1 ] || omissions+=(--no-asan)
  [ "$machines" = 1 ] || omissions+=(--no-machines)
  tests/long.sh --all "${omissions[@]}"
  [ -z "$sim_minutes" ] || simulate
  exit
fi

mkdir -p build
exec 8>"$results.lock"
flock -n 8 || { echo "Waiting for another tests/run.sh in this checkout"; flock 8; }
rm -rf "$results"
mkdir -p "$results"
required_stage "dependencies" prepare
require_a_match
if [ -n "$only" ]; then
  run_selected selected "${filter[@]}" -LE "$excluded"
else
  [ "$system" = 0 ] || choose_slot
  describe_slot
  run_tier
fi

heading "summary"
describe_slot
python3 tests/summary/summary.py "${summary_flags[@]}" "$results"
