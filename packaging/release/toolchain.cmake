# Compiles for glibc 2.28 on GREY_RELEASE_MACHINE, with the compiler and the libraries in GREY_RELEASE_DIR.
set(CMAKE_TRY_COMPILE_PLATFORM_VARIABLES GREY_RELEASE_MACHINE GREY_RELEASE_DIR)
set(grey_triplet ${GREY_RELEASE_MACHINE}-conda-linux-gnu)
set(grey_sysroot ${GREY_RELEASE_DIR}/toolchain/${grey_triplet}/sysroot)
set(CMAKE_C_COMPILER ${GREY_RELEASE_DIR}/toolchain/bin/${grey_triplet}-gcc)
set(CMAKE_CXX_COMPILER ${GREY_RELEASE_DIR}/toolchain/bin/${grey_triplet}-g++)
if(NOT GREY_RELEASE_MACHINE STREQUAL CMAKE_HOST_SYSTEM_PROCESSOR)
  set(CMAKE_SYSTEM_NAME Linux)
  set(CMAKE_SYSTEM_PROCESSOR ${GREY_RELEASE_MACHINE})
  set(CMAKE_CROSSCOMPILING_EMULATOR qemu-${GREY_RELEASE_MACHINE}-static -cpu cortex-a72 -L ${grey_sysroot})
endif()

set(CMAKE_PREFIX_PATH ${GREY_RELEASE_DIR}/prefix)
set(CMAKE_FIND_ROOT_PATH ${GREY_RELEASE_DIR}/prefix ${grey_sysroot})
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
foreach(kind LIBRARY INCLUDE PACKAGE)
  set(CMAKE_FIND_ROOT_PATH_MODE_${kind} ONLY)
endforeach()

# Each binary has a hidden copy of the C++ runtime. A bundled libstdc++.so.6 would replace the
# system's, which a plugin from a newer compiler needs.
foreach(kind EXE SHARED MODULE)
  set(CMAKE_${kind}_LINKER_FLAGS_INIT
      "-static-libstdc++ -static-libgcc -pthread -Wl,--gc-sections,--build-id,--enable-new-dtags,-z,relro,-z,now")
endforeach()
set(CMAKE_CXX_STANDARD_LIBRARIES_INIT "-ldl -lrt")
