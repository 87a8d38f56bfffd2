# shellcheck shell=bash
# Runs the stages of tests/run.sh, and records them in the directory $results for tests/summary.
: "${results:?}"
idle_logs=()
trap 'exit 130' INT  # also if the interrupted command handles the signal
trap 'trap "" HUP; exit 129' HUP  # closing a terminal sends two, and the second would abort the cleanup
trap stop_idle_stages EXIT

heading() { printf '\n== %s (%s s)\n' "$*" "$SECONDS"; }

# stage NAME COMMAND...: a failure is recorded and does not end the run.
stage() {
  local name=$1 status=0 TIMEFORMAT="$SECONDS %0R %0U %0S"
  shift
  heading "$name"
  echo 1 >"$results/$name.status"  # a stage that is killed has failed
  # The subshell keeps the CPU time of background stages out of this one's. Descriptor 8 is the run's lock.
  (time "$@" 2>&3 3>&- 8>&-) 3>&2 2>"$results/$name.time" || status=$?
  [ "$status" -le 128 ] || echo "The stage '$name' ended with status $status (signal $((status - 128)))" >&2
  echo "$status" >"$results/$name.status"
}

# required_stage NAME COMMAND...: a failure ends the run, and a success does not count as a test.
required_stage() {
  stage "$@"
  [ "$(<"$results/$1.status")" = 0 ] || { echo "${0##*/}: the stage '$1' failed" >&2; exit 1; }
  rm "$results/$1.status"
}

# on_idle_cores FUNCTION NAME ARGUMENT...: runs a stage in the background, on CPU time that nothing else wants.
on_idle_cores() {
  idle_logs+=("$results/$2.log")
  set -m  # gives the stage its own process group, for stop_idle_stages
  (
    chrt --idle --pid 0 "$BASHPID" || renice 19 "$BASHPID" || true
    "$@"
  ) </dev/null >"${idle_logs[-1]}" 2>&1 &
  set +m
}

# Uses SIGTERM, because a shell script ignores a SIGINT that arrives just as its child exits.
stop_idle_stages() {
  local group
  for group in $(jobs -pr); do kill -TERM -- "-$group" 2>/dev/null || true; done
}

wait_for_idle_stages() {
  heading "waiting for the background stages; their logs are in $results"
  wait
  cat "${idle_logs[@]}"
}
