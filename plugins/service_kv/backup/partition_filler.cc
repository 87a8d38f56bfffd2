#include "backup/partition_filler.h"

#include <algorithm>
#include <condition_variable>
#include <cstring>
#include <mutex>

#include "grey/glue/plugin.h"
#include "shard/history_table.h"
#include "shard/journal_records.h"
#include "shard/journal_table.h"
#include "shard/lease_records.h"
#include "shard/shard_clock.h"
#include "shard/txn_records.h"
#include "shard/value_record.h"
#include "shard/versioned/keyspace_command.h"
#include "shard/versioned/keyspace_keys.h"
#include "shard/versioned/keyspace_records.h"

namespace grey::kv {
namespace {

constexpr uint64_t kGatheredBytes = 32 << 20;
// Of shards that are restored with keys that expire: they have what was left of their time.
constexpr ShardTime kFirstTime = 1;

// Waits for several completions on a loop; the worst status of them.
class BlockingWait {
 public:
  Completion* one_more() {
    const std::lock_guard lock(mutex_);
    ++missing_;
    return completion([this](Status status) {
      const std::lock_guard done(mutex_);
      if (!status.ok()) status_ = status;
      if (--missing_ == 0) changed_.notify_one();  // under the lock: the waiter may destroy this
    });
  }
  Status get() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return missing_ == 0; });
    return status_;
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  uint32_t missing_ = 0;
  Status status_ = ok_status();
};

// A backup gives a leased key the lease's whole TTL. In a keyspace, that and the lease's alias
// determine the lease. kNoLease for other keys.
LeaseId restored_lease(const backup::Item& item) {
  const std::string_view key = text_of(item.key);
  const std::string_view root = keyspace_root_of(key);
  if (root.empty() || item.ttl_ms > kMaxKeyspaceLeaseTtlMs) return kNoLease;
  const int64_t alias =
      has_mark(key, root, kAliasMark) ? alias_of(key) : lease_alias_in(item.value);
  return alias == 0 ? kNoLease : keyspace_lease_id(root, alias, item.ttl_ms);
}

}  // namespace

ValueRecord restored_record(const backup::Item& item, uint64_t revision) {
  const LeaseId lease = item.ttl_ms == 0 ? kNoLease : restored_lease(item);
  const ShardTime expires = item.ttl_ms == 0 || lease != kNoLease ? 0 : kFirstTime + item.ttl_ms;
  return {revision, expires, item.value, lease};
}

Status PartitionFiller::open(uint32_t partition) {
  PartitionState state{};
  state.struct_size = sizeof(state);
  ops_[partition];
  return storage_->open_partition(partition, &state);
}

Status PartitionFiller::add(uint32_t partition, const backup::Item& item, uint64_t revision) {
  const uint64_t key_size = item.key.size + 1;
  const ValueRecord record = restored_record(item, revision);
  const uint64_t value_size = record.encoded_bytes();
  bytes_.push_back(std::make_unique_for_overwrite<uint8_t[]>(key_size + value_size));
  uint8_t* key = bytes_.back().get();
  uint8_t* value = key + key_size;
  key[0] = kDataPrefix;
  std::memcpy(key + 1, item.key.data, item.key.size);
  encode_value_record(record, value);
  ops_[partition].push_back({WriteKind::put, 0, {key, key_size}, {value, value_size}});
  gathered_ += key_size + value_size;
  return add_expiry(partition, item.key, record);
}

Status PartitionFiller::add_expiry(uint32_t partition, ByteView key, const ValueRecord& record) {
  if (record.lease != kNoLease) restore_lease(partition, key, record.lease);
  if (record.expires_ms != 0) {
    keep(partition, timer_key(record.expires_ms, key), "");
    keep(partition, clock_key(), encode_clock(kFirstTime));
  }
  return gathered_ < kGatheredBytes ? ok_status() : write();
}

void PartitionFiller::restore_lease(uint32_t partition, ByteView key, const LeaseId& id) {
  keep(partition, attachment_key(id, key), "");
  std::set<LeaseId>& leases = leases_[partition];
  if (!leases.insert(id).second) return;
  const std::string root(keyspace_root_of(text_of(key)));
  const ShardTime expires = kFirstTime + lease_ttl_ms(id);
  keep(partition, lease_key(id),
       encode_lease({true, LeaseState::live, expires, expires, root, {}}));
  keep(partition, lease_timer_key(expires, DueKind::lease, id), "");
  keep(partition, lease_count_key(), encode_lease_count(leases.size()));
  keep(partition, clock_key(), encode_clock(kFirstTime));
}

void PartitionFiller::note_loss(uint32_t partition) {
  keep(partition, txn_record_prefix(TxnRecord::marker), "\1");
  keep(partition, txn_record_prefix(TxnRecord::intact_since), encode_revision_record(index_));
}

void PartitionFiller::erase_history(uint32_t partition) {
  keep(partition, history_table_key(), history_end_key());
  ops_[partition].back().kind = WriteKind::erase_range;
  keep(partition, journal_table_key(), journal_end_key());
  ops_[partition].back().kind = WriteKind::erase_range;
}

void PartitionFiller::keep(uint32_t partition, const std::string& key, const std::string& value) {
  bytes_.push_back(std::make_unique_for_overwrite<uint8_t[]>(key.size() + value.size()));
  uint8_t* at = bytes_.back().get();
  std::memcpy(at, key.data(), key.size());
  std::memcpy(at + key.size(), value.data(), value.size());
  ops_[partition].push_back(
      {WriteKind::put, 0, {at, key.size()}, {at + key.size(), value.size()}});
  gathered_ += key.size() + value.size();
}

// All partitions at once. What finds the engine busy is written again: the same twice is the same.
Status PartitionFiller::write() {
  Loop* loop = host_->loop(0);
  std::vector<WriteBatch> batches;
  for (const auto& [partition, ops] : ops_) {
    WriteBatch batch{};
    batch.struct_size = sizeof(batch);
    batch.partition = partition;
    batch.applied_index = index_;
    batch.applied_term = term_;
    batch.ops = ops.data();
    batch.op_count = static_cast<uint32_t>(ops.size());
    batches.push_back(batch);
  }
  Status status = make_status(StatusCode::busy);
  while (status.code == StatusCode::busy) {
    BlockingWait written;
    for (const WriteBatch& batch : batches) {
      post(loop, [this, loop, &batch, done = written.one_more()] {
        storage_->submit_write(loop, &batch, done);
      });
    }
    status = written.get();
  }
  for (auto& [partition, ops] : ops_) ops.clear();
  bytes_.clear();
  gathered_ = 0;
  return status;
}

bool PartitionFiller::is_durable() const {
  return std::all_of(ops_.begin(), ops_.end(), [this](const auto& each) {
    return storage_->durable_index(each.first) >= index_;
  });
}

Status PartitionFiller::finish() {
  const Status status = write();
  if (!status.ok()) return status;
  BlockingWait flushed;
  Loop* loop = host_->loop(0);
  post(loop, [this, loop, done = flushed.one_more()] { storage_->submit_flush(loop, done); });
  return flushed.get();
}

}  // namespace grey::kv
