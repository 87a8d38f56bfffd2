# The format of a backup, for the service that writes and reads it and for greyctl.
# The headers in include/ are installed and must stay source-compatible.
find_package(zstd REQUIRED)
add_library(grey_backup STATIC part.cc reader.cc staleness.cc writer.cc)
add_library(grey::backup ALIAS grey_backup)
target_include_directories(grey_backup PUBLIC $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>)
target_link_libraries(grey_backup PUBLIC grey::sdk
  PRIVATE $<IF:$<TARGET_EXISTS:zstd::libzstd_shared>,zstd::libzstd_shared,zstd::libzstd_static>)
set_target_properties(grey_backup PROPERTIES CXX_VISIBILITY_PRESET hidden
                      VISIBILITY_INLINES_HIDDEN ON)
grey_add_test(backup_test SOURCES backup_test.cc LIBRARIES grey::backup)
