#include "txn/coordinator.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "grey/glue/mark.h"

namespace grey::kv {
namespace {

constexpr uint64_t kFirstBackoffNs = 2'000'000;
constexpr uint32_t kBackoffDoublings = 3;
// The time that a further attempt should have. One that runs into the deadline may end in doubt.
constexpr uint64_t kAttemptNs = 100'000'000;
// Each prepare is copied several times on its way to the log and the peers.
constexpr uint64_t kPrepareBytesPerIteration = 2 << 20;

constexpr char kNoResponse[] =
    "a shard of the transaction did not respond in time; nothing was written. Retry, and if this "
    "persists, see greyctl cluster status";

constexpr char kNoReplyMemory[] =
    "there is no memory for the transaction's results now; nothing was written. Retry later";

TxnAnswer refusal_for(const Operation& answer) {
  if (answer.code == kKeyLocked) return {KvCode::busy, kLockedMessage};
  return {
      .code = answer.code, .message = answer.message, .may_be_applied = answer.write().doubtful};
}

}  // namespace

Coordinator::Coordinator(Router* router, const TxnPlan* plan, const TxnSettings& settings,
                         Done done)
    : router_(router),
      plan_(plan),
      settings_(settings),
      done_(std::move(done)),
      replies_(plan->parts().size()) {
  const uint64_t now_ns = std::min(router->own_loop()->now_ns(), settings.deadline_ns);
  last_attempt_ns_ =
      settings.deadline_ns - std::min(kAttemptNs, (settings.deadline_ns - now_ns) / 4);
}

// Each attempt has a new id, because a shard must never see two prepares with the same one. It
// keeps the first attempt's age, so that it eventually wins its conflicts.
void Coordinator::start() {
  assert(missing_ == 0 && participants_.empty() && "the last attempt has dropped its locks");
  ++attempts_;
  refusal_.reset();
  reply_bytes_ = 0;
  // This iteration has already parsed and encoded the transaction.
  const bool yields = plan_->encoded().size() > kPrepareBytesPerIteration;
  if (home() == 0) {
    if (!yields) return commit();
    return router_->calls()->after(1, [self = shared_from_this()] { self->commit(); });
  }
  id_ = router_->txn_shared()->next_id(router_->current_topology()->own_number);
  if (age_ == 0) age_ = id_.birth;
  missing_ = home();
  const uint64_t epoch = router_->current_topology()->control->cluster.epoch;
  if (yields) return prepare_later(0, epoch);
  prepare_from(0, epoch);
}

TxnPart Coordinator::part_for(size_t index, CommandType type) const {
  TxnPart part;
  part.type = type;
  part.program = plan_->parts()[index].program;
  part.id = id_;
  part.age = age_;
  part.epoch = router_->current_topology()->control->cluster.epoch;
  part.home = plan_->parts().back().group;
  part.shards = static_cast<uint32_t>(plan_->parts().size());
  part.result_bytes = plan_->result_bytes();
  part.holds_locks = home() > (type == CommandType::prepare ? 1U : 0U);
  part.defers_ttls = type == CommandType::prepare &&
                     router_->current_topology()->control->cluster.level >= kDeferredTtlLevel;
  return part;
}

void Coordinator::send(uint32_t group, Buffer command, bool idempotent,
                       std::function<void(const Operation&)> done) {
  router_->resolver()->send_resolves();
  router_->calls()->call(
      {OperationKind::txn_step, group, std::move(command), settings_.deadline_ns, idempotent},
      [self = shared_from_this(), done = std::move(done)](const Operation& answer) {
        self->settings_.steps->add(answer.group, answer.timeline);
        done(answer);
      });
}

void Coordinator::prepare_from(size_t first, uint64_t epoch) {
  uint64_t bytes = 0;
  for (size_t index = first; index < home(); ++index) {
    if (bytes >= kPrepareBytesPerIteration) return prepare_later(index, epoch);
    TxnPart part = part_for(index, CommandType::prepare);
    part.epoch = epoch;
    Buffer command = encode_txn_part(part);
    bytes += command.size();
    send(plan_->parts()[index].group, std::move(command), false,
         [this, index](const Operation& answer) { prepared(index, answer); });
  }
}

void Coordinator::prepare_later(size_t first, uint64_t epoch) {
  router_->calls()->after(
      1, [self = shared_from_this(), first, epoch] { self->prepare_from(first, epoch); });
}

void Coordinator::prepared(size_t part, const Operation& answer) {
  const bool succeeded = replies_[part].take(answer);
  const bool in_doubt = answer.code == KvCode::ok || answer.code == KvCode::unknown_outcome;
  if (in_doubt) participants_.push_back({answer.group, replies_[part].revision});
  if (!succeeded && may_retry_) {
    may_retry_ = in_doubt || answer.code == kKeyLocked;
    refusal_ = in_doubt ? TxnAnswer{KvCode::read_only, kNoResponse} : refusal_for(answer);
  }
  if (succeeded && !keep_reply(&replies_[part])) {
    replies_[part] = {};
    refusal_ = {KvCode::busy, kNoReplyMemory};
    may_retry_ = false;
  }
  assert(missing_ != 0 && "each prepare has one response");
  if (--missing_ != 0) return;
  if (!refusal_) return commit();
  drop_locks();
  may_retry_ ? retry(*refusal_) : done_(*refusal_);
}

// It cannot wait for memory, because it holds locks. The client's next transaction will.
bool Coordinator::keep_reply(PartReply* reply) {
  ResultMemory* memory = settings_.memory;
  if (!plan_->has_gets()) return true;
  if (reply_bytes_ + reply->bytes.size() > memory->max_bytes()) reply->drop_values();
  reply_bytes_ += reply->bytes.size();
  if (memory->keep_written(reply_bytes_)) return true;
  memory->note(reply_bytes_);
  return false;
}

// With participants it is sent only once: if a second copy were refused, the locks would be
// dropped while the first could still commit.
void Coordinator::commit() {
  assert(missing_ == 0 && !refusal_ && "every prepare has succeeded");
  assert(participants_.size() == home() && "the decision names every shard with a lock");
  TxnPart part = part_for(home(), CommandType::commit);
  part.abort_on_error = settings_.abort_on_error || settings_.must_not_write;
  part.others_fail.fill(settings_.must_not_write);
  part.session = settings_.session;
  part.participants = participants_;
  for (size_t i = 0; i < home(); ++i) {
    part.others_hold = part.others_hold && replies_[i].holds;
    for (const Branch branch : {Branch::then, Branch::otherwise}) {
      part.others_fail.at(index_of(branch)) |= plan_->fails(i, branch, replies_[i]);
    }
  }
  if (settings_.recalls_results &&
      router_->current_topology()->control->cluster.level >= kRecalledResultsLevel) {
    for (const Branch branch : {Branch::then, Branch::otherwise}) {
      part.recalled.at(index_of(branch)) = plan_->recalled(branch, replies_);
    }
  }
  send(part.home, encode_txn_part(part), part.session && home() == 0,
       [this](const Operation& answer) { commit_ended(answer); });
}

void Coordinator::commit_ended(const Operation& answer) {
  if (replies_.back().take(answer)) return decided();
  if (answer.code == KvCode::ok || answer.code == KvCode::unknown_outcome) {
    return home() == 0 ? done_({KvCode::unknown_outcome, answer.message}) : ask_verdict();
  }
  drop_locks();
  answer.code == kKeyLocked ? retry(refusal_for(answer)) : done_(refusal_for(answer));
}

// If the home does not respond either, the locks stay until their shards get the verdict.
void Coordinator::ask_verdict() {
  assert(!participants_.empty() && "the locks stay while the commit is in doubt");
  GREY_MARK("txn: a coordinator asks for the verdict");
  send(plan_->parts().back().group, encode_txn_list({CommandType::verdict, false, {{id_}}}), true,
       [this](const Operation& answer) {
         replies_.back().take(answer) ? decided() : done_({KvCode::unknown_outcome});
       });
}

void Coordinator::decided() {
  const PartReply& reply = replies_.back();
  if (reply.state != TxnState::committed || reply.repeated) {
    drop_locks();
  } else if (home() != 0) {
    router_->txn_shared()->commits->add(1);
    router_->resolver()->complete({id_, branch_for(reply.holds)}, plan_->parts().back().group,
                                  participants_, false, nullptr);
  }
  if (reply.state == TxnState::forgotten) return done_({KvCode::unknown_outcome});
  if (reply.state == TxnState::dropped) {
    router_->txn_shared()->pass_floor(reply.revision);
    return retry({KvCode::read_only, kNoResponse});
  }
  TxnAnswer answer = reply.repeated ? TxnAnswer{.held = reply.holds, .repeated = true}
                                    : plan_->merge(reply.holds, replies_);
  if (reply.repeated && settings_.recalls_results) {
    answer.outcomes = reply.outcomes.at(index_of(branch_for(reply.holds)));
  }
  answer.aborted = reply.state == TxnState::aborted;
  done_(answer);
}

void Coordinator::drop_locks() {
  for (const Participant& participant : std::exchange(participants_, {})) {
    router_->resolver()->resolve(participant.group, {id_, Branch::none}, nullptr);
  }
}

// `otherwise` is the answer if there is no time for another attempt.
void Coordinator::retry(const TxnAnswer& otherwise) {
  InternalCalls* calls = router_->calls();
  const uint64_t longest_ns = kFirstBackoffNs << std::min(attempts_ - 1, kBackoffDoublings);
  const uint64_t pause_ns = router_->host()->random()->next() % longest_ns;
  const uint64_t next_ns = calls->loop()->now_ns() + pause_ns;
  if (calls->stopping() || next_ns >= last_attempt_ns_) return done_(otherwise);
  router_->txn_shared()->conflicts->add(1);
  ++settings_.steps->restarts;
  calls->after(pause_ns, [self = shared_from_this()] { self->start(); });
}

}  // namespace grey::kv
