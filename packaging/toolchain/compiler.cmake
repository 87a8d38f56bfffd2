# Refuses a compiler that is too old, and gives Clang the C++ library of the default GCC.
set(grey_minimum_GNU 16)
set(grey_minimum_Clang 22)
if(GREY_RELEASE_MACHINE STREQUAL aarch64)
  set(grey_minimum_GNU 15)  # the pinned cross-compiler; see packaging/release/toolchain.sh
endif()
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS "${grey_minimum_${CMAKE_CXX_COMPILER_ID}}")
  message(FATAL_ERROR "Grey needs GCC 16 or Clang 22, but ${CMAKE_CXX_COMPILER} is version "
                      "${CMAKE_CXX_COMPILER_VERSION}. packaging/toolchain/install.sh installs GCC 16. "
                      "Delete ${CMAKE_BINARY_DIR} afterwards, because CMake remembers the compiler.")
endif()

if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)  # it would choose the newest GCC below /usr
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc
                  OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH gcc_directory)
  add_compile_options(--gcc-install-dir=${gcc_directory})
  add_link_options(--gcc-install-dir=${gcc_directory})
endif()
