#!/bin/bash
# Follows a change on a running cluster (see cluster.sh), with access control enforced.
set -euo pipefail
greyctl access token create ops --role admin >"$DATA/ops.token"
export GREY_TOKEN_FILE=$DATA/ops.token
greyctl access role set reader --read orders/
greyctl access grant plugin:my_plugin --role reader
greyctl access enable

greyctl kv put orders/1 '3 apples'
for _ in $(seq 300); do
  if grep -qs '^put [0-9]* orders/1 3%20apples$' "$DATA"/node-*/my_plugin/changes.log; then exit; fi
  sleep 0.1
done
echo "no node has delivered the change" >&2
exit 1
