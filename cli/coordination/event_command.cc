#include "coordination/event_command.h"

#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include <csignal>
#include <string_view>

#include "coordination/file_descriptor.h"
#include "coordination/program.h"
#include "grey/common/base64.h"

namespace greyctl {
namespace {

void fill_and_rewind(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = write(fd, bytes.data(), bytes.size());
    if (written < 0) throw system_failure("store the value for the command");
    bytes.remove_prefix(static_cast<size_t>(written));
  }
  lseek(fd, 0, SEEK_SET);
}

}  // namespace

std::vector<std::string> event_variables(const WatchLine& line, size_t index) {
  const WatchEvent& event = line.events[index];
  const bool has_nul = event.key.find('\0') != std::string::npos;
  // Resuming from the token skips the whole line, so only its last event may store it.
  const bool is_last = index + 1 == line.events.size();
  return {"GREY_EVENT_TYPE=" + event.type,
          "GREY_EVENT_KEY=" + (has_nul ? "" : event.key),
          "GREY_EVENT_KEY_BASE64=" + grey::to_base64(event.key),
          "GREY_EVENT_REVISION=" + event.revision,
          std::string("GREY_EVENT_INITIAL=") + (line.is_initial ? "1" : ""),
          "GREY_EVENT_TOKEN=" + (is_last ? line.token : "")};
}

int run_event_command(const std::vector<std::string>& program, const WatchLine& line,
                      size_t index) {
  // With a file instead of a pipe, it does not matter whether or when the command reads the value.
  const FileDescriptor input(memfd_create("value", MFD_CLOEXEC), "create a file in memory");
  fill_and_rewind(input.get(), line.events[index].value);
  const std::vector<std::string> environment = environment_with(event_variables(line, index));
  std::signal(SIGCHLD, SIG_DFL);  // If it were ignored, the exit status would be discarded.
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, input.get(), STDIN_FILENO);
  pid_t pid = 0;
  const int error = posix_spawnp(&pid, program[0].c_str(), &actions, nullptr,
                                 exec_array(program).data(), exec_array(environment).data());
  posix_spawn_file_actions_destroy(&actions);
  if (error != 0) throw Failure(kFailed, cannot_run(program[0], error));
  int status = 0;
  while (waitpid(pid, &status, 0) < 0) {
    if (errno != EINTR) throw system_failure("wait for the command");
  }
  return exit_status_of(status);
}

}  // namespace greyctl
