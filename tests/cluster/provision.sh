#!/bin/sh
# Provisions a cluster, and changes nothing when it runs again. Prints one JSON line for each step.
set -eu
step() { greyctl "$@" --yes -o json; }

greyctl certs create node-1.grey.internal --client shop --output certs --if-absent -o json
step access token create ops --role admin --secret-file ops.token
export GREY_TOKEN_FILE=ops.token
step access enable
step access role set shop --read shop/ --write shop/
step access token create shop-1 --role shop --ttl 90d --secret-file shop.token
step access token create shop-2 --role shop --if-absent
step access grant cert:shop --role shop
step access role delete legacy --if-exists
step quota set shop/ --bytes 1GiB
step cluster set concurrent_moves=4
step cluster split --to 5
step etcd keyspace create staging
step kv put shop/mode open --if-absent
