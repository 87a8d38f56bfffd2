cmake_minimum_required(VERSION 3.25)
project(my_plugin LANGUAGES CXX)
find_package(GreyDistributed REQUIRED)
grey_optimize_by_default()
enable_testing()

grey_add_plugin(my_plugin ENTRY plugin.cc SOURCES disk_watch.cc log_check.cc log_file.cc replica.cc)

# The target `package` builds a .deb and an .rpm with the version, summary and license of the
# descriptor in plugin.cc. Before you publish them, add: MAINTAINER "Name <mail@example.org>"
grey_package_plugin(my_plugin)

# The conformance suite, and a node that uses the plugin.
add_test(NAME conformance COMMAND greyctl plugin test $<TARGET_FILE:my_plugin>)
# With a small log, every check also exercises truncation.
add_test(NAME conformance_small_log COMMAND greyctl plugin test $<TARGET_FILE:my_plugin> log_size=4KiB)
add_test(NAME cluster COMMAND ${CMAKE_SOURCE_DIR}/cluster.sh
                              "greyctl kv put greeting hello && test $(greyctl kv get greeting) = hello")
