#!/bin/bash
# Runs a local cluster with the plugin in build/ until Ctrl-C. Given a command, runs it once the
# nodes are ready and then stops them:
#   ./cluster.sh
#   ./cluster.sh 'greyctl kv put a b && greyctl kv get a'
# The command finds their data and logs in $DATA. There are three nodes, unless greyd.yaml has a
# line such as "# nodes: 1" (1 to 9).
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

DATA=$(mktemp -d)
export DATA
end() {
  kill $(jobs -p) 2>/dev/null || true
  wait
  rm -rf "$DATA"
}
trap end EXIT

# Prints the reason and the nodes' errors. Lines that differ only in numbers, such as the time, the
# node or the shard, are printed once.
fail() {
  echo "cluster.sh: $1"
  (cd "$DATA" && awk '$2 == "INFO" || $2 == "DEBUG" { next }
    { key = $0; gsub(/[0-9]+/, "", key) }
    !seen[key]++ { print FILENAME ": " $0 }' node-*.log)
  exit 1
} >&2

check_nodes() {
  for node in "${!pids[@]}"; do
    kill -0 "${pids[node]}" 2>/dev/null && continue
    status=0
    wait "${pids[node]}" || status=$?
    fail "node-$node exited with status $status"
  done
}

# greyd refuses plugins in a directory that other users can write to.
mkdir "$DATA/plugins"
install -m 755 build/lib/grey/plugins/*.so "$DATA/plugins"

count=$(sed -n 's/^# nodes: \([1-9]\)$/\1/p' greyd.yaml)
count=${count:-3}
peers=$(seq -s , -f '"127.0.0.1:1908%g"' "$count")

for node in $(seq "$count"); do
  {
    cat <<YAML
node: {id: node-$node, data_dir: $DATA/node-$node}
network:
  api_addr: 127.0.0.1:1808$node
  raft_addr: 127.0.0.1:1908$node
  gossip_addr: 127.0.0.1:1794$node
  metrics_addr: 127.0.0.1:1108$node
cluster: {bootstrap_peers: [$peers]}
YAML
    sed "s|FOLDER|$DATA/plugins|; s|NODE|$node|" greyd.yaml
  } >"$DATA/node-$node.yaml"
  greyd --config "$DATA/node-$node.yaml" 2>"$DATA/node-$node.log" &
  pids[node]=$!
done

GREY_ENDPOINTS=$(seq -s , -f 'http://127.0.0.1:1808%g' "$count")
export GREY_ENDPOINTS
greyctl cluster wait --limit 60s 2>"$DATA/wait.err" &
waiter=$!
while kill -0 "$waiter" 2>/dev/null; do
  check_nodes
  sleep 0.1
done
check_nodes
wait "$waiter" || fail "the cluster is not ready: $(tail -n 1 "$DATA/wait.err")"
if [ $# -ne 0 ]; then
  bash -euo pipefail -c "$1"
  exit
fi
greyctl cluster members
echo "Logs: $DATA/node-*.log. For greyctl in another shell:"
echo "  export GREY_ENDPOINTS=$GREY_ENDPOINTS"
wait
