// The checks that precede a keyspace restore or a migration, and that their dry runs consist of.
#ifndef GREY_CLI_ETCD_KEYSPACE_CHECK_H_
#define GREY_CLI_ETCD_KEYSPACE_CHECK_H_

#include <boost/json/object.hpp>
#include <cstdint>
#include <optional>
#include <string>

#include "context.h"
#include "etcd/staged_keyspace.h"
#include "grey/kv_versioned.h"

namespace greyctl {

// It changes nothing. Methods throw Failure.
class KeyspaceCheck {
 public:
  enum class Purpose { restore, migration };

  // Checks the permission and the feature level, so create it before the source is read.
  KeyspaceCheck(Context& context, std::string name, Purpose purpose);

  // Checks limits, quotas and disk space, and prints warnings. `keyspace` is the target's entry in
  // the list, or null.
  void require_fit(const StagedKeyspace& staged, const boost::json::value& keyspace);

  // The cluster's limit for a request. Empty if it cannot check its limits in advance.
  std::optional<uint64_t> max_batch_bytes() const { return max_batch_bytes_; }

 private:
  std::string size_problem(boost::json::object sizes);
  void check_limits(const StagedKeyspace& staged);
  void check_leases(const StagedKeyspace& staged) const;
  void check_quotas(const StagedKeyspace& staged, const boost::json::value& keyspace);
  void check_space(const StagedKeyspace& staged, const boost::json::value& keyspace);
  void warn_about_access();
  boost::json::value get(const std::string& target);
  void warn(const std::string& warning) const;
  void refuse_if(const std::string& problem) const;

  Context& context_;
  const std::string name_;
  const Purpose purpose_;
  std::optional<uint64_t> max_batch_bytes_;  // unknown below feature level 5
  // Older nodes do not report their limit.
  static constexpr uint64_t kLevel5LeaseTtlS = grey::kMaxVersionedLeaseTtlMs / 1000;
  uint64_t max_lease_ttl_s_ = kLevel5LeaseTtlS;
};

}  // namespace greyctl

#endif  // GREY_CLI_ETCD_KEYSPACE_CHECK_H_
