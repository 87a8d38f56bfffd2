#!/bin/sh
# Run once everything is in place, by the packages or by hand after `cmake --install`: makes the service
# known, judges the configuration, and says what an operator has to do now.
#   after-install            of a first installation
#   after-install upgrade
set -eu
greyd=$(readlink -f "$(dirname "$0")/../../bin/greyd")
config=/etc/grey/grey.yaml

booted() { [ -d /run/systemd/system ]; }

systemd-sysusers grey.conf
systemd-tmpfiles --create grey.conf
if booted; then systemctl daemon-reload; fi
# The new build judges the configuration now, not at some later start.
if ! problems=$(runuser -u grey -- "$greyd" --config $config --check 2>&1); then
  echo "WARNING: greyd will not start with the current $config:"
  echo "$problems"
fi
if [ $# -eq 0 ]; then
  if systemctl -q is-enabled greyd; then echo "greyd will start automatically at boot."; fi
  echo "Now edit $config, then: systemctl start greyd"
elif booted && systemctl -q is-active greyd; then
  echo "greyd is still running the previous build. Restart one node at a time:" \
    "systemctl restart greyd"
fi
