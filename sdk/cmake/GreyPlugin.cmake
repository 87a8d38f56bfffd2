# grey_add_plugin(NAME  ENTRY plugin.cc  [SOURCES a.cc b.cc]  [LIBRARIES targets...])
#
# Builds NAME.so, a plugin that exports its descriptor and its one entry point and hides everything
# else. SOURCES also become the static library NAME_objects, so that tests and the simulator can link
# the same code; ENTRY holds the descriptor and the entry point and is part of the .so only, since
# two plugins linked into one program would define the same symbols.
set(GREY_PLUGIN_EXPORTS ${CMAKE_CURRENT_LIST_DIR}/plugin.exports)
set(GREY_PLUGIN_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib/grey/plugins)

function(grey_add_plugin name)
  cmake_parse_arguments(ARG "" "ENTRY" "SOURCES;LIBRARIES" ${ARGN})
  set(parts grey::sdk ${ARG_LIBRARIES})
  if(ARG_SOURCES)
    add_library(${name}_objects STATIC ${ARG_SOURCES})
    target_link_libraries(${name}_objects PUBLIC ${parts})
    target_include_directories(${name}_objects PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
    set_target_properties(${name}_objects PROPERTIES CXX_VISIBILITY_PRESET hidden
                          VISIBILITY_INLINES_HIDDEN ON POSITION_INDEPENDENT_CODE ON)
    set(parts ${name}_objects)
  endif()

  add_library(${name} MODULE ${ARG_ENTRY})
  target_link_libraries(${name} PRIVATE ${parts})
  set_target_properties(${name} PROPERTIES PREFIX "" CXX_VISIBILITY_PRESET hidden
                        VISIBILITY_INLINES_HIDDEN ON LINK_DEPENDS ${GREY_PLUGIN_EXPORTS}
                        LIBRARY_OUTPUT_DIRECTORY ${GREY_PLUGIN_OUTPUT_DIRECTORY})
  target_link_options(${name} PRIVATE -Wl,--version-script=${GREY_PLUGIN_EXPORTS} -Wl,-z,defs,-z,now)
  if(GREY_SANITIZE)
    target_link_options(${name} PRIVATE -Wl,-z,undefs)
  endif()
  install(TARGETS ${name} LIBRARY DESTINATION lib/grey/plugins COMPONENT runtime)
endfunction()

# grey_optimize_by_default()
#
# Without a build type, compiles this directory and those below it like Grey's own binaries:
# optimized, with assertions, and with line numbers for backtraces. CMAKE_CXX_FLAGS follow these
# flags, so they can override them.
function(grey_optimize_by_default)
  if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
    set(CMAKE_CXX_FLAGS "-O2 -g1 ${CMAKE_CXX_FLAGS}" PARENT_SCOPE)
  endif()
endfunction()

# grey_package_plugin(NAME  [MAINTAINER "Name <mail>"]  [PACKAGE_NAME name]
#                     [DEB_DEPENDS packages...]  [RPM_REQUIRES packages...])
#
# Makes the target `package` build a .deb and an .rpm of the plugin NAME, in the top build
# directory. They take their version, summary and license from the plugin's descriptor, and depend
# on Grey in this SDK's release or later, and on the shared libraries that the plugin links.
# The default PACKAGE_NAME is grey-plugin-NAME, with hyphens for underscores.
# Call it once for each plugin. It cannot be combined with CPack, which also defines `package`.
function(grey_package_plugin name)
  cmake_parse_arguments(PARSE_ARGV 1 ARG "" "MAINTAINER;PACKAGE_NAME" "DEB_DEPENDS;RPM_REQUIRES")
  if(DEFINED ARG_UNPARSED_ARGUMENTS)
    list(GET ARG_UNPARSED_ARGUMENTS 0 unknown)
    message(FATAL_ERROR "Unknown argument ${unknown} (available: MAINTAINER, PACKAGE_NAME, DEB_DEPENDS, "
                        "RPM_REQUIRES). Set the version, summary and license in the plugin's descriptor.")
  endif()
  if(NOT TARGET ${name})
    message(FATAL_ERROR "There is no target ${name}. Call grey_add_plugin(${name} ...) first.")
  endif()
  if(NOT GreyDistributed_VERSION)
    message(FATAL_ERROR "Call find_package(GreyDistributed) in this directory or one above it first.")
  endif()
  if(NOT DEFINED ARG_PACKAGE_NAME)
    string(TOLOWER "grey-plugin-${name}" ARG_PACKAGE_NAME)
    string(REPLACE "_" "-" ARG_PACKAGE_NAME "${ARG_PACKAGE_NAME}")
  endif()
  if(NOT ARG_PACKAGE_NAME MATCHES "^[a-z0-9][a-z0-9.+-]+$")
    message(FATAL_ERROR "'${ARG_PACKAGE_NAME}' is not a valid package name. Give a PACKAGE_NAME of "
                        "lowercase letters, digits and hyphens.")
  endif()
  if(DEFINED ARG_MAINTAINER AND NOT ARG_MAINTAINER MATCHES "^[^<>\n]+ <[^<>@ \n]+@[^<>@ \n]+>$")
    message(FATAL_ERROR "MAINTAINER is '${ARG_MAINTAINER}'; expected 'Name <mail@example.org>'.")
  endif()

  # Installing, unlike copying, removes the build tree's library search path from the file.
  install(TARGETS ${name} LIBRARY DESTINATION lib/grey/plugins COMPONENT ${name}_package EXCLUDE_FROM_ALL)
  get_filename_component(grey_prefix ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/../../.. ABSOLUTE)
  set(work ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${name}_package.files)
  file(WRITE ${work}/settings.cmake "
    set(PLUGIN [==[${name}]==])
    set(PACKAGE_NAME [==[${ARG_PACKAGE_NAME}]==])
    set(MAINTAINER [==[${ARG_MAINTAINER}]==])
    set(DEB_DEPENDS [==[${ARG_DEB_DEPENDS}]==])
    set(RPM_REQUIRES [==[${ARG_RPM_REQUIRES}]==])
    set(GREY_VERSION [==[${GreyDistributed_VERSION}]==])
    set(GREY_PREFIX [==[${grey_prefix}]==])
    set(BUILD_DIR [==[${CMAKE_BINARY_DIR}]==])\n")
  add_custom_target(${name}_package VERBATIM
    COMMAND ${CMAKE_COMMAND} -DWORK_DIR=${work} -DCONFIG=$<CONFIG> -DFILE_NAME=$<TARGET_FILE_NAME:${name}>
            -P ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/GreyBuildPackages.cmake)
  add_dependencies(${name}_package ${name})
  if(NOT TARGET package)
    add_custom_target(package)
  endif()
  add_dependencies(package ${name}_package)
endfunction()
