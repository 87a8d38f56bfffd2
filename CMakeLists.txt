cmake_minimum_required(VERSION 4.4)
if(NOT GREY_VERSION)  # tests of upgrades build this tree as another version
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS sdk/include/grey/version.h)
  file(STRINGS sdk/include/grey/version.h version_line REGEX "^#define GREY_RELEASE_VERSION")
  string(REGEX MATCH "[0-9.]+" GREY_VERSION "${version_line}")
endif()
project(grey_distributed VERSION ${GREY_VERSION} LANGUAGES CXX
        DESCRIPTION "A plugin-based, strongly consistent, sharded key-value store")

include(packaging/toolchain/compiler.cmake)
if(NOT GREY_RELEASE_DIR)  # the release build links libstdc++ statically
  include(packaging/toolchain/runtime.cmake)
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # Grey has no modules, and scanned sources are left out of unity builds
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
# Asserts stay on in every build: an invariant that is only checked in debug builds is not checked.
string(REPLACE "-DNDEBUG" "" CMAKE_CXX_FLAGS_RELEASE "${CMAKE_CXX_FLAGS_RELEASE}")
string(REPLACE "-DNDEBUG" "" CMAKE_CXX_FLAGS_RELWITHDEBINFO "${CMAKE_CXX_FLAGS_RELWITHDEBINFO}")
add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wnon-virtual-dtor)
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  # Unlike GCC, Clang warns about overriding one of two interfaces' methods of the same name, and
  # about a virtual destructor in a final class. Both are harmless.
  add_compile_options(-Wno-overloaded-virtual -Wno-unnecessary-virtual-specifier)
endif()
if(CMAKE_UNITY_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  add_compile_options(-Wno-subobject-linkage)  # it mistakes the batched sources for headers
  add_compile_options(--param=ggc-min-heapsize=393216)  # KiB; fewer garbage collections in the compiler
endif()

option(GREY_BUILD_TESTS "Build the unit tests, the simulator and the test tools" ON)
option(GREY_BUILD_DEV "Build what the package for authors of plugins has besides: greysim, greyd-plugin-check" OFF)
set(GREY_SANITIZE "" CACHE STRING "Sanitizers of the whole build: address,undefined or thread")
if(GREY_SANITIZE)
  add_library(grey_sanitizer_options OBJECT tests/sanitizers/default_options.cc)  # must not be instrumented
  link_libraries($<BUILD_INTERFACE:$<TARGET_OBJECTS:grey_sanitizer_options>>)
  add_compile_options(-fsanitize=${GREY_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${GREY_SANITIZE})
  if(GREY_SANITIZE MATCHES thread)
    add_compile_options(-Wno-tsan)
  endif()
else()
  # What distributions build with, here for every build, so that what is tested is what is shipped.
  add_compile_options(-fstack-protector-strong -Wformat -Werror=format-security)
  add_compile_definitions($<$<NOT:$<CONFIG:Debug>>:_FORTIFY_SOURCE=2>)
  add_link_options(-Wl,-z,relro,-z,now)
endif()
include(CheckPIESupported)
check_pie_supported()
# No path of the building machine in what is built: two builds of one tree are equal.
add_compile_options(-ffile-prefix-map=${CMAKE_SOURCE_DIR}=. -ffile-prefix-map=${CMAKE_BINARY_DIR}=./build/release)

find_program(CCACHE ccache)
if(CCACHE)
  # The base directory lets checkouts and build directories share the cache.
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} ${CCACHE})
endif()
# The system's g++ is about a tenth faster with this allocator.
set(host_mimalloc /usr/lib/${CMAKE_HOST_SYSTEM_PROCESSOR}-linux-gnu/libmimalloc.so.2)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER MATCHES "^(/usr(/local)?)?/bin/" AND EXISTS ${host_mimalloc})
  list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER env MIMALLOC_LARGE_OS_PAGES=1 LD_PRELOAD=${host_mimalloc})
endif()
find_program(MOLD mold)
if(MOLD)
  include(CheckLinkerFlag)
  check_linker_flag(CXX -fuse-ld=mold GREY_MOLD_WORKS)
endif()
if(MOLD AND GREY_MOLD_WORKS)
  add_link_options(-fuse-ld=mold)
endif()

# The tests use the system's Python, for which install-deps.sh installs modules. A version manager's
# build, which would come first in PATH, also tends to be much slower.
if(GREY_BUILD_TESTS AND EXISTS /etc/debian_version AND EXISTS /usr/bin/python3)
  set(Python3_EXECUTABLE /usr/bin/python3 CACHE FILEPATH "The interpreter of the tests")
endif()

include(GNUInstallDirs)
# Independent of the umask, because an installed greyd refuses group-writable plugin directories.
install(CODE "set(CMAKE_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
  OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)"
  ALL_COMPONENTS)
enable_testing()
list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/sdk/cmake)
include(GreyPlugin)
include(GreyTest)

# What a node needs to run, and what `cmake --install` needs.
add_custom_target(product)
add_dependencies(product greyd greyctl)
add_custom_target(installable)
add_dependencies(installable product manual grey_testkit grey_testkit_sim)
if(GREY_BUILD_TESTS OR GREY_BUILD_DEV)
  add_dependencies(installable greysim greyd-plugin-check)
endif()
# Scripts written for release 0.2 expect the binaries in build/package.
if(CMAKE_BINARY_DIR STREQUAL "${CMAKE_SOURCE_DIR}/build/release" AND NOT IS_SYMLINK ${CMAKE_SOURCE_DIR}/build/package)
  if(EXISTS ${CMAKE_SOURCE_DIR}/build/package)
    message(WARNING "build/package is no longer updated. Delete it, and it becomes a link to build/release.")
  else()
    file(CREATE_LINK release ${CMAKE_SOURCE_DIR}/build/package SYMBOLIC)
  endif()
endif()

add_subdirectory(sdk)
add_subdirectory(kernel)
add_subdirectory(plugins)
add_subdirectory(cli)
add_subdirectory(config)
add_subdirectory(packaging)
if(GREY_BUILD_TESTS)
  add_subdirectory(tests)
elseif(GREY_BUILD_DEV)
  add_subdirectory(tests/sim)
endif()
