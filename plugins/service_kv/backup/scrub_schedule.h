// Decides when a replica that is marked corrupt is read again. The error may have been transient,
// and without an intact replica nothing else would remove the mark.
#ifndef GREY_SERVICE_KV_SCRUB_SCHEDULE_H_
#define GREY_SERVICE_KV_SCRUB_SCHEDULE_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

namespace grey::kv {

class ScrubSchedule {
 public:
  // Those of the marked groups that are due. The interval doubles while a group stays marked.
  std::vector<uint32_t> take_due(const std::set<uint32_t>& marked, uint64_t now_ns) {
    std::erase_if(next_, [&](const auto& one) { return !marked.contains(one.first); });
    std::vector<uint32_t> due;
    for (const uint32_t group : marked) {
      Next& next = next_.try_emplace(group, Next{now_ns + kFirstNs, kFirstNs}).first->second;
      if (now_ns < next.at_ns) continue;
      next.interval_ns = std::min(2 * next.interval_ns, kLongestNs);
      next.at_ns = now_ns + next.interval_ns;
      due.push_back(group);
    }
    return due;
  }

 private:
  static constexpr uint64_t kFirstNs = 5'000'000'000;
  static constexpr uint64_t kLongestNs = 600'000'000'000;

  struct Next {
    uint64_t at_ns;
    uint64_t interval_ns;
  };
  std::map<uint32_t, Next> next_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SCRUB_SCHEDULE_H_
