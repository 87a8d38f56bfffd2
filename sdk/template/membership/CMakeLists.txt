cmake_minimum_required(VERSION 3.25)
project(my_plugin LANGUAGES CXX)
find_package(GreyDistributed REQUIRED)
grey_optimize_by_default()
enable_testing()

grey_add_plugin(my_plugin ENTRY plugin.cc)

# The target `package` builds a .deb and an .rpm with the version, summary and license of the
# descriptor in plugin.cc. Before you publish them, add: MAINTAINER "Name <mail@example.org>"
grey_package_plugin(my_plugin)

# The membership suite, on simulated machines, and three real nodes that must hear each other.
add_test(NAME suite COMMAND greyctl plugin test $<TARGET_FILE:my_plugin>)
add_test(NAME cluster COMMAND ${CMAKE_SOURCE_DIR}/cluster.sh ./test.sh)
set_tests_properties(cluster PROPERTIES TIMEOUT 180)
