// Bounds the reads that a storm of resuming watches causes, as after the restart of a node. A watch
// that arrives alone is not affected.
#ifndef GREY_SERVICE_KV_VERSIONED_RESUME_PACE_H_
#define GREY_SERVICE_KV_VERSIONED_RESUME_PACE_H_

#include <algorithm>
#include <cstdint>

namespace grey::kv {

// Of one keyspace on one loop.
class ResumePace {
 public:
  static constexpr uint64_t kStatusIntervalNs = 10'000'000;
  static constexpr uint64_t kStatusBurst = 32;
  static constexpr uint64_t kRestPerRead = 8;
  static constexpr uint64_t kQuietNs = 100'000'000;
  static constexpr uint64_t kLongestHoldNs = 1'000'000'000;

  // A watch has been opened with a linearizable read of the keyspace's status.
  void note_status(uint64_t now_ns) {
    status_debt_ns_ = std::min(std::max(status_debt_ns_, now_ns) + kStatusIntervalNs,
                               now_ns + kStatusBurst * kStatusIntervalNs);
  }
  // True for at most kStatusIntervalNs after the last one, and only after a burst of them.
  bool reuses_status(uint64_t now_ns) const {
    return status_debt_ns_ > now_ns + (kStatusBurst - 1) * kStatusIntervalNs;
  }

  void note_history_read(uint64_t started_ns, uint64_t now_ns) {
    rest_until_ns_ =
        std::min(std::max(rest_until_ns_, now_ns) + kRestPerRead * (now_ns - started_ns),
                 now_ns + kLongestHoldNs);
  }
  // A new watch needs the history. True: it waits for others to share its pass, until release_ns().
  bool hold(uint64_t now_ns) {
    if (!is_holding_ && now_ns >= rest_until_ns_) return false;
    if (!is_holding_) first_held_ns_ = now_ns;
    last_held_ns_ = now_ns;
    return is_holding_ = true;
  }
  bool is_holding() const { return is_holding_; }
  // The longer the recent reads took, the later it is, as long as more watches arrive.
  uint64_t release_ns() const {
    return std::min({rest_until_ns_, last_held_ns_ + kQuietNs, first_held_ns_ + kLongestHoldNs});
  }
  void release() { is_holding_ = false; }

 private:
  uint64_t status_debt_ns_ = 0;
  uint64_t rest_until_ns_ = 0;
  uint64_t first_held_ns_ = 0;
  uint64_t last_held_ns_ = 0;
  bool is_holding_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_RESUME_PACE_H_
