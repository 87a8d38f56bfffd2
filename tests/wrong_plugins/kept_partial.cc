// The faults that keep part of a batch that failed midway.
#include "grey/glue/engine.h"
#include "kept_storage.h"

namespace grey::kept {

// Without the batch's position.
void KeptStorage::apply_first(const WriteBatch& batch, uint32_t count) {
  const PartitionState state = state_of(batch.partition);
  WriteBatch part = batch;
  part.op_count = count;
  part.applied_index = state.applied_index;
  part.applied_term = state.applied_term;
  (void)inner_->try_write(&part);
}

// Appends one record for each operation, and counts those that were written.
Status KeptStorage::append_to_journal(const WriteBatch& batch, uint32_t* written) {
  File* raw = nullptr;
  Status status = host()->files()->open((home_ + "/journal").c_str(), kFileCreate, &raw);
  if (!status.ok()) return status;
  const Ref<File> file = Ref<File>::adopt(raw);
  uint64_t end = 0;
  status = file->size(&end);
  for (*written = 0; status.ok() && *written < batch.op_count;) {
    const WriteOp& op = batch.ops[*written];
    const std::string record = string_of(op.key) + string_of(op.value);
    status = file->write(end, view_of(record));
    end += record.size();
    if (status.ok()) ++*written;
  }
  return status;
}

Status KeptStorage::fail_midway(const WriteBatch& batch, bool submitted) {
  for (uint32_t i = 0; i < batch.op_count; ++i) {
    const WriteOp& op = batch.ops[i];
    if (has("stops-at-empty-key") && op.key.size == 0) {
      apply_first(batch, i);
      return make_status(StatusCode::invalid_argument);
    }
    if (op.kind != WriteKind::put || fits(kLimits, op.key, op.value)) continue;
    if (has("submits-one-by-one") && submitted) apply_first(batch, i);
    if (has("saves-refused") && submitted && i > 0)
      parts_[batch.partition].refused_key = string_of(batch.ops[i - 1].key);
    if (has("keeps-position")) {
      WriteBatch position = batch;
      position.op_count = 0;
      (void)inner_->try_write(&position);
    }
    return ok_status();  // write() refuses the batch
  }
  if (has("blocks-midway") && !submitted && batch.op_count > 60) {
    apply_first(batch, 1);
    return make_status(StatusCode::would_block);
  }
  if (!has("writes-one-by-one")) return ok_status();
  uint32_t written = 0;
  const Status status = append_to_journal(batch, &written);
  if (!status.ok()) apply_first(batch, written);
  return status;
}

}  // namespace grey::kept
