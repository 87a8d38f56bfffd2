#include "control_replay.h"

#include <algorithm>

#include "grey/glue/status.h"
#include "shard/revision.h"
#include "shard/txn.h"

namespace grey::sim {

bool ControlReplay::apply(AppliedState position, ByteView command) {
  kv::Txn txn;
  if (!kv::is_txn(command)) return false;
  if (!kv::decode_txn(command, &txn).ok()) {
    problem_ = "a transaction of the control group makes no sense";
    return false;
  }
  const bool holds = std::all_of(txn.compares.begin(), txn.compares.end(), [this](const auto& one) {
    const auto found = records_.find(string_of(one.key));
    if (one.kind == kv::CompareKind::missing) return found == records_.end();
    if (found == records_.end()) return false;
    if (one.kind == kv::CompareKind::revision_is) return found->second.revision == one.revision;
    return one.kind == kv::CompareKind::exists || found->second.value == string_of(one.value);
  });
  bool changed = false;
  for (const kv::TxnOperation& operation : holds ? txn.then : txn.otherwise) {
    if (operation.verb == kv::TxnVerb::get) continue;
    changed = true;
    if (operation.verb == kv::TxnVerb::erase) {
      records_.erase(string_of(operation.key));
    } else {
      records_[string_of(operation.key)] = {kv::revision_at(position.term, position.index),
                                            string_of(operation.value)};
    }
  }
  if (!changed) return false;
  log_.emplace_back(position, string_of(command));
  decode();
  return true;
}

ControlReplay::Entries ControlReplay::rewind(uint64_t index) {
  Entries undone;
  records_.clear();
  state_ = {};
  for (const auto& [position, command] : std::exchange(log_, {})) {
    if (position.index <= index) {
      apply(position, view_of(command));
    } else {
      undone.emplace_back(position, command);
    }
  }
  return undone;
}

void ControlReplay::decode() {
  state_ = {};
  for (const auto& [key, record] : records_) {
    const Status status =
        kv::decode_control_record(key, view_of(record.value), record.revision, &state_);
    if (!status.ok() && problem_.empty()) {
      problem_ = "the control state cannot be read, " + key + ": " + describe(status);
    }
  }
}

}  // namespace grey::sim
