// The daemon's implementation of HostInspection.
#ifndef GREY_KERNEL_DAEMON_PROCESS_INSPECTION_H_
#define GREY_KERNEL_DAEMON_PROCESS_INSPECTION_H_

#include <map>
#include <mutex>
#include <string>

#include "daemon/shown_settings.h"
#include "grey/inspection.h"
#include "host/borrowed.h"

namespace greyd {

class ProcessInspection final : public Borrowed<grey::HostInspection> {
 public:
  // Replaces the values of known keys. Any thread.
  void add_settings(const ShownSettings& settings);
  // An empty `problem` means that lookups work again. Any thread.
  void set_lookup_problem(const std::string& host, const std::string& problem);

  void visit_settings(grey::SettingVisitor* visitor) noexcept override;
  uint64_t file_limit() noexcept override;
  grey::Status count_open_files(uint64_t* count) noexcept override;
  bool lookup_problem(const char* host, grey::ErrorText* problem) noexcept override;

 private:
  std::mutex mutex_;
  ShownSettings settings_;                              // guarded by mutex_
  std::map<std::string, std::string> lookup_problems_;  // by host; guarded by mutex_
};

}  // namespace greyd

#endif  // GREY_KERNEL_DAEMON_PROCESS_INSPECTION_H_
