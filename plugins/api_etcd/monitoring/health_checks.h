// The responses of /health, /livez and /readyz, in etcd's format. No I/O.
#ifndef GREY_PLUGINS_API_ETCD_MONITORING_HEALTH_CHECKS_H_
#define GREY_PLUGINS_API_ETCD_MONITORING_HEALTH_CHECKS_H_

#include <string>
#include <string_view>
#include <vector>

#include "calls/page.h"
#include "grey/kv_keyspace_probe.h"

namespace grey::etcd {

// Why the node cannot serve a serializable read, or "". `is_default`: a missing keyspace is created
// on first use.
std::string serializable_read_failure(const KvKeyspaceReport& report, bool is_default);

class HealthQuery {
 public:
  // `target` is a path and its query.
  explicit HealthQuery(std::string_view target);

  static bool has_path(std::string_view path);
  bool needs_quorum() const;
  Page evaluate(const KvKeyspaceReport& report, bool is_default) const;
  // For a fault of the whole node.
  Page failure(const std::string& reason) const;

 private:
  Page summary(const KvKeyspaceReport& report, bool is_default) const;

  bool is_summary_ = false;  // /health
  bool is_verbose_ = false;
  std::vector<std::string_view> checks_;  // for /health, also the alarms that count
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_MONITORING_HEALTH_CHECKS_H_
