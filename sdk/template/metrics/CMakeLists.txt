cmake_minimum_required(VERSION 3.25)
project(my_plugin LANGUAGES CXX)
find_package(GreyDistributed REQUIRED)
grey_optimize_by_default()
enable_testing()

grey_add_plugin(my_plugin ENTRY plugin.cc)

# The target `package` builds a .deb and an .rpm with the version, summary and license of the
# descriptor in plugin.cc. Before you publish them, add: MAINTAINER "Name <mail@example.org>"
grey_package_plugin(my_plugin)

# Three nodes, of which each has its file.
add_test(NAME cluster COMMAND ${CMAKE_SOURCE_DIR}/cluster.sh
                              "sleep 1 && grep -H ^grey_raft_ $DATA/node-*/my_plugin/metrics.txt")
