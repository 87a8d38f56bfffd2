#include "upkeep/offline_engine.h"

#include <string>
#include <vector>

#include "control/control_reader.h"
#include "grey/glue/wait.h"
#include "layout/placement.h"
#include "shard/txn_records.h"

namespace grey::kv {

Status OfflineEngine::position(uint32_t group, AppliedState* out) const {
  PartitionState state{};
  state.struct_size = sizeof(state);
  const Status status = storage_->open_partition(group, &state);
  *out = {state.applied_index, state.applied_term};
  return status;
}

Status OfflineEngine::read_control_state(ControlState* out) const {
  AppliedState applied{};
  Status status = position(kControlGroup, &applied);
  if (!status.ok() || applied.index == 0) return status;
  Scope scope(loop_);
  ControlState state;
  status = wait_on(loop_, [&](Completion* done) {
    scope.spawn(read_stored_control_state(&scope, storage_, &state),
                [done](Status read) { done->complete(read); });
  });
  // The loop must have left the job before the scope is destroyed.
  (void)wait_on(loop_, [](Completion* done) { done->complete(ok_status()); });
  if (status.ok() && state.revision != 0) *out = state;
  return status;
}

Status OfflineEngine::get(uint32_t group, const std::string& key, std::string* value) const {
  struct Read final : ValueDone {
    void got(Status status, ByteView found) noexcept override {
      if (status.ok()) *value = string_of(found);
      done->complete(status.code == StatusCode::not_found ? ok_status() : status);
    }
    std::string* value = nullptr;
    Completion* done = nullptr;
  } read;
  read.value = value;
  return wait_on(loop_, [&](Completion* done) {
    read.done = done;
    storage_->submit_get(loop_, group, view_of(key), &read);
  });
}

Status OfflineEngine::read_shard(uint32_t group, StoredShard* out) const {
  *out = {};
  Status status = position(group, &out->applied);
  if (!status.ok() || out->applied.index == 0) return status;
  std::string offset;
  std::string split;
  status = get(group, txn_record_prefix(TxnRecord::revision_offset), &offset);
  if (status.ok()) status = get(group, txn_record_prefix(TxnRecord::split), &split);
  if (status.ok() && !offset.empty())
    status = decode_revision_record(view_of(offset), &out->revision_offset);
  if (status.ok() && !split.empty()) status = decode_split_state(view_of(split), &out->split);
  if (!status.ok()) out->split = {};
  return status;
}

Status OfflineEngine::write_shard(uint32_t group, const StoredShard& shard) const {
  const std::vector<std::pair<std::string, std::string>> records{
      {txn_record_prefix(TxnRecord::marker), "\1"},
      {txn_record_prefix(TxnRecord::revision_offset),
       encode_revision_record(shard.revision_offset)},
      {txn_record_prefix(TxnRecord::split), encode_split_state(shard.split)}};
  std::vector<WriteOp> ops;
  ops.reserve(records.size());
  for (const auto& [key, value] : records)
    ops.push_back({WriteKind::put, 0, view_of(key), view_of(value)});
  WriteBatch batch{};
  batch.struct_size = sizeof(batch);
  batch.partition = group;
  batch.applied_index = shard.applied.index;
  batch.applied_term = shard.applied.term;
  batch.ops = ops.data();
  batch.op_count = static_cast<uint32_t>(ops.size());
  Status status = make_status(StatusCode::busy);
  while (status.code == StatusCode::busy) {
    status = wait_on(loop_, [&](Completion* done) { storage_->submit_write(loop_, &batch, done); });
  }
  return status;
}

bool has_whole_map(const ControlState& state) {
  const ShardMap map = state.shard_map();
  if (!map.fault().empty() || state.groups.size() > map.groups()) return false;
  for (uint32_t group = state.cluster.shards + 1; group < map.groups(); ++group) {
    if (group >= state.groups.size() || state.groups[group].generation == 0) return false;
  }
  return true;
}

}  // namespace grey::kv
