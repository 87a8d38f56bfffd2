#include "locks/candidates.h"

#include <array>
#include <charconv>

#include "calls/rpc_call.h"

namespace grey::etcd {

std::string Candidates::key_of(int64_t lease) const {
  std::array<char, 17> digits{};  // with a sign
  return start_ +
         std::string(digits.begin(), std::to_chars(digits.begin(), digits.end(), lease, 16).ptr);
}

KvVersionedOperation Candidates::read_owner(uint32_t flags) const {
  KvVersionedOperation range = operation_on(KvVersionedVerb::range, start_, flags);
  range.end = view_of(end_);
  range.field = KvVersionedField::create_revision;
  range.limit = 1;
  return range;
}

KvVersionedOperation Candidates::read_predecessor(int64_t revision) const {
  KvVersionedOperation range = read_owner(kKvKeysOnly | kKvDescending);
  range.max_create_revision = revision - 1;
  return range;
}

KvVersionedOperation operation_on(KvVersionedVerb verb, std::string_view key, uint32_t flags) {
  KvVersionedOperation operation = operation_of(verb);
  operation.key = view_of(key);
  operation.flags = flags;
  return operation;
}

KvVersionedOperation put_operation(std::string_view key, std::string_view value, int64_t lease) {
  KvVersionedOperation put = operation_on(KvVersionedVerb::put, key);
  put.value = view_of(value);
  put.lease = lease;
  return put;
}

KvVersionedOperation was_created_at(std::string_view key, int64_t revision) {
  KvVersionedOperation compare = operation_on(KvVersionedVerb::compare, key);
  compare.field = KvVersionedField::create_revision;
  compare.number = revision;
  return compare;
}

KvVersionedOperation txn_operation(uint32_t compares, uint32_t then, uint32_t otherwise) {
  KvVersionedOperation txn = operation_of(KvVersionedVerb::txn);
  txn.compare_count = compares;
  txn.then_count = then;
  txn.else_count = otherwise;
  return txn;
}

}  // namespace grey::etcd
