find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME tidy COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/tidy_test.py)
add_test(NAME tidy_self_test
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/tidy_test.py --self-test)
add_test(NAME tidy_plugin_names
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/plugin_names_test.py)
set_tests_properties(tidy tidy_self_test tidy_plugin_names PROPERTIES LABELS tidy)
add_test(NAME headers_test
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/headers_test.py
                 ${CMAKE_CXX_COMPILER} 20)
add_test(NAME all_headers_test
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/headers_test.py ${CMAKE_CXX_COMPILER})
set_tests_properties(headers_test all_headers_test PROPERTIES LABELS tidy)
grey_label_tests(compute headers_test all_headers_test)
grey_label_tests(extended all_headers_test)
grey_label_tests(quick tidy tidy_plugin_names)

add_executable(coroutine_bugs coroutine_bugs.cc)
target_include_directories(coroutine_bugs PRIVATE ${PROJECT_SOURCE_DIR}/plugins/service_kv)
add_test(NAME coroutine_bugs COMMAND coroutine_bugs)
grey_label_tests(tidy coroutine_bugs)
grey_test_needs(coroutine_bugs coroutine_bugs)
