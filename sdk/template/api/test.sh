#!/bin/bash
# Talks with the first node of a cluster that runs (see cluster.sh).
set -euo pipefail
exec 3<>/dev/tcp/127.0.0.1/7071
ask() {
  echo "$1" >&3
  IFS= read -r -u 3 -t 10 answer
  echo "$1 -> $answer"
  [ "$answer" = "$2" ]
}
ask "GET greeting" "NONE"
ask "SET greeting hello, world" "OK"
ask "GET greeting" "VALUE hello, world"
[ "$(greyctl kv get greeting)" = "hello, world" ]
ask "DELETE greeting" "OK"
ask "SING" "ERROR expected GET key, SET key value or DELETE key"
ask "AUTH wrong" "ERROR the token is not valid"
