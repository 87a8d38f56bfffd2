// Admits the listings and counts of one loop's clients. Each has a *load*, its cost in small shard
// scans, and the load that runs at a time is limited. If no scan ends for a while, the running ones
// wait for a leader or a distant node and cost nothing, so their load is written off.
//
// The others wait in order of arrival. Once that wait is long, new ones are refused, so that those
// in the queue still finish in time.
#ifndef GREY_SERVICE_KV_REQUEST_LISTING_QUEUE_H_
#define GREY_SERVICE_KV_REQUEST_LISTING_QUEUE_H_

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>

#include "grey/glue/plugin.h"

namespace grey::kv {

// On its loop.
class ListingQueue final : private Task {
 public:
  static constexpr uint32_t kMaxLoad = 512;
  static constexpr uint32_t kMaxRunning = 64;
  static constexpr size_t kMaxWaiting = 1024;
  static constexpr uint64_t kMaxDelayNs = 500'000'000;

  struct Ticket {
    uint32_t load;
    uint64_t write_offs;
  };

  // `admitted` is false if too little time is left. A listing that then runs calls begun().
  using Start = std::function<void(bool admitted)>;

  explicit ListingQueue(Loop* loop) : loop_(loop) {}

  // Whether a new listing may run without wait().
  bool is_open() const { return waiting_.empty() && has_capacity(); }
  // Whether a new listing must be refused.
  bool is_overloaded() const;
  // Calls `start` once, later.
  void wait(uint64_t deadline_ns, Start start);

  [[nodiscard]] Ticket begun(uint32_t load);
  void scan_ended() { idle_checks_ = 0; }
  // A large limit costs nothing in a small range, so the load follows the size of recent pages.
  void page_ended(uint32_t items) { page_items_ = std::max(items, page_items_ - page_items_ / 8); }
  uint32_t recent_page_items() const { return page_items_; }
  // Starts waiting listings inside the call.
  void ended(Ticket ticket);

  uint32_t size() const { return running_ + static_cast<uint32_t>(waiting_.size()); }

 private:
  struct Waiting {
    uint64_t since_ns;
    uint64_t start_by_ns;
    Start start;
  };

  bool has_capacity() const { return running_ < kMaxRunning && load_ < kMaxLoad; }
  void start_waiting();
  void run() noexcept override;

  Loop* const loop_;
  uint32_t running_ = 0;
  uint64_t load_ = 0;  // of the listings that began after the last write-off
  uint64_t write_offs_ = 0;
  uint32_t page_items_ = 10'000;
  uint32_t idle_checks_ = 0;
  std::deque<Waiting> waiting_;  // empty unless a listing runs
  Ref<Timer> timer_;             // only while listings wait
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_LISTING_QUEUE_H_
