# The service of a node. The unit says where greyd and its configuration are, so it is made while
# installing: in /etc for the prefixes /usr and /usr/local, else below the prefix.
install(CODE "
  include(\"${CMAKE_SOURCE_DIR}/config/etc_dir.cmake\")
  string(MD5 key \"\${CMAKE_INSTALL_PREFIX}\")  # installations to two prefixes may run at once
  foreach(unit greyd grey-backup grey-backup-agent)
    set(generated \"${CMAKE_CURRENT_BINARY_DIR}/\${unit}.\${key}.service\")
    configure_file(\"${CMAKE_CURRENT_SOURCE_DIR}/systemd/\${unit}.service.in\" \"\${generated}\" @ONLY)
    file(INSTALL DESTINATION \"\${CMAKE_INSTALL_PREFIX}/lib/systemd/system\"
         TYPE FILE RENAME \${unit}.service FILES \"\${generated}\")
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
add_custom_command(OUTPUT ${pages} greyctl _greyctl greyctl.fish COMMAND grey-manual ${CMAKE_CURRENT_BINARY_DIR}
                   DEPENDS grey-manual VERBATIM)
add_custom_target(manual ALL DEPENDS ${pages} greyctl doc/README.md)
foreach(page ${pages})
  string(REGEX MATCH "[0-9]$" section ${page})
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/${page} DESTINATION ${CMAKE_INSTALL_MANDIR}/man${section}
          COMPONENT runtime)
endforeach()
function(install_completions)
  set(from ${CMAKE_CURRENT_BINARY_DIR})
  set(to ${CMAKE_INSTALL_DATADIR})
  install(FILES ${from}/greyctl DESTINATION ${to}/bash-completion/completions ${ARGN})
  install(FILES ${from}/greyctl.fish DESTINATION ${to}/fish/vendor_completions.d ${ARGN})
  # Below /usr, Debian's zsh reads only the second directory, and other systems only the first.
  install(FILES ${from}/_greyctl DESTINATION ${to}/zsh/site-functions ${ARGN})
  install(FILES ${from}/_greyctl DESTINATION ${to}/zsh/vendor-completions ${ARGN})
endfunction()
install_completions(COMPONENT runtime)

# The Markdown manual keeps the source tree's layout, because alerts and messages cite its paths.
file(GLOB_RECURSE documents CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}
     ${PROJECT_SOURCE_DIR}/docs/*.md ${PROJECT_SOURCE_DIR}/docs/images/*)
list(APPEND documents README.md CHANGELOG.md SECURITY.md LICENSE packaging/README.md)
list(TRANSFORM documents PREPEND ${PROJECT_SOURCE_DIR}/ OUTPUT_VARIABLE document_paths)
add_custom_command(OUTPUT doc/README.md DEPENDS ${document_paths} manual/copy_pages.cmake VERBATIM
  COMMAND ${CMAKE_COMMAND} -DROOT=${PROJECT_SOURCE_DIR} "-DFILES=${documents}"
          -DOUTPUT=${CMAKE_CURRENT_BINARY_DIR}/doc -P ${CMAKE_CURRENT_SOURCE_DIR}/manual/copy_pages.cmake)
install(DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/doc/ DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/grey-distributed
        COMPONENT runtime)

# The component `client` is the subset of `runtime` that a machine without a node needs.
set(client COMPONENT client EXCLUDE_FROM_ALL)
install(TARGETS greyctl RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} ${client})
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/greyctl.8 DESTINATION ${CMAKE_INSTALL_MANDIR}/man8 ${client})
install_completions(${client})

if(GREY_BUILD_TESTS)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  add_test(NAME quickstart_test COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/quickstart_test.py)
  add_test(NAME install_deps_test COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/install_deps_test.py)
  add_test(NAME install_toolchain_test COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/toolchain/install_test.py)
  set_tests_properties(quickstart_test install_deps_test install_toolchain_test PROPERTIES LABELS unit TIMEOUT 60)
endif()
