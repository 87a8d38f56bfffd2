#include "backup/initial_data.h"

#include <cstring>
#include <utility>

#include "backup/restored_file.h"
#include "backup/restoring/restored_storage.h"
#include "grey/glue/plugin.h"
#include "layout/access_file.h"
#include "layout/engine_owner.h"
#include "layout/small_file.h"
#include "runtime/engine_pages.h"
#include "runtime/own_identity.h"
#include "shard/arena.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

constexpr uint32_t kRewritePageItems = 8192;
constexpr uint64_t kRewritePageBytes = 4 << 20;

Status add_rewrite(const ScanItem& item, uint64_t revision, Arena* arena,
                   std::vector<WriteOp>* ops) {
  ValueRecord record;
  const Status status = decode_value_record(item.value, &record);
  if (!status.ok()) return status;
  record.revision = revision;
  uint8_t* key = arena->take(item.key.size + record.encoded_bytes());
  uint8_t* value = key + item.key.size;
  std::memcpy(key, item.key.data, item.key.size);
  encode_value_record(record, value);
  ops->push_back({WriteKind::put, 0, {key, item.key.size}, {value, record.encoded_bytes()}});
  return status;
}

}  // namespace

Status InitialData::check(ErrorText* error) {
  const Identity identity = own_identity(host_);
  bool foreign = has_foreign_engine(host_);
  if (identity.number == 0) {
    RestoredFile file;
    const Status restored = load_restored_file(host_->files(), &file);
    if (restored.code == StatusCode::not_found) {
      file.settings = read_settings(host_->config());
    } else if (!restored.ok()) {
      return ok_status();  // the bootstrap refuses to start, with a better message
    }
    restored_index_ = file.settings.restored.begin_index;
    bool has_data = false;
    for (uint32_t partition = 0; partition <= file.settings.shards; ++partition) {
      PartitionState state{};
      state.struct_size = sizeof(state);
      const Status status = storage_->open_partition(partition, &state);
      if (!status.ok() && !restored.ok() && !foreign) continue;  // its replica will report that
      if (!status.ok()) {
        set_error(error, "cannot read the storage engine: " + describe(status));
        return status;
      }
      if (state.applied_index == 0) continue;
      has_data = true;
      foreign = foreign || !restored.ok() || partition == 0;  // a restore has no control state
      if (state.applied_index == restored_index_) pending_.push_back(partition);
    }
    if (restored.ok() && !has_data && file.settings.nodes() == 1) {
      set_error(error, "the restored data is missing; empty the data directory and restore again");
      return make_status(StatusCode::failed_precondition);
    }
    foreign = foreign && has_data;
  }
  if (foreign) {
    set_error(error, std::string(kForeignEngineProblem) + "; " + kForeignEngineRemedy);
    return make_status(StatusCode::corruption);
  }
  mark_engine_as_own(host_);
  return ok_status();
}

void InitialData::prepare(const GenesisRecord& record, std::function<void(Status)> done) {
  const bool admitted = record.admission.number != 0;
  first_revision_ = record.revisions.first;
  if (!admitted && first_revision_ == 0) return done(ok_status());  // restored by version 0.2.0
  if (admitted && !std::exchange(discards_, true)) {
    log_line(host_, LogLevel::warning,
             "discarding the restored backup, because this node is joining a running cluster. To "
             "roll a cluster back, stop all its nodes before restoring");
  }
  if (scope_.stopping()) return;
  scope_.spawn(discards_ ? discard() : rewrite(), [this, done = std::move(done)](Status status) {
    if (!scope_.stopping()) done(status);
  });
}

Async<Status> InitialData::discard() {
  for (; !pending_.empty(); pending_.pop_back()) {
    Awaited<Status> dropped;
    storage_->submit_drop(scope_.loop(), pending_.back(), completion(dropped.callback()));
    const Status status = co_await dropped;
    if (!status.ok() || scope_.stopping()) co_return status;
  }
  co_return remove_restored_files();
}

Async<Status> InitialData::rewrite() {
  const bool keeps_records = own_identity(host_).level >= kProvisionalRecordsLevel;
  for (; !pending_.empty(); pending_.pop_back()) {
    Status status = ok_status();
    if (!keeps_records) status = co_await rewrite_partition(pending_.back());
    // The position moves last, so a partition is repeated after a crash.
    if (status.ok()) status = co_await write(pending_.back(), first_revision_, nullptr, 0);
    if (!status.ok() || scope_.stopping()) co_return status;
  }
  Awaited<Status> flushed;
  storage_->submit_flush(scope_.loop(), completion(flushed.callback()));
  co_return co_await flushed;
}

Async<Status> InitialData::rewrite_partition(uint32_t partition) {
  const std::string start = next_key_.empty() ? string_of({&kDataPrefix, 1}) : next_key_;
  EnginePages pages(&scope_, storage_, partition, start, string_of({&kDataEnd, 1}));
  pages.max_items = kRewritePageItems;
  pages.max_bytes = kRewritePageBytes;
  pages.retries_busy = false;
  while (co_await pages.next()) {
    Arena arena;
    std::vector<WriteOp> ops;
    for (const ScanItem& item : pages.items()) {
      const Status status = add_rewrite(item, first_revision_, &arena, &ops);
      if (!status.ok()) co_return status;
    }
    const Status status = co_await write(partition, restored_index_, ops.data(), ops.size());
    if (!status.ok()) co_return status;
    next_key_ = pages.more() ? string_of(ops.back().key) + '\0' : "";
  }
  co_return pages.status();
}

Async<Status> InitialData::write(uint32_t partition, uint64_t index, const WriteOp* ops,
                                 size_t count) {
  WriteBatch batch{};
  batch.struct_size = sizeof(batch);
  batch.partition = partition;
  batch.applied_index = index;
  batch.applied_term = kBeginTerm;
  batch.ops = ops;
  batch.op_count = static_cast<uint32_t>(count);
  Awaited<Status> written;
  storage_->submit_write(scope_.loop(), &batch, completion(written.callback()));
  co_return co_await written;
}

// The backup's access rules could outrank the cluster's. The marker is removed last, because it
// shows that something is left. Blocks briefly, before the node serves.
Status InitialData::remove_restored_files() {
  Files* files = host_->files();
  const auto synced = [files](Status removed) {
    const bool gone = removed.ok() || removed.code == StatusCode::not_found;
    return gone ? files->sync_directory(kGenesisFolder) : removed;
  };
  const Status status = synced(files->remove(kAccessFilePath));
  return status.ok() ? synced(remove_restored_file(files)) : status;
}

}  // namespace grey::kv
