#include "rocks_slowdown.h"

#include <algorithm>

namespace grey::rocks {
namespace {

// Lets several small writes pass for each one that is refused.
constexpr uint64_t kExtraGatePauseNs = 10'000'000;

// Bytes per second, or 0 if writes are not slowed.
uint64_t slowed_write_rate(rocksdb::DB* db) {
  uint64_t rate = 0;
  db->GetIntProperty(rocksdb::DB::Properties::kActualDelayedWriteRate, &rate);
  return rate;
}

}  // namespace

rocksdb::Status SlowdownGate::write(rocksdb::DB* db, const rocksdb::WriteOptions& options,
                                    rocksdb::WriteBatch* batch) {
  if (options.no_slowdown && is_closed(db)) return rocksdb::Status::Incomplete("Write stall");
  rocksdb::Status status = db->Write(options, batch);
  if (status.IsIncomplete()) close(db, batch->GetDataSize());
  return status;
}

bool SlowdownGate::is_closed(rocksdb::DB* db) {
  uint64_t until_ns = closed_until_ns_;
  if (until_ns == 0) return false;
  if (db->GetEnv()->NowNanos() < until_ns && slowed_write_rate(db) != 0) return true;
  closed_until_ns_.compare_exchange_strong(until_ns, 0);
  return false;
}

// Simultaneous refusals on several loops add up, as they do in RocksDB.
void SlowdownGate::close(rocksdb::DB* db, uint64_t refused_bytes) {
  const uint64_t rate = slowed_write_rate(db);
  if (rate == 0) return;
  const uint64_t pause_ns = 2 * refused_bytes * 1'000'000 / rate * 1000 + kExtraGatePauseNs;
  const uint64_t now_ns = db->GetEnv()->NowNanos();
  uint64_t until_ns = closed_until_ns_;
  while (!closed_until_ns_.compare_exchange_weak(until_ns, std::max(until_ns, now_ns) + pause_ns)) {
  }
}

}  // namespace grey::rocks
