// What a command to a versioned keyspace reads, writes and destroys.
#ifndef GREY_SERVICE_KV_ACCESS_KEYSPACE_DECLARATION_H_
#define GREY_SERVICE_KV_ACCESS_KEYSPACE_DECLARATION_H_

#include <string>
#include <string_view>
#include <vector>

#include "access/declaration.h"
#include "shard/versioned/keyspace_command.h"

namespace grey::kv {

// It borrows the command's bytes.
class KeyspaceDeclaration {
 public:
  explicit KeyspaceDeclaration(const KeyspaceCommand& command);
  KeyspaceDeclaration(const KeyspaceDeclaration&) = delete;
  KeyspaceDeclaration& operator=(const KeyspaceDeclaration&) = delete;

  // One for each operation, with the same index.
  const std::vector<KeyUse>& uses() const { return uses_; }
  // The prefix of the keyspace's keys.
  const std::string& all_keys() const { return all_keys_; }
  // It renews or revokes a lease, or attaches a key. That affects all keys of the lease.
  bool changes_lease() const { return changes_lease_; }
  // A write whose result can have keys or values.
  bool returns_values() const { return returns_values_; }

 private:
  KeyUse use_of(const KvVersionedOperation& operation);

  const std::string all_keys_;
  std::string compacted_;  // for the audit log
  std::vector<KeyUse> uses_;
  bool changes_lease_ = false;
  bool returns_values_ = false;
};

// The longest prefix of all keys in a range. A role covers the range exactly if it covers that.
std::string_view prefix_of_range(std::string_view start, std::string_view end);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ACCESS_KEYSPACE_DECLARATION_H_
