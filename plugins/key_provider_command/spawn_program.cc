#include "spawn_program.h"

#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <sstream>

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

// posix_spawnp() would search greyd's PATH instead of the child's. Returns 0 or an errno value.
int find_program(const Variables& variables, std::string* program) {
  if (program->find('/') != std::string::npos) return 0;
  const auto path = variables.find("PATH");
  std::istringstream directories(path == variables.end() ? "/bin:/usr/bin" : path->second);
  int error = ENOENT;
  for (std::string directory; std::getline(directories, directory, ':');) {
    const std::string file = (directory.empty() ? "." : directory) + "/" + *program;
    struct stat info = {};
    if (::stat(file.c_str(), &info) != 0 || !S_ISREG(info.st_mode)) continue;
    if (::access(file.c_str(), X_OK) == 0) {
      *program = file;
      return 0;
    }
    error = errno;
  }
  return error;
}

// Ends with a null pointer, and refers to `texts`.
std::vector<char*> pointers_to(std::vector<std::string>& texts) {
  std::vector<char*> pointers(texts.size() + 1);
  for (size_t i = 0; i < texts.size(); ++i) pointers[i] = texts[i].data();
  return pointers;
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

int spawn_program(std::vector<std::string> command, const Variables& variables, int stdout_fd,
                  int stderr_fd, pid_t* pid) {
  std::string program = command.front();
  if (const int error = find_program(variables, &program); error != 0) return error;
  std::vector<std::string> assignments;
  assignments.reserve(variables.size());
  for (const auto& [name, value] : variables) assignments.emplace_back(name + "=").append(value);

  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  set_attributes(&attributes);
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  int error = set_descriptors(&actions, stdout_fd, stderr_fd);
  if (error == 0) {
    error = ::posix_spawn(pid, program.c_str(), &actions, &attributes, pointers_to(command).data(),
                          pointers_to(assignments).data());
  }
  ::posix_spawn_file_actions_destroy(&actions);
  ::posix_spawnattr_destroy(&attributes);
  return error;
}

}  // namespace grey::key_command
