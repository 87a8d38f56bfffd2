// Shows in the cluster's status that an agent cannot work. The entry is named after the
// repository's location, because such an agent may neither know its id nor hold its lock.
#ifndef GREY_CLI_BACKUP_FAULT_REPORTER_H_
#define GREY_CLI_BACKUP_FAULT_REPORTER_H_

#include <chrono>
#include <mutex>
#include <stop_token>
#include <string>

#include "backup/status_reporter.h"
#include "context.h"

namespace greyctl::backups {

// Thread-safe. Calls are cheap to repeat. A request that fails is sent again by a later call.
class FaultReporter {
 public:
  FaultReporter(Context& context, const std::stop_token& stop);

  void report(const std::string& error);
  // Also removes the fault of an earlier process.
  void clear();

 private:
  using Clock = std::chrono::steady_clock;

  const ReportedRepository entry_;
  std::mutex mutex_;
  StatusReporter reporter_;
  Clock::time_point next_report_;
  Clock::time_point next_clear_;
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_BACKUP_FAULT_REPORTER_H_
