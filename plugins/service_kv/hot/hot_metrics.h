// Each loop counts by itself and a scrape adds up, so requests share no cache line between loops.
#ifndef GREY_SERVICE_KV_HOT_HOT_METRICS_H_
#define GREY_SERVICE_KV_HOT_HOT_METRICS_H_

#include <atomic>
#include <cstdint>
#include <vector>

#include "grey/glue/ref.h"
#include "grey/meter.h"

namespace grey::kv {

// One loop writes it, without a locked instruction, and any thread may read it.
class SingleWriterCount {
 public:
  uint64_t get() const { return value_.load(std::memory_order_relaxed); }
  void set(uint64_t value) { value_.store(value, std::memory_order_relaxed); }
  void add(uint64_t amount) { set(get() + amount); }
  void subtract(uint64_t amount) { set(get() - amount); }

 private:
  std::atomic<uint64_t> value_{0};
};

// Of one loop.
struct HotUsage {
  SingleWriterCount pending_bytes;
  SingleWriterCount cache_bytes;
  SingleWriterCount hits;
  SingleWriterCount misses;
};

class HotMetrics {
 public:
  explicit HotMetrics(Meter* meter);

  // Before the first refresh().
  void add_loop(const HotUsage* usage) { loops_.push_back(usage); }
  // Any thread, one at a time.
  void refresh();

 private:
  struct Series {
    SingleWriterCount HotUsage::*count;
    Ref<Instrument> instrument;
    double published = 0;
  };

  std::vector<const HotUsage*> loops_;
  std::vector<Series> series_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_HOT_HOT_METRICS_H_
