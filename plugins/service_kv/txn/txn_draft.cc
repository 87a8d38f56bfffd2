#include "txn/txn_draft.h"

#include <algorithm>

#include "grey/kv_batching.h"
#include "grey/kv_transactions.h"

namespace grey::kv {
namespace {

constexpr uint32_t kWatchFlagsLevel = 4;

uint64_t count_rewritten(const KvTxnOperation* operations, uint32_t count) {
  return static_cast<uint64_t>(std::count_if(operations, operations + count, [](const auto& each) {
    return txn_verb_traits(each.verb).rewrites_value;
  }));
}

}  // namespace

bool accepts_watch_flags(const Router& router) {
  const Topology* topology = router.current_topology().get();
  return topology && topology->control->cluster.level >= kWatchFlagsLevel;
}

Refusal TxnDraft::take(const KvTxnRequest& request) {
  const uint64_t parts = uint64_t{request.compare_count} + request.then_count + request.else_count;
  if (parts == 0) return {KvCode::bad_request, "the transaction has no keys"};
  if (parts > kMaxTxnParts) {
    return {KvCode::too_large, "a transaction has at most 1024 compares and operations"};
  }
  for (uint32_t i = 0; i < request.compare_count; ++i) {
    const KvCompare& compare = request.compares[i];
    const bool by_value =
        compare.kind == KvCompareKind::value_is || compare.kind == KvCompareKind{kKvVersionIs};
    const ByteView value = by_value ? view_of(compare.value) : ByteView{nullptr, 0};
    const ByteView key = take(view_of(compare.key), value);
    if (compare.kind < KvCompareKind::revision_is || compare.kind > KvCompareKind{kKvVersionIs}) {
      refuse(KvCode::bad_request, "unknown compare kind");
    }
    txn_.compares.push_back({static_cast<CompareKind>(compare.kind), compare.revision, key, value});
  }
  // The values that an entry rewrites have the same total limit as the values that it carries.
  const uint64_t rewritten = count_rewritten(request.then_operations, request.then_count) +
                             count_rewritten(request.else_operations, request.else_count);
  const uint64_t most = shared_->max_value_bytes;
  most_rewritten_ = std::min(most, 2 * most / std::max<uint64_t>(rewritten, 1));
  take(request.then_operations, request.then_count, &txn_.then);
  take(request.else_operations, request.else_count, &txn_.otherwise);
  return refusal_;
}

void TxnDraft::take(const KvTxnOperation* operations, uint32_t count,
                    std::vector<TxnOperation>* out) {
  for (uint32_t i = 0; i < count; ++i) {
    const KvTxnOperation& asked = operations[i];
    if (!is_txn_verb(asked.verb)) {
      refuse(KvCode::bad_request, "unknown operation");
      continue;
    }
    TxnOperation operation{static_cast<TxnVerb>(asked.verb)};
    const bool writes = verb_traits(operation.verb).stores_value;
    operation.value = writes ? view_of(asked.value) : ByteView{nullptr, 0};
    operation.key = take(view_of(asked.key), operation.value);
    const bool reads = asked.verb == KvTxnVerb::get;
    const uint32_t flags = asked.flags & ~kKvWithoutLocks;
    if (flags != asked.flags) may_lock_ = false;
    operation.gets_version = reads && flags == kKvGetVersion;
    operation.flags = operation.gets_version ? 0 : flags;
    operation.ttl_ms = asked.ttl_ms;
    operation.lease = lease_id_at(asked.lease);
    if (operation.lease != kNoLease) check_lease(operation, writes);
    if (verb_traits(operation.verb).rewrites_value) operation.most = most_rewritten_;
    check(operation);
    out->push_back(operation);
  }
}

void TxnDraft::allow_blind_puts() {
  const Topology* topology = router_->current_topology().get();
  txn_.puts_blindly = topology && topology->control->cluster.level >= kBlindPutLevel;
}

void TxnDraft::check(const TxnOperation& operation) {
  if (needs_time_level(operation)) refuse(of_time_.code, of_time_.message);
  if (operation.ttl_ms != 0 && !verb_traits(operation.verb).puts()) {
    refuse(KvCode::bad_request, "this operation does not accept a TTL");
  }
  const uint32_t watch_flags = operation.verb == TxnVerb::get ? 0 : operation.flags & kKvWatchFlags;
  if (watch_flags != 0 && !has_watch_flags_) {
    refuse(KvCode::not_implemented, "this flag requires feature level 4");
  }
  if ((operation.flags & ~(verb_traits(operation.verb).flags | watch_flags)) != 0) {
    refuse(KvCode::bad_request, "invalid flag for this operation");
  }
  if (operation.verb == TxnVerb::add && operation.value.size != sizeof(int64_t)) {
    refuse(KvCode::bad_request, "the increment must be a 64-bit integer");
  }
}

void TxnDraft::check_lease(const TxnOperation& operation, bool writes) {
  if (!writes) refuse(KvCode::bad_request, "this operation does not accept a lease");
  if (operation.ttl_ms != 0)
    refuse(KvCode::bad_request, "a key cannot have both a TTL and a lease");
  if (operation.key.size > shared_->max_leased_key_bytes ||
      operation.value.size > shared_->max_leased_value_bytes) {
    refuse(KvCode::too_large, "with a lease, the key or value exceeds the storage engine's limit");
  }
}

ByteView TxnDraft::take(ByteView key, ByteView value) {
  if (key.size == 0) refuse(KvCode::bad_request, "a key is empty");
  const Refusal reserved = router_->refusal_of_key(key);
  if (reserved.code != KvCode::ok) refuse(reserved.code, reserved.message);
  bytes_ += key.size + value.size;
  if (key.size > shared_->max_key_bytes) refuse(KvCode::too_large, "a key exceeds limits.key");
  if (value.size > shared_->max_value_bytes) {
    refuse(KvCode::too_large, "a value exceeds limits.value");
  }
  if (bytes_ > 2 * shared_->max_value_bytes) {
    refuse(KvCode::too_large, "the transaction's keys and values exceed twice limits.value");
  }
  return key;
}

void TxnDraft::refuse(KvCode code, const char* message) {
  if (refusal_.code == KvCode::ok) refusal_ = {code, message};
}

}  // namespace grey::kv
