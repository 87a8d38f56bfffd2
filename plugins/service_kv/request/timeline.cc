#include "request/timeline.h"

#include <numeric>

namespace grey::kv {

void Timeline::wait(WaitReason reason, uint64_t now_ns) {
  switch (reason) {
    case WaitReason::none:
    case WaitReason::expired:  // the time counts towards whatever made it late
    case WaitReason::event:    // polls are never logged
      return;
    case WaitReason::leader:
      return enter(Phase::leader, now_ns);
    case WaitReason::earlier_write:
      return enter(Phase::queue, now_ns);
    case WaitReason::locks:
      return enter(Phase::locks, now_ns);
    case WaitReason::backup:
      return enter(Phase::backup, now_ns);
    case WaitReason::split:
      return enter(Phase::split, now_ns);
    case WaitReason::large_write:
      return enter(Phase::large_write, now_ns);
    case WaitReason::clock:
      return enter(Phase::clock, now_ns);
    case WaitReason::reply_backlog:
      return enter(Phase::reply, now_ns);
    case WaitReason::metadata:
      return enter(Phase::storage, now_ns);
  }
}

std::string Timeline::describe(const std::string& last_node_id) const {
  constexpr std::array kNames = {"queue",         "leader wait",      "lock wait",  "backup wait",
                                 "split wait",    "large write wait", "clock wait", "reply wait",
                                 "forwarded to ", "replication",      "read index", "storage"};
  static_assert(kNames.size() == kPhases);
  std::array<size_t, kPhases> order{};
  std::iota(order.begin(), order.end(), 0);
  std::stable_sort(order.begin(), order.end(),
                   [this](size_t a, size_t b) { return spent_ns_.at(a) > spent_ns_.at(b); });
  std::string text;
  for (const size_t phase : order) {
    const uint64_t spent_ms = spent_ns_.at(phase) / 1'000'000;
    if (spent_ms == 0) break;
    text.append(text.empty() ? "" : ", ").append(kNames.at(phase));
    if (phase == static_cast<size_t>(Phase::forwarded)) text += last_node_id;
    text += " " + std::to_string(spent_ms) + " ms";
  }
  return text.empty() ? "under 1 ms" : text;
}

void RequestSteps::add(uint32_t group, const Timeline& timeline) {
  if (count == 0) setup_ns = std::max(timeline.started_ns(), started_ns) - started_ns;
  if (count++ != 0 && timeline.total_ns() <= slowest.total_ns()) return;
  slowest_group = group;
  slowest = timeline;
}

}  // namespace grey::kv
