// Estimates the busiest keys and clients of one loop over about ten seconds. Each period of the
// window starts by recording every operation, and halves the sampling rate as samples accumulate.
// Light load is therefore counted exactly, and heavy load costs one sample per 256 operations.
#ifndef GREY_SERVICE_KV_SAMPLING_REQUEST_SAMPLER_H_
#define GREY_SERVICE_KV_SAMPLING_REQUEST_SAMPLER_H_

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

#include "sampling/busiest.h"
#include "sampling/heavy_hitters.h"

namespace grey::kv {

// Used on one loop. Times are those of its clock. Samples age as it is used, so it has no timer.
class RequestSampler {
 public:
  // Call it for every operation. If it returns true, record the operation before the next call.
  bool selects(uint64_t now_ns) {
    if (now_ns >> kPeriodBits != period_) begin_period(now_ns >> kPeriodBits);
    // Pseudo-random, because a fixed stride would miss keys of a periodic workload.
    random_ = random_ * 6364136223846793005U + 1442695040888963407U;
    if (random_ >> (64 - kMaxHalvings) >= kMaxWeight >> halvings()) return false;
    weight_ = uint64_t{1} << halvings();
    ++samples_;
    return true;
  }
  void record_key(std::string_view key, uint32_t shard, bool is_write);
  // `address`: HOST:PORT.
  void record_client(std::string_view identity, std::string_view address, bool is_write);

  // At most kMaxBusiest keys and as many clients.
  Busiest busiest(uint64_t now_ns) const;

 private:
  static constexpr unsigned kPeriodBits = 31;  // 2.1 s
  static constexpr uint64_t kPeriodCount = 5;
  static constexpr uint64_t kSamplesPerHalving = 64;
  static constexpr uint64_t kMaxHalvings = 8;
  static constexpr uint64_t kMaxWeight = uint64_t{1} << kMaxHalvings;

  struct Period {
    uint64_t number = 0;
    HeavyHitters<SampledKey> keys;
    HeavyHitters<SampledClient> clients;
  };

  uint64_t halvings() const { return std::min(samples_ / kSamplesPerHalving, kMaxHalvings); }
  Period& current() { return periods_.at(period_ % kPeriodCount); }
  void begin_period(uint64_t number);

  uint64_t period_ = 0;
  uint64_t samples_ = 0;  // in the current period
  uint64_t weight_ = 1;   // how many operations the selected one represents
  uint64_t random_ = 0;   // a linear congruential generator, so that simulations are repeatable
  std::array<Period, kPeriodCount> periods_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SAMPLING_REQUEST_SAMPLER_H_
