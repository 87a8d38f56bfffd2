cmake_minimum_required(VERSION 3.25)
project(my_plugin LANGUAGES CXX)
find_package(GreyDistributed REQUIRED)
grey_optimize_by_default()
enable_testing()

grey_add_plugin(my_plugin ENTRY plugin.cc)

# The target `package` builds a .deb and an .rpm with the version, summary and license of the
# descriptor in plugin.cc. Before you publish them, add: MAINTAINER "Name <mail@example.org>"
grey_package_plugin(my_plugin)

# A key for the tests and cluster.sh. It is not secure: create real keys with `openssl rand -hex 32`.
string(SHA256 key my_plugin)
file(WRITE ${CMAKE_BINARY_DIR}/test.key "${key}\n")

add_test(NAME suite COMMAND greyctl plugin test $<TARGET_FILE:my_plugin> source=${CMAKE_BINARY_DIR}/test.key)
add_test(NAME cluster COMMAND ${CMAKE_SOURCE_DIR}/cluster.sh
                              "greyctl kv put a b && greyctl encryption rotate && greyctl kv get a")
