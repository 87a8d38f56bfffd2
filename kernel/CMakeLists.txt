find_package(Boost 1.81 REQUIRED COMPONENTS program_options)
find_package(Threads REQUIRED)

add_library(greyd_levels STATIC levels.cc)
target_include_directories(greyd_levels PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})

add_subdirectory(commit)
add_subdirectory(config)
add_subdirectory(host)
add_subdirectory(peers)
add_subdirectory(plugin)
add_subdirectory(containment)
add_subdirectory(daemon)
add_subdirectory(encryption)
add_subdirectory(check)
add_subdirectory(offline)

# Apart from main.cc, since the manual page is made from it, too.
add_library(greyd_command_line STATIC command_line.cc)
target_link_libraries(greyd_command_line PRIVATE Boost::program_options)
target_include_directories(greyd_command_line PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})

add_executable(greyd allocator.cc main.cc)
target_link_libraries(greyd PRIVATE greyd_check greyd_daemon greyd_offline greyd_command_line)
target_compile_definitions(greyd PRIVATE GREY_VERSION="${PROJECT_VERSION}")
# malloc and operator new of the whole process, plugins included: a write allocates some dozen times,
# and glibc's arenas cost it a sixth of its CPU more. Before libc, so that its malloc is the one that
# counts; sanitizers bring their own.
if(NOT GREY_SANITIZE)
  find_package(mimalloc QUIET)
  if(TARGET mimalloc)
    target_link_libraries(greyd PRIVATE mimalloc)
    target_compile_definitions(greyd PRIVATE GREY_MIMALLOC)
    if(GREY_BUILD_TESTS AND NOT CMAKE_CROSSCOMPILING)  # an emulator has its own resident memory
      grey_add_test(greyd_allocator_test SOURCES allocator_test.cc allocator.cc
                    LIBRARIES mimalloc greyd_host)
      target_compile_definitions(greyd_allocator_test PRIVATE GREY_MIMALLOC)
    endif()
  else()
    message(NOTICE "mimalloc not found: greyd will use the slower system allocator")
  endif()
endif()
install(TARGETS greyd RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT runtime)

if(GREY_BUILD_TESTS)
  # The same daemon, one feature level ahead: what the next release will be to this one.
  add_executable(greyd_next allocator.cc main.cc testing/next_levels.cc)
  target_link_libraries(greyd_next PRIVATE greyd_check greyd_daemon greyd_offline greyd_command_line)
  target_compile_definitions(greyd_next PRIVATE GREY_VERSION="${PROJECT_VERSION}-next")
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  add_test(NAME greyd_test
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/greyd_test.py
                   $<TARGET_FILE:greyd> ${GREY_TEST_PLUGINS})
  set_tests_properties(greyd_test PROPERTIES TIMEOUT 600 LABELS process)
  get_target_property(test_plugins grey_test_plugins MANUALLY_ADDED_DEPENDENCIES)
  grey_test_needs(greyd_test ${test_plugins})
endif()
