# Encryption at rest, for the kernel and for plugins that store users' data.
# The headers in include/ are installed and must stay source-compatible.
find_package(OpenSSL 3.0 REQUIRED)
add_library(grey_cipher STATIC key_derivation.cc record_cipher.cc)
add_library(grey::cipher ALIAS grey_cipher)
target_include_directories(grey_cipher PUBLIC $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>)
target_link_libraries(grey_cipher PUBLIC OpenSSL::Crypto grey::sdk)
set_target_properties(grey_cipher PROPERTIES CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON)
grey_add_test(cipher_test SOURCES cipher_test.cc LIBRARIES grey::cipher)
