// Lets a sweep delete a keyspace's keys when their lease has ended. They get a revision and events
// like any other deletion.
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_EXPIRY_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_EXPIRY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "shard/versioned/keyspace_writer.h"

namespace grey::kv {

// For one attempt to apply a sweep. The keys outlive it.
class KeyspaceExpiry {
 public:
  enum class Outcome { ordinary_key, deleted, postponed };

  explicit KeyspaceExpiry(const ApplyContext& context) : context_(context) {}

  // For each key that the sweep may delete, in order. May return would_block.
  Status read(std::string_view key, uint64_t value_bytes);
  // A key is postponed if the entry has copied too many bytes.
  Outcome expire(std::string_view key);
  void save();

 private:
  struct Changed {
    KeyspaceState state;
    std::optional<KeyspaceWriter> writer;
  };

  const ApplyContext& context_;
  std::map<std::string_view, Changed> keyspaces_;     // by root
  std::map<std::string_view, std::string> versions_;  // by key; empty once it is deleted
  uint64_t bytes_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_EXPIRY_H_
