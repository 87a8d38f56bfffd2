#include "coordination/process_tree.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <string>

#include "coordination/boot_clock.h"

namespace greyctl {
namespace {

std::optional<pid_t> leading_pid(std::string_view text) {
  pid_t pid = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), pid).ec != std::errc()) return {};
  return pid;
}

}  // namespace

std::optional<pid_t> parent_in_stat(std::string_view stat) {
  // "PID (NAME) S PARENT ...", where NAME may contain any characters.
  constexpr size_t kToParent = std::string_view(") S ").size();
  const size_t name_end = stat.rfind(')');
  if (name_end == std::string_view::npos || name_end + kToParent > stat.size()) return {};
  return leading_pid(stat.substr(name_end + kToParent));
}

std::vector<pid_t> descendants(const std::vector<pid_t>& excluded) {
  namespace fs = std::filesystem;
  std::error_code error;
  if (fs::read_symlink("/proc/self", error) != std::to_string(getpid())) return {};
  std::map<pid_t, std::vector<pid_t>> children;
  for (fs::directory_iterator entry("/proc", error), end; !error && entry != end;
       entry.increment(error)) {
    const auto pid = leading_pid(entry->path().filename().string());
    if (!pid || *pid == getpid() || std::ranges::count(excluded, *pid) != 0) continue;
    std::ostringstream stat;
    stat << std::ifstream(entry->path() / "stat").rdbuf();
    if (const auto parent = parent_in_stat(stat.str())) children[*parent].push_back(*pid);
  }
  std::vector<pid_t> found = children[getpid()];
  for (size_t i = 0; i < found.size(); ++i) {
    const std::vector<pid_t>& next = children[found[i]];
    found.insert(found.end(), next.begin(), next.end());
  }
  return found;
}

void kill_descendants(const std::vector<pid_t>& excluded) {
  constexpr std::chrono::milliseconds kInterval{20};
  const Poller poller;
  while (true) {
    size_t killed = 0;
    for (const pid_t pid : descendants(excluded)) killed += kill(pid, SIGKILL) == 0 ? 1 : 0;
    if (killed == 0) return;
    poller.wait({}, boot_time() + kInterval);
    while (waitpid(-1, nullptr, WNOHANG) > 0) {
    }
  }
}

}  // namespace greyctl
