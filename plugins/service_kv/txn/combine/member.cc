#include "txn/combine/member.h"

#include <algorithm>
#include <utility>

#include "grey/glue/mark.h"
#include "grey/kv_batching.h"
#include "shard/txn_evaluation.h"
#include "txn/combine/hot_keys.h"

namespace grey::kv {
namespace {

constexpr uint64_t kMaxMemberBytes = 16 << 10;
constexpr size_t kMaxMemberItems = 64;
// A batch has the deadline of its most urgent member.
constexpr uint64_t kMinMemberTimeoutNs = 400'000'000;
// A batch takes one log round more, which a chance conflict does not repay.
constexpr uint32_t kDenialsBeforeCombining = 2;
constexpr uint64_t kHotCrowd = 3;
constexpr uint32_t kCombinerRequests = 4;

TxnAnswer member_answer(const Txn& txn, const TxnReply& reply) {
  const auto& operations = reply.holds ? txn.then : txn.otherwise;
  TxnAnswer answer{.held = reply.holds, .aborted = reply.state == TxnState::aborted};
  answer.outcomes = reply.outcomes.at(index_of(branch_for(reply.holds)));
  if (answer.outcomes.size() != operations.size()) return {KvCode::unknown_outcome};
  for (uint32_t i = 0; i < operations.size(); ++i) {
    if (!is_failure(operations[i].verb, answer.outcomes[i].code)) continue;
    answer.failed_operation = i;
    break;
  }
  return answer;
}

}  // namespace

bool is_combinable(const TxnPlan& plan) {
  const Txn& txn = plan.txn();
  const auto needs_shard = [](const TxnOperation& each) {
    return each.gets_version || each.lease != kNoLease || (each.flags & kKvIfUnwatched) != 0;
  };
  return plan.parts().size() > 1 && plan.encoded().size() <= kMaxMemberBytes &&
         txn.compares.size() + txn.then.size() + txn.otherwise.size() <= kMaxMemberItems &&
         std::ranges::count(txn.compares, CompareKind::version_is, &TxnCompare::kind) == 0 &&
         std::ranges::none_of(txn.then, needs_shard) &&
         std::ranges::none_of(txn.otherwise, needs_shard);
}

std::vector<KeyClaim> locked_claims(const TxnPlan& plan) {
  std::vector<KeyClaim> locked;
  for (size_t i = 0; i + 1 < plan.parts().size(); ++i) {
    const std::vector<KeyClaim> claims = claims_of(plan.parts()[i].program);
    locked.insert(locked.end(), claims.begin(), claims.end());
  }
  return locked;
}

CombinerClient::CombinerClient(TxnJob* job) : job_(job) {
  const uint64_t now_ns = job->router->calls()->now_ns();
  const TxnSettings& settings = job->settings;
  if (!job->router->txn_shared()->hot_keys ||
      job->router->current_topology()->control->cluster.level < kCombineLevel ||
      settings.deadline_ns < now_ns + kMinMemberTimeoutNs || job->in_doubt ||
      !is_combinable(*job->plan)) {
    return;
  }
  requests_left_ = kCombinerRequests;
  until_ns_ = now_ns + (settings.deadline_ns - now_ns) / 2;
}

bool CombinerClient::may_ask() const {
  return requests_left_ != 0 && job_->router->calls()->now_ns() < until_ns_;
}

bool CombinerClient::should_ask(uint32_t denied_locks) const {
  if (!may_ask()) return false;
  HotKeys& hot = *job_->router->txn_shared()->hot_keys;
  const uint64_t now_ns = job_->router->calls()->now_ns();
  return denied_locks >= kDenialsBeforeCombining ||
         (hot.may_have_any(now_ns) && hot.has_any(locked_claims(*job_->plan), now_ns));
}

Buffer CombinerClient::request(uint32_t group, uint64_t age) const {
  const uint8_t recalls = job_->settings.recalls_results ? 1 : 0;
  TxnPart part;
  part.role = PartRole::member;
  part.body = {&recalls, 1};
  part.program = job_->plan->txn();
  part.age = age;
  part.home = group;
  part.abort_on_error = job_->settings.abort_on_error;
  part.session = job_->settings.session;
  return encode_txn_part(part);
}

Async<std::optional<TxnAnswer>> CombinerClient::ask(uint64_t age) {
  --requests_left_;
  InternalCalls* calls = job_->router->calls();
  HotKeys* hot = job_->router->txn_shared()->hot_keys.get();
  const TxnPlan& plan = *job_->plan;
  const std::vector<KeyClaim> keys = claims_of(plan.txn());
  const uint32_t lowest = std::min(plan.parts().front().group, plan.parts().back().group);
  const uint32_t group = hot->choose_group(keys, lowest, calls->now_ns());
  job_->router->resolver()->send_resolves();
  InternalCall call{OperationKind::txn_step, group, request(group, age),
                    job_->settings.deadline_ns};
  const ShardReply answer = co_await calls->ask_shard(std::move(call));
  job_->steps.add(group, answer->timeline);

  PartReply& reply = job_->replies.back();
  reply.bytes = answer->value;
  const ByteView bytes = reply.bytes.view();
  if (answer->code == KvCode::ok && bytes.size != 0 &&
      decode_txn_reply({bytes.data, bytes.size - 1}, &reply)) {
    const uint8_t crowd = bytes.data[bytes.size - 1];
    if (crowd == 1 || crowd >= kHotCrowd) {
      hot->set_hot(locked_claims(plan), crowd != 1, calls->now_ns());
    }
    co_return member_answer(plan.txn(), reply);
  }
  if (answer->code == kNotCombinable) {
    requests_left_ = 0;
  } else if (answer->code != kNotCombinedNow) {
    hot->avoid_group(group);
  }
  const bool may_be_applied = answer->code == KvCode::ok || answer->code == KvCode::unknown_outcome;
  if (may_be_applied && !plan.txn().only_reads()) {
    GREY_MARK("txn: a combiner leaves a member in doubt");
    if (!job_->settings.session) co_return TxnAnswer{KvCode::unknown_outcome, answer->message};
    job_->in_doubt = true;
  }
  co_return std::nullopt;
}

BatchMember::BatchMember(const TxnPart& request, const ShardMap& map)
    : plan(request.program, map),
      session(request.session),
      abort_on_error(request.abort_on_error),
      recalls_results(request.body.size == 1 && request.body.data[0] == 1) {
  age = request.age;
  keys = claims_of(plan.txn());
}

}  // namespace grey::kv
