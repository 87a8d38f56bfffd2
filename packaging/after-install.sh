#!/bin/sh
# Run once everything is in place, by the packages or by hand after `cmake --install`: makes the service
# known, judges the configuration, and says what an operator has to do now.
#   after-install            of a first installation
#   after-install upgrade
set -eu
greyd=$(readlink -f "$(dirname "$0")/../../bin/greyd")
prefix=${greyd%/bin/greyd}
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
if [ "$prefix" = /usr ] && [ -f /usr/local/lib/systemd/system/greyd.service ]; then
  echo "WARNING: the units of another installation, in /usr/local/lib/systemd/system, override this package's." \
    "Remove it (install.sh --uninstall), then: systemctl enable --now greyd"
fi
# Operators' own units often start greyd from where the archive installs it.
if [ ! -e /usr/local/bin/greyd ]; then
  link="ln -s $greyd /usr/local/bin/greyd"
  if grep -qs '^ExecStart=/usr/local/bin/greyd\( \|$\)' /etc/systemd/system/greyd.service; then
    echo "WARNING: /etc/systemd/system/greyd.service starts /usr/local/bin/greyd, which does not exist. Run: $link"
  elif [ $# -eq 0 ]; then
    echo "If you write your own unit that starts /usr/local/bin/greyd, run: $link"
  fi
fi
if [ $# -eq 0 ]; then
  echo "The manual and the alerts' runbook are in $prefix/share/doc/grey-distributed/docs."
  if systemctl -q is-enabled greyd; then echo "greyd will start automatically at boot."; fi
  echo "Now edit $config, then: systemctl start greyd"
elif booted; then
  if systemctl -q is-active greyd; then
    echo "greyd is still running the previous build. Restart one node at a time:" \
      "systemctl restart greyd"
  fi
  if systemctl -q is-active grey-backup-agent; then
    echo "The backup agent is still running the previous build. Restart it:" \
      "systemctl restart grey-backup-agent"
  fi
fi
