// Starts a program that inherits as little as possible from the daemon.
#ifndef GREY_KEY_COMMAND_SPAWN_PROGRAM_H_
#define GREY_KEY_COMMAND_SPAWN_PROGRAM_H_

#include <spawn.h>

#include <map>
#include <string>
#include <vector>

namespace grey::key_command {

using Variables = std::map<std::string, std::string>;

// Searches the program in the PATH of `variables`, which become its whole environment. The child
// leads a new process group, has default signal handling, reads /dev/null and has no other
// descriptors than its three standard streams. Returns 0 or an errno value.
int spawn_program(std::vector<std::string> command, const Variables& variables, int stdout_fd,
                  int stderr_fd, pid_t* pid);

// Adds a close action for each descriptor above 2 that is open now. It replaces closefrom before
// glibc 2.34, and misses descriptors that other threads open later. Returns 0 or an errno value.
int close_open_descriptors(posix_spawn_file_actions_t* actions);

}  // namespace grey::key_command

#endif  // GREY_KEY_COMMAND_SPAWN_PROGRAM_H_
