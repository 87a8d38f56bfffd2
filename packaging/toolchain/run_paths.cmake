# Makes the installed programs look for libraries in lib/grey/lib first. Call it after all targets exist.
# With IN_BUILD_TREE, they are linked with that path. CMake otherwise reserves space for it with empty
# entries, which make the loader search the current directory.
function(grey_set_run_paths)
  cmake_parse_arguments(ARG IN_BUILD_TREE "" "" ${ARGN})
  set(programs greyd greyctl greysim greyd-plugin-check)
  set(paths ../lib/grey/lib ../lib/grey/lib ../lib/grey/lib lib)
  foreach(program path IN ZIP_LISTS programs paths)
    if(TARGET ${program})
      set_target_properties(${program} PROPERTIES INSTALL_RPATH "$ORIGIN/${path}"
                            BUILD_WITH_INSTALL_RPATH ${ARG_IN_BUILD_TREE})
    endif()
  endforeach()
endfunction()
