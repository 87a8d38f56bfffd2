# Every public header compiles alone, with both compilers' standard libraries where they are there.
file(GLOB_RECURSE headers RELATIVE ${CMAKE_SOURCE_DIR}/sdk/include
     ${CMAKE_SOURCE_DIR}/sdk/include/grey/*.h)
set(sources)
foreach(header ${headers})
  string(MAKE_C_IDENTIFIER ${header} name)
  set(source ${CMAKE_CURRENT_BINARY_DIR}/${name}.cc)
  file(CONFIGURE OUTPUT ${source} CONTENT "#include \"${header}\"\n#include \"${header}\"\n" @ONLY)
  list(APPEND sources ${source})
endforeach()
add_library(headers_compile_alone OBJECT ${sources})
target_link_libraries(headers_compile_alone PRIVATE grey::sdk)
set_target_properties(headers_compile_alone PROPERTIES UNITY_BUILD OFF)

grey_add_test(sdk_glue_test SOURCES glue_test.cc master_keys_test.cc LIBRARIES grey::testkit)

set(command ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/installed_sdk_test.py ${CMAKE_BINARY_DIR})
add_test(NAME installed_sdk_test COMMAND ${command} --sample)
add_test(NAME installed_sdk_test_extended COMMAND ${command})
add_test(NAME installed_sdk_0_3_0_plugins_test COMMAND ${command} b81b5d11)
add_test(NAME installed_sdk_0_4_0_plugins_test COMMAND ${command} 21d1052c)
set(extended installed_sdk_test_extended installed_sdk_0_3_0_plugins_test installed_sdk_0_4_0_plugins_test)
grey_label_tests(extended ${extended})
foreach(test installed_sdk_test ${extended})
  grey_label_tests(compute ${test})
  grey_test_needs(${test} greyd-plugin-check)
endforeach()

add_test(NAME template_flags_test
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/template_flags_test.py ${CMAKE_BINARY_DIR})
grey_label_tests(compute template_flags_test)
grey_test_needs(template_flags_test greyd-plugin-check)
