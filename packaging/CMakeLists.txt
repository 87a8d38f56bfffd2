# The service of a node. The unit says where greyd and its configuration are, so it is made while
# installing: in /etc for the prefixes /usr and /usr/local, else below the prefix.
install(CODE "
  include(\"${CMAKE_SOURCE_DIR}/config/etc_dir.cmake\")
  foreach(unit greyd grey-backup grey-backup-agent)
    configure_file(\"${CMAKE_CURRENT_SOURCE_DIR}/systemd/\${unit}.service.in\"
                   \"${CMAKE_CURRENT_BINARY_DIR}/\${unit}.service\" @ONLY)
    file(INSTALL \"${CMAKE_CURRENT_BINARY_DIR}/\${unit}.service\"
         DESTINATION \"\${CMAKE_INSTALL_PREFIX}/lib/systemd/system\")
  endforeach()
  file(INSTALL \"${CMAKE_CURRENT_SOURCE_DIR}/needrestart/grey.conf\"
       DESTINATION \"\${GREY_ETC}/needrestart/conf.d\")"
  COMPONENT runtime)
install(FILES systemd/sysusers.conf DESTINATION lib/sysusers.d RENAME grey.conf COMPONENT runtime)
install(FILES systemd/tmpfiles.conf DESTINATION lib/tmpfiles.d RENAME grey.conf COMPONENT runtime)
install(FILES systemd/grey-backup.timer DESTINATION lib/systemd/system COMPONENT runtime)
install(PROGRAMS after-install.sh DESTINATION lib/grey RENAME after-install COMPONENT runtime)
install(PROGRAMS backup.sh DESTINATION lib/grey RENAME backup COMPONENT runtime)

# Manual pages and completion, made from what --help is made from.
find_package(Boost 1.81 REQUIRED COMPONENTS json program_options)  # what those are linked with
add_executable(grey-manual manual/main.cc manual/roff.cc manual/greyd_pages.cc manual/greyctl_pages.cc)
target_compile_definitions(grey-manual PRIVATE GREY_VERSION="${PROJECT_VERSION}")
target_link_libraries(grey-manual PRIVATE greyd_command_line greyd_config greyctl_core)
set(pages greyd.8 greyctl.8 grey.yaml.5)
add_custom_command(OUTPUT ${pages} greyctl COMMAND grey-manual ${CMAKE_CURRENT_BINARY_DIR}
                   DEPENDS grey-manual VERBATIM)
add_custom_target(manual ALL DEPENDS ${pages} greyctl)
foreach(page ${pages})
  string(REGEX MATCH "[0-9]$" section ${page})
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/${page} DESTINATION ${CMAKE_INSTALL_MANDIR}/man${section}
          COMPONENT runtime)
endforeach()
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/greyctl
        DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions COMPONENT runtime)

if(GREY_BUILD_TESTS)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  add_test(NAME quickstart_test COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/quickstart_test.py)
  add_test(NAME install_deps_test COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/install_deps_test.py)
  set_tests_properties(quickstart_test install_deps_test PROPERTIES LABELS unit TIMEOUT 60)
endif()
