// Checks that the disks and quotas can take what a restore, an import or a migration will write.
#ifndef GREY_CLI_IMPORT_CAPACITY_H_
#define GREY_CLI_IMPORT_CAPACITY_H_

#include <boost/json/value.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "context.h"

namespace greyctl {

// Adds up planned writes, and compares them with a document of /v1/restores/capacity. No I/O.
class CapacityDemand {
 public:
  CapacityDemand();

  // `records` with `bytes` in all go to the shard of `key`.
  void add_records(std::string_view key, uint64_t records, uint64_t bytes);
  // A put changes the usage of the quota. Call it in the order of the puts.
  void add_quota_use(const std::string& prefix, int64_t growth_bytes);

  // Both are empty if the writes fit.
  std::string disk_problem(const boost::json::value& capacity) const;
  std::string quota_problem(const boost::json::value& capacity) const;
  // Whether some records go to a shard in which no majority of the replicas has any space.
  bool meets_full_shard(const boost::json::value& capacity) const;
  // The nodes that would store some of the records, but have not reported their disk space.
  std::vector<std::string> unknown_disks(const boost::json::value& capacity) const;

 private:
  struct QuotaUse {
    int64_t growth_bytes = 0;
    int64_t needed_bytes = 0;
  };

  uint64_t needed_on(const boost::json::value& disk) const;

  std::vector<uint64_t> bytes_by_slot_;
  std::map<std::string, QuotaUse> quotas_;  // by prefix
};

Flag skip_space_check_flag();

// Null if the endpoint's release lacks the route. Throws Failure.
boost::json::value fetch_capacity(Api& api);

// Why the writes do not fit, or "". `warn` gets what cannot be checked. Without `uses_estimate`,
// only a shard that is already full is a lack of disk space. Throws Failure.
std::string capacity_problem(Api& api, const CapacityDemand& demand, bool uses_estimate,
                             const std::function<void(const std::string&)>& warn);

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_CAPACITY_H_
