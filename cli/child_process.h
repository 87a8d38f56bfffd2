// Running another program in the foreground.
#ifndef GREY_CLI_CHILD_PROCESS_H_
#define GREY_CLI_CHILD_PROCESS_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace greyctl {

// The program beside this one, else in ../lib/grey, else in PATH; null when there is none.
std::optional<std::string> find_program(const std::string& name, const char* path_variable);

// The program takes the place of this process, so that signals reach it.
[[noreturn]] void become(const std::string& program, const std::vector<std::string>& arguments);

// Runs it with this process' own streams and waits for its end. Returns its exit status, or 128 and
// the number of the signal that ended it. Throws Failure(kFailed) when it cannot be started.
int run_program(const std::string& program, const std::vector<std::string>& arguments);

// The same, but `on_line` gets what it prints, line by line, and it reads `input`; nothing where
// that is -1. An exception of on_line's ends it, too.
int run_program(const std::string& program, const std::vector<std::string>& arguments, int input,
                const std::function<void(const std::string& line)>& on_line,
                bool with_stderr = false);

}  // namespace greyctl

#endif  // GREY_CLI_CHILD_PROCESS_H_
