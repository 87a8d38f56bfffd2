// RocksEngine's reads of one key.
#include <utility>

#include "rocks_engine.h"

namespace grey::rocks {
namespace {

// This thread's latest lookup, if it has stopped at a data block.
struct LatestLookup {
  const RocksEngine* engine = nullptr;
  uint64_t sequence = 0;  // it has seen every write up to this one
  SuspendedGet get;
};
thread_local std::optional<LatestLookup> latest_lookup;

std::string stored_key(uint32_t partition, const PartitionEntry& entry, ByteView key) {
  std::string full = data_prefix(partition, entry.position.generation);
  full.append(text_of(key));
  return full;
}

}  // namespace

Status RocksEngine::get(uint32_t partition, ByteView key, bool from_memory, ValueSink* sink) {
  PartitionEntry entry;
  if (!find(partition, &entry)) return make_status(StatusCode::not_found, "no such partition");
  std::string full = stored_key(partition, entry, key);
  rocksdb::PinnableSlice value;
  rocksdb::Status status;
  if (from_memory) {
    const uint64_t sequence = db_->GetLatestSequenceNumber();
    LookupTrace trace;
    status = lookup_.get_cached(db(), full, &value, &trace);
    if (status.IsIncomplete()) {
      latest_lookup.reset();
      if (trace.stopped_at) latest_lookup = {this, sequence, {std::move(full), *trace.stopped_at}};
      return make_status(StatusCode::would_block);
    }
    if (trace.has_read) layouts_->count_lookup(status.ok());
  } else {
    status = lookup_.get(db(), {}, full, &value);
  }
  if (!status.ok() || quarantine_.has_ever_masked()) {
    const Status outcome = read_status(status, {full, full + '\0'});
    if (!is_current(partition, entry.position.generation)) {
      return make_status(from_memory ? StatusCode::would_block : StatusCode::busy);
    }
    if (!outcome.ok()) return outcome;
  }
  sink->value(bytes_of(value));
  return ok_status();
}

std::optional<SuspendedGet> RocksEngine::take_suspended_get(uint32_t partition, ByteView key) {
  std::optional<LatestLookup> latest = std::exchange(latest_lookup, std::nullopt);
  PartitionEntry entry;
  if (!latest || latest->engine != this || !find(partition, &entry)) return {};
  if (entry.changed_at > latest->sequence) return {};
  if (latest->get.key != stored_key(partition, entry, key)) return {};
  return std::move(latest->get);
}

// A masked block may have hidden a newer entry from the lookup.
bool RocksEngine::resume_get(const SuspendedGet& get, BlockSearch* search, ValueSink* sink) {
  if (quarantine_.has_ever_masked()) return false;
  std::string stored;
  const std::optional<std::string_view> value = search->find(get.block.read(&stored), get.key);
  if (!value) return false;
  layouts_->count_lookup(true);
  sink->value(view_of(*value));
  return true;
}

}  // namespace grey::rocks
