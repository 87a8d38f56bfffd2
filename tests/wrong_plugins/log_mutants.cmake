# The consensus template with one mistake in log compaction each. The files are beside wrong_consensus.so.
set(template ${PROJECT_SOURCE_DIR}/sdk/template/consensus)
set(log_parts disk_watch log_check log_file plugin replica)
foreach(part IN LISTS log_parts)
  add_library(log_part_${part} OBJECT ${template}/${part}.cc)
  target_link_libraries(log_part_${part} PRIVATE grey::sdk)
  set_target_properties(log_part_${part} PROPERTIES CXX_VISIBILITY_PRESET hidden)
endforeach()

function(add_log_mutant name part correct faulty)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${template}/${part}.cc)
  file(READ ${template}/${part}.cc original)
  string(REPLACE "${correct}" "${faulty}" mutated "${original}")
  if(mutated STREQUAL original)
    message(FATAL_ERROR "log_${name}: ${template}/${part}.cc no longer contains ${correct}")
  endif()
  file(CONFIGURE OUTPUT log_${name}.cc CONTENT "@mutated@" @ONLY)
  add_wrong_plugin(log_${name} ${CMAKE_CURRENT_BINARY_DIR}/log_${name}.cc)
  target_include_directories(log_${name} PRIVATE ${template})
  list(REMOVE_ITEM log_parts ${part})
  list(TRANSFORM log_parts PREPEND log_part_)
  target_link_libraries(log_${name} PRIVATE ${log_parts})
endfunction()
# A new log begins at index 1 and keeps its syncs, so that only compaction is wrong.
add_log_mutant(without_sync log_file "status = file->sync()"
               "status = header.first_index == 1 ? file->sync() : status")
add_log_mutant(without_directory_sync log_file "files_->sync_directory(kDirectory)"
               "header.first_index == 1 ? files_->sync_directory(kDirectory) : status")
add_log_mutant(truncates_applied replica "std::min(machine_->durable_index(), applied_index_)" "applied_index_")
