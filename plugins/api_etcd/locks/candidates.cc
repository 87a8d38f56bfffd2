#include "locks/candidates.h"

#include <array>
#include <charconv>

#include "calls/rpc_call.h"

namespace grey::etcd {

namespace {

// Appending to a copy would double its capacity, and calls are charged only for a name's length.
std::string joined(std::string_view head, std::string_view tail) {
  std::string text;
  text.reserve(head.size() + tail.size());
  text.append(head).append(tail);
  return text;
}

}  // namespace

// '0' is the byte after '/'.
Candidates::Candidates(std::string_view name)
    : start_(joined(name, "/")), end_(joined(name, "0")) {}

std::string Candidates::key_of(int64_t lease) const {
  std::array<char, 17> digits{};  // with a sign
  const char* end = std::to_chars(digits.begin(), digits.end(), lease, 16).ptr;
  return joined(start_, {digits.data(), end});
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
