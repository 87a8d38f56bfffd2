cmake_minimum_required(VERSION 3.25)
project(my_plugin LANGUAGES CXX)
find_package(GreyDistributed REQUIRED)
grey_optimize_by_default()
enable_testing()

grey_add_plugin(my_plugin ENTRY plugin.cc)

# The target `package` builds a .deb and an .rpm with the version, summary and license of the
# descriptor in plugin.cc. Before you publish them, add: MAINTAINER "Name <mail@example.org>"
grey_package_plugin(my_plugin)

add_test(NAME conformance COMMAND greyctl plugin test $<TARGET_FILE:my_plugin>)
add_test(NAME cluster COMMAND ${CMAKE_SOURCE_DIR}/cluster.sh ${CMAKE_SOURCE_DIR}/test.sh)
