# Installs the compiler's libstdc++ with Grey if it is not the distribution's, which is then too old.
# It is not linked statically, because the distribution's RocksDB, Boost and yaml-cpp share its objects.
include(${CMAKE_CURRENT_LIST_DIR}/run_paths.cmake)

execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=libstdc++.so OUTPUT_VARIABLE cxx_runtime
                OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
if(IS_ABSOLUTE ${cxx_runtime})
  file(REAL_PATH ${cxx_runtime} cxx_runtime)
  if(cxx_runtime MATCHES "[.]so[.]6" AND NOT cxx_runtime MATCHES "^(/usr)?/lib(64)?/")
    install(FILES ${cxx_runtime} RENAME libstdc++.so.6 DESTINATION lib/grey/lib COMPONENT bundled)
    # Its own run path is relative to the compiler, and would lead out of lib/grey.
    install(CODE [[file(RPATH_REMOVE FILE "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/lib/grey/lib/libstdc++.so.6")]]
            COMPONENT bundled)
    install(FILES ${CMAKE_CURRENT_LIST_DIR}/libstdc++.NOTICE DESTINATION lib/grey/lib COMPONENT bundled)
    # The plugins need no run path, because their program has already loaded the library.
    cmake_language(DEFER CALL grey_set_run_paths IN_BUILD_TREE)
  endif()
endif()
