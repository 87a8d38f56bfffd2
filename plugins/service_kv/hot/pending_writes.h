// The combined effect of a partition's batches that the engine has not received yet.
#ifndef GREY_SERVICE_KV_HOT_PENDING_WRITES_H_
#define GREY_SERVICE_KV_HOT_PENDING_WRITES_H_

#include <boost/unordered/unordered_flat_map.hpp>
#include <memory_resource>
#include <vector>

#include "grey/storage.h"
#include "hot/record_cache.h"

namespace grey::kv {

class PendingWrites {
 public:
  static constexpr uint64_t kEmptyBytes = 2 << 10;

  // The most that add() adds to bytes(). Empty if the batch has a range erase or a large record.
  static std::optional<uint64_t> cost_of(const WriteBatch& batch);

  void add(const WriteBatch& batch);
  bool find(std::string_view key, HotValue* value) const;
  // In no order, and valid until the next add(). An empty `end` is no bound.
  std::vector<WriteOp> operations(ByteView start, ByteView end) const;
  bool touches(ByteView start, ByteView end) const;
  size_t size() const { return records_.size(); }
  uint64_t bytes() const;

 private:
  struct Record {
    std::span<char> value;
    bool exists = false;
    bool is_new = false;  // the engine does not have the key
  };

  void add(const WriteOp& operation);
  std::span<char> copy(std::string_view text);

  std::pmr::monotonic_buffer_resource arena_;
  uint64_t arena_bytes_ = 0;
  size_t peak_size_ = 0;
  boost::unordered_flat_map<std::string_view, Record, std::hash<std::string_view>> records_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_HOT_PENDING_WRITES_H_
