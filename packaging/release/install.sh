#!/usr/bin/env bash
# Installs or upgrades Grey Distributed from this unpacked archive.
#   install.sh                 install the server, greyctl and the SDK (needs root and systemd)
#   install.sh --client-only   install only greyctl
#   install.sh --prefix DIR    use DIR instead of /usr/local
#   install.sh --uninstall     stop the services and remove the installed files
# It never starts or restarts greyd, and never overwrites or deletes configuration or data.
# With any prefix, the configuration is in /etc/grey and the units are in /usr/local/lib/systemd.
set -euo pipefail
umask 022  # greyd refuses group-writable plugin directories
export LC_ALL=C PATH=$PATH:/usr/sbin:/sbin

fail() { echo "${0##*/}: $*" >&2; exit 1; }
usage_error() { echo "${0##*/}: $*; see --help" >&2; exit 2; }

here=$(dirname "$(realpath "${BASH_SOURCE[0]}")")
prefix=/usr/local client_only=0 action=install_or_upgrade
# The installed copy of this script uninstalls its own prefix.
[ ! -f "$here/installed-files" ] || prefix=${here%/lib/grey}
while [ $# -gt 0 ]; do
  case $1 in
    --prefix) [[ ${2:--} != -* ]] || usage_error "--prefix needs a directory"; prefix=$2; shift ;;
    --prefix=*) prefix=${1#*=}; [ -n "$prefix" ] || usage_error "--prefix needs a directory" ;;
    --client-only) client_only=1 ;;
    --uninstall) action=uninstall ;;
    -h | --help) sed -n '2,8p' "${BASH_SOURCE[0]}" | cut -c3-; exit 0 ;;
    *) usage_error "unknown argument $1" ;;
  esac
  shift
done
[[ $prefix/ != \~/* ]] || prefix=$HOME${prefix:1}  # shells do not expand --prefix=~/DIR
prefix=$(realpath -ms -- "$prefix")
manifest=$prefix/lib/grey/installed-files
unit=/usr/local/lib/systemd/system/greyd.service
staged=()  # target paths, whose new contents are in PATH.grey-new

has_server() { grep -qsxF "$prefix/bin/greyd" "$manifest"; }
booted() { [ -d /run/systemd/system ]; }
deb_status() { dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null || true; }

refuse_packages() {
  local package
  for package in grey-distributed{,-client,-dev}; do
    if [[ ! $(deb_status "$package") =~ ^(not-installed|config-files)?$ ]] ||
      rpm -q "$package" &>/dev/null; then
      fail "the package $package is installed; upgrade it with the package manager, or remove it first"
    fi
  done
}

check_server_requirements() {
  [ "$EUID" = 0 ] || fail "installing the server needs root; for greyctl alone, use --client-only --prefix DIR"
  command -v systemd-sysusers >/dev/null ||
    fail "the service needs systemd; without it, run $here/bin/greyd directly"
  [[ $prefix =~ ^[[:alnum:]/._+-]+$ ]] ||
    fail "the server's prefix may contain only letters, digits and / . _ + -"
  [[ ! $prefix/ =~ ^/(home|root|tmp|var/tmp)/ ]] ||
    fail "the service's sandbox hides $prefix; use a prefix such as /opt/grey"
  [ ! -f "$unit" ] || grep -qF "ExecStart=$prefix/bin/greyd " "$unit" ||
    fail "$unit belongs to an installation with another prefix; use that prefix, or uninstall it first"
}

check_requirements() {
  [ -f "$here/bin/greyctl" ] || fail "to install, run the install.sh of an unpacked archive"
  "$here/bin/greyctl" --version >/dev/null ||
    fail "cannot run $here/bin/greyctl; check that the archive is for $(uname -m), and that the" \
      "file system is not mounted noexec"
  [[ $prefix != / && $prefix != /usr ]] || fail "$prefix belongs to the package manager; use another prefix"
  [ ! "$prefix" -ef "$here" ] || fail "the prefix is the unpacked archive itself; use another prefix"
  if ((!client_only)) || [ "$prefix" = /usr/local ]; then refuse_packages; fi
  ((client_only)) || check_server_requirements
  { mkdir -p "$prefix/lib/grey" && [ -w "$prefix/lib/grey" ]; } ||
    fail "cannot write to $prefix; run as root, or give --prefix a writable directory"
}

selected_files() {
  local pattern=.
  ((!client_only)) || pattern='/_?greyctl(\.8|\.fish)?$|^lib/grey/lib/|/third-party/|/grey-distributed/LICENSE$'
  find bin include lib share ! -type d | grep -E "$pattern"
}

# stage SOURCE TARGET  Ignores the owner and mode that unpacking gave the source.
stage() {
  local mode=644
  [ ! -x "$1" ] || mode=755
  [ -d "${2%/*}" ] || mkdir -p "${2%/*}"
  staged+=("$2")
  if [ -L "$1" ]; then cp -Pf "$1" "$2.grey-new"; else install -m "$mode" "$1" "$2.grey-new"; fi
  if [[ $1 == lib/systemd/* ]]; then sed -i "s|/usr/local/|$prefix/|g" "$2.grey-new"; fi
}

# Removes the files named on standard input, and those of Grey's own directories that become empty.
remove_files() {
  local path
  while IFS= read -r path; do
    rm -f "$path"
    while path=${path%/*}; [[ $path == "$prefix"/*[Gg]rey* ]]; do
      rmdir "$path" 2>/dev/null || break
    done
  done
}

# Copies everything before it replaces anything, so a full disk leaves the old version intact.
# Renaming lets a running process keep the files that it has mapped.
replace_files() {
  local files file
  files=$(selected_files)
  trap 'rm -f "${staged[@]/%/.grey-new}" "$manifest.grey-new"' EXIT
  while IFS= read -r file; do
    case $file in
      lib/systemd/* | lib/sysusers.d/* | lib/tmpfiles.d/*) stage "$file" "/usr/local/$file" ;;
      *) stage "$file" "$prefix/$file" ;;
    esac
  done <<<"$files"
  stage install.sh "$prefix/lib/grey/install.sh"
  printf '%s\n' "${staged[@]}" | sort >"$manifest.grey-new"
  sync -f "$prefix"

  for file in "${staged[@]}"; do mv -fT "$file.grey-new" "$file"; done
  [ ! -f "$manifest" ] || comm -23 "$manifest" "$manifest.grey-new" | remove_files
  mv "$manifest.grey-new" "$manifest"
}

install_or_upgrade() {
  local file upgrade=0
  check_requirements
  # The user is created last, so an interrupted first installation is repeated as one.
  if [ -f "$unit" ] && id grey &>/dev/null; then upgrade=1; fi
  cd "$here"
  replace_files
  echo "Installed $("$prefix/bin/greyctl" --version | sed -n '1s/^greyctl/version/p') in $prefix."
  ((!client_only)) || return 0

  find etc -type f | while IFS= read -r file; do
    [ -e "/$file" ] || [ -L "/$file" ] || install -D -m 644 "$file" "/$file"
  done
  if [ "$(deb_status grey-distributed)" = config-files ]; then
    echo "WARNING: purging the removed package grey-distributed would delete /etc/grey/grey.yaml and disable greyd."
  fi
  if ((upgrade)); then
    "$prefix/lib/grey/after-install" upgrade
  else
    # Unlike enable, this replaces the link that a removed package leaves.
    systemctl -q --no-reload reenable greyd.service || echo "WARNING: greyd will not start at boot."
    "$prefix/lib/grey/after-install"
  fi
}

uninstall() {
  local files service server=0
  [ -f "$manifest" ] || fail "this script has installed nothing in $prefix; check --prefix"
  [ -w "$manifest" ] || fail "cannot write to $prefix; run as root"
  if has_server; then
    server=1
    for service in grey-backup.timer grey-backup-agent.service greyd.service; do
      # Status 5: an interrupted run has already removed the unit.
      if booted; then systemctl stop "$service" || [ $? = 5 ]; fi
      systemctl -q --no-reload disable "$service" || true
    done
  fi
  files=$(<"$manifest")
  printf '%s\n' "$files" "$manifest" | remove_files
  echo "Removed Grey Distributed from $prefix."
  ((server)) || return 0
  if booted; then systemctl daemon-reload; fi
  #LEFTOVERS#
}

if ((client_only)) && { has_server || [ -f "$prefix/bin/greyd" ]; }; then
  fail "$prefix holds the server, which shares files with greyctl; omit --client-only"
fi
"$action"
