// Charges the results of clients' reads to their memory accounts.
//
// A read carries an allowance, and a replica withholds a larger result and reports its size. The
// request then drops what it has, waits until that much is reserved, and reads again.
#ifndef GREY_SERVICE_KV_REQUEST_RESULT_MEMORY_H_
#define GREY_SERVICE_KV_REQUEST_RESULT_MEMORY_H_

#include <cstdint>
#include <functional>

#include "grey/common/memory_budget.h"
#include "grey/common/memory_hold.h"
#include "grey/kv.h"
#include "shard/internal_codes.h"

namespace grey::kv {

// From this feature level on, forwarded reads carry their allowance.
inline constexpr uint32_t kAllowanceLevel = 4;

inline constexpr char kNoResultMemory[] =
    "other clients hold the memory that the response needs; nothing was written. Retry later";

class InternalCalls;

// What the requests of one loop share.
struct LoopResults {
  Loop* loop;
  InternalCalls* calls;
  MemoryBudget* budget;
  Ref<MemoryAccount> shared_account;  // of the callers that have none
  uint64_t unreserved_reads = 0;
};

// Of one request, on its client's loop.
class ResultMemory {
 public:
  ResultMemory() = default;
  ResultMemory(const ResultMemory&) = delete;
  ResultMemory& operator=(const ResultMemory&) = delete;
  ~ResultMemory() { end_attempt(); }

  // `account` may be null. The other methods need this first.
  void open(LoopResults* loop, MemoryAccount* account);

  // The allowance for each of so many reads whose results have unknown sizes.
  uint64_t first_allowance(uint32_t reads);
  // The size of the client's recent results, with a margin.
  uint64_t expected_bytes() const;
  // Reserves so much only if the budget is far from its limit.
  bool reserve_spare(uint64_t bytes);
  // The results that have arrived come to `bytes`. False: they must be dropped.
  bool keep(uint64_t bytes) { return bytes <= hold_.bytes() || hold_.try_resize(bytes); }
  // Likewise for the results of a write, which cannot be read again.
  bool keep_written(uint64_t bytes) { return hold_.try_resize_first(bytes); }
  // The same, but a small result may also exceed the budget, within a bound.
  bool keep_or_buffer(uint64_t bytes);
  // Releases what is reserved beyond the results that are held.
  void trim(uint64_t bytes);
  // Calls `done` later. It may destroy this, and may find that `deadline_ns` has been extended.
  void reserve(uint64_t bytes, uint64_t* deadline_ns, std::function<void(bool granted)> done);
  // The request ends with results of this size.
  void note(uint64_t bytes) { hold_.account()->note_result(bytes); }

  // For all results of one request.
  uint64_t max_bytes() const { return loop_->budget->limit() / 2; }

 private:
  void end_attempt();

  LoopResults* loop_ = nullptr;
  MemoryHold hold_;
  uint32_t unreserved_reads_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_RESULT_MEMORY_H_
