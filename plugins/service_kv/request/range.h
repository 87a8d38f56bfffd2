// One page over all shards: every shard is asked for its part, then the parts are merged.
// A range within one hash tag asks only its shard.
#ifndef GREY_SERVICE_KV_RANGE_H_
#define GREY_SERVICE_KV_RANGE_H_

#include <functional>
#include <string>
#include <vector>

#include "request/range_scans.h"
#include "request/scan_page.h"

namespace grey::kv {

// Deletes itself after its one answer. On the loop of its router.
//
// Each shard first returns little more than its expected share of the page. A part that runs out
// is refilled once: a longer one from the start of the range replaces it, so that a page never
// shows two states of one shard. If that runs out too, the page ends there with `more`.
//
// All parts together are about as large as the page that is asked for, however many shards there
// are. A shard whose first value is too large for that tells only its key; when the page comes to
// it, that shard is asked again for a part with the value, which takes the place of the first one.
//
// When memory is scarce it first asks for smaller parts. If those do not fill the page, it starts
// again once memory for the full parts is reserved.
class RangeJob final : private RangeScans {
 public:
  static constexpr uint32_t kWindow = 128;  // shards asked at a time

  // `account` and `demand` may be null.
  static void start(Router* router, const KvRangeRequest& request, MemoryAccount* account,
                    KvDemand* demand, KvRangeDone* done);
  // For a request that has passed admit_range().
  static void start_admitted(Router* router, const KvRangeRequest& request, MemoryAccount* account,
                             KvDemand* demand, KvRangeDone* done);
  // Of a listing, for the ListingQueue.
  static uint32_t load_of(Router* router, uint32_t shards, uint32_t limit);
  // How many items to ask of a shard that is expected to have `mean` in the page.
  static uint64_t items_with_margin(double mean);

 private:
  struct Part {
    Buffer bytes;
    ScanPage page;
    size_t next = 0;
    bool may_refill = false;
  };
  enum class MergeEnd { page_complete, value_withheld, part_exhausted };

  RangeJob(Router* router, const KvRangeRequest& request, KvDemand* demand, KvRangeDone* done);
  ~RangeJob();
  void run(MemoryAccount* account);
  uint32_t load() const { return load_of(router_, part_count(), limit_); }
  uint64_t full_parts_bytes() const;
  void ask(std::vector<uint32_t> parts, const ScanArguments& arguments);
  void ask_all(uint64_t max_part_bytes);
  void ask_whole(uint32_t part);
  void refill(std::vector<uint32_t> parts);
  void restart_with_memory();
  void with_memory(uint64_t bytes, std::function<void()> next);
  Buffer prepare_scan(uint32_t /*part*/) override { return round_arguments_; }
  void scanned(uint32_t index, Buffer result) override;
  void round_ended() override;
  void respond();
  MergeEnd merge(uint32_t* last_part, std::vector<uint32_t>* refills);
  bool precedes(ByteView key, ByteView other) const;

  KvRangeDone* done_;
  Ref<MemoryAccount> account_;
  const uint32_t limit_;
  const uint64_t max_bytes_;
  const uint64_t part_bytes_;  // that a shard's part may have at most, but for a single value
  const uint64_t first_part_bytes_;  // of a first part, unless memory is scarce
  const uint32_t refill_items_;
  ScanArguments arguments_;  // of the first parts
  Buffer round_arguments_;
  bool is_first_round_ = false;
  std::vector<Part> parts_;
  uint64_t held_bytes_ = 0;  // of parts_
  ResultMemory memory_;
  bool lacks_memory_ = false;          // a part was dropped
  uint32_t probed_part_ = UINT32_MAX;  // see ask_whole()
  ListingQueue::Ticket ticket_;

  // The page so far.
  std::vector<KvItem> items_;
  uint64_t bytes_ = 0;
  bool more_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RANGE_H_
