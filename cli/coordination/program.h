// Starting a user's command.
#ifndef GREY_CLI_COORDINATION_PROGRAM_H_
#define GREY_CLI_COORDINATION_PROGRAM_H_

#include <string>
#include <vector>

namespace greyctl {

// Exit statuses, as in a shell.
inline constexpr int kNotExecutable = 126;
inline constexpr int kProgramNotFound = 127;
inline constexpr int kSignalBase = 128;

// The exit status for a result of waitpid().
int exit_status_of(int wait_status);

// This process's environment with `variables`, each "NAME=VALUE", added or replaced.
std::vector<std::string> environment_with(const std::vector<std::string>& variables);

// The form that exec takes. It points into `words`.
std::vector<char*> exec_array(const std::vector<std::string>& words);

// The message for a program that cannot be started because of the errno value `error`.
std::string cannot_run(const std::string& program, int error);

}  // namespace greyctl

#endif  // GREY_CLI_COORDINATION_PROGRAM_H_
