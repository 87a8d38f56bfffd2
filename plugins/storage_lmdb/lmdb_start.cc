#include "lmdb_start.h"

#include <fcntl.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstring>
#include <filesystem>

#include "grey/glue/plugin.h"
#include "lmdb_check.h"

namespace grey::lmdb {
namespace {

constexpr char kMark[] = "/fault";
constexpr int kFaults[] = {SIGSEGV, SIGABRT, SIGFPE, SIGILL};

// Made beforehand: a process that ends by a fault may ask for no memory.
char mark_path[4096];
std::atomic<bool> marking{false};
struct sigaction before[NSIG];

void on_fault(int number) {
  const int file = ::open(mark_path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  if (file >= 0) ::close(file);
  ::sigaction(number, &before[number], nullptr);
  ::raise(number);  // comes when this returns
}

}  // namespace

std::string check_before_start(const std::string& folder, Host* host) {
  const std::string path = folder + kDataName;
  const std::string mark = folder + kMark;
  std::error_code unknown;
  if (!std::filesystem::exists(path, unknown)) return {};
  const bool all = std::filesystem::exists(mark, unknown);
  if (all) {
    log_line(host, LogLevel::warning, "the previous run crashed; verifying all of ", path,
             " before use");
  }
  const std::string damage = check_path(path, all ? Depth::values : Depth::structure);
  if (!damage.empty()) return damage + "; run greyctl repair";
  if (all) std::filesystem::remove(mark, unknown);  // it was something else
  return {};
}

FaultMark::FaultMark(const std::string& folder) {
  const std::string path = folder + kMark;
  if (path.size() >= sizeof(mark_path) || marking.exchange(true)) return;
  is_set_ = true;
  std::memcpy(mark_path, path.c_str(), path.size() + 1);
  struct sigaction action {};
  action.sa_handler = on_fault;
  action.sa_flags = SA_ONSTACK;
  for (const int fault : kFaults) ::sigaction(fault, &action, &before[fault]);
}

FaultMark::~FaultMark() {
  if (!is_set_) return;
  for (const int fault : kFaults) ::sigaction(fault, &before[fault], nullptr);
  marking = false;
}

}  // namespace grey::lmdb
