# Concatenates GoogleTest sources into one translation unit:
#   cmake -DROOT=SOURCE_TREE "-DSOURCES=a_test.cc;b_test.cc" -DOUTPUT=batch.cc -P GreyTestBatch.cmake
# Test files reuse local names, so in a plain unity build they would collide or overload each other.
# Here each file's unnamed namespace gets an inner namespace of its own.
set(batch "")
foreach(source IN LISTS SOURCES)
  file(READ ${source} text)
  file(RELATIVE_PATH path ${ROOT} ${source})
  string(MAKE_C_IDENTIFIER ${path} scope)
  # Only the last one, which has the tests: code outside an earlier one may use its names.
  string(REGEX REPLACE "^(.*\nnamespace {)(\n.*\n})(  // namespace\n)" "\\1 namespace ${scope} {\\2}\\3"
         text "${text}")
  string(APPEND batch "#line 1 \"${path}\"\n${text}")
endforeach()
file(WRITE ${OUTPUT} "${batch}")
