#!/bin/bash
# Run by cluster.sh: waits until each node has logged that the other two are alive.
set -euo pipefail

all_alive() {
  local by of
  for by in 1 2 3; do
    for of in 1 2 3; do
      [ "$by" = "$of" ] || grep -q "\[my_plugin\] node-$of is alive" "$DATA/node-$by.log" || return 1
    done
  done
}

for _ in $(seq 60); do
  all_alive && exit 0
  sleep 1
done
echo "the nodes have not all reported each other alive" >&2
tail -n 5 "$DATA"/node-*.log >&2
exit 1
