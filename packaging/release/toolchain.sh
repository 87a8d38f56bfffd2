# The compiler of the release build. Source this file with $arch and $work set.
# shellcheck shell=bash disable=SC2034,SC2154

# arm64 stays on GCC 15 until a cross-compiler of version 16 has passed the release tests.
case "$arch" in
  amd64) machine=x86_64 platform=linux-64 gcc=16.2.0 binutils=2.46.1 ;;
  arm64) machine=aarch64 platform=linux-aarch64 gcc=15.2.0 binutils=2.45.1 ;;
esac
toolchain_packages=("gxx_impl_$platform=$gcc" "binutils_impl_$platform=$binutils" "sysroot_$platform=2.28")
triplet=$machine-conda-linux-gnu
prefix=$work/prefix

# The caller's search paths and flags would bring the system's libraries into the build.
unset CFLAGS CXXFLAGS CPPFLAGS LDFLAGS CPATH C_INCLUDE_PATH CPLUS_INCLUDE_PATH LIBRARY_PATH \
  CMAKE_PREFIX_PATH PKG_CONFIG_PATH
export PATH=$work/toolchain/bin:$PATH PKG_CONFIG_LIBDIR=$prefix/lib/pkgconfig
export CCACHE_COMPILERCHECK="string:${toolchain_packages[*]}"
toolchain_options=("-DCMAKE_TOOLCHAIN_FILE=$PWD/packaging/release/toolchain.cmake"
  "-DGREY_RELEASE_MACHINE=$machine" "-DGREY_RELEASE_DIR=$work")
