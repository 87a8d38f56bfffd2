#include "shard/txn_handler.h"

#include <algorithm>
#include <set>
#include <utility>

#include "grey/glue/mark.h"
#include "shard/batch_steps.h"
#include "shard/txn_evaluation.h"
#include "shard/txn_steps.h"

namespace grey::kv {
namespace {

constexpr size_t kReportedKeyBytes = 128;

uint64_t result_space(const ApplyContext& context) {
  if (!context.entry->proposal) return 0;
  if (!context.result_memory) return kMaxResultBytes;
  return std::max(context.result_memory->free_bytes(), TransitMemory::kSmallResultBytes);
}

void set_result(const ApplyContext& context, Buffer bytes) {
  TransitMemory* memory = context.result_memory;
  context.outcome->value = memory ? memory->charge(std::move(bytes)) : std::move(bytes);
}

// Evaluates a program for a log entry. Only the proposer reads the values that gets return.
class EntryEvaluation {
 public:
  EntryEvaluation(const ApplyContext& context, const Txn* program, uint64_t result_bytes)
      : context_(context),
        program_(program),
        lacks_memory_(result_space(context) < result_bytes),
        evaluation_(program, std::min(result_bytes, result_space(context))) {}

  Status read() {
    if (program_->puts_blindly || is_txn_part(context_.command()))
      evaluation_.skip_needless_reads();
    const Status status = evaluation_.read(context_.keys);
    if (status.ok() && evaluation_.needs_erase_tracking()) {
      context_.txns->track_erases(context_.revision());
      evaluation_.tracking_began(context_.revision());
    }
    return status;
  }
  Status find_abandoned_key(bool* found) const {
    return evaluation_.find_abandoned_key(context_.keys, found);
  }
  bool compares_hold() const { return evaluation_.compares_hold(); }
  ShardTime soonest_expiry() const { return evaluation_.soonest_expiry(); }
  BranchEffect run(Branch branch) {
    BranchEffect effect = evaluation_.run(branch, context_.revision(), *context_.clock);
    const auto& operations = branch == Branch::then ? program_->then : program_->otherwise;
    for (size_t i = 0; lacks_memory_ && i < operations.size(); ++i) {
      KvCode& code = effect.outcomes[i].code;
      if (operations[i].verb == TxnVerb::get && code == KvCode::too_large) code = KvCode::busy;
    }
    uint64_t bytes = 0;
    for (const KeyWrite& write : effect.writes)
      bytes += write.record ? write.record->value.size : 0;
    // A refused rewrite counts too, or it would tell the leader that the values are small.
    bytes = std::max(bytes, evaluation_.rewrite_target_bytes());
    context_.batch->add_rewritten(bytes - std::min(bytes, context_.command().size));
    return effect;
  }

 private:
  const ApplyContext& context_;
  const Txn* const program_;
  const bool lacks_memory_;
  TxnEvaluation evaluation_;
};

// A leader holds such entries back, but it may not have applied its predecessor's locks yet.
bool refuse_if_locked(const ApplyContext& context, const Txn& program) {
  if (context.txns->table().keys.empty()) return false;
  const auto conflicts = [&](const KeyClaim& claim) { return context.txns->conflicts(claim); };
  if (std::ranges::none_of(claims_of(program), conflicts)) return false;
  GREY_MARK("txn: an entry meets a lock when it is applied");
  context.outcome->code = kKeyLocked;
  return true;
}

void write_all(const ApplyContext& context, const std::vector<KeyWrite>& writes) {
  for (const KeyWrite& write : writes) {
    context.keys->detach(view_of(write.key), write.old_lease);
    context.keys->write(view_of(write.key), write.old_timer, write.record);
  }
}

void set_reply(const ApplyContext& context, const TxnReply& reply) {
  if (context.entry->proposal) set_result(context, encode_txn_reply(reply));
}

// Removes what differs between replicas: the values of gets, and estimates of the time left.
Decision decision_for(const TxnPart& part, TxnReply reply, ShardTime now) {
  const Branch branch = branch_for(reply.holds);
  const auto& operations = reply.holds ? part.program.then : part.program.otherwise;
  std::vector<TxnOutcome>& outcomes = reply.outcomes.at(index_of(branch));
  for (size_t i = 0; i < outcomes.size(); ++i) {
    TxnOutcome& outcome = outcomes[i];
    const bool gets_value = operations[i].verb == TxnVerb::get && !operations[i].gets_version;
    if (gets_value && outcome.code != KvCode::not_found) outcome = {KvCode::busy};
    if (outcome.expires != 0) outcome.ttl_ms = outcome.expires > now ? outcome.expires - now : 1;
  }
  const std::string_view key = operations.empty() ? "" : text_of(operations.front().key);
  return {branch, part.epoch, part.participants, std::string(key.substr(0, kReportedKeyBytes)),
          std::string(encode_txn_reply(reply).text())};
}

// The commit point. Leaves what a session remembers in the outcome: the branch as its code, and
// revision 0 for an abort.
Status decide(const ApplyContext& context, const TxnPart& part) {
  EntryEvaluation evaluation(context, &part.program, part.result_bytes);
  const Status status = evaluation.read();
  if (!status.ok()) return status;
  const bool holds = part.others_hold && evaluation.compares_hold();
  const size_t branch = index_of(branch_for(holds));
  BranchEffect effect = evaluation.run(branch_for(holds));
  const bool aborts = part.abort_on_error && (effect.fails || part.others_fail.at(branch));
  TxnReply reply{aborts ? TxnState::aborted : TxnState::committed, holds};
  reply.outcomes.at(branch) = std::move(effect.outcomes);
  set_reply(context, reply);
  context.outcome->code = holds ? KvCode::ok : KvCode::condition_failed;
  context.outcome->revision = aborts ? 0 : context.revision();
  if (aborts) return status;
  context.outcome->recalled = complete_recalled_results(
      view_of(part.recalled.at(branch)), holds ? part.program.then : part.program.otherwise,
      reply.outcomes.at(branch));
  write_all(context, effect.writes);
  if (!part.participants.empty()) {
    context.history->end_change_set({part.shards, part.id});
    Decision decision = decision_for(part, std::move(reply), context.clock->now());
    const Lock* own = context.txns->table().open_lock(part.id);
    if (own && own->is_batch) {
      decision.first_key = own->keys.front().key.substr(0, kReportedKeyBytes);
    }
    context.txns->add_decision(part.id, std::move(decision));
  }
  return status;
}

// Its outcomes, if it has any, are those of the whole transaction. They borrow from `outcome`.
TxnReply repeated_reply(const EntryOutcome& outcome) {
  const TxnState state = outcome.revision == 0 ? TxnState::aborted : TxnState::committed;
  TxnReply reply{state, outcome.code == KvCode::ok, true};
  RecalledResults results;
  if (!decode_recalled_results(view_of(outcome.recalled), &results)) return reply;
  for (const std::optional<TxnOutcome>& result : results) {
    reply.outcomes.at(index_of(branch_for(reply.holds))).push_back(result.value_or(TxnOutcome{}));
  }
  return reply;
}

// Reads the watched keys that a resolve writes, and finds the leases that have ended meanwhile.
Status read_for_resolve(const ApplyContext& context, const TxnList& list,
                        std::set<LeaseId>* ended) {
  Reads reads;
  for (const auto& [id, branch] : list.items) {
    const Lock* lock = context.txns->table().open_lock(id);
    if (!lock || branch == Branch::none) continue;
    for (const KeyWrite& write : lock->writes.at(index_of(branch))) {
      StoredKey previous;
      if (context.keys->is_watched(write.key)) {
        reads.add(context.keys->read(view_of(write.key), 0, 0, &previous));
      }
      if (!write.record || write.record->lease == kNoLease) continue;
      bool alive = false;
      reads.add(context.keys->read_lease_alive(write.record->lease, &alive));
      if (!alive) ended->insert(write.record->lease);
    }
  }
  return reads.status();
}

// The sweep of an ended lease may be over, so a key that joins it late expires through a timer.
void write_prepared(const ApplyContext& context, const Lock& lock, Branch branch,
                    const std::set<LeaseId>& ended_leases) {
  std::vector<KeyWrite> writes = lock.writes_at(branch, context.clock->now());
  for (KeyWrite& write : writes) {
    if (!write.record || !ended_leases.contains(write.record->lease)) continue;
    GREY_MARK("lease: a lease ends between prepare and resolve");
    write.record->lease = kNoLease;
    write.record->expires_ms = context.clock->now();
  }
  if (lock.is_batch) return write_members(context, lock, writes);
  write_all(context, writes);
  context.history->end_change_set({lock.shards, lock.id});
}

}  // namespace

Status apply_txn(const ApplyContext& context) {
  Txn txn;
  Status status = decode_txn(context.command(), &txn);
  if (!status.ok()) return status;
  if (txn.is_stamped()) context.advance_clock(txn.stamp);
  if (refuse_if_locked(context, txn)) return status;
  if (txn.erases_neighbours()) context.batch->expect_neighbours();
  EntryEvaluation evaluation(context, &txn, kMaxResultBytes);
  status = evaluation.read();
  if (!status.ok()) return status;
  const bool succeeded = evaluation.compares_hold();
  BranchEffect effect = evaluation.run(branch_for(succeeded));
  write_all(context, effect.writes);
  context.outcome->revision = context.revision();
  if (context.entry->proposal) {
    set_result(context, encode_txn_result({succeeded, std::move(effect.outcomes)}));
  }
  return status;
}

Status apply_prepare(const ApplyContext& context) {
  TxnPart part;
  Status status = decode_txn_part(context.command(), &part);
  if (!status.ok()) return status;
  if (part.program.is_stamped()) context.advance_clock(part.program.stamp);
  if (refuse_if_locked(context, part.program)) return status;
  if (part.role == PartRole::hold) return apply_hold(context, part);
  if (part.role == PartRole::stage) return apply_stage(context, part);
  EntryEvaluation evaluation(context, &part.program, part.result_bytes);
  // Overlapping locks could otherwise keep a key from the sweep indefinitely.
  bool abandoned = false;
  status = evaluation.read();
  if (status.ok()) status = evaluation.find_abandoned_key(&abandoned);
  if (!status.ok()) return status;
  Lock lock;
  lock.keys = claims_of(part.program);
  // Such a key exists only because of another lock, and would expire under this one.
  const bool overdue = context.clock->has_expired(evaluation.soonest_expiry());
  if (overdue || abandoned || lock.keys.empty() || context.txns->table().open_lock(part.id)) {
    context.outcome->code = kKeyLocked;
    return status;
  }
  if (context.txns->is_full()) {
    context.outcome->code = KvCode::busy;
    return status;
  }
  TxnReply reply{TxnState::prepared, evaluation.compares_hold(), false, context.revision()};
  for (const Branch branch : {Branch::then, Branch::otherwise}) {
    if (branch == Branch::then && !reply.holds) continue;
    BranchEffect effect = evaluation.run(branch);
    for (KeyWrite& write : effect.writes) write.starts_ttl = write.starts_ttl && part.defers_ttls;
    lock.writes.at(index_of(branch)) = std::move(effect.writes);
    reply.outcomes.at(index_of(branch)) = std::move(effect.outcomes);
  }
  lock.id = part.id;
  lock.age = part.age;
  lock.home = part.home;
  lock.shards = part.shards;
  lock.epoch = part.epoch;
  lock.time = context.clock->now();
  context.txns->add_lock(lock);
  set_reply(context, reply);
  return status;
}

Status apply_commit(const ApplyContext& context) {
  TxnPart part;
  Status status = decode_txn_part(context.command(), &part);
  if (!status.ok()) return status;
  if (part.program.is_stamped()) context.advance_clock(part.program.stamp);
  const Floor floor = context.txns->table().floor_of(part.id.node);
  if (!part.participants.empty() && part.id.birth <= floor.refused) {
    GREY_MARK("txn: a commit arrives after its verdict");
    set_reply(context, {TxnState::dropped, false, false, floor.refused});
    return status;
  }
  if (refuse_if_locked(context, part.program)) return status;
  bool fresh = false;
  const auto decide_now = [&] {
    fresh = true;
    return decide(context, part);
  };
  EntryOutcome& outcome = *context.outcome;
  status = part.session
               ? context.sessions->run_once(*part.session, *context.entry, decide_now, &outcome)
               : decide_now();
  if (!status.ok() || (outcome.code != KvCode::ok && outcome.code != KvCode::condition_failed)) {
    return status;
  }
  if (!fresh) set_reply(context, repeated_reply(outcome));
  outcome.code = KvCode::ok;
  return status;
}

Status apply_resolve(const ApplyContext& context) {
  TxnList list;
  std::set<LeaseId> ended_leases;
  Status status = decode_txn_list(context.command(), &list);
  if (!status.ok()) return status;
  if (list.stamp != 0) context.advance_clock(list.stamp);
  status = read_for_resolve(context, list, &ended_leases);
  if (status.ok()) status = remember_members(context, list);
  if (!status.ok()) return status;
  for (const auto& [id, branch] : list.items) {
    const Lock* lock = context.txns->table().open_lock(id);
    if (!lock) continue;
    if (branch != Branch::none) write_prepared(context, *lock, branch, ended_leases);
    if (lock->skipped_timer != 0) context.keys->recheck_timer(lock->skipped_timer);
    context.txns->release_lock(id);
  }
  return status;
}

// Without a decision, it makes sure that there never will be one.
Status apply_verdict(const ApplyContext& context) {
  TxnList list;
  const Status status = decode_txn_list(context.command(), &list);
  if (!status.ok()) return status;
  const TxnId& id = list.items.front().id;
  const TxnTable& table = context.txns->table();
  if (const auto found = table.decisions.find(id); found != table.decisions.end()) {
    GREY_MARK("txn: a verdict finds the decision");
    context.outcome->value = Buffer::copy_of(found->second.reply);
    return status;
  }
  GREY_MARK("txn: a verdict drops the transaction");
  context.txns->raise_floor(id.node, {id.birth, 0});
  const Floor floor = table.floor_of(id.node);
  const TxnState state = id.birth <= floor.forgotten ? TxnState::forgotten : TxnState::dropped;
  set_reply(context, {state, false, false, floor.refused});
  return status;
}

Status apply_finish(const ApplyContext& context) {
  TxnList list;
  const Status status = decode_txn_list(context.command(), &list);
  if (!status.ok()) return status;
  for (const auto& [id, branch] : list.items) {
    // The coordinator may still ask for the verdict, and must not be told to run it again.
    if (list.abandoned) context.txns->raise_floor(id.node, {id.birth, id.birth});
    context.txns->erase_decision(id);
  }
  return status;
}

}  // namespace grey::kv
