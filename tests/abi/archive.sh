#!/usr/bin/env bash
# Builds the plugins of this tree's SDK version, for x86_64: archive.sh [FOLDER], by default sdk-MAJOR.MINOR beside
# this script. They are built when a version is frozen and kept as they are: tests/cluster/plugins_test.py (1.0) and
# archived_plugins_test.py show that later builds of greyd go on running them. ONLY="a.so b.so" builds just those.
set -euo pipefail
here=$(dirname "$(realpath "${BASH_SOURCE[0]}")")
root=$(realpath "$here/../..")
sdk=$root/sdk
version=$(sed -n 's/^inline constexpr uint16_t kSdkM.* = \([0-9]*\);/\1/p' "$sdk/include/grey/plugin.h" | paste -sd.)
folder=$(realpath -m "${1:-$here/sdk-$version}")
if [[ $(dirname "$folder") == "$here" ]] && grep -qF " $(basename "$folder")/" "$here/released.sha256"; then
  echo "$folder belongs to a release and must not be rebuilt" >&2
  exit 1
fi
mkdir -p "$folder"
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

flags=(-Os -s -fPIC -shared -fvisibility=hidden "-I$sdk/include" -Wl,-z,now "-Wl,--version-script=$sdk/cmake/plugin.exports"
       -Wl,--build-id=none -ffunction-sections -fdata-sections -Wl,--gc-sections "-ffile-prefix-map=$root/=")
gcc=(g++ -std=c++20)
libcxx=(clang++ -std=c++20 -stdlib=libc++ -static-libstdc++)
c=(cc -std=c11)

# archive FILE NAME SOURCE COMPILER...: builds a source file or directory as the plugin NAME, which no other has.
archive() {
  local file=$1 name=$2 source=$3
  shift 3
  [[ " ${ONLY:-$file} " == *" $file "* ]] || return 0
  mkdir "$scratch/$file"
  cd "$scratch/$file"
  find "$source" -maxdepth 1 \( -name '*.c' -o -name '*.cc' -o -name '*.h' \) ! -name '*_test.cc' -exec cp {} . \;
  sed -i "s/my_plugin/$name/g; s/.name = \"memory\"/.name = \"$name\"/" ./*
  LC_ALL=C
  "$@" "${flags[@]}" ./*.c* -o "$file"
  if grep -qaF -e "$root" -e "$scratch" "$file"; then
    echo "$file contains a path of the build machine" >&2
    exit 1
  fi
  install -m 755 "$file" "$folder/$file"
}
archive transport_gcc.so old_transport "$sdk/template/transport" "${gcc[@]}"
archive storage_gcc.so old_storage "$root/plugins/storage_memory" "${gcc[@]}"
archive metrics_libcxx.so old_metrics "$sdk/template/metrics" "${libcxx[@]}"
archive api_gcc.so old_api "$sdk/template/api" "${gcc[@]}"
archive api_c.so old_claims "$here/sources/claims.c" "${c[@]}"
archive service_gcc.so kv "$here/sources/service.cc" "${gcc[@]}"
archive membership_gcc.so old_membership "$sdk/template/membership" "${gcc[@]}"
archive consensus_libcxx.so old_consensus "$sdk/template/consensus" "${libcxx[@]}"
archive key_provider_libcxx.so old_keys "$sdk/template/key_provider" "${libcxx[@]}"
