// One page over all shards: every shard is asked for its part, then the parts are merged.
// A range within one hash tag asks only its shard.
#ifndef GREY_SERVICE_KV_RANGE_H_
#define GREY_SERVICE_KV_RANGE_H_

#include <functional>
#include <string>
#include <vector>

#include "request/operation.h"
#include "request/router.h"
#include "request/scan_page.h"

namespace grey::kv {

// Deletes itself after its one answer. On the loop of its router.
//
// A shard's part is one moment of that shard. Where a part ends before the page is full, the page
// ends there too, rather than showing a second moment of the same shard: it is then shorter than
// asked for and says that the range goes on.
//
// All parts together are about as large as the page that is asked for, however many shards there
// are. A shard whose first value is too large for that tells only its key; when the page comes to
// it, that shard is asked again for a part with the value, which takes the place of the first one.
//
// When memory is scarce it first asks for smaller parts. If those do not fill the page, it starts
// again once memory for the full parts is reserved.
class RangeJob final : private OperationSink {
 public:
  // `account` may be null.
  static void start(RouterShared* shared, Router* router, Loop* loop, const KvRangeRequest& request,
                    MemoryAccount* account, KvRangeDone* done);

 private:
  struct Part {
    Buffer bytes;
    ScanPage page;
    size_t next = 0;
  };

  static void run(Router* router, const KvRangeRequest& request, MemoryAccount* account,
                  KvRangeDone* done);
  RangeJob(Router* router, Loop* loop, uint32_t first_shard, uint32_t shards,
           const KvRangeRequest& request, KvRangeDone* done);
  ~RangeJob();
  uint64_t full_parts_bytes() const;
  void ask_all(uint64_t max_part_bytes);
  void restart_with_memory();
  void with_memory(uint64_t bytes, std::function<void()> next);
  void ask_more();
  void ask(uint32_t part, Buffer arguments);
  void ask_whole(uint32_t part);
  void operation_done(Operation* operation) noexcept override;
  void take(Part* part, Buffer bytes);
  void answer();
  bool merge();
  bool follows(ByteView key) const;
  Part* first_part();

  Router* router_;
  Loop* loop_;
  KvRangeDone* done_;
  const uint32_t first_shard_;  // that of parts_[0]
  const uint32_t limit_;
  const uint64_t max_bytes_;
  const KvConsistency consistency_;
  uint64_t deadline_ns_;
  const std::string start_;  // engine keys
  const std::string end_;
  const uint64_t part_bytes_;  // that a shard's part may have at most, but for a single value
  const uint64_t first_part_bytes_;  // of a first part, unless memory is scarce
  ScanArguments arguments_;    // of the first parts
  Buffer encoded_arguments_;
  std::vector<Part> parts_;
  uint64_t held_bytes_ = 0;              // of parts_
  ResultMemory memory_;
  bool lacks_memory_ = false;            // a part was dropped
  uint32_t probed_part_ = UINT32_MAX;    // see ask_whole()
  uint32_t asked_ = 0;                   // shards
  uint32_t awaited_ = 0;                 // answers
  uint64_t current_at_ns_ = UINT64_MAX;  // the least; 0, unknown, is below all
  KvCode code_ = KvCode::ok;
  const char* message_ = "";

  RequestSteps steps_{loop_->now_ns()};

  // The page so far.
  std::vector<KvItem> items_;
  uint64_t bytes_ = 0;
  bool more_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RANGE_H_
