#!/bin/bash
# Runs in every pod of the StatefulSet. It may add the node to the cluster, but never removes it.
#   node.sh start          run greyd, and join the cluster if the volume has no member's data
#   node.sh ready          the readiness probe
#   node.sh look-up-zone   the init container, which reads the zone from the Kubernetes node
set -euo pipefail

volume=/var/lib/grey
data=$volume/data
ordinal=${GREY_NODE_ID##*-}
zone_file=/tmp/grey-zone
zoned_config=/tmp/grey-zoned.yaml
account=/etc/grey/account

# greyd writes this file once the cluster has permanently removed the node.
is_removed() { [ -e "$data/service_kv/removed" ]; }
has_joined() { grep -qs '^number [1-9]' "$data/identity"; }
log() { echo "node.sh: $*" >&2; }

# For a bootstrap peer of a new cluster, and for a member that lost its volume, the request has no
# effect: greyd joins without it, which ends the loop.
join() {
  local host job
  while true; do
    for host in $BOOTSTRAP_HOSTS; do
      sleep 2
      ! has_joined || return 0
      [ "${host%%.*}" != "$GREY_NODE_ID" ] || continue
      job=$(greyctl cluster add-member "$GREY_NODE_ID.$PEER_DOMAIN:9080" -o json \
        --endpoint "$SCHEME://$host:8080") || true
      if [ "$(jq -r .phase <<<"$job")" = cancelled ]; then
        log "the invitation was cancelled; restarting to read the desired number of replicas"
        kill -TERM $$
        return
      fi
    done
  done
}

# A removed node still responds to /healthz, and only a restart lets it join again.
stop_when_removed() {
  until is_removed; do sleep 5; done
  log "this node was removed from the cluster; stopping greyd"
  kill -TERM $$
}

pause_for_maintenance() {
  log "$GREY_NODE_ID is listed in the value maintenance, so greyd does not run;" \
    "to start it, remove it from the list, run helm upgrade and delete the pod"
  trap 'kill $!; exit 0' TERM  # process 1 has no default signal handlers
  sleep infinity &
  wait
  exit 1
}

# Fails if the node cannot be read, because starting without its zone could move replicas into one zone.
look_up_zone() {
  [ ! -s "$zone_file" ] || return 0  # init containers run again after a reboot
  local host=$KUBERNETES_SERVICE_HOST node
  [[ $host != *:* ]] || host="[$host]"
  if ! node=$(sed 's/^/Authorization: Bearer /' "$account/token" |
    curl --silent --show-error --fail --max-time 20 --noproxy '*' --cacert "$account/ca.crt" --header @- \
      "https://$host:$KUBERNETES_SERVICE_PORT/api/v1/nodes/$NODE_NAME"); then
    log "cannot read the Kubernetes node $NODE_NAME; the pod must reach the API server," \
      "and its service account needs permission to get nodes"
    exit 1
  fi
  jq -j --arg key "$ZONE_LABEL" '.metadata.labels[$key] // ""' <<<"$node" >"$zone_file"
}

# greyd rejects an empty node.zone, so the shared configuration cannot refer to a variable.
configure_zone() {
  local zone=${POD_ZONE:-}
  [ ! -e "$zone_file" ] || zone=$(<"$zone_file")
  if [ -z "$zone" ]; then
    log "starting without a zone, because the label $ZONE_LABEL was not found;" \
      "check zones.label, and if the Kubernetes node has that label, set zones.nodeLookup"
    return
  fi
  sed "s/^node:\$/&\n  zone: '$zone'/" "$GREY_CONFIG" >"$zoned_config"
  export GREY_CONFIG=$zoned_config
}

start() {
  # Kubernetes reads the variables again when it restarts the container.
  [[ " $MAINTENANCE " != *" $GREY_NODE_ID "* ]] || pause_for_maintenance
  if is_removed || ! has_joined; then
    if [ "$ordinal" -ge "$DESIRED_REPLICAS" ]; then
      log "$GREY_NODE_ID is not a member and does not join, because the release has $DESIRED_REPLICAS replicas;" \
        "to add it, run helm upgrade with more replicas"
      exit 1
    fi
    if is_removed; then
      log "the volume holds a removed member; moving its data to $volume/removed and joining as a new member"
      rm -rf "$volume/removed"
      mv "$data" "$volume/removed"
      sync "$volume"
    fi
    join &
  fi
  [ ! -v ZONE_LABEL ] || configure_zone
  stop_when_removed &
  exec grey-entrypoint
}

# A removed node refuses requests, so it must leave the client service first. Unlike the variable,
# the file changes while the container runs.
ready() {
  local desired
  if desired=$(cat /etc/grey/scale/replicas) && [ "$ordinal" -ge "$desired" ]; then
    log "the release is scaling down to $desired replicas"
    exit 1
  fi
  exec grey-probe ready
}

case "$*" in
  start) start ;;
  ready) ready ;;
  look-up-zone) look_up_zone ;;
  *) echo "usage: ${0##*/} start|ready|look-up-zone" >&2; exit 2 ;;
esac
