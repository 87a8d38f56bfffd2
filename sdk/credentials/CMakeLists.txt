# What the files of security.tls mean, the same for every transport that encrypts, for the kernel's
# checks and for its comparison of names. The one part of the SDK that stands on OpenSSL.
# The headers in include/ are installed and must stay source-compatible.
find_package(OpenSSL 3.0 REQUIRED)
add_library(grey_credentials STATIC certificate.cc credentials.cc node_names.cc trust.cc)
add_library(grey::credentials ALIAS grey_credentials)
target_include_directories(grey_credentials PUBLIC $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>)
target_link_libraries(grey_credentials PUBLIC OpenSSL::Crypto $<INSTALL_INTERFACE:grey::sdk>)
set_target_properties(grey_credentials PROPERTIES CXX_VISIBILITY_PRESET hidden
                      VISIBILITY_INLINES_HIDDEN ON)
# For tests and simulated clusters.
add_library(grey_credentials_testing STATIC EXCLUDE_FROM_ALL testing/test_authority.cc)
target_include_directories(grey_credentials_testing PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(grey_credentials_testing PUBLIC grey::credentials)
grey_add_test(credentials_test SOURCES credentials_test.cc node_names_test.cc
              LIBRARIES grey_credentials_testing)
