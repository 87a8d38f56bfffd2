#!/usr/bin/env bash
# Starts a three-node cluster on loopback. Installs dependencies, builds Grey, starts the nodes
# from config/grey.yaml, writes a key through one node, reads it through another and prints
# the cluster status. The APIs listen on ports 8081 to 8083, or on higher ones if a port is in use.
#   packaging/quickstart.sh          start the cluster and leave it running
#   packaging/quickstart.sh stop     stop the cluster and keep its data
#   packaging/quickstart.sh clean    stop it and remove its data
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

build=build/release
home=build/quickstart

# Node N listens on each of these ports plus N plus $offset.
api_base=8080 raft_base=9080 gossip_base=7940 metrics_base=10080
address() { echo "127.0.0.1:$(($1 + $2 + offset))"; }
api() { address $api_base "$1"; }

# Prints the ports of listening TCP (state 0A) and bound UDP (07) sockets in hexadecimal.
used_ports() {
  local table
  for table in /proc/net/{tcp,udp}{,6}; do
    [ ! -r "$table" ] || awk '$4 == "0A" || $4 == "07" { sub(/.*:/, "", $2); print $2 }' "$table"
  done
}

ports_are_free() {
  local used base node
  used=$(used_ports)
  for base in $api_base $raft_base $gossip_base $metrics_base; do
    for node in 1 2 3; do
      [[ $used != *$(printf %04X $((base + node + offset)))* ]] || return 1
    done
  done
}

# Sets $offset. A restarted cluster keeps its ports if they are still free.
choose_ports() {
  local first
  first=$(cat "$home/port-offset" 2>/dev/null) || first=0
  for ((offset = first; offset < first + 1000; offset += 10)); do
    ports_are_free || continue
    ((offset == first)) || echo "A port is in use; the APIs move to $(api 1), $(api 2) and $(api 3)"
    echo "$offset" >"$home/port-offset"
    return
  done
  echo "cannot find free ports for three nodes" >&2
  exit 1
}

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
      for _ in $(seq 150); do runs_node "$pid" "$node" || break; sleep 0.1; done
      runs_node "$pid" "$node" && { echo "node-$node did not stop; killing it" >&2; kill -9 "$pid"; }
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
echo "== build (about ten minutes on two cores, the first time)"
packaging/build.sh

echo "== three nodes from config/grey.yaml"
stop_cluster
mkdir -p "$home"
choose_ports
# Escaped for a single-quoted YAML string, then for sed's replacement text.
escaped_home=$(sed -e "s/'/''/g" -e 's/[\\&|]/\\&/g' <<<"$PWD/$home")
for node in 1 2 3; do
  # The shipped file with this node's id, folder and loopback addresses in place of the guide's.
  sed -e "s|^\( *id:\).*|\1 node-$node|" \
    -e "s|^\( *data_dir:\).*|\1 '$escaped_home/node-$node'|" \
    -e "s|^\( *api_addr:\).*|\1 $(api $node)|" \
    -e "s|^\( *raft_addr:\).*|\1 $(address $raft_base $node)|" \
    -e "s|^\( *gossip_addr:\).*|\1 $(address $gossip_base $node)|" \
    -e "s|^[# ]*\(metrics_addr:\).*|  \1 $(address $metrics_base $node)|" \
    -e "s|- node-1\.grey\.internal:9080|- $(address $raft_base 1)|" \
    -e "s|- node-2\.grey\.internal:9080|- $(address $raft_base 2)|" \
    -e "s|- node-3\.grey\.internal:9080|- $(address $raft_base 3)|" \
    config/grey.yaml >"$home/node-$node.yaml"
  "$build/bin/greyd" --config "$home/node-$node.yaml" >"$home/node-$node.log" 2>&1 &
  echo $! >"$home/node-$node.pid"
done

ready=0
for _ in $(seq 100); do
  ready=0
  for node in 1 2 3; do
    curl -fs --noproxy '*' -o /dev/null -m 2 "http://$(api $node)/readyz" && ready=$((ready + 1))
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

The cluster is running, after $((SECONDS / 60)) min $((SECONDS % 60)) s. Try:
  $build/bin/greyctl --endpoint $(api 1) cluster members
  curl -X PUT --data-binary 'a value' http://$(api 1)/v1/kv/my-key
  curl http://$(api 2)/v1/kv/my-key
Logs: $home/node-*.log
To stop it: packaging/quickstart.sh stop. To also delete its data: packaging/quickstart.sh clean
TEXT
