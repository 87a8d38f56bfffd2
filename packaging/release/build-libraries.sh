#!/usr/bin/env bash
# Compiles the pinned libraries of the release build into WORK/prefix, skipping the finished ones.
#   build-libraries.sh amd64|arm64 WORK SOURCES
# Run by packaging/build-release.sh, from the repository's root.
set -euo pipefail
arch=$1 work=$2 sources=$3
# shellcheck source=packaging/release/toolchain.sh
. packaging/release/toolchain.sh

export SOURCE_DATE_EPOCH=1  # OpenSSL and RocksDB record the time of their build
jobs=$(packaging/build.sh --print-jobs)
flags=(-O2 -fPIC -fno-plt -fno-semantic-interposition -fstack-protector-strong -D_FORTIFY_SOURCE=2
  -ffunction-sections -fdata-sections)
hide_paths=("-ffile-prefix-map=$sources=." "-ffile-prefix-map=$work=.")
cc=(ccache "$triplet-gcc")

# with_cmake SOURCE-DIRECTORY OPTION...
# Some of Debian's versions ask for policies that CMake 4 has removed, or rely on an indirect <cstdint>.
with_cmake() {
  cmake -G Ninja -S "$1" -B . "${toolchain_options[@]}" -DCMAKE_BUILD_TYPE=Release \
    -DCMAKE_{C,CXX}_FLAGS_RELEASE="${flags[*]} ${hide_paths[*]} -DNDEBUG" \
    -DCMAKE_POLICY_VERSION_MINIMUM=3.5 -DCMAKE_CXX_FLAGS='-include cstdint' \
    -DCMAKE_{C,CXX}_COMPILER_LAUNCHER=ccache -DCMAKE_INSTALL_PREFIX="$prefix" \
    -DCMAKE_INSTALL_LIBDIR=lib -DBUILD_SHARED_LIBS=OFF -DBUILD_TESTING=OFF "${@:2}"
  cmake --build . -j "$jobs" --target install
}

# c_library PKG-CONFIG-NAME COMPILER-ARGUMENT...  For libraries that are a few C files.
c_library() {
  local library=${1#lib}
  "${cc[@]}" "${flags[@]}" "${hide_paths[@]}" -I"$prefix/include" -c "${@:2}"
  "$triplet-ar" rcsD "$prefix/lib/lib$library.a" ./*.o
  printf '%s\n' "Name: $1" "Description: $1" "Version: $(<"$source.version")" \
    "Cflags: -I$prefix/include" "Libs: -L$prefix/lib -l$library" >"$prefix/lib/pkgconfig/$1.pc"
}

headers() { cp -r "$@" "$prefix/include/"; }

# lua_module NAME MODULE SOURCE...  The header is the one that Debian's packaging generates.
lua_module() {
  echo "extern int luaopen_$2(lua_State*);" >"$prefix/include/lua-$1.h"
  c_library "lua5.1-$1" "${@:3}"
}

build_lua5.1() {
  headers "$source"/src/{lua,luaconf,lualib,lauxlib}.h "$source/etc/lua.hpp"
  echo '#define DEB_HOST_MULTIARCH ""' >"$prefix/include/lua5.1-deb-multiarch.h"
  # Without fused multiply-adds, scripts compute the same numbers on every architecture.
  c_library lua5.1 -ffp-contract=off -DLUA_USE_POSIX "$source"/src/l[!u]*.c "$source/src/lundump.c"
}
build_lua-cjson() { lua_module cjson cjson "$source"/{lua_cjson,fpconv,strbuf}.c; }
build_lua-bitop() { lua_module bitop bit "$source/bit.c"; }

build_xxhash() {
  headers "$source/xxhash.h"
  c_library libxxhash -O3 "$source/xxhash.c"
}

build_lz4() {
  headers "$source"/lib/lz4{,hc}.h
  c_library liblz4 -O3 "$source"/lib/lz4{,hc}.c
}

build_lmdb() {
  headers "$source/libraries/liblmdb/lmdb.h"
  c_library lmdb -pthread "$source"/libraries/liblmdb/{mdb,midl}.c
}

build_protozero() { headers "$source/include/protozero"; }

build_zlib() {
  headers "$source"/{zlib,zconf}.h
  c_library libz -DHAVE_UNISTD_H "$source"/*.c
}

build_libzstd() {
  with_cmake "$source/build/cmake" -DZSTD_{BUILD_{SHARED,PROGRAMS},LEGACY_SUPPORT}=OFF
}

build_liburing() {
  cp -r "$source/." .
  ./configure --prefix="$prefix" --cc="$triplet-gcc" --cxx="$triplet-g++" --use-libc
  make install ENABLE_SHARED=0 CFLAGS="${flags[*]}" AR="$triplet-ar" RANLIB="$triplet-ranlib"
}

# Debian 12's version, with which the memory limits are tuned.
build_mimalloc() {
  with_cmake "$source" -DMI_BUILD_{STATIC,OBJECT,TESTS}=OFF -DMI_INSTALL_TOPLEVEL=ON
}

build_fmtlib() { with_cmake "$source" -DFMT_{DOC,TEST}=OFF; }

build_spdlog() {
  with_cmake "$source" -DSPDLOG_FMT_EXTERNAL=ON -DSPDLOG_BUILD_EXAMPLE=OFF -DCMAKE_UNITY_BUILD=ON
}

build_yaml-cpp() { with_cmake "$source" -DYAML_CPP_BUILD_{TOOLS,CONTRIB,TESTS}=OFF; }

build_prometheus-cpp() {
  with_cmake "$source" -DENABLE_{PULL,PUSH,COMPRESSION,TESTING}=OFF -DUSE_THIRDPARTY_LIBRARIES=OFF
}

build_nghttp2() {
  with_cmake "$source" -DENABLE_LIB_ONLY=ON -DBUILD_STATIC_LIBS=ON -DENABLE_DOC=OFF
}

build_googletest() { with_cmake "$source" -DCMAKE_CXX_STANDARD=23 -DCMAKE_CXX_FLAGS_RELEASE=-fPIC; }

build_boost1.83() {
  with_cmake "$source" -DBOOST_INCLUDE_LIBRARIES='headers;json;program_options;url' \
    -DCMAKE_CXX_STANDARD=23 -DBOOST_URL_BUILD_{TESTS,EXAMPLES}=OFF
  headers "$source"/libs/{,numeric/}*/include/boost
}

# Shared, because most binaries use it. Its own soname and symbol versions let a plugin load the
# system's OpenSSL too. It ignores openssl.cnf, which distributions extend incompatibly.
build_openssl() {
  echo "my %targets = (grey => {inherit_from => ['linux-$machine'], shlib_variant => '-grey'});" >grey.conf
  CC="${cc[*]}" AR=$triplet-ar RANLIB=$triplet-ranlib "$source/Configure" --config=grey.conf grey \
    --prefix=/ --libdir=lib --openssldir=/nonexistent "${flags[@]}" -static-libgcc \
    -Wl,-Bsymbolic,--build-id,-z,relro,-z,now no-{apps,autoload-config,cmp,cms,docs,dso,dtls,engine} \
    no-{legacy,module,quic,srp,tests,ts} "-Wl,--enable-new-dtags,-rpath,'\$\$ORIGIN'"
  make -j "$jobs" build_generated
  make -j "$jobs" libssl.so libcrypto.so  # `make install` would compile the static libraries too
  cp -P lib{ssl,crypto}{.so,-grey.so.3} "$prefix/lib/"
  install -D -m 644 -t "$prefix/include/openssl" {"$source",.}/include/openssl/*.h
}

# Debian 12's version, because 8.14 signs "+" wrongly for S3. Without a CA path of its own, greyctl
# finds the system's.
build_curl() {
  with_cmake "$source" -DBUILD_SHARED_LIBS=ON -DBUILD_CURL_EXE=OFF -DHTTP_ONLY=ON \
    -DCURL_USE_OPENSSL=ON -DCURL_CA_{BUNDLE,PATH}=none -DCURL_{ZLIB,USE_LIBPSL,USE_LIBSSH2}=OFF \
    -DUSE_LIBIDN2=OFF -DENABLE_THREADED_RESOLVER=ON -DHAVE_POLL_FINE=1 -DCMAKE_INSTALL_RPATH="\$ORIGIN"
}

build_rocksdb() {
  with_cmake "$source" -DPORTABLE=ON -DUSE_RTTI=ON -DWITH_{LZ4,ZSTD}=ON -DROCKSDB_BUILD_SHARED=OFF \
    -DWITH_{GFLAGS,LIBURING,TESTS,{,BENCHMARK_,CORE_,TRACE_}TOOLS,DYNAMIC_EXTENSION}=OFF \
    -DFAIL_ON_WARNINGS=OFF -DCMAKE_UNITY_BUILD=ON -DCMAKE_UNITY_BUILD_BATCH_SIZE=48 \
    -DCMAKE_CXX_VISIBILITY_PRESET=hidden
}

mkdir -p "$prefix"/{include,lib/pkgconfig}
for name in lz4 libzstd rocksdb xxhash lmdb zlib lua5.1 lua-cjson lua-bitop protozero liburing mimalloc \
  fmtlib spdlog yaml-cpp prometheus-cpp nghttp2 googletest boost1.83 openssl curl; do
  source=$sources/$name build=$work/libraries/$name
  [ ! -e "$build.done" ] || continue
  echo "Compiling $name $(<"$source.version") ($SECONDS s)"
  mkdir -p "$build"
  trap 'tail -n 30 "$build.log" >&2; echo "cannot compile $name; see $build.log" >&2' EXIT
  (cd "$build" && "build_$name") >"$build.log" 2>&1
  trap - EXIT
  touch "$build.done"
done
