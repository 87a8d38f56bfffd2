#include "lmdb_engine.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "lmdb_check.h"
#include "lmdb_sizes.h"
#include "lmdb_start.h"
#include "lmdb_tree.h"

namespace grey::lmdb {

Status LmdbEngine::open(const std::string& folder, Host* host, const EngineOptions& options,
                        ErrorText* error) {
  host_ = host;
  options_ = options;
  const std::string path = folder + kDataName;
  std::error_code unknown;
  if (options.read_only && !std::filesystem::exists(path, unknown)) {
    set_error(error, "cannot find " + path);
    return make_status(StatusCode::not_found, "no database");
  }
  // What another user owns is not damaged.
  if (::access(path.c_str(), R_OK) != 0 && errno != ENOENT) {
    const int why = errno;
    set_error(error, path + " cannot be read: " + std::strerror(why));
    return make_status(StatusCode::io_error, "cannot read the LMDB file", why);
  }
  const std::string damage =
      options.read_only ? check_path(path, Depth::structure) : check_before_start(folder, host);
  if (!damage.empty()) {
    set_error(error, damage);
    return make_status(StatusCode::corruption, "the LMDB file is corrupt");
  }
  if (!options.read_only) fault_mark_.emplace(folder);
  Status status = file_.open(
      folder, host, {options.view_timeout_ns, options.first_map_bytes, options.read_only}, error);
  if (status.ok()) status = load(error);
  if (status.code == StatusCode::corruption) {
    // Only a full check can name the page.
    const std::string place = check_path(path, Depth::values);
    set_error(error, (place.empty() ? path + " is corrupt" : place) +
                         (options.read_only ? "" : "; run greyctl repair"));
  }
  fit_buffer_to_disk();
  stopping_ = options.read_only;  // there is nothing to flush
  if (status.ok() && !options.read_only) thread_ = std::thread([this] { run(); });
  return status;
}

void LmdbEngine::close() {
  if (thread_.joinable()) {
    {
      const std::lock_guard lock(flush_mutex_);
      stopping_ = true;
      wake_.notify_all();
      room_.notify_all();
    }
    thread_.join();
  }
  file_.close();
  fault_mark_.reset();
}

// Which partitions there are, and which spaces nobody names any more: a crash leaves those of what
// was being deleted or imported.
Status LmdbEngine::load(ErrorText* error) {
  const ReadNow now(&file_);
  int code = now.code();
  if (code == 0) code = find_spaces(now.state());
  if (code == 0) return ok_status();
  set_error(error, file_.path() + ": " + to_status(code).text);
  return to_status(code);
}

int LmdbEngine::find_spaces(const FileState& state) {
  PageCursor cursor(state, kRecordSpace);
  const auto partition_of = [this](std::string_view key) {
    const auto number = static_cast<uint32_t>(big_endian_at(key, 5, 4));
    PartitionRef& found = stored_[number];
    if (!found) found = std::make_shared<Partition>(number);
    return found;
  };
  std::vector<uint32_t> named;
  int code = cursor.seek("");
  while (code == 0 && cursor.key().size() == 9 && cursor.key().starts_with(std::string(4, '\0'))) {
    ByteView bytes{nullptr, 0};
    bool known = cursor.value(UINT64_MAX, &bytes) == 0;
    const auto tag = static_cast<RecordTag>(cursor.key()[4]);
    if (known && tag == RecordTag::position) {
      Partition& partition = *partition_of(cursor.key());
      known = decode(bytes, &partition.position);
      partition.exists = true;
      partition.stored_position = partition.position;
      partition.durable_index = partition.position.applied_index;
      named.push_back(partition.position.space);
    } else if (known && tag == RecordTag::import) {
      Partition& partition = *partition_of(cursor.key());
      partition.unfinished.emplace();
      known = decode(bytes, &*partition.unfinished);
      named.push_back(partition.unfinished->space);
    } else if (known && tag == RecordTag::format) {
      known = decode(bytes, &format_);
    }
    code = known ? cursor.step(true) : MDB_CORRUPTED;
  }
  std::sort(named.begin(), named.end());
  uint32_t highest = named.empty() ? 0 : named.back();
  // A rewrite may have left no entry of such a space.
  for (const uint32_t space : format_.spaces_with_gaps) {
    highest = std::max(highest, space);
    if (!std::binary_search(named.begin(), named.end(), space)) garbage_.push_back(space);
  }
  while (code == 0) {
    const uint32_t prefix = static_cast<uint32_t>(big_endian_at(cursor.key(), 0, 4));
    const uint32_t space = prefix & ~kTopBit;
    highest = std::max(highest, space);
    const bool known = std::binary_search(named.begin(), named.end(), space);
    if (!known && std::find(garbage_.begin(), garbage_.end(), space) == garbage_.end()) {
      garbage_.push_back(space);
    }
    const std::string next =
        (prefix & kTopBit) != 0 ? behind_node(space, 0) : node_prefix(space + 1, 1).substr(0, 4);
    code = space < kMostSpaces ? cursor.seek(next) : MDB_CORRUPTED;
  }
  next_space_ = highest + 1;
  return code == MDB_NOTFOUND ? 0 : code;
}

LmdbEngine::PartitionRef LmdbEngine::find(uint32_t number) {
  const std::shared_lock lock(partitions_mutex_);
  const auto it = partitions_.find(number);
  return it == partitions_.end() ? nullptr : it->second;
}

std::vector<LmdbEngine::PartitionRef> LmdbEngine::open_partitions() {
  const std::shared_lock lock(partitions_mutex_);
  std::vector<PartitionRef> all;
  for (const auto& [number, partition] : partitions_) all.push_back(partition);
  return all;
}

Status LmdbEngine::open_partition(uint32_t number, PartitionState* state) {
  PartitionRef partition = find(number);
  if (!partition) {
    const std::unique_lock lock(partitions_mutex_);
    auto stored = stored_.extract(number);
    partition = stored ? stored.mapped() : std::make_shared<Partition>(number);
    if (partition->position.space == 0) partition->position.space = next_space_++;
    if (partition->position.space >= kMostSpaces) {
      return make_status(StatusCode::failed, "the LMDB file has run out of partition ids");
    }
    partitions_[number] = partition;
  }
  const std::lock_guard lock(partition->mutex);
  if (!partition->exists) return ok_status();
  state->exists = 1;
  state->generation = partition->position.generation;
  state->applied_index = partition->position.applied_index;
  state->applied_term = partition->position.applied_term;
  state->durable_index = partition->durable_index;
  return ok_status();
}

// What the tables will cost: their bytes, and for small changes in a large file a page each.
uint64_t LmdbEngine::flush_cost(uint64_t bytes, uint64_t entries) const {
  return bytes + std::min(entries, file_.figures().leaf_pages) * file_.page_bytes();
}

uint64_t LmdbEngine::waiting_bytes() const {
  return flush_cost(table_bytes_, table_entries_);
}

// Suspended tables count separately, or they would hold up the other partitions' writes.
void LmdbEngine::count_buffered(const Partition& partition, uint64_t bytes, uint64_t entries) {
  (partition.suspended ? suspended_bytes_ : table_bytes_) += bytes;
  if (!partition.suspended) table_entries_ += entries;
}

// A full buffer is written while a second one fills.
Status LmdbEngine::make_room(bool may_wait) {
  const uint64_t waiting = waiting_bytes();
  if (waiting < buffer_bytes_) return ok_status();
  std::unique_lock lock(flush_mutex_);
  wake_.notify_all();
  // Once a flush has failed, holding writes back no longer helps it, and deletes should pass.
  const auto has_room = [this] {
    return waiting_bytes() < 2 * (last_flush_.ok() ? buffer_bytes_.load() : options_.write_buffer);
  };
  if (may_wait) room_.wait(lock, [&] { return stopping_ || has_room() || !last_flush_.ok(); });
  if (has_room()) return ok_status();
  if (!last_flush_.ok()) return last_flush_;
  return make_status(StatusCode::busy, "the LMDB write buffer is full");
}

Status LmdbEngine::write(const WriteBatch& batch, bool may_wait) {
  const PartitionRef partition = find(batch.partition);
  if (!partition) return make_status(StatusCode::not_found, "no such partition");
  if (options_.read_only) return to_status(EROFS);
  if (!fits(kLimits, batch)) return too_large();
  if (const Status room = make_room(may_wait); !room.ok()) return room;
  const std::lock_guard lock(partition->mutex);
  if (partition->suspended && suspended_bytes_ >= options_.write_buffer) {
    return to_status(MDB_CORRUPTED);
  }
  if (!partition->open) partition->open = std::make_shared<MemTable>();
  MemTable& table = *partition->open;
  const uint64_t bytes = table.bytes(), entries = table.size();
  for (uint32_t i = 0; i < batch.op_count; ++i) table.apply(batch.ops[i]);
  table.note_position(batch.applied_index, batch.applied_term);
  count_buffered(*partition, table.bytes() - bytes, table.size() - entries);
  if (flush_cost(table.bytes(), table.size()) >= max_table_cost_) partition->close_table();
  partition->exists = true;
  partition->position.applied_index = batch.applied_index;
  partition->position.applied_term = batch.applied_term;
  if (batch.applied_index >= partition->import_index) partition->import_ticket = 0;
  if (partition->unfinished && batch.applied_index >= partition->unfinished->applied_index) {
    partition->overtaken = true;
  }
  return ok_status();
}

namespace {

// What the tables say of a key: a change, `erased`, or nothing.
const Change* find_change(const Partition& partition, std::string_view key, bool* erased) {
  const auto look = [&](const MemTable& table) {
    const Change* change = table.find(key);
    if (!change) *erased = table.erased().cover(key);
    return change;
  };
  const Change* change = partition.open ? look(*partition.open) : nullptr;
  for (auto it = partition.closed.rbegin(); it != partition.closed.rend(); ++it) {
    if (change || *erased) break;
    change = look(*it->table);
  }
  return change;
}

}  // namespace

Status LmdbEngine::get(uint32_t number, ByteView key, bool from_memory, ValueSink* sink) {
  const PartitionRef partition = find(number);
  if (!partition) return make_status(StatusCode::not_found, "no such partition");
  std::unique_lock lock(partition->mutex);
  bool erased = false;
  if (const Change* found = find_change(*partition, text_of(key), &erased)) {
    const Change change = *found;
    lock.unlock();
    if (change.erased()) return make_status(StatusCode::not_found);
    sink->value(change.value());
    return ok_status();
  }
  if (erased) return make_status(StatusCode::not_found);
  if (from_memory && faults_.expects_faults()) return make_status(StatusCode::would_block);
  const uint32_t space = partition->position.space;
  // Begun while the tables stand still: whatever has left them is in it.
  const ReadNow now(&file_);
  lock.unlock();
  if (now.code() != 0) return to_status(now.code());
  ByteView value{nullptr, 0};
  PageCursor cursor(now.state(), space);
  const int code = faults_.watch([&] { return tree_get(cursor, space, text_of(key), &value); });
  if (code == 0) sink->value(value);
  return to_status(code);
}

Status LmdbEngine::freeze(uint32_t number, std::shared_ptr<FrozenContent>* out,
                          PositionRecord* position) {
  const PartitionRef partition = find(number);
  if (!partition) return make_status(StatusCode::not_found, "no such partition");
  const std::lock_guard lock(partition->mutex);
  FrozenContent::Content content{{}, file_.freeze()};
  if (!content.file) return make_status(StatusCode::busy, "too many views");
  partition->close_table();
  for (const ClosedTable& closed : partition->closed) content.tables.push_back(closed.table);
  *position = partition->position;
  *out = std::make_shared<FrozenContent>(position->space, std::move(content));
  if (!partition->closed.empty()) partition->closed.back().views.push_back(*out);
  return ok_status();
}

uint64_t LmdbEngine::durable_index(uint32_t number) {
  const PartitionRef partition = find(number);
  return partition ? partition->durable_index.load() : 0;
}

ByteView LmdbEngine::import_label(uint32_t number) {
  const PartitionRef partition = find(number);
  return partition ? view_of(partition->position.label) : ByteView{nullptr, 0};
}

void LmdbEngine::statistics(StorageStatistics* out) const {
  const FileFigures figures = file_.figures();
  out->used_bytes = figures.used_bytes + table_bytes_;
  out->live_keys = figures.entries + table_entries_;
  out->memory_bytes = table_bytes_ + suspended_bytes_;
}

// Large values have pages of their own: they count as if they were spread evenly over the file.
uint64_t LmdbEngine::partition_bytes(uint32_t number) {
  const PartitionRef partition = find(number);
  if (!partition) return 0;
  uint64_t bytes = 0;
  uint32_t space = 0;
  {
    const std::lock_guard lock(partition->mutex);
    for (const ClosedTable& closed : partition->closed) bytes += closed.table->bytes();
    if (partition->open) bytes += partition->open->bytes();
    space = partition->position.space;
  }
  const ReadNow now(&file_);
  if (now.code() != 0) return bytes;
  // Whole keys stand in one place, the rest of long ones in another.
  const double part = part_between(now.txn(), node_prefix(space, 0), behind_node(space, 0)) +
                      part_between(now.txn(), node_prefix(space, 1), node_prefix(space + 1, 1));
  return bytes + static_cast<uint64_t>(part * static_cast<double>(file_.figures().used_bytes));
}

Status LmdbEngine::verify(ErrorText* error) {
  const std::string damage = check_file(&file_);
  if (damage.empty()) return ok_status();
  set_error(error, damage);
  return make_status(StatusCode::corruption, "the LMDB file is corrupt");
}

}  // namespace grey::lmdb
