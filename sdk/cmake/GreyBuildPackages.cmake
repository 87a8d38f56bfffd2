# Builds the .deb and the .rpm of one plugin. The target of grey_package_plugin() runs this script.
# It does not use CPack, which needs the version and the tools when the project is configured.
cmake_minimum_required(VERSION 3.25)
include(${WORK_DIR}/settings.cmake)

set(stage ${WORK_DIR}/stage)
set(root ${stage}/root)
set(installed_file /usr/lib/grey/plugins/${FILE_NAME})
set(plugin_file ${root}${installed_file})
# They are searched first, because a compiler outside the distribution may have registered its own runtime.
file(GLOB distribution_directories /usr/lib/*-linux-gnu /usr/lib64)
set(mode_644 OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
set(mode_755 ${mode_644} OWNER_EXECUTE GROUP_EXECUTE WORLD_EXECUTE)

function(stage_plugin)
  file(REMOVE_RECURSE ${stage})
  set(ENV{DESTDIR} ${root})
  unset(ENV{CMAKE_INSTALL_MODE})  # it could install a symbolic link
  execute_process(COMMAND ${CMAKE_COMMAND} -DCMAKE_INSTALL_PREFIX=/usr -DCOMPONENT=${PLUGIN}_package
                          -DBUILD_TYPE=${CONFIG} -P ${BUILD_DIR}/cmake_install.cmake
                  OUTPUT_QUIET COMMAND_ERROR_IS_FATAL ANY)
  file(READ ${plugin_file} plugin_machine OFFSET 18 LIMIT 2 HEX)  # e_machine of the ELF header
  file(READ ${CMAKE_COMMAND} host_machine OFFSET 18 LIMIT 2 HEX)
  if(NOT plugin_machine STREQUAL host_machine)
    message(FATAL_ERROR "${FILE_NAME} is cross-compiled. Build its packages on the target architecture.")
  endif()
endfunction()

# Sets version, summary and license.
function(read_descriptor)
  find_program(greyctl greyctl HINTS ${GREY_PREFIX}/bin)
  if(NOT greyctl)
    message(FATAL_ERROR "greyctl is needed to read the plugin's descriptor. Install grey-distributed.")
  endif()
  execute_process(COMMAND ${greyctl} plugin inspect -o json ${plugin_file}
                  RESULT_VARIABLE status OUTPUT_VARIABLE descriptor ERROR_VARIABLE errors)
  if(NOT status EQUAL 0)
    message(FATAL_ERROR "Cannot read the descriptor of ${FILE_NAME}: ${descriptor}${errors}")
  endif()
  foreach(field version summary license)
    string(JSON ${field} GET "${descriptor}" ${field})
    string(REGEX REPLACE "[\t\r\n]" " " ${field} "${${field}}")
    string(STRIP "${${field}}" ${field})
    if(${field} STREQUAL "")
      message(FATAL_ERROR "A package needs a ${field}. Set .${field} in the descriptor of ${FILE_NAME}.")
    endif()
  endforeach()
  if(NOT version MATCHES "^[0-9][0-9A-Za-z.+~-]*$")
    message(FATAL_ERROR "'${version}' is not a valid package version. Set .version in the descriptor of "
                        "${FILE_NAME} to one such as 1.2.0 or 1.2.0-rc1.")
  endif()
  string(REPLACE "-" "~" version "${version}")  # both formats sort 1.2.0~rc1 before 1.2.0
  return(PROPAGATE version summary license)
endfunction()

# Sets needs_greys_libstdcxx if only the libstdc++ that Grey has installed is new enough for the plugin.
function(check_libstdcxx)
  list(JOIN distribution_directories : path)
  execute_process(COMMAND ${CMAKE_COMMAND} -E env LC_ALL=C LD_LIBRARY_PATH=${path} ldd ${plugin_file}
                  OUTPUT_VARIABLE output ERROR_VARIABLE output)
  if(NOT output MATCHES "version .(GLIBCXX|CXXABI)_[0-9.]+. not found")
    return()
  endif()
  set(problem "${FILE_NAME} needs a newer libstdc++ than this distribution has")
  set(advice "configure with -DCMAKE_MODULE_LINKER_FLAGS='-static-libstdc++ -static-libgcc'.")
  if(NOT EXISTS ${GREY_PREFIX}/lib/grey/lib/libstdc++.so.6)
    message(FATAL_ERROR "${problem}, so greyd could not load it. Use the distribution's compiler, or ${advice}")
  endif()
  message(NOTICE "${problem}. It loads only in a build of Grey that includes one, like this one. "
                 "To load it in any build, ${advice}")
  set(needs_greys_libstdcxx TRUE PARENT_SCOPE)
endfunction()

# run_tool(FORMAT command...)  Sets `output`. A failure ends only the calling function, so that the
# other format is still built.
macro(run_tool format)
  execute_process(COMMAND ${ARGN} WORKING_DIRECTORY ${stage} RESULT_VARIABLE status
                  OUTPUT_VARIABLE output ERROR_VARIABLE errors OUTPUT_STRIP_TRAILING_WHITESPACE)
  if(NOT status EQUAL 0)
    message(NOTICE "${errors}")
    message(SEND_ERROR "Cannot build the ${format} of ${PLUGIN}; see the messages above.")
    return()
  endif()
endmacro()

function(build_deb)
  file(WRITE ${stage}/debian/control "")  # dpkg-shlibdeps requires the file
  if(DEB_DEPENDS)  # they may name the packages of libraries that dpkg does not know
    set(options --ignore-missing-info)
  endif()
  list(TRANSFORM distribution_directories PREPEND -l OUTPUT_VARIABLE search_path)
  run_tool(.deb ${dpkg_shlibdeps} ${search_path} ${options} -O root${installed_file})
  string(REGEX REPLACE "^shlibs:Depends=" "" libraries "${output}")
  set(depends "grey-distributed (>= ${GREY_VERSION})" ${libraries} ${DEB_DEPENDS})
  list(JOIN depends ", " depends)
  run_tool(.deb ${dpkg} --print-architecture)
  set(architecture ${output})
  file(SIZE ${plugin_file} bytes)
  math(EXPR kibibytes "(${bytes} + 1023) / 1024")
  file(WRITE ${root}/DEBIAN/control "\
Package: ${PACKAGE_NAME}
Version: ${version}
Architecture: ${architecture}
Maintainer: ${MAINTAINER}
Installed-Size: ${kibibytes}
Depends: ${depends}
Section: database
Priority: optional
Description: ${summary}
 ${description}
")
  file(MD5 ${plugin_file} checksum)
  file(WRITE ${root}/DEBIAN/md5sums "${checksum}  usr/lib/grey/plugins/${FILE_NAME}\n")
  # Whatever the umask: greyd refuses a plugin if others can write to it or to a directory above it.
  file(CHMOD_RECURSE ${root} FILE_PERMISSIONS ${mode_644} DIRECTORY_PERMISSIONS ${mode_755})
  set(package ${BUILD_DIR}/${PACKAGE_NAME}_${version}_${architecture}.deb)
  # Ubuntu's default is zstd, which Debian reads only since version 12.
  run_tool(.deb ${dpkg_deb} --root-owner-group -Zxz --build root ${package})
  message(STATUS "Built ${package}")
endfunction()

function(build_rpm)
  set(requires "grey-distributed >= ${GREY_VERSION}" ${RPM_REQUIRES})
  list(JOIN requires ", " requires)
  foreach(text summary license MAINTAINER stage)
    string(REPLACE "%" "%%" escaped_${text} "${${text}}")
  endforeach()
  if(needs_greys_libstdcxx)
    set(symbol_filter "%global __requires_exclude ^libstdc[+][+].*(GLIBCXX|CXXABI)")
  endif()
  # It lists no directory, because grey-distributed owns them. Build id links would add some.
  file(WRITE ${stage}/plugin.spec "\
%global _build_id_links none
%global debug_package %{nil}
%global __os_install_post %{nil}
%global _binary_payload w9.gzdio
${symbol_filter}

Name: ${PACKAGE_NAME}
Version: ${version}
Release: 1
Summary: ${escaped_summary}
License: ${escaped_license}
Packager: ${escaped_MAINTAINER}
Requires: ${requires}
AutoProv: no

%description
${description}

%install
install -D -m 755 \"$GREY_PLUGIN_FILE\" \"$RPM_BUILD_ROOT${installed_file}\"

%files
%attr(0755, root, root) ${installed_file}
")
  set(ENV{GREY_PLUGIN_FILE} ${plugin_file})
  run_tool(.rpm ${rpmbuild} -bb --define "_topdir ${escaped_stage}/rpm" --define "_rpmdir %{_topdir}"
           --define "_build_name_fmt plugin.rpm" plugin.spec)
  run_tool(.rpm ${rpmbuild} --eval %{_target_cpu})
  set(package ${BUILD_DIR}/${PACKAGE_NAME}-${version}-1.${output}.rpm)
  file(RENAME ${stage}/rpm/plugin.rpm ${package})
  message(STATUS "Built ${package}")
endfunction()

find_program(dpkg dpkg)
find_program(dpkg_deb dpkg-deb)
find_program(dpkg_shlibdeps dpkg-shlibdeps)
find_program(rpmbuild rpmbuild)
set(deb_advice "dpkg-shlibdeps or dpkg-deb is missing. Install the package dpkg-dev.")
set(rpm_advice "rpmbuild is missing. Install the package rpm (Debian) or rpm-build (Fedora, RHEL).")
if(dpkg AND dpkg_deb AND dpkg_shlibdeps)
  set(has_deb_tools TRUE)
elseif(NOT rpmbuild)
  message(FATAL_ERROR "Cannot build any package of ${PLUGIN}.\n${deb_advice}\n${rpm_advice}")
endif()

stage_plugin()
read_descriptor()
check_libstdcxx()
set(description "A plugin for Grey Distributed. Enable it in the node's configuration file.")
if(MAINTAINER STREQUAL "")
  set(MAINTAINER "Unknown <unknown@maintainer.invalid>")
  message(NOTICE "Before you publish the packages, name their maintainer in CMakeLists.txt:\n"
                 "  grey_package_plugin(${PLUGIN} MAINTAINER \"Name <mail@example.org>\")")
endif()
if(has_deb_tools)
  build_deb()
else()
  message(NOTICE "Skipping the .deb: ${deb_advice}")
endif()
if(rpmbuild)
  build_rpm()
else()
  message(NOTICE "Skipping the .rpm: ${rpm_advice}")
endif()
