#include "txn/txn_plan.h"

#include <algorithm>
#include <map>

#include "layout/placement.h"
#include "layout/slots.h"
#include "shard/txn_evaluation.h"

namespace grey::kv {
namespace {

constexpr uint64_t kAllResultBytes = 256 << 20;

const std::vector<TxnOperation>& operations_of(const Txn& txn, Branch branch) {
  return branch == Branch::then ? txn.then : txn.otherwise;
}

}  // namespace

bool PartReply::take(const Operation& operation) {
  bytes = operation.value;
  return operation.code == KvCode::ok && decode_txn_reply(bytes.view(), this);
}

void PartReply::drop_values() {
  for (auto& branch : outcomes) withhold_values(&branch, KvCode::too_large);
  bytes = encode_txn_reply(*this);
  outcomes = {};
  (void)decode_txn_reply(bytes.view(), this);
}

void withhold_values(std::vector<TxnOutcome>* outcomes, KvCode code) {
  constexpr uint64_t kTinyValueBytes = 64;  // more than a sum, a size or a version
  for (TxnOutcome& outcome : *outcomes) {
    if (outcome.value.size > kTinyValueBytes) outcome = {code, outcome.revision};
  }
}

TxnPlan::TxnPlan(const Txn& txn, const ShardMap& map) : encoded_(encode_txn(txn)) {
  (void)decode_txn(encoded_.view(), &txn_);

  std::map<uint32_t, Part> parts;
  for (const TxnCompare& compare : txn_.compares) {
    parts[map.group_of(compare.key)].program.compares.push_back(compare);
  }
  uint32_t home = 0;
  for (const Branch branch : {Branch::then, Branch::otherwise}) {
    uint32_t position = 0;
    for (const TxnOperation& operation : operations_of(txn_, branch)) {
      const uint32_t group = map.group_of(operation.key);
      if (home == 0 && operation.verb != TxnVerb::get) home = group;
      Part& part = parts[group];
      (branch == Branch::then ? part.program.then : part.program.otherwise).push_back(operation);
      part.positions.at(index_of(branch)).push_back(position++);
    }
  }
  const auto is_get = [](const TxnOperation& operation) { return operation.verb == TxnVerb::get; };
  uint64_t readers = 0;
  for (auto& [group, part] : parts) {
    readers += std::ranges::any_of(part.program.then, is_get) ||
               std::ranges::any_of(part.program.otherwise, is_get);
    part.group = group;
    parts_.push_back(std::move(part));
  }
  has_gets_ = readers != 0;
  result_bytes_ = static_cast<uint32_t>(
      std::min<uint64_t>(kMaxResultBytes, kAllResultBytes / std::max<uint64_t>(readers, 1)));
  std::stable_partition(parts_.begin(), parts_.end(),
                        [home](const Part& part) { return part.group != home; });
}

bool TxnPlan::fails(size_t part, Branch branch, const TxnReply& reply) const {
  const auto& operations = operations_of(parts_[part].program, branch);
  const auto& outcomes = reply.outcomes.at(index_of(branch));
  for (size_t i = 0; i < std::min(operations.size(), outcomes.size()); ++i) {
    if (is_failure(operations[i].verb, outcomes[i].code)) return true;
  }
  return false;
}

std::string TxnPlan::recalled(Branch branch, const std::vector<PartReply>& replies) const {
  const auto& operations = operations_of(txn_, branch);
  if (!is_recalled(operations)) return {};
  RecalledResults results(operations.size());
  for (size_t part = 0; part + 1 < parts_.size(); ++part) {
    const auto& positions = parts_[part].positions.at(index_of(branch));
    const auto& outcomes = replies[part].outcomes.at(index_of(branch));
    if (outcomes.size() != positions.size()) return {};
    for (size_t i = 0; i < positions.size(); ++i) {
      results[positions[i]] = recalled_outcome(operations[positions[i]], outcomes[i]);
    }
  }
  return encode_recalled_results(results);
}

TxnAnswer TxnPlan::merge(bool held, const std::vector<PartReply>& replies) const {
  const Branch branch = branch_for(held);
  const auto& operations = operations_of(txn_, branch);
  TxnAnswer answer{.held = held};
  answer.outcomes.resize(operations.size());
  for (size_t part = 0; part < parts_.size(); ++part) {
    const auto& positions = parts_[part].positions.at(index_of(branch));
    const auto& outcomes = replies[part].outcomes.at(index_of(branch));
    if (outcomes.size() != positions.size()) return {KvCode::unknown_outcome};
    for (size_t i = 0; i < positions.size(); ++i) answer.outcomes[positions[i]] = outcomes[i];
  }
  for (uint32_t i = 0; i < operations.size(); ++i) {
    if (!is_failure(operations[i].verb, answer.outcomes[i].code)) continue;
    answer.failed_operation = i;
    break;
  }
  return answer;
}

}  // namespace grey::kv
