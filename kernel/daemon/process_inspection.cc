#include "daemon/process_inspection.h"

#include <sys/resource.h>

#include <filesystem>

#include "grey/glue/status.h"
#include "host/os_status.h"

namespace greyd {
namespace {

constexpr size_t kMaxLookupProblems = 1024;

}  // namespace

void ProcessInspection::add_settings(const ShownSettings& settings) {
  const std::lock_guard lock(mutex_);
  for (const auto& [key, value] : settings) settings_[key] = value;
}

void ProcessInspection::set_lookup_problem(const std::string& host, const std::string& problem) {
  const std::lock_guard lock(mutex_);
  lookup_problems_.erase(host);
  if (!problem.empty() && lookup_problems_.size() < kMaxLookupProblems) {
    lookup_problems_.emplace(host, problem);
  }
}

void ProcessInspection::visit_settings(grey::SettingVisitor* visitor) noexcept {
  std::unique_lock lock(mutex_);
  const ShownSettings settings = settings_;
  lock.unlock();  // the visitor may call this object
  for (const auto& [key, value] : settings) visitor->setting(key.c_str(), value.c_str());
}

// Read each time, because prlimit can change it while the node runs.
uint64_t ProcessInspection::file_limit() noexcept {
  rlimit limit{};
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : 0;
}

grey::Status ProcessInspection::count_open_files(uint64_t* count) noexcept {
  std::error_code error;
  std::filesystem::directory_iterator entry("/proc/self/fd", error);
  // The listing needs a descriptor itself.
  if (error == std::errc::too_many_files_open) {
    *count = file_limit();
    return grey::ok_status();
  }
  uint64_t entries = 0;
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    ++entries;
  }
  if (error) return status_of_errno(error.value(), "listing the open files failed");
  *count = entries - 1;
  return grey::ok_status();
}

bool ProcessInspection::lookup_problem(const char* host, grey::ErrorText* problem) noexcept {
  const std::lock_guard lock(mutex_);
  const auto found = lookup_problems_.find(host);
  if (found == lookup_problems_.end()) return false;
  grey::set_error(problem, found->second);
  return true;
}

}  // namespace greyd
