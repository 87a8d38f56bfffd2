#include "txn/combine/batch.h"

#include <algorithm>
#include <set>
#include <utility>

#include "grey/glue/mark.h"

namespace grey::kv {
namespace {

std::string recalled_of_member(const std::vector<TxnOperation>& operations,
                               const std::vector<TxnOutcome>& outcomes) {
  if (!is_recalled(operations)) return {};
  RecalledResults results(operations.size());
  for (size_t i = 0; i < results.size(); ++i)
    results[i] = recalled_outcome(operations[i], outcomes[i]);
  return encode_recalled_results(results);
}

}  // namespace

// A flag makes the leader stamp the entry.
Txn BatchShard::claims() const {
  Txn program;
  for (const auto& [name, key] : keys) {
    program.then.push_back({key.exclusive ? TxnVerb::put : TxnVerb::get, view_of(name)});
    if (key.exclusive && is_stamped) program.then.back().flags = kKeepTtl;
  }
  return program;
}

std::vector<uint8_t> BatchShard::sessions() const {
  std::vector<uint8_t> bytes(session_members.size() * kSessionBytes);
  for (size_t i = 0; i < session_members.size(); ++i) {
    write_session(*session_members[i]->session, &bytes[i * kSessionBytes]);
  }
  return bytes;
}

bool BatchShard::take_state(ByteView reply) {
  HeldState held;
  if (!decode_held_state(reply, &held) || held.keys.size() != keys.size() ||
      held.fresh.size() != session_members.size()) {
    return false;
  }
  time = held.time;
  lag_ms = held.lag_ms;
  revisions = {held.revision};
  staged.is_batch = true;
  for (auto& [name, key] : keys) {
    key.state = std::move(held.keys[staged.keys.size()]);
    staged.keys.push_back({name, key.exclusive});
  }
  // An ordinary commit gives a repeated serial its response.
  std::set<std::pair<ClientId, uint64_t>> serials;
  for (size_t i = 0; i < session_members.size(); ++i) {
    const CommandSession& session = *session_members[i]->session;
    if (held.fresh[i] && serials.emplace(session.client, session.serial).second) continue;
    GREY_MARK("txn: a batch leaves out a repeated serial");
    session_members[i]->fate = BatchMember::Fate::not_combinable;
  }
  return true;
}

TxnBatch::TxnBatch(const BatchMembers* members) : members_(members) {
  for (const auto& member : *members) {
    for (const TxnPlan::Part& part : member->plan.parts()) {
      BatchShard& shard = shards_[part.group];
      for (const KeyClaim& claim : claims_of(part.program))
        shard.keys[claim.key].exclusive |= claim.exclusive;
      if (!part.program.only_reads()) ++shard.writers;
      shard.is_stamped = shard.is_stamped || part.program.is_stamped();
    }
    if (member->session) shards_[member->home()].session_members.push_back(member.get());
  }
}

size_t TxnBatch::evaluate() {
  const auto is_held = [this](const TxnPlan::Part& part) { return shards_.at(part.group).is_held; };
  size_t evaluated = 0;
  for (const auto& member : *members_) {
    if (bytes_ >= kBatchValueBytes) break;
    if (member->fate != BatchMember::Fate::waits ||
        !std::ranges::all_of(member->plan.parts(), is_held))
      continue;
    if (has_values_of(*member)) {
      evaluate_member(member.get());
      ++evaluated;
    } else {
      member->fate = BatchMember::Fate::not_combinable;
    }
  }
  return evaluated;
}

bool TxnBatch::has_values_of(const BatchMember& member) const {
  return std::ranges::all_of(member.plan.parts(), [this](const TxnPlan::Part& part) {
    const auto is_known = [&](const auto& item) {
      const StoredKey& state = shards_.at(part.group).keys.at(text_of(item.key)).state;
      return state.head.size() == state.value_size && state.value_size <= kMaxHeldValueBytes;
    };
    return std::ranges::all_of(part.program.compares, is_known) &&
           std::ranges::all_of(part.program.then, is_known) &&
           std::ranges::all_of(part.program.otherwise, is_known);
  });
}

void TxnBatch::evaluate_member(BatchMember* member) {
  const auto& parts = member->plan.parts();
  std::vector<TxnEvaluation> evaluations;
  evaluations.reserve(parts.size());
  for (const TxnPlan::Part& part : parts) {
    const auto& keys = shards_.at(part.group).keys;
    evaluations.emplace_back(&part.program, kMaxResultBytes).assume([&keys](std::string_view key) {
      return keys.at(key).state;
    });
  }
  TxnReply reply{TxnState::committed,
                 std::ranges::all_of(evaluations, &TxnEvaluation::compares_hold)};
  const Branch branch = branch_for(reply.holds);
  const auto& operations = reply.holds ? member->plan.txn().then : member->plan.txn().otherwise;
  std::vector<TxnOutcome>& outcomes = reply.outcomes.at(index_of(branch));
  outcomes.resize(operations.size());
  std::vector<BranchEffect> effects(parts.size());
  for (size_t i = 0; i < parts.size(); ++i) {
    const BatchShard& shard = shards_.at(parts[i].group);
    const uint64_t revision = parts[i].program.only_reads() ? 0 : shard.revisions.back();
    effects[i] = evaluations[i].run_at(branch, revision, shard.time);
    for (TxnOutcome& outcome : effects[i].outcomes) {
      if (outcome.expires != 0) outcome.ttl_ms -= std::min(shard.lag_ms, outcome.ttl_ms - 1);
    }
    const auto& positions = parts[i].positions.at(index_of(branch));
    for (size_t at = 0; at < positions.size(); ++at)
      outcomes[positions[at]] = effects[i].outcomes[at];
  }
  const bool aborts = member->abort_on_error && std::ranges::any_of(effects, &BranchEffect::fails);
  if (aborts) {
    GREY_MARK("txn: a member of a batch aborts");
    reply.state = TxnState::aborted;
    for (BranchEffect& effect : effects) effect.writes.clear();
  }

  for (size_t i = 0; i < parts.size(); ++i) {
    const bool has_session = member->session && i + 1 == parts.size();
    if (effects[i].writes.empty() && !has_session) continue;
    BatchShard& shard = shards_.at(parts[i].group);
    LockMember staged{member->id, static_cast<uint32_t>(parts.size()), shard.revisions.back(),
                      static_cast<uint32_t>(effects[i].writes.size())};
    shard.revisions.pop_back();
    if (has_session) {
      staged.session = member->session;
      staged.held = reply.holds;
      staged.aborted = aborts;
      if (member->recalls_results && !aborts)
        staged.recalled = keep(recalled_of_member(operations, outcomes));
    }
    shard.staged.members.push_back(staged);
    for (const KeyWrite& write : effects[i].writes) stage_write(write, &shard);
  }
  member->reply = encode_txn_reply(reply);
  member->fate = BatchMember::Fate::evaluated;
  bytes_ += member->reply.size();
}

void TxnBatch::stage_write(KeyWrite write, BatchShard* shard) {
  BatchShard::Key& key = shard->keys.at(write.key);
  StoredKey after;
  if (write.record) {
    ValueRecord& record = *write.record;
    record.value = view_of(keep(string_of(record.value)));
    // A TTL that it keeps from an earlier member starts at the resolve too.
    write.starts_ttl = write.starts_ttl || (key.starts_ttl && record.expires_ms != 0);
    after = {true,         record.revision,  record.value.size, Buffer::copy_of(record.value),
             record.lease, record.expires_ms};
  }
  key.state = std::move(after);
  key.starts_ttl = write.starts_ttl;
  bytes_ += write.key.size();
  shard->staged.writes.at(index_of(Branch::then)).push_back(write);
}

std::string_view TxnBatch::keep(std::string bytes) {
  bytes_ += bytes.size();
  return kept_.emplace_front(std::move(bytes));
}

}  // namespace grey::kv
