#!/usr/bin/env bash
# Starts a three-node cluster on loopback. Installs dependencies, builds Grey, starts the nodes
# from config/grey.yaml, writes a key through one node, reads it through another and prints
# the cluster status.
#   packaging/quickstart.sh          start the cluster and leave it running
#   packaging/quickstart.sh stop     stop the cluster and keep its data
#   packaging/quickstart.sh clean    stop it and remove its data
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

build=build/package
home=build/quickstart
api() { echo "127.0.0.1:808$1"; }

# Whether the process is still the node that was started here, perhaps from a binary that has been built
# again since: that one's name ends in " (deleted)".
runs_node() {
  local binary
  binary=$(readlink "/proc/$1/exe") && [[ "${binary% (deleted)}" == "$(pwd -P)"/build/*/bin/greyd ]] &&
    tr '\0' ' ' <"/proc/$1/cmdline" | grep -qF -- "--config $home/node-$2.yaml "
}

stop_cluster() {
  local node pid
  for node in 1 2 3; do
    pid=$(cat "$home/node-$node.pid" 2>/dev/null) || continue
    if runs_node "$pid" "$node"; then
      kill "$pid"
      for _ in $(seq 150); do kill -0 "$pid" 2>/dev/null || break; sleep 0.1; done
      kill -0 "$pid" 2>/dev/null && { echo "node-$node did not stop; killing it" >&2; kill -9 "$pid"; }
      echo "node-$node stopped"
    fi
    rm -f "$home/node-$node.pid"
  done
}

case "${1:-start}" in
  start) ;;
  stop) stop_cluster; exit 0 ;;
  clean) stop_cluster; rm -rf "$home"; exit 0 ;;
  *) sed -n '2,7p' "${BASH_SOURCE[0]}" | cut -c3-; exit 2 ;;
esac

echo "== dependencies"
packaging/install-deps.sh
echo "== build (about three minutes on two cores, the first time)"
cmake --preset package >/dev/null
packaging/with-progress.sh cmake --build --preset package

echo "== three nodes from config/grey.yaml"
stop_cluster
mkdir -p "$home"
for node in 1 2 3; do
  # The shipped file with this node's id, folder and loopback addresses in place of the guide's.
  sed -e "s|^\( *id:\).*|\1 node-$node|" \
    -e "s|^\( *data_dir:\).*|\1 $PWD/$home/node-$node|" \
    -e "s|^\( *api_addr:\).*|\1 127.0.0.1:808$node|" \
    -e "s|^\( *raft_addr:\).*|\1 127.0.0.1:908$node|" \
    -e "s|^\( *gossip_addr:\).*|\1 127.0.0.1:794$node|" \
    -e "s|^[# ]*\(metrics_addr:\).*|  \1 127.0.0.1:1008$node|" \
    -e "s|- node-\([123]\)\.grey\.internal:9080|- 127.0.0.1:908\1|" \
    config/grey.yaml >"$home/node-$node.yaml"
  "$build/bin/greyd" --config "$home/node-$node.yaml" >"$home/node-$node.log" 2>&1 &
  echo $! >"$home/node-$node.pid"
done

ready=0
for _ in $(seq 100); do
  ready=0
  for node in 1 2 3; do
    curl -fs -o /dev/null -m 2 "http://$(api $node)/readyz" && ready=$((ready + 1))
  done
  [ "$ready" = 3 ] && break
  sleep 0.2
done
[ "$ready" = 3 ] || { echo "only $ready of 3 nodes became ready; see $home/node-*.log" >&2; exit 1; }

echo "== write through node-1 (prints the revision), read through node-3"
"$build/bin/greyctl" --endpoint "$(api 1)" kv put greeting "hello from node-1"
"$build/bin/greyctl" --endpoint "$(api 3)" kv get greeting
echo
echo "== greyctl cluster status"
"$build/bin/greyctl" --endpoint "$(api 2)" cluster status

cat <<TEXT

The cluster is running. Try:
  $build/bin/greyctl --endpoint $(api 1) cluster members
  curl -X PUT --data-binary 'a value' http://$(api 1)/v1/kv/my-key
  curl http://$(api 2)/v1/kv/my-key
Logs: $home/node-*.log
To stop it: packaging/quickstart.sh stop. To also delete its data: packaging/quickstart.sh clean
TEXT
