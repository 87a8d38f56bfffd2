# Settings of the preset "portable", which packaging/build-release.sh builds.
if(NOT GREY_RELEASE_DIR)
  message(FATAL_ERROR "The preset \"portable\" needs its own compiler. Run packaging/build-release.sh.")
endif()
add_compile_options(-ffile-prefix-map=${GREY_RELEASE_DIR}=.)
string(APPEND CMAKE_MODULE_LINKER_FLAGS " -Wl,--version-script=${CMAKE_CURRENT_LIST_DIR}/allocator.exports")

# Each run path leads to lib/grey/lib and nowhere outside the installation.
include(${CMAKE_CURRENT_LIST_DIR}/../toolchain/run_paths.cmake)
cmake_language(DEFER CALL grey_set_run_paths)
set(CMAKE_INSTALL_RPATH "$ORIGIN/../lib")  # of the plugins

foreach(soname libcrypto-grey.so.3 libssl-grey.so.3 libcurl.so.4 libmimalloc.so.2)
  file(REAL_PATH ${GREY_RELEASE_DIR}/prefix/lib/${soname} library)
  install(FILES ${library} RENAME ${soname} DESTINATION lib/grey/lib COMPONENT bundled)
endforeach()
install(DIRECTORY ${GREY_RELEASE_DIR}/third-party DESTINATION share/doc/grey-distributed COMPONENT bundled)
