#include "etcd/quota_forecast.h"

#include <algorithm>

#include "encoding.h"
#include "grey/common/keyspace_names.h"
#include "json_view.h"
#include "snapshot_view.h"

namespace greyctl {
namespace {

// A quota counts an item's revisions, version and lease too.
constexpr uint64_t kItemNumbersBytes = 32;

}  // namespace

QuotaForecast::QuotaForecast(const std::string& name, const boost::json::value& quotas,
                             const boost::json::value& keyspace)
    : keys_prefix_(grey::keyspace_root(name) + '/') {
  const uint64_t replaced_bytes =
      keyspace.is_null()
          ? 0
          : count_field(keyspace, "bytes") +
                count_field(keyspace, "keys") * (keys_prefix_.size() + kItemNumbersBytes);
  for (const boost::json::value& each : array_field(quotas, "quotas")) {
    Quota quota{bytes_field(each, "prefix"), count_field(each, "limit_bytes"), 0};
    const bool is_inside = quota.prefix.starts_with(keys_prefix_);
    if (!is_inside && !keys_prefix_.starts_with(quota.prefix)) continue;
    if (!is_inside && field(each, "used_bytes").empty()) {
      quota.used_bytes.reset();
    } else if (!is_inside) {
      const uint64_t used_bytes = count_field(each, "used_bytes");
      quota.used_bytes = used_bytes - std::min(used_bytes, replaced_bytes);
    }
    quotas_.push_back(std::move(quota));
  }
}

void QuotaForecast::add(const KeyspaceItem& item) {
  for (Quota& quota : quotas_) {
    const std::string_view prefix = quota.prefix;
    if (!quota.used_bytes ||
        !item.key.starts_with(prefix.substr(std::min(prefix.size(), keys_prefix_.size())))) {
      continue;
    }
    *quota.used_bytes +=
        keys_prefix_.size() + item.key.size() + kItemNumbersBytes + item.value.size();
  }
}

std::string QuotaForecast::problem() const {
  for (const Quota& quota : quotas_) {
    const std::string name = "the quota of '" + escape_for_display(quota.prefix) + "'";
    if (!quota.used_bytes) return "the cluster is still measuring " + name + "; retry later";
    if (*quota.used_bytes <= quota.limit_bytes) continue;
    return "it needs " + size_text(*quota.used_bytes) + ", but " + name + " is " +
           size_text(quota.limit_bytes) + "; raise it with greyctl quota set";
  }
  return "";
}

}  // namespace greyctl
