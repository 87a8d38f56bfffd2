#!/usr/bin/env bash
# Installs GCC 16, CMake 4.4 and Node.js 26 from conda-forge, for systems that do not package them.
# They go into /opt/grey-toolchain, with commands in /usr/local/bin. GCC's libstdc++ becomes the one that
# all programs load; it is compatible with older ones. Needs root, micromamba and x86-64.
#   packaging/toolchain/install.sh          install them on this machine
#   packaging/toolchain/install.sh ROOT     install them in the file system at ROOT
# To remove them, delete /opt/grey-toolchain, the links to it in /usr/local/bin and
# /etc/ld.so.conf.d/00-grey-toolchain.conf, and run ldconfig.
set -euo pipefail
umask 022

fail() { echo "${0##*/}: $2" >&2; exit "$1"; }

case ${1:-} in -h | --help) sed -n '2,8p' "${BASH_SOURCE[0]}" | cut -c3-; exit 0 ;; esac
[[ $# -le 1 && -d ${1:-}/etc/ld.so.conf.d ]] || fail 2 "expected the root directory of a system; see --help"
[ "$(uname -m)" = x86_64 ] || fail 1 "this script supports only x86-64"
[ "$(id -u)" = 0 ] || fail 1 "run it as root"
command -v micromamba >/dev/null || fail 1 "micromamba is not on PATH; see https://mamba.readthedocs.io"

root=$(realpath "${1:-/}")
root=${root%/}
home=/opt/grey-toolchain
compilers=(c++ cc g++ gcc)
tools=(cmake cpack ctest node npm npx)

for name in "${compilers[@]}" "${tools[@]}"; do
  link=$root/usr/local/bin/$name
  [[ ! -e $link && ! -L $link ]] || [[ $(readlink "$link") == "$home"/* ]] ||
    fail 1 "$link exists; remove it if this script should replace it"
done

# create NAME PACKAGE...
create() {
  micromamba create --quiet --yes --always-copy --prefix "$root$home/$1" --relocate-prefix "$home/$1" \
    --override-channels --channel conda-forge "${@:2}"
}

# The compiler gets its own directory, so that it does not find the libraries of the other tools.
rm -rf "$root$home"
create gcc gxx_impl_linux-64=16
create tools cmake=4.4 nodejs=26

# Grey uses the system's glibc and zstd. The specs would add this directory to every run path.
rm -r "$root$home"/gcc/{x86_64-conda-linux-gnu/sysroot,lib/libzstd.so,lib/gcc/*/*/specs}
mkdir -p "$root$home"/{bin,runtime} "$root/usr/local/bin"
for name in "${compilers[@]}"; do
  cat >"$root$home/bin/$name" <<SCRIPT
#!/bin/sh
exec $home/gcc/bin/x86_64-conda-linux-gnu-$name --sysroot=/ \\
  -idirafter /usr/include/x86_64-linux-gnu -B/usr/lib/x86_64-linux-gnu "\$@"
SCRIPT
  chmod +x "$root$home/bin/$name"
  ln -sf "$home/bin/$name" "$root/usr/local/bin"
done
for name in "${tools[@]}"; do
  ln -sf "$home/tools/bin/$name" "$root/usr/local/bin"
done

cp -P "$root$home"/gcc/lib/lib{stdc++,asan,ubsan,tsan}.so.*[0-9] "$root$home/runtime"
echo "$home/runtime" >"$root/etc/ld.so.conf.d/00-grey-toolchain.conf"
ldconfig -r "${root:-/}"
echo "Installed ${compilers[*]} ${tools[*]} in $root/usr/local/bin"
