// Tells the cluster about a repository, for its status and alerts.
#ifndef GREY_CLI_BACKUP_STATUS_REPORTER_H_
#define GREY_CLI_BACKUP_STATUS_REPORTER_H_

#include <chrono>
#include <memory>
#include <string>

#include "api.h"

namespace greyctl::backups {

// Single backups have an entry of their own, so that they do not turn off an agent's alert.
std::string report_name(const std::string& id, bool is_scheduled);

struct ReportedRepository {
  std::string name;
  std::string location;
  bool encrypted = false;
  std::chrono::milliseconds max_age{0};  // 0 for a single backup.
  bool continuous = false;
};

class StatusReporter {
 public:
  StatusReporter(const Api& api, ReportedRepository repository, const std::stop_token& stop);

  // Returns why the report failed, or an empty string. Clusters without the feature ignore it.
  std::string report(uint64_t newest_ms, const std::string& error);
  // Creates no entry. Returns false if an error may remain.
  bool clear_error();

 private:
  const std::unique_ptr<Api> api_;
  const ReportedRepository repository_;
};

// Removes the repository from the cluster's status.
void forget_repository(Api& api, const std::string& id);

// False only if the cluster confirms that no agent has reported on the repository.
bool may_have_agent(Api& api, const std::string& id);

}  // namespace greyctl::backups

#endif  // GREY_CLI_BACKUP_STATUS_REPORTER_H_
