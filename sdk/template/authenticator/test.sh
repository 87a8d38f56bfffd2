#!/bin/bash
# Uses the keys in keys.txt on a running cluster (see cluster.sh), with access control enforced.
set -euo pipefail
greyctl access token create ops --role admin >"$DATA/ops.token"
export GREY_TOKEN_FILE=$DATA/ops.token
greyctl access role set shop --read shop/ --write shop/
greyctl access grant group:operators --role shop
greyctl access enable

GREY_TOKEN=example-key-for-alice greyctl kv put shop/apples 3
for key in example-key-for-bob no-such-key; do
  if GREY_TOKEN=$key greyctl kv get shop/apples; then
    echo "$key must not be able to read shop/apples" >&2
    exit 1
  fi
done
