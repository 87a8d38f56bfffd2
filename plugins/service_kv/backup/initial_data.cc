#include "backup/initial_data.h"

#include <cstring>
#include <utility>

#include "backup/restored_file.h"
#include "grey/glue/plugin.h"
#include "layout/access_file.h"
#include "layout/engine_owner.h"
#include "layout/small_file.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

constexpr uint32_t kRewritePageItems = 8192;
constexpr uint64_t kRewritePageBytes = 4 << 20;

}  // namespace

Status InitialData::check(ErrorText* error) {
  Identity identity{};
  identity.struct_size = sizeof(identity);
  host_->identity(&identity);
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
  done_ = std::move(done);
  next_step(ok_status());
}

void InitialData::next_step(Status status) {
  if (!status.ok() || stopped_) return finish(status);
  Loop* loop = host_->loop(0);
  if (pending_.empty()) {
    if (discards_) return finish(remove_restored_files());
    return storage_->submit_flush(loop, completion([this](Status result) { finish(result); }));
  }
  if (discards_) {
    return storage_->submit_drop(loop, pending_.back(),
                                 completion([this](Status result) { partition_ended(result); }));
  }
  ScanRequest request{};
  request.struct_size = sizeof(request);
  request.partition = pending_.back();
  request.start = next_key_.empty() ? ByteView{&kDataPrefix, 1} : view_of(next_key_);
  request.end = {&kDataEnd, 1};
  request.max_items = kRewritePageItems;
  request.max_bytes = kRewritePageBytes;
  storage_->submit_scan(loop, &request, this);
}

void InitialData::partition_ended(Status status) {
  if (status.ok()) {
    pending_.pop_back();
    next_key_.clear();
  }
  next_step(status);
}

void InitialData::page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept {
  ops_.clear();
  arena_.clear(0);
  for (uint32_t i = 0; i < count && status.ok(); ++i) status = add_rewrite(items[i]);
  if (!status.ok()) return finish(status);
  batch_.struct_size = sizeof(batch_);
  batch_.partition = pending_.back();
  // Only the last batch moves the position, so a partition is repeated after a crash.
  batch_.applied_index = more ? restored_index_ : first_revision_;
  batch_.applied_term = kBeginTerm;
  batch_.ops = ops_.data();
  batch_.op_count = count;
  const auto written = [this, more](Status result) {
    if (!more) return partition_ended(result);
    if (result.ok()) next_key_ = string_of(ops_.back().key) + '\0';
    next_step(result);
  };
  storage_->submit_write(host_->loop(0), &batch_, completion(written));
}

Status InitialData::add_rewrite(const ScanItem& item) {
  ValueRecord record;
  const Status status = decode_value_record(item.value, &record);
  if (!status.ok()) return status;
  record.revision = first_revision_;
  uint8_t* key = arena_.take(item.key.size + record.encoded_bytes());
  uint8_t* value = key + item.key.size;
  std::memcpy(key, item.key.data, item.key.size);
  encode_value_record(record, value);
  ops_.push_back({WriteKind::put, 0, {key, item.key.size}, {value, record.encoded_bytes()}});
  return status;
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

void InitialData::finish(Status status) {
  arena_ = {};
  const auto done = std::exchange(done_, nullptr);
  if (stopped_) return std::exchange(stopped_, nullptr)();
  done(status);
}

void InitialData::stop(Stopped stopped) {
  if (!done_) return stopped();
  stopped_ = std::move(stopped);
}

}  // namespace grey::kv
