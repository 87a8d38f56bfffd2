// Whether the quotas that cover a keyspace will hold once its keys have been replaced.
#ifndef GREY_CLI_ETCD_QUOTA_FORECAST_H_
#define GREY_CLI_ETCD_QUOTA_FORECAST_H_

#include <boost/json/value.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "etcd/keyspace_source.h"

namespace greyctl {

class QuotaForecast {
 public:
  // `quotas` is the document that lists them. `keyspace` is its entry in its list, or null.
  QuotaForecast(const std::string& name, const boost::json::value& quotas,
                const boost::json::value& keyspace);

  bool has_quotas() const { return !quotas_.empty(); }
  void add(const KeyspaceItem& item);
  // Names a quota that the items exceed. Empty if there is none.
  std::string problem() const;

 private:
  struct Quota {
    std::string prefix;
    uint64_t limit_bytes = 0;
    std::optional<uint64_t> used_bytes;  // empty while the cluster is measuring it
  };

  const std::string keys_prefix_;
  std::vector<Quota> quotas_;
};

}  // namespace greyctl

#endif  // GREY_CLI_ETCD_QUOTA_FORECAST_H_
