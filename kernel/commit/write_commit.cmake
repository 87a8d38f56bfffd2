# cmake -DROOT=SOURCE_TREE -DOUTPUT=FILE -P write_commit.cmake
# Defines grey::kCommit in FILE. An unchanged file keeps its time.
cmake_minimum_required(VERSION 4.4)

# `git archive` expands this file. It takes precedence, because packagers import archives into their own repositories.
file(STRINGS ${CMAKE_CURRENT_LIST_DIR}/archived.txt hash LIMIT_COUNT 1)
set(suffix "")
if(NOT hash MATCHES "^[0-9a-f]+$")
  # Git hooks set these, possibly for another repository.
  foreach(name GIT_INDEX_FILE GIT_COMMON_DIR GIT_OBJECT_DIRECTORY)
    unset(ENV{${name}})
  endforeach()
  # With --git-dir, Git does not search for an enclosing repository.
  set(git git -C ${ROOT} --git-dir=.git --work-tree=. --no-optional-locks)
  execute_process(COMMAND ${git} rev-parse --verify HEAD
                  OUTPUT_VARIABLE hash OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  execute_process(COMMAND ${git} status --porcelain --untracked-files=no
                  OUTPUT_VARIABLE changes RESULT_VARIABLE failed ERROR_QUIET)
  if(failed OR NOT changes STREQUAL "")
    set(suffix -modified)
  endif()
endif()

set(commit unknown)
if(hash MATCHES "^[0-9a-f]+$")
  string(SUBSTRING ${hash} 0 12 commit)  # Git's own abbreviation differs between clones
  string(APPEND commit "${suffix}")
endif()
file(CONFIGURE OUTPUT ${OUTPUT} @ONLY CONTENT [[
namespace grey {
extern const char kCommit[] = "@commit@";
}  // namespace grey
]])
