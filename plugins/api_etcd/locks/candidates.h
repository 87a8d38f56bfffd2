// The keys of a lock or an election, as etcd's client libraries lay them out. Each candidate has
// the key NAME/LEASE, with the lease in hexadecimal, and the one that was created first is the
// owner.
#ifndef GREY_PLUGINS_API_ETCD_LOCKS_CANDIDATES_H_
#define GREY_PLUGINS_API_ETCD_LOCKS_CANDIDATES_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "grey/kv_versioned.h"

namespace grey::etcd {

// The operations borrow its bytes.
class Candidates {
 public:
  explicit Candidates(std::string_view name = {});

  std::string_view name() const { return std::string_view(start_).substr(0, start_.size() - 1); }
  const std::string& start() const { return start_; }
  const std::string& end() const { return end_; }
  std::string key_of(int64_t lease) const;

  KvVersionedOperation read_owner(uint32_t flags) const;
  // The key of the last one that was created before this revision.
  KvVersionedOperation read_predecessor(int64_t revision) const;

 private:
  std::string start_;
  std::string end_;
};

// These borrow their arguments too.
KvVersionedOperation operation_on(KvVersionedVerb verb, std::string_view key, uint32_t flags = 0);
KvVersionedOperation put_operation(std::string_view key, std::string_view value, int64_t lease);
// With 0: the key does not exist.
KvVersionedOperation was_created_at(std::string_view key, int64_t revision);

KvVersionedOperation txn_operation(uint32_t compares, uint32_t then, uint32_t otherwise = 0);

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_LOCKS_CANDIDATES_H_
