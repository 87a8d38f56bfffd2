# find_package(GreyDistributed): the targets grey::sdk (headers), grey::testkit (a host for unit tests)
# and grey::testkit_sim (the simulated host), and the functions of GreyPlugin.cmake.
include(${CMAKE_CURRENT_LIST_DIR}/GreyDistributedTargets.cmake)
include(${CMAKE_CURRENT_LIST_DIR}/GreyPlugin.cmake)

# Optional components: static libraries that are compiled into a plugin. Each needs one more
# package, so it is defined only on request, as in find_package(GreyDistributed COMPONENTS common).
#   grey::common       text, Base64, client identities and pipelined connections; needs OpenSSL
#   grey::credentials  the certificates of security.tls; needs OpenSSL
#   grey::cipher       encryption at rest; needs OpenSSL
#   grey::backup       the backup format; needs zstd
foreach(_grey_component IN LISTS GreyDistributed_FIND_COMPONENTS)
  set(_grey_problem "does not exist (available: backup, cipher, common, credentials)")
  set(_grey_usable FALSE)
  if(_grey_component MATCHES "^(cipher|common|credentials)$")
    find_package(OpenSSL 3.0 QUIET)
    set(_grey_usable ${OpenSSL_FOUND})
    set(_grey_problem "needs OpenSSL 3 (Debian: libssl-dev)")
  elseif(_grey_component STREQUAL "backup")
    find_package(zstd QUIET)
    set(_grey_usable ${zstd_FOUND})
    set(_grey_problem "needs zstd (Debian: libzstd-dev)")
  endif()
  if(_grey_usable)
    include(${CMAKE_CURRENT_LIST_DIR}/GreyDistributed_${_grey_component}.cmake)
  endif()

  if(TARGET grey::${_grey_component})
    set(GreyDistributed_${_grey_component}_FOUND TRUE)
  else()
    set(GreyDistributed_${_grey_component}_FOUND FALSE)
    if(GreyDistributed_FIND_REQUIRED_${_grey_component})
      set(GreyDistributed_FOUND FALSE)
      set(GreyDistributed_NOT_FOUND_MESSAGE "The component ${_grey_component} ${_grey_problem}.")
    endif()
  endif()
endforeach()

# With an older GCC, linking these would fail with only a list of undefined symbols.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 15)
  foreach(_grey_component testkit testkit_sim backup cipher common credentials)
    if(TARGET grey::${_grey_component})
      set_property(TARGET grey::${_grey_component} PROPERTY DEPRECATION "This library needs GCC 16.")
    endif()
  endforeach()
endif()
unset(_grey_problem)
unset(_grey_usable)
