#!/usr/bin/env bash
# Installs GCC 16, CMake 4.4 and Node.js 26 from conda-forge, for Debian or Ubuntu on x86-64. They go into
# /opt/grey-toolchain, with commands in /usr/local/bin. If the system's libstdc++ is older than GCC 16's,
# all programs load the newer one, which is compatible with it. Needs root and micromamba.
#   packaging/toolchain/install.sh          install them on this machine
#   packaging/toolchain/install.sh ROOT     install them in the file system at ROOT
# To remove them, delete /opt/grey-toolchain, the links to it in /usr/local/bin and
# /etc/ld.so.conf.d/00-grey-toolchain.conf, and run ldconfig.
set -euo pipefail
umask 022

home=/opt/grey-toolchain
system_libraries=/usr/lib/x86_64-linux-gnu
compilers=(c++ cc g++ gcc)
tools=(cmake cpack ctest node npm npx)

fail() { echo "${0##*/}: $2" >&2; exit "$1"; }

# create NAME PACKAGE...
create() {
  micromamba create --quiet --yes --always-copy --prefix "$staged/$1" --relocate-prefix "$home/$1" \
    --override-channels --channel conda-forge "${@:2}"
}

# Grey uses the system's glibc and zstd, and the specs would add conda's directory to every run path.
use_system_libraries() {
  local name
  rm -r "$staged"/gcc/{x86_64-conda-linux-gnu/sysroot,lib/libzstd.so,lib/gcc/*/*/specs}
  mkdir "$staged/bin"
  for name in "${compilers[@]}"; do
    cat >"$staged/bin/$name" <<SCRIPT
#!/bin/sh
exec $home/gcc/bin/x86_64-conda-linux-gnu-$name --sysroot=/ \\
  -idirafter /usr/include/x86_64-linux-gnu -B$system_libraries "\$@"
SCRIPT
    chmod +x "$staged/bin/$name"
  done
}

# A newer library of the system is not replaced, because its programs may need it.
select_runtime() {
  local name newest
  mkdir "$staged/runtime"
  for name in stdc++ asan tsan ubsan; do
    newest=$(find "$staged/gcc/lib" "$root$system_libraries" -maxdepth 1 -type f -name "lib$name.so.*[0-9]" \
      -printf '%f\n' | sort --version-sort | tail -n 1)
    [ -e "$root$system_libraries/$newest" ] || cp "$staged/gcc/lib/$newest" "$staged/runtime"
  done
}

link_command() {
  local link=$root/usr/local/bin/${1##*/}
  if [[ -e $link || -L $link ]] && [[ $(readlink "$link") != "$home"/* ]]; then
    echo "Keeping $link; remove it and run this script again to use $1"
  else
    ln -sfT "$1" "$link"
  fi
}

case ${1:-} in -h | --help) sed -n '2,8p' "${BASH_SOURCE[0]}" | cut -c3-; exit 0 ;; esac
[[ $# -le 1 && -d ${1-/} ]] || fail 2 "expected the root directory of a system, or no argument; see --help"
root=$(realpath "${1-/}")
root=${root%/}
[ -d "$root$system_libraries" ] || fail 1 "${root:-/} is not Debian or Ubuntu for x86-64"
for directory in /opt /usr/local/bin /etc/ld.so.conf.d; do
  [[ $(realpath -m "$root$directory") == "$root"/* ]] || fail 1 "$root$directory is a link that leaves $root"
done
[ "$(id -u)" = 0 ] || fail 1 "run it as root"
command -v micromamba >/dev/null || fail 1 "micromamba is not on PATH; see https://mamba.readthedocs.io"

# An earlier installation stays until the downloads have succeeded.
staged=$root$home.new
trap 'rm -rf "$staged"' EXIT
rm -rf "$staged"
create gcc gxx_impl_linux-64=16  # separately, so that the compiler does not find the other tools' libraries
create tools cmake=4.4 nodejs=26
use_system_libraries
select_runtime
rm -rf "$root$home"
mv "$staged" "$root$home"

mkdir -p "$root/usr/local/bin"
for name in "${compilers[@]}"; do link_command "$home/bin/$name"; done
for name in "${tools[@]}"; do link_command "$home/tools/bin/$name"; done
echo "$home/runtime" >"$root/etc/ld.so.conf.d/00-grey-toolchain.conf"
ldconfig -r "${root:-/}"
echo "Installed GCC 16, CMake 4.4 and Node.js 26 in $root$home"
