// Builds the operations of a versioned keyspace. They borrow their texts.
#ifndef GREY_SERVICE_KV_TESTING_KEYSPACE_OPERATIONS_H_
#define GREY_SERVICE_KV_TESTING_KEYSPACE_OPERATIONS_H_

#include <cstdint>
#include <string_view>
#include <vector>

#include "shard/versioned/keyspace_command.h"

namespace grey::kv::ops {

using Verb = KvVersionedVerb;
using List = std::vector<KvVersionedOperation>;

// The end of a range without a limit.
inline constexpr std::string_view kNoEnd("\0", 1);

inline KvVersionedOperation verb(Verb which, int64_t number = 0, int64_t lease = 0) {
  KvVersionedOperation operation{};
  operation.verb = which;
  operation.number = number;
  operation.lease = lease;
  return operation;
}

inline KvVersionedOperation range(std::string_view key, std::string_view end = "",
                                  int64_t revision = 0) {
  KvVersionedOperation operation = verb(Verb::range, revision);
  operation.key = view_of(key);
  operation.end = view_of(end);
  return operation;
}

inline KvVersionedOperation put(std::string_view key, std::string_view value, int64_t lease = 0) {
  KvVersionedOperation operation = verb(Verb::put, 0, lease);
  operation.key = view_of(key);
  operation.value = view_of(value);
  return operation;
}

inline KvVersionedOperation erase(std::string_view key, std::string_view end = "") {
  KvVersionedOperation operation = range(key, end);
  operation.verb = Verb::erase;
  return operation;
}

inline KvVersionedOperation version_is(std::string_view key, int64_t version) {
  KvVersionedOperation operation = range(key, "", version);
  operation.verb = Verb::compare;
  operation.field = KvVersionedField::version;
  return operation;
}

inline KvVersionedOperation with(uint32_t flags, KvVersionedOperation operation) {
  operation.flags |= flags;
  return operation;
}

inline List txn(const List& compares, const List& then, const List& otherwise = {}) {
  List all{verb(Verb::txn)};
  all[0].compare_count = static_cast<uint32_t>(compares.size());
  all[0].then_count = static_cast<uint32_t>(then.size());
  all[0].else_count = static_cast<uint32_t>(otherwise.size());
  for (const List* part : {&compares, &then, &otherwise}) {
    all.insert(all.end(), part->begin(), part->end());
  }
  return all;
}

}  // namespace grey::kv::ops

#endif  // GREY_SERVICE_KV_TESTING_KEYSPACE_OPERATIONS_H_
