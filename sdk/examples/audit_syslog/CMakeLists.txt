cmake_minimum_required(VERSION 3.25)
project(audit_syslog LANGUAGES CXX)
find_package(GreyDistributed REQUIRED)
grey_optimize_by_default()

grey_add_plugin(audit_syslog ENTRY plugin.cc)
grey_package_plugin(audit_syslog)
