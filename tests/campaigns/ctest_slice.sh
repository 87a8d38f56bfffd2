#!/usr/bin/env bash
# Builds and runs every Nth of the selected ctest tests, starting with the Kth. A skipped test is a failure.
#   tests/campaigns/ctest_slice.sh PRESET K/N CTEST-FILTER...
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

[[ $# -ge 2 && $2 =~ ^[0-9]+/[0-9]+$ ]] || { echo "usage: ${0##*/} PRESET K/N CTEST-FILTER..." >&2; exit 2; }
preset=$1
filter=(-I "${2%/*},,${2#*/}" "${@:3}")
# ctest would run the whole selection for a slice that is empty.
count=$(ctest --test-dir "build/$preset" -N "${@:3}" | sed -n 's/^Total Tests: //p')
if ((count > 0 && ${2%/*} > count)); then
  echo "Slice $2 of $count tests is empty"
  exit
fi
report=$(mktemp)
trap 'rm -f "$report"' EXIT

tests/runner/build_targets.py "build/$preset" "${filter[@]}" |
  xargs --no-run-if-empty --delimiter='\n' packaging/build.sh --preset "$preset"
ctest --test-dir "build/$preset" --output-on-failure --no-tests=error --output-junit "$report" -j "$(nproc)" \
  "${filter[@]}"
if grep -A 3 'status="notrun"' "$report"; then
  echo "${0##*/}: these tests were skipped; install what they need" >&2
  exit 1
fi
