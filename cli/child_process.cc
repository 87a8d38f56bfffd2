#include "child_process.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <memory>

#include "failure.h"

extern char** environ;

namespace greyctl {
namespace {

bool is_program(const std::filesystem::path& path) {
  std::error_code error;
  return std::filesystem::is_regular_file(path, error) && access(path.c_str(), X_OK) == 0;
}

}  // namespace

std::optional<std::string> find_program(const std::string& name, const char* path_variable) {
  std::error_code error;
  const auto own = std::filesystem::read_symlink("/proc/self/exe", error);
  for (const char* folder : {".", "../lib/grey"}) {
    const auto path = (own.parent_path() / folder / name).lexically_normal();
    if (!error && is_program(path)) return path.string();
  }
  std::string path = path_variable == nullptr ? "" : path_variable;
  while (!path.empty()) {
    const size_t colon = path.find(':');
    const std::filesystem::path folder = path.substr(0, colon);
    if (folder.is_absolute() && is_program(folder / name)) return (folder / name).string();
    path = colon == std::string::npos ? "" : path.substr(colon + 1);
  }
  return std::nullopt;
}

namespace {

// File actions for posix_spawn, and their end.
class Streams {
 public:
  Streams() { posix_spawn_file_actions_init(&actions_); }
  ~Streams() { posix_spawn_file_actions_destroy(&actions_); }
  Streams(const Streams&) = delete;
  Streams& operator=(const Streams&) = delete;
  void lead(int to, int from) { posix_spawn_file_actions_adddup2(&actions_, from, to); }
  void close_input() {
    posix_spawn_file_actions_addopen(&actions_, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  }
  const posix_spawn_file_actions_t* get() const { return &actions_; }

 private:
  posix_spawn_file_actions_t actions_;
};

pid_t start(const std::string& program, const std::vector<std::string>& arguments,
            const Streams& streams) {
  std::vector<std::string> words = arguments;
  words.insert(words.begin(), program);
  std::vector<char*> pointers;
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  pid_t pid = 0;
  const int error =
      posix_spawn(&pid, program.c_str(), streams.get(), nullptr, pointers.data(), environ);
  if (error != 0) {
    throw Failure(kFailed, program + " cannot be started: " + std::strerror(error));
  }
  return pid;
}

int wait_for(const std::string& program, pid_t pid) {
  int status = 0;
  while (waitpid(pid, &status, 0) < 0) {
    if (errno != EINTR) throw Failure(kFailed, "waiting for " + program + " failed");
  }
  return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

}  // namespace

void become(const std::string& program, const std::vector<std::string>& arguments) {
  std::vector<char*> words = {const_cast<char*>(program.c_str())};
  for (const std::string& each : arguments) words.push_back(const_cast<char*>(each.c_str()));
  words.push_back(nullptr);
  execv(program.c_str(), words.data());
  throw Failure(kFailed, program + " cannot be run: " + std::strerror(errno));
}

int run_program(const std::string& program, const std::vector<std::string>& arguments) {
  return wait_for(program, start(program, arguments, Streams()));
}

int run_program(const std::string& program, const std::vector<std::string>& arguments, int input,
                const std::function<void(const std::string& line)>& on_line, bool with_stderr) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) throw Failure(kFailed, "cannot create a pipe");
  const std::unique_ptr<FILE, int (*)(FILE*)> lines(fdopen(ends[0], "r"), fclose);
  Streams streams;
  if (input >= 0) {
    streams.lead(STDIN_FILENO, input);
  } else {
    streams.close_input();
  }
  streams.lead(STDOUT_FILENO, ends[1]);
  if (with_stderr) streams.lead(STDERR_FILENO, ends[1]);
  pid_t pid = 0;
  try {
    pid = start(program, arguments, streams);
  } catch (...) {
    close(ends[1]);
    throw;
  }
  close(ends[1]);
  char* text = nullptr;
  size_t room = 0;
  std::string line;
  while (getline(&text, &room, lines.get()) >= 0) {
    line = text;
    while (!line.empty() && line.back() == '\n') line.pop_back();
    on_line(line);
  }
  std::free(text);
  return wait_for(program, pid);
}

}  // namespace greyctl
