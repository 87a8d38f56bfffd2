# greysim_mutants: the simulator with the switchable bugs of mutants.py. Its objects are linked before the
# product's libraries, and so replace theirs.
set(script ${CMAKE_CURRENT_SOURCE_DIR}/mutants.py)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${script})
execute_process(COMMAND ${Python3_EXECUTABLE} ${script} --list OUTPUT_VARIABLE mutated_files
                OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
add_executable(greysim_mutants $<TARGET_OBJECTS:greysim_main>)
target_link_libraries(greysim_mutants PRIVATE ${GREY_SIM_LIBRARIES})
# mold 1.10 also extracts a replaced object from its library, and then reports duplicate symbols.
target_link_options(greysim_mutants PRIVATE -fuse-ld=bfd)

# The linker replaces whole objects, so every unity batch that has a mutated file is compiled again.
function(grey_mutate_library library)
  get_target_property(directory ${library} SOURCE_DIR)
  file(RELATIVE_PATH directory ${PROJECT_SOURCE_DIR} ${directory})
  get_target_property(sources ${library} SOURCES)
  list(TRANSFORM sources PREPEND ${directory}/)
  set(outputs "")
  while(sources)
    grey_pop_batch(sources batch)
    set(unchanged ${batch})
    list(REMOVE_ITEM unchanged ${mutated_files})
    if(NOT "${unchanged}" STREQUAL "${batch}")
      list(LENGTH outputs number)
      set(output ${CMAKE_CURRENT_BINARY_DIR}/mutated_${library}_${number}.cc)
      list(TRANSFORM batch PREPEND ${PROJECT_SOURCE_DIR}/ OUTPUT_VARIABLE inputs)
      add_custom_command(OUTPUT ${output} DEPENDS ${script} ${inputs} VERBATIM
                         COMMAND ${Python3_EXECUTABLE} ${script} ${output} ${batch})
      list(APPEND outputs ${output})
    endif()
  endwhile()
  add_library(mutated_${library} OBJECT ${outputs})
  target_include_directories(mutated_${library} PRIVATE ${PROJECT_SOURCE_DIR}/${directory}
                             $<TARGET_PROPERTY:${library},INCLUDE_DIRECTORIES>)
  target_compile_definitions(mutated_${library} PRIVATE $<TARGET_PROPERTY:${library},COMPILE_DEFINITIONS>)
  target_compile_options(mutated_${library} PRIVATE -w -O1)
  set_target_properties(mutated_${library} PROPERTIES UNITY_BUILD OFF CXX_VISIBILITY_PRESET hidden)
  target_link_libraries(greysim_mutants PRIVATE mutated_${library})
endfunction()
foreach(library raft_core consensus_raft_objects service_kv_objects greyd_peers)
  grey_mutate_library(${library})
endforeach()
