cmake_minimum_required(VERSION 3.25)
project(my_plugin LANGUAGES CXX)
find_package(GreyDistributed REQUIRED)
find_package(SQLite3 REQUIRED)
grey_optimize_by_default()
enable_testing()

if(NOT TARGET SQLite3::SQLite3)  # older versions of CMake have only this name
  add_library(SQLite3::SQLite3 ALIAS SQLite::SQLite3)
endif()
grey_add_plugin(my_plugin ENTRY plugin.cc SOURCES database.cc engine.cc LIBRARIES SQLite3::SQLite3)

# The target `package` builds a .deb and an .rpm with the version, summary and license of the
# descriptor in plugin.cc. Before you publish them, add: MAINTAINER "Name <mail@example.org>"
grey_package_plugin(my_plugin)

# What greyd relies on, and three nodes that do.
add_test(NAME judged COMMAND greyctl plugin test $<TARGET_FILE:my_plugin>)
add_test(NAME cluster COMMAND ${CMAKE_SOURCE_DIR}/cluster.sh
                              "greyctl kv put greeting hello && test $(greyctl kv get greeting) = hello")
