#include "txn/coordinator.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "grey/glue/mark.h"
#include "txn/combine/member.h"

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

// Each attempt has a new id, because a shard must never see two prepares with the same one. It
// keeps the first attempt's age, so that it eventually wins its conflicts.
class CommitAttempt {
 public:
  CommitAttempt(TxnJob* job, TxnId id, uint64_t age, PartRole role,
                uint64_t step_limit_ns = UINT64_MAX, uint32_t known_level = 0)
      : job_(job),
        id_(id),
        age_(age),
        role_(role),
        step_limit_ns_(step_limit_ns),
        known_level_(known_level) {}

  Async<TxnAnswer> run();
  // It has failed without writing, and another attempt may succeed.
  bool may_retry() const { return may_retry_; }
  // A prepare could not lock its keys.
  bool was_denied_lock() const { return was_denied_lock_; }

 private:
  size_t home() const { return plan_->parts().size() - 1; }
  uint32_t level() const {
    return std::max<uint32_t>(known_level_, router_->current_topology()->control->cluster.level);
  }
  TxnPart part_for(size_t index, CommandType type) const;
  Buffer prepare_command(size_t index, uint64_t epoch) const;
  Buffer commit_command() const;
  Async<ShardReply> send(size_t part, Buffer command, bool idempotent);
  bool take_reply(size_t part, const Operation& answer);
  Async<> prepare(size_t part, Buffer command);
  bool keep_reply(PartReply* reply);
  Async<TxnAnswer> ask_verdict();
  TxnAnswer decided();
  void drop_locks();

  TxnJob* const job_;
  Router* const router_ = job_->router;
  const TxnPlan* const plan_ = &*job_->plan;
  const TxnId id_;
  const uint64_t age_;
  const PartRole role_;  // of its prepares
  const uint64_t step_limit_ns_;
  const uint32_t known_level_;  // is active, although this node may not have applied it yet
  std::vector<Participant> participants_;  // that hold its locks, or may
  uint64_t reply_bytes_ = 0;
  std::optional<TxnAnswer> refusal_;  // a prepare has failed
  bool may_retry_ = false;
  bool was_denied_lock_ = false;
};

Async<TxnAnswer> CommitAttempt::run() {
  const uint64_t epoch = router_->current_topology()->control->cluster.epoch;
  // This iteration has already parsed and encoded the transaction.
  if (plan_->encoded().size() > kPrepareBytesPerIteration) co_await router_->calls()->sleep(1);
  std::vector<Async<>> prepares(home());
  participants_.reserve(home());
  uint64_t bytes = 0;
  for (size_t index = 0; index < home(); ++index) {
    if (bytes >= kPrepareBytesPerIteration) {
      co_await router_->calls()->sleep(1);
      bytes = 0;
    }
    Buffer command = prepare_command(index, epoch);
    bytes += command.size();
    prepares[index] = prepare(index, std::move(command));
  }
  for (Async<>& prepared : prepares) co_await prepared;
  if (refusal_) {
    drop_locks();
    co_return *refusal_;
  }

  // With participants the commit is sent only once: if a second copy were refused, the locks would
  // be dropped while the first could still commit.
  Async<ShardReply> commit = send(home(), commit_command(), job_->settings.session && home() == 0);
  const ShardReply answer = co_await commit;
  if (take_reply(home(), *answer)) co_return decided();
  if (answer->code == KvCode::ok || answer->code == KvCode::unknown_outcome) {
    if (home() == 0) co_return TxnAnswer{KvCode::unknown_outcome, answer->message};
    co_return co_await ask_verdict();
  }
  drop_locks();
  may_retry_ = answer->code == kKeyLocked;
  co_return refusal_for(*answer);
}

TxnPart CommitAttempt::part_for(size_t index, CommandType type) const {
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
  part.defers_ttls = type == CommandType::prepare && level() >= kDeferredTtlLevel;
  return part;
}

Buffer CommitAttempt::prepare_command(size_t index, uint64_t epoch) const {
  TxnPart part = part_for(index, CommandType::prepare);
  part.epoch = epoch;
  part.role = role_;
  return encode_txn_part(part);
}

Buffer CommitAttempt::commit_command() const {
  assert(participants_.size() == home() && "the decision names every shard with a lock");
  TxnPart part = part_for(home(), CommandType::commit);
  part.abort_on_error = job_->settings.abort_on_error || job_->settings.must_not_write;
  part.others_fail.fill(job_->settings.must_not_write);
  part.session = job_->settings.session;
  part.participants = participants_;
  for (size_t i = 0; i < home(); ++i) {
    part.others_hold = part.others_hold && job_->replies[i].holds;
    for (const Branch branch : {Branch::then, Branch::otherwise}) {
      part.others_fail.at(index_of(branch)) |= plan_->fails(i, branch, job_->replies[i]);
    }
  }
  if (job_->settings.recalls_results && level() >= kRecalledResultsLevel) {
    for (const Branch branch : {Branch::then, Branch::otherwise}) {
      part.recalled.at(index_of(branch)) = plan_->recalled(branch, job_->replies);
    }
  }
  return encode_txn_part(part);
}

Async<ShardReply> CommitAttempt::send(size_t part, Buffer command, bool idempotent) {
  router_->resolver()->send_resolves();
  const uint64_t now_ns = router_->calls()->now_ns();
  uint64_t deadline_ns = job_->settings.deadline_ns;
  if (!idempotent && deadline_ns > now_ns) {
    deadline_ns = now_ns + std::min(deadline_ns - now_ns, step_limit_ns_);
  }
  return router_->calls()->ask_shard({OperationKind::txn_step, plan_->parts()[part].group,
                                      std::move(command), deadline_ns, idempotent});
}

bool CommitAttempt::take_reply(size_t part, const Operation& answer) {
  job_->steps.add(answer.group, answer.timeline);
  return job_->replies[part].take(answer);
}

Async<> CommitAttempt::prepare(size_t part, Buffer command) {
  const ShardReply answer = co_await send(part, std::move(command), false);
  const bool succeeded = take_reply(part, *answer);
  const bool in_doubt = answer->code == KvCode::ok || answer->code == KvCode::unknown_outcome;
  if (in_doubt) participants_.push_back({answer->group, job_->replies[part].revision});
  if (answer->code == kKeyLocked) was_denied_lock_ = true;
  if (!succeeded && (!refusal_ || may_retry_)) {
    may_retry_ = in_doubt || answer->code == kKeyLocked;
    refusal_ = in_doubt ? TxnAnswer{KvCode::read_only, kNoResponse} : refusal_for(*answer);
  }
  if (succeeded && !keep_reply(&job_->replies[part])) {
    job_->replies[part] = {};
    refusal_ = {KvCode::busy, kNoReplyMemory};
    may_retry_ = false;
  }
}

// It cannot wait for memory, because it holds locks. The client's next transaction will.
bool CommitAttempt::keep_reply(PartReply* reply) {
  ResultMemory* memory = &job_->memory;
  if (!plan_->has_gets()) return true;
  if (reply_bytes_ + reply->bytes.size() > memory->max_bytes()) reply->drop_values();
  reply_bytes_ += reply->bytes.size();
  if (memory->keep_written(reply_bytes_)) return true;
  memory->note(reply_bytes_);
  return false;
}

// If the home does not respond either, the locks stay until their shards get the verdict.
Async<TxnAnswer> CommitAttempt::ask_verdict() {
  assert(!participants_.empty() && "the locks stay while the commit is in doubt");
  GREY_MARK("txn: a coordinator asks for the verdict");
  Buffer command = encode_txn_list({CommandType::verdict, false, {{id_}}});
  const ShardReply answer = co_await send(home(), std::move(command), true);
  if (take_reply(home(), *answer)) co_return decided();
  co_return TxnAnswer{KvCode::unknown_outcome};
}

TxnAnswer CommitAttempt::decided() {
  const PartReply& reply = job_->replies.back();
  if (reply.state != TxnState::committed || reply.repeated) {
    drop_locks();
  } else if (home() != 0) {
    router_->txn_shared()->commits->add(1);
    router_->resolver()->complete({id_, branch_for(reply.holds)}, plan_->parts().back().group,
                                  participants_, false, nullptr);
  }
  if (reply.state == TxnState::forgotten) return {KvCode::unknown_outcome};
  if (reply.state == TxnState::dropped) {
    router_->txn_shared()->pass_floor(reply.revision);
    may_retry_ = true;
    return {KvCode::read_only, kNoResponse};
  }
  TxnAnswer answer = reply.repeated ? TxnAnswer{.held = reply.holds, .repeated = true}
                                    : plan_->merge(reply.holds, job_->replies);
  if (reply.repeated && job_->settings.recalls_results) {
    answer.outcomes = reply.outcomes.at(index_of(branch_for(reply.holds)));
  }
  answer.aborted = reply.state == TxnState::aborted;
  return answer;
}

void CommitAttempt::drop_locks() {
  for (const Participant& participant : std::exchange(participants_, {})) {
    router_->resolver()->resolve(participant.group, {id_, Branch::none}, nullptr);
  }
}

}  // namespace

Async<TxnAnswer> coordinate_txn(TxnJob* job) {
  Router* router = job->router;
  InternalCalls* calls = router->calls();
  const uint64_t deadline_ns = job->settings.deadline_ns;
  const uint64_t left_ns = deadline_ns - std::min(calls->now_ns(), deadline_ns);
  const uint64_t last_attempt_ns = deadline_ns - std::min(kAttemptNs, left_ns / 4);
  job->replies = std::vector<PartReply>(job->plan->parts().size());
  TxnId id;
  uint64_t age = 0;
  CombinerClient combiner(job);
  uint32_t denied_locks = 0;
  for (uint32_t retries = 0;; ++retries) {
    if (combiner.should_ask(denied_locks)) {
      if (age == 0) age = router->txn_shared()->next_id(0).birth;
      std::optional<TxnAnswer> combined = co_await combiner.ask(age);
      if (combined) co_return std::move(*combined);
    }
    if (job->replies.size() > 1) {
      id = router->txn_shared()->next_id(router->current_topology()->own_number);
      if (age == 0) age = id.birth;
    }
    CommitAttempt attempt(job, id, age,
                          combiner.may_ask() ? PartRole::combinable : PartRole::plain);
    TxnAnswer answer = co_await attempt.run();
    if (!attempt.may_retry()) co_return std::move(answer);
    if (attempt.was_denied_lock()) ++denied_locks;
    const uint64_t longest_ns = kFirstBackoffNs << std::min(retries, kBackoffDoublings);
    const uint64_t pause_ns = router->host()->random()->next() % longest_ns;
    if (!co_await calls->retry_after(pause_ns, last_attempt_ns)) co_return std::move(answer);
    router->txn_shared()->conflicts->add(1);
    ++job->steps.restarts;
  }
}

Async<TxnAnswer> attempt_txn(TxnJob* job, uint64_t age, uint64_t step_limit_ns) {
  Router* router = job->router;
  job->replies = std::vector<PartReply>(job->plan->parts().size());
  const TxnId id = router->txn_shared()->next_id(router->current_topology()->own_number);
  // The node that sent the transaction to this combiner has seen the level of shared commits.
  CommitAttempt attempt(job, id, age, PartRole::plain, step_limit_ns, kCombineLevel);
  TxnAnswer answer = co_await attempt.run();
  co_return std::move(answer);
}

}  // namespace grey::kv
