#include "request/txn_job.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "layout/placement.h"
#include "layout/slots.h"
#include "shard/txn.h"

namespace grey::kv {
namespace {

uint64_t count_rewritten(const KvTxnOperation* operations, uint32_t count) {
  return static_cast<uint64_t>(std::count_if(operations, operations + count, [](const auto& each) {
    return each.verb == KvTxnVerb::append || each.verb == KvTxnVerb::touch;
  }));
}

// What is asked for, as the log has it, and the group of its keys.
class Draft {
 public:
  Draft(const RouterShared* shared, const Router& router)
      : shared_(shared), shards_(router.shards()), of_time_(router.refusal_of_time()) {}

  Refusal take(const KvTxnRequest& request) {
    const uint64_t parts =
        uint64_t{request.compare_count} + request.then_count + request.else_count;
    if (parts == 0) return {KvCode::bad_request, "the transaction has no keys"};
    if (parts > kMaxTxnParts) {
      return {KvCode::too_large, "a transaction has at most 1024 compares and operations"};
    }
    for (uint32_t i = 0; i < request.compare_count; ++i) {
      const KvCompare& compare = request.compares[i];
      const bool by_value = compare.kind == KvCompareKind::value_is;
      const ByteView value = by_value ? view_of(compare.value) : ByteView{nullptr, 0};
      const ByteView key = take(view_of(compare.key), value);
      if (compare.kind < KvCompareKind::revision_is || compare.kind > KvCompareKind::value_is) {
        refuse(KvCode::bad_request, "unknown compare kind");
      }
      txn.compares.push_back(
          {static_cast<CompareKind>(compare.kind), compare.revision, key, value});
    }
    // What an entry makes replicas read and write again is bounded like what it brings.
    const uint64_t rewritten = count_rewritten(request.then_operations, request.then_count) +
                               count_rewritten(request.else_operations, request.else_count);
    const uint64_t most = shared_->max_value_bytes;
    most_rewritten_ = std::min(most, 2 * most / std::max<uint64_t>(rewritten, 1));
    take(request.then_operations, request.then_count, &txn.then);
    take(request.else_operations, request.else_count, &txn.otherwise);
    return refusal_;
  }

  Txn txn;
  uint32_t group = 0;

 private:
  void take(const KvTxnOperation* operations, uint32_t count, std::vector<TxnOperation>* out) {
    for (uint32_t i = 0; i < count; ++i) {
      const KvTxnOperation& asked = operations[i];
      constexpr uint8_t kNoLease[sizeof(asked.lease)] = {};
      if (!std::equal(std::begin(kNoLease), std::end(kNoLease), asked.lease)) {
        refuse(KvCode::not_implemented,
               "leases are not implemented in this version: nothing was written");
      }
      if (asked.verb > KvTxnVerb::touch) {
        refuse(KvCode::bad_request, "unknown operation");
        continue;
      }
      TxnOperation operation{static_cast<TxnVerb>(asked.verb)};
      const bool writes = (flags_of(operation.verb) & kKeepTtl) != 0;
      operation.value = writes ? view_of(asked.value) : ByteView{nullptr, 0};
      operation.key = take(view_of(asked.key), operation.value);
      operation.flags = asked.flags;
      operation.ttl_ms = asked.ttl_ms;
      if (operation.verb == TxnVerb::append || operation.verb == TxnVerb::touch) {
        operation.most = most_rewritten_;
      }
      check(operation);
      out->push_back(operation);
    }
  }

  void check(const TxnOperation& operation) {
    if (needs_time_level(operation)) refuse(of_time_.code, of_time_.message);
    if (operation.ttl_ms != 0 && flags_of(operation.verb) == 0) {
      refuse(KvCode::bad_request, "this operation does not accept a TTL");
    }
    if ((operation.flags & ~flags_of(operation.verb)) != 0) {
      refuse(KvCode::bad_request, "invalid flag for this operation");
    }
    if (operation.verb == TxnVerb::add && operation.value.size != sizeof(int64_t)) {
      refuse(KvCode::bad_request, "the increment must be a 64-bit integer");
    }
  }

  ByteView take(ByteView key, ByteView value) {
    if (key.size == 0) refuse(KvCode::bad_request, "a key is empty");
    bytes_ += key.size + value.size;
    if (key.size > shared_->max_key_bytes || value.size > shared_->max_value_bytes) {
      refuse(KvCode::too_large, usual_message(KvCode::too_large));
    }
    if (bytes_ > 2 * shared_->max_value_bytes) {
      refuse(KvCode::too_large, "the transaction's keys and values exceed twice limits.value");
    }
    const uint32_t own = group_of_shard(shard_of(key, shards_));
    if (group != 0 && own != group) {
      refuse(KvCode::not_implemented,
             "cross-shard transactions are not supported; give the keys a common {hash tag}. "
             "Nothing was written");
    }
    group = own;
    return key;
  }

  // The first reason is told.
  void refuse(KvCode code, const char* message) {
    if (refusal_.code == KvCode::ok) refusal_ = {code, message};
  }

  const RouterShared* shared_;
  const uint32_t shards_;
  const Refusal of_time_;
  uint64_t most_rewritten_ = 0;  // of one value, by an append or a touch
  uint64_t bytes_ = 0;
  Refusal refusal_;
};

}  // namespace

void TxnJob::start(RouterShared* shared, Router* router, Loop* loop, const KvTxnRequest& request,
                   KvTxnDone* done) {
  Refusal refusal{router->refusal()};
  std::optional<Draft> draft;
  if (refusal.code == KvCode::ok) refusal = draft.emplace(shared, *router).take(request);
  if (refusal.code != KvCode::ok) {
    router->count(OperationKind::txn, refusal.code);
    if (!*refusal.message) refusal.message = usual_message(refusal.code);
    return post(loop,
                [refusal, done] { done->done(refusal.code, refusal.message, 0, nullptr, 0); });
  }
  auto* operation = new Operation;
  operation->kind = OperationKind::txn;
  operation->group = draft->group;
  operation->deadline_ns =
      request.deadline_ns != 0 ? request.deadline_ns : loop->now_ns() + kDefaultTimeoutNs;
  operation->payload = encode_txn(draft->txn);
  operation->sink = new TxnJob(router, done, operation->payload.size());
  router->submit_internal(operation);
}

TxnJob::TxnJob(Router* router, KvTxnDone* done, uint64_t bytes)
    : router_(router), done_(done), bytes_(bytes) {
  router_->begun(bytes_);
}

TxnJob::~TxnJob() {
  router_->ended(bytes_);
}

void TxnJob::operation_done(Operation* operation) noexcept {
  const std::unique_ptr<TxnJob> self(this);
  const std::unique_ptr<Operation> answer(operation);
  KvCode code = answer->code;
  TxnResult result;
  if (code == KvCode::ok && !decode_txn_result(answer->value.view(), &result)) {
    code = KvCode::unknown_outcome;  // a newer node may have done more than this one understands
  }
  router_->count(OperationKind::txn, code);
  std::vector<KvTxnResult> results;
  for (const TxnOutcome& outcome : result.outcomes) {
    results.push_back({outcome.code, 0, outcome.revision, outcome.ttl_ms, outcome.value});
  }
  const char* message = *answer->message ? answer->message : usual_message(code);
  done_->done(code, message, result.succeeded ? 1 : 0, results.data(),
              static_cast<uint32_t>(results.size()));
}

}  // namespace grey::kv
