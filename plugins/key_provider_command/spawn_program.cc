#include "spawn_program.h"

#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <string_view>

namespace grey::key_command {
namespace {

int set_descriptors(posix_spawn_file_actions_t* actions, int stdout_fd, int stderr_fd) {
  int error = ::posix_spawn_file_actions_adddup2(actions, stdout_fd, STDOUT_FILENO);
  if (error == 0) error = ::posix_spawn_file_actions_adddup2(actions, stderr_fd, STDERR_FILENO);
  if (error == 0) {
    error = ::posix_spawn_file_actions_addopen(actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  }
  if (error != 0) return error;
  // Releases are linked against glibc 2.28, which lacks this function.
  const auto close_from = reinterpret_cast<int (*)(posix_spawn_file_actions_t*, int)>(
      ::dlsym(RTLD_DEFAULT, "posix_spawn_file_actions_addclosefrom_np"));
  return close_from ? close_from(actions, STDERR_FILENO + 1) : close_open_descriptors(actions);
}

// greyd blocks and ignores signals, and both would survive exec.
void set_attributes(posix_spawnattr_t* attributes) {
  sigset_t signals;
  ::sigemptyset(&signals);
  ::posix_spawnattr_setsigmask(attributes, &signals);
  ::sigfillset(&signals);
  ::posix_spawnattr_setsigdefault(attributes, &signals);
  ::posix_spawnattr_setpgroup(attributes, 0);
  ::posix_spawnattr_setflags(
      attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETPGROUP);
}

// With NOTIFY_SOCKET, systemd would take the child's status reports for greyd's.
std::vector<char*> child_environment() {
  std::vector<char*> variables;
  for (char** entry = environ; *entry; ++entry) {
    if (!std::string_view(*entry).starts_with("NOTIFY_SOCKET=")) variables.push_back(*entry);
  }
  variables.push_back(nullptr);
  return variables;
}

}  // namespace

int close_open_descriptors(posix_spawn_file_actions_t* actions) {
  DIR* directory = ::opendir("/proc/self/fd");
  if (!directory) return errno;
  int error = 0;
  while (const dirent* entry = ::readdir(directory)) {
    const auto fd = static_cast<int>(std::strtol(entry->d_name, nullptr, 10));
    if (error == 0 && fd > STDERR_FILENO) error = ::posix_spawn_file_actions_addclose(actions, fd);
  }
  ::closedir(directory);
  return error;
}

int spawn_program(std::vector<std::string> command, int stdout_fd, int stderr_fd, pid_t* pid) {
  std::vector<char*> arguments(command.size() + 1);
  for (size_t i = 0; i < command.size(); ++i) arguments[i] = command[i].data();

  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  set_attributes(&attributes);
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  int error = set_descriptors(&actions, stdout_fd, stderr_fd);
  if (error == 0) {
    error = ::posix_spawnp(pid, arguments[0], &actions, &attributes, arguments.data(),
                           child_environment().data());
  }
  ::posix_spawn_file_actions_destroy(&actions);
  ::posix_spawnattr_destroy(&attributes);
  return error;
}

}  // namespace grey::key_command
