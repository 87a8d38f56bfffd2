#!/bin/sh
# Makes a backup of the cluster in $FOLDER and removes those of its own that are older than the latest $KEEP.
# Run by grey-backup.service; by hand: FOLDER=/mnt/backups KEEP=7 /usr/lib/grey/backup
# grey-backup-agent.service runs `backup agent FLAGS` instead, which passes the flags to `greyctl backup run`.
set -eu
greyctl=$(readlink -f "$(dirname "$0")/../../bin/greyctl")
# Without a configured token, use the node's local token if it is readable. If it is not, greyctl exits 2 before it
# sends a request. The file does not exist until the cluster has an access rule.
token_flag=
if [ -z "${GREY_TOKEN:-}${GREY_TOKEN_FILE:-}" ]; then
  status=0
  "$greyctl" access whoami --local-token >/dev/null 2>&1 || status=$?
  if [ "$status" -ne 2 ]; then token_flag=--local-token; fi
fi
if [ "${1:-}" = agent ]; then
  shift
  exec "$greyctl" backup run $token_flag "$@"
fi
# What a backup that was killed has left.
rm -f "$FOLDER"/grey-????????T??????Z.snap.partial
"$greyctl" snapshot create $token_flag --output "$FOLDER/grey-$(date -u +%Y%m%dT%H%M%SZ).snap"
# Their names sort by time. Only a backup that was made makes an older one go.
ls "$FOLDER"/grey-????????T??????Z.snap | sort -r | tail -n "+$((KEEP + 1))" | while read -r old; do
  rm "$old"
done
