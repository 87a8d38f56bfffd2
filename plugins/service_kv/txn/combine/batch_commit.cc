#include "txn/combine/batch_commit.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "grey/glue/mark.h"

namespace grey::kv {
namespace {

class BatchCommit {
 public:
  BatchCommit(Router* router, const BatchMembers* members, StepLimit* limit);

  Async<> run();

 private:
  using Fate = BatchMember::Fate;

  Async<ShardReply> send(uint32_t group, const TxnPart& part, uint64_t deadline_ns);
  uint32_t choose_home();
  uint64_t step_deadline_ns() const {
    return std::min(commit_by_ns_, calls_->now_ns() + limit_->ns());
  }
  Async<> hold(uint32_t group, BatchShard* shard);
  Async<std::vector<uint64_t>> reserve_revisions(uint32_t group, size_t count,
                                                 uint64_t deadline_ns);
  void leave_out(uint32_t group, KvCode why);
  Async<bool> stage(Participant* participant);
  Async<Fate> decide();

  Router* const router_;
  InternalCalls* const calls_ = router_->calls();
  const BatchMembers& members_;
  StepLimit* const limit_;
  TxnBatch batch_{&members_};
  TxnPart common_;  // of all steps
  uint64_t commit_by_ns_ = UINT64_MAX;
  uint64_t verdict_by_ns_ = 0;
  std::vector<Participant> participants_;  // the shards that are held
  bool is_home_available_ = true;
  bool is_round_measured_ = false;
};

BatchCommit::BatchCommit(Router* router, const BatchMembers* members, StepLimit* limit)
    : router_(router), members_(*members), limit_(limit) {
  const Topology& topology = *router->current_topology();
  common_.type = CommandType::prepare;
  common_.id = router->txn_shared()->next_id(topology.own_number);
  common_.age = UINT64_MAX;
  common_.epoch = topology.control->cluster.epoch;
  common_.home = choose_home();
  common_.shards = static_cast<uint32_t>(batch_.shards().size());
  common_.result_bytes = kBatchValueBytes / common_.shards;
  common_.holds_locks = true;
  for (const auto& member : members_) {
    common_.age = std::min(common_.age, member->age);
    commit_by_ns_ = std::min(commit_by_ns_, member->commit_by_ns);
    verdict_by_ns_ = std::max(verdict_by_ns_, member->operation->deadline_ns);
  }
}

// With the members' own home, their keys depend on no other shard than if each committed by itself.
// If their homes differ, the shard that this node was asked as the leader of saves a hop.
uint32_t BatchCommit::choose_home() {
  const uint32_t home = members_.front()->home();
  const auto shares_home = [home](const auto& member) { return member->home() == home; };
  if (std::ranges::all_of(members_, shares_home)) return home;
  GREY_MARK("txn: a batch has members with different homes");
  const uint32_t asked = members_.front()->operation->group;
  return batch_.shards().contains(asked) ? asked : batch_.shards().begin()->first;
}

Async<> BatchCommit::run() {
  router_->resolver()->send_resolves();
  std::vector<Async<>> holds;
  holds.reserve(batch_.shards().size());
  for (auto& [group, shard] : batch_.shards()) holds.push_back(hold(group, &shard));
  co_await when_all(std::move(holds));

  const size_t evaluated = batch_.evaluate();
  std::vector<Async<bool>> stages;
  stages.reserve(participants_.size());
  for (Participant& participant : participants_) stages.push_back(stage(&participant));
  const std::vector<bool> staged = co_await when_all(std::move(stages));

  // Members that write nothing need the commit too: it proves that no lock was dropped.
  Fate fate = Fate::not_now;
  const bool is_staged = std::count(staged.begin(), staged.end(), false) == 0;
  if (is_staged && evaluated != 0 && is_home_available_) {
    fate = co_await decide();
  }
  if (fate == Fate::committed) {
    router_->resolver()->complete({common_.id, Branch::then}, common_.home, participants_, false,
                                  nullptr);
    router_->txn_shared()->commits->add(static_cast<double>(evaluated));
    if (evaluated > 1) {
      GREY_MARK("txn: transactions share a commit");
      router_->txn_shared()->combined->add(static_cast<double>(evaluated));
    }
  } else if (fate == Fate::not_now) {
    for (const Participant& participant : participants_) {
      router_->resolver()->resolve(participant.group, {common_.id, Branch::none}, nullptr);
    }
  }
  for (const auto& member : members_) {
    if (member->fate == Fate::evaluated) member->fate = fate;
  }
}

// No step is sent twice, as for a single transaction.
Async<ShardReply> BatchCommit::send(uint32_t group, const TxnPart& part, uint64_t deadline_ns) {
  return calls_->ask_shard({OperationKind::txn_step, group, encode_txn_part(part), deadline_ns});
}

Async<> BatchCommit::hold(uint32_t group, BatchShard* shard) {
  const uint64_t began_ns = calls_->now_ns();
  const uint64_t deadline_ns = step_deadline_ns();
  const std::vector<uint8_t> sessions = shard->sessions();
  TxnPart part = common_;
  part.role = PartRole::hold;
  part.program = shard->claims();
  part.body = {sessions.data(), sessions.size()};
  Async<ShardReply> holding = send(group, part, deadline_ns);
  const size_t wanted = std::max<size_t>(shard->writers, 1);
  // Repeated attempts that are refused would fill the logs with reservations.
  const bool reserves = members_.front()->refusals == 0;
  const size_t early = reserves ? wanted - 1 : 0;
  std::vector<uint64_t> reserved = co_await reserve_revisions(group, early, deadline_ns);
  const ShardReply held = co_await holding;
  const bool took_round = held->code == KvCode::ok || held->code == KvCode::unknown_outcome;
  if (took_round && !std::exchange(is_round_measured_, true)) {
    limit_->observe(calls_->now_ns() - began_ns);
  }

  std::vector<uint64_t>& revisions = shard->revisions;
  if (held->code == KvCode::ok && shard->take_state(held->value.view())) {
    // While the hold waited, other writes may have given its keys higher revisions than these.
    for (const uint64_t revision : reserved) {
      if (revision > held->revision) revisions.push_back(revision);
    }
    if (revisions.size() < wanted) {
      GREY_MARK("txn: a batch reserves revisions again");
      reserved = co_await reserve_revisions(group, wanted - revisions.size(), step_deadline_ns());
      revisions.insert(revisions.end(), reserved.begin(), reserved.end());
    }
  }
  if (revisions.size() < wanted) co_return leave_out(group, held->code);
  std::ranges::sort(revisions, std::greater());
  shard->is_held = true;
  participants_.push_back({group, held->revision});
}

// A revision is a log position, so each takes an empty entry. Returns those that succeed.
Async<std::vector<uint64_t>> BatchCommit::reserve_revisions(uint32_t group, size_t count,
                                                            uint64_t deadline_ns) {
  const Buffer empty = encode_txn({});
  std::vector<Async<ShardReply>> entries(count);
  for (auto& entry : entries)
    entry = calls_->ask_shard({OperationKind::txn, group, empty, deadline_ns});
  std::vector<uint64_t> revisions;
  for (auto& entry : entries) {
    const ShardReply reply = co_await entry;
    if (reply->code == KvCode::ok) revisions.push_back(reply->revision);
  }
  co_return revisions;
}

// The batch continues without the shard and its members.
void BatchCommit::leave_out(uint32_t group, KvCode why) {
  GREY_MARK("txn: a batch continues without a shard");
  if (group == common_.home && why != kKeyLocked) is_home_available_ = false;
  if (why == KvCode::ok || why == KvCode::unknown_outcome) {
    router_->resolver()->resolve(group, {common_.id, Branch::none}, nullptr);
  }
  for (const auto& member : members_) {
    if (std::ranges::count(member->plan.parts(), group, &TxnPlan::Part::group) == 0) continue;
    member->start_by_ns = std::min(member->start_by_ns, calls_->now_ns() + limit_->ns());
    ++member->refusals;
    if (why != kKeyLocked) member->fate = Fate::not_now;
  }
}

Async<bool> BatchCommit::stage(Participant* participant) {
  const Lock& lock = batch_.shards().at(participant->group).staged;
  if (lock.members.empty()) co_return true;
  const std::string record = encode_lock(lock);
  TxnPart part = common_;
  part.role = PartRole::stage;
  part.body = view_of(record);
  const ShardReply reply = co_await send(participant->group, part, step_deadline_ns());
  participant->revision = reply->revision;
  co_return reply->code == KvCode::ok;
}

// In doubt, the locks stay until their shards get the verdict.
Async<BatchMember::Fate> BatchCommit::decide() {
  TxnPart part = common_;
  part.type = CommandType::commit;
  part.participants = participants_;
  const ShardReply commit = co_await send(part.home, part, commit_by_ns_);
  PartReply reply;
  if (!reply.take(*commit)) {
    if (commit->code != KvCode::ok && commit->code != KvCode::unknown_outcome)
      co_return Fate::not_now;
    GREY_MARK("txn: a combiner asks for the verdict");
    InternalCall call{OperationKind::txn_step, part.home,
                      encode_txn_list({CommandType::verdict, false, {{part.id}}}), verdict_by_ns_,
                      true};
    const ShardReply verdict = co_await calls_->ask_shard(std::move(call));
    if (!reply.take(*verdict)) co_return Fate::in_doubt;
  }
  if (reply.state == TxnState::committed) co_return Fate::committed;
  if (reply.state != TxnState::dropped) co_return Fate::in_doubt;
  router_->txn_shared()->pass_floor(reply.revision);
  co_return Fate::not_now;
}

// An ordinary commit takes one round less than a batch.
Async<> commit_alone(Router* router, BatchMember* member, uint64_t step_limit_ns) {
  using Fate = BatchMember::Fate;
  GREY_MARK("txn: a combiner commits a member alone");
  TxnJob job(router, member->plan.txn(),
             {.deadline_ns = member->operation->deadline_ns,
              .abort_on_error = member->abort_on_error,
              .session = member->session,
              .recalls_results = member->recalls_results});
  job.memory.open(router->results(), nullptr);
  const uint64_t now_ns = router->calls()->now_ns();
  const uint64_t left_ns = member->commit_by_ns - std::min(now_ns, member->commit_by_ns);
  TxnAnswer answer = co_await attempt_txn(&job, member->age, std::min(step_limit_ns, left_ns / 2));
  if (answer.code != KvCode::ok) {
    member->fate = answer.code == KvCode::unknown_outcome ? Fate::in_doubt : Fate::not_now;
  } else if (answer.repeated) {
    member->fate = Fate::not_combinable;
  } else {
    TxnReply reply{answer.aborted ? TxnState::aborted : TxnState::committed, answer.held};
    reply.outcomes.at(index_of(branch_for(answer.held))) = std::move(answer.outcomes);
    member->reply = encode_txn_reply(reply);
    member->fate = Fate::committed;
  }
}

}  // namespace

// A member that has not waited starts a batch even alone, because the batch's locks send the
// contenders to the combiner. So does one with gets, whose values only a hold limits.
Async<> commit_batch(Router* router, const BatchMembers* members, StepLimit* limit) {
  BatchMember* first = members->front().get();
  if (members->size() == 1 && first->has_waited && !first->plan.has_gets()) {
    co_await commit_alone(router, first, limit->ns());
  } else {
    BatchCommit commit(router, members, limit);
    co_await commit.run();
  }
}

}  // namespace grey::kv
