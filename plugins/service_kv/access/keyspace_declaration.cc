#include "access/keyspace_declaration.h"

#include <algorithm>

#include "grey/glue/prefix.h"
#include "shard/versioned/keyspace_keys.h"

namespace grey::kv {

std::string_view prefix_of_range(std::string_view start, std::string_view end) {
  if (start >= end) return start;
  const auto common = static_cast<size_t>(std::ranges::mismatch(start, end).in1 - start.begin());
  if (common == start.size() || end > behind_prefix(std::string(start.substr(0, common + 1)))) {
    return start.substr(0, common);
  }
  return start.substr(0, start.find_first_not_of('\xff', common + 1));
}

KeyspaceDeclaration::KeyspaceDeclaration(const KeyspaceCommand& command)
    : all_keys_(std::string(command.root) + kKeyMark) {
  uses_.reserve(command.operations.size());
  for (const KvVersionedOperation& each : command.operations) uses_.push_back(use_of(each));
  // Which branch will run is not known yet, so the first one with operations is the sample.
  const KvVersionedOperation& first = command.first();
  std::span<KeyUse> sampled(uses_);
  if (first.then_count + first.else_count != 0) {
    sampled = sampled.subspan(1 + first.compare_count,
                              first.then_count != 0 ? first.then_count : first.else_count);
  } else if (first.compare_count != 0) {
    sampled = sampled.subspan(1);
  }
  for (KeyUse& use : sampled) use.effects |= kIsSampled;
}

KeyUse KeyspaceDeclaration::use_of(const KvVersionedOperation& operation) {
  using Verb = KvVersionedVerb;
  constexpr const char* kLeaseOperation = "keyspace lease";
  const Verb verb = operation.verb;
  const bool has_items = (operation.flags & kKvWithItems) != 0;
  const uint32_t reads_items = has_items ? uint32_t{kReadsKey} : 0;
  returns_values_ = returns_values_ || has_items || verb == Verb::range;
  changes_lease_ = changes_lease_ || verb == Verb::keep_alive || verb == Verb::revoke ||
                   (verb == Verb::put && operation.lease != 0);
  const std::string_view key = text_of(operation.key);
  const std::string_view end = text_of(operation.end);
  const KeyExtent extent = end.empty() ? KeyExtent::key : KeyExtent::range;
  switch (verb) {
    case Verb::range:
    case Verb::compare:
      return {key, kReadsKey, extent, end, "keyspace read"};
    case Verb::put:
      return {key, kWritesKey | kAddsData | reads_items};
    case Verb::erase:
      if (end.empty()) return {key, kWritesKey | reads_items};
      return {key, kWritesKey | kIsAudited | reads_items, extent, end, "keyspace delete range"};
    case Verb::grant:
      return {all_keys_, kWritesKey | kAddsData, KeyExtent::any, {}, kLeaseOperation};
    case Verb::keep_alive:
    case Verb::revoke:
      return {all_keys_, kWritesKey, KeyExtent::any, {}, kLeaseOperation};
    case Verb::inspect_lease:
    case Verb::list_leases:
      return {all_keys_, kProbesKey, KeyExtent::any, {}, kLeaseOperation};
    case Verb::compact:
      compacted_ = "before revision " + std::to_string(operation.number);
      return {all_keys_, kWritesKey | kIsAudited, KeyExtent::prefix, compacted_,
              "keyspace compact"};
    case Verb::txn:
    case Verb::status:
      break;
  }
  return {all_keys_, 0, KeyExtent::any};
}

}  // namespace grey::kv
