add_library(grey_sdk INTERFACE)
add_library(grey::sdk ALIAS grey_sdk)
target_include_directories(grey_sdk INTERFACE $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>
                                              $<INSTALL_INTERFACE:include>)
target_compile_features(grey_sdk INTERFACE cxx_std_20)

add_subdirectory(backup)
add_subdirectory(common)
add_subdirectory(credentials)
add_subdirectory(testkit)

if(GREY_BUILD_TESTS)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  add_test(NAME sdk_c_header COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/c/make_header.py --check)
  set_tests_properties(sdk_c_header PROPERTIES LABELS tidy)
endif()

# The engine that strangers begin with is judged like ours.
if(GREY_BUILD_TESTS)
  find_package(SQLite3 REQUIRED)
  add_library(template_storage MODULE template/storage/database.cc template/storage/engine.cc
                                      template/storage/plugin.cc)
  target_link_libraries(template_storage PRIVATE grey::sdk SQLite::SQLite3)
  set_target_properties(template_storage PROPERTIES PREFIX "" CXX_VISIBILITY_PRESET hidden)
  grey_check_plugin(template_storage)
endif()

# What greyctl plugin new begins with; in the build tree it stands where an installation has it.
file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/share/grey)
file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR}/template ${CMAKE_BINARY_DIR}/share/grey/plugin-template SYMBOLIC)

# What authors of plugins install: find_package(GreyDistributed) brings the targets grey::sdk,
# grey::testkit and grey::testkit_sim, and grey_add_plugin().
set(cmake_package lib/cmake/GreyDistributed)
set_target_properties(grey_sdk PROPERTIES EXPORT_NAME sdk)
set_target_properties(grey_testkit PROPERTIES EXPORT_NAME testkit)
set_target_properties(grey_testkit_sim PROPERTIES EXPORT_NAME testkit_sim)
install(TARGETS grey_sdk grey_testkit grey_testkit_sim EXPORT GreyDistributedTargets
        ARCHIVE DESTINATION lib/grey COMPONENT dev)
install(EXPORT GreyDistributedTargets NAMESPACE grey:: DESTINATION ${cmake_package} COMPONENT dev)
include(CMakePackageConfigHelpers)
write_basic_package_version_file(GreyDistributedConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
install(FILES cmake/GreyDistributedConfig.cmake cmake/GreyPlugin.cmake cmake/plugin.exports
              ${CMAKE_CURRENT_BINARY_DIR}/GreyDistributedConfigVersion.cmake
        DESTINATION ${cmake_package} COMPONENT dev)
install(DIRECTORY include/grey testkit/include/grey DESTINATION include COMPONENT dev)
install(DIRECTORY template/ DESTINATION ${CMAKE_INSTALL_DATADIR}/grey/plugin-template COMPONENT dev
        USE_SOURCE_PERMISSIONS)
install(FILES c/example.c DESTINATION ${CMAKE_INSTALL_DATADIR}/grey/examples COMPONENT dev)
install(DIRECTORY ../plugins/storage_memory DESTINATION ${CMAKE_INSTALL_DATADIR}/grey/examples
  COMPONENT dev PATTERN CMakeLists.txt EXCLUDE)
install(FILES examples/storage_memory.cmake RENAME CMakeLists.txt COMPONENT dev
  DESTINATION ${CMAKE_INSTALL_DATADIR}/grey/examples/storage_memory)
install(FILES ../docs/writing-a-plugin.md DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/grey-distributed-dev
  COMPONENT dev)
