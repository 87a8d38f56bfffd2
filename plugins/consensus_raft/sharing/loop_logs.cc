#include "sharing/loop_logs.h"

#include <utility>

namespace grey::raft {
namespace {

std::function<void()> after_calls(size_t count, std::function<void()> done) {
  return [left = std::make_shared<size_t>(count), done = std::move(done)] {
    if (--*left == 0) done();
  };
}

}  // namespace

LoopLogs::LoopLogs(Host* host, uint32_t loop, const LoopMap* map,
                   const std::vector<std::unique_ptr<Lane>>& lanes)
    : host_(host), loop_(host->loop(loop)), map_(map) {
  for (uint32_t index = 0; index < lanes.size(); ++index) {
    Lane* lane = lanes[index].get();
    LanePort& port = ports_.emplace_back(loop_, lane, host->loop(map->loop_of_lane(index)));
    if (port.writes_lane()) own_lanes_[index] = lane;
    for (const auto& [number, group] : lane->groups()) {
      if (map->loop_of_group(number) == loop) groups_.try_emplace(number, &port, group.get());
    }
  }
}

void LoopLogs::attach_lanes() {
  for (const auto& [number, lane] : own_lanes_) {
    lane->attach(loop_, LaneMetrics::make(host_->meter(), number));
  }
}

LogHandle* LoopLogs::find(uint32_t group) {
  const auto found = groups_.find(group);
  return found == groups_.end() ? nullptr : &found->second;
}

LogHandle* LoopLogs::add(uint32_t group, const GroupState& state) {
  return &groups_.try_emplace(group, &port_of(group), group, state).first->second;
}

void LoopLogs::flush() {
  for (LanePort& port : ports_) port.requests.flush();
}

std::vector<uint32_t> LoopLogs::live_slots(uint64_t limit_ns) const {
  std::vector<uint32_t> live;
  for (uint32_t slot = 0; slot < slots(); ++slot) {
    if (map_->loop_of_group(slot) != loop_->index()) continue;
    for (uint32_t lane = 0; lane < ports_.size(); ++lane) {
      const LanePort& port = ports_[lane];
      if (!map_->slot_uses_lane(slot, lane) || port.lane->failed()) continue;
      if (port.hangs(loop_->now_ns(), limit_ns)) continue;
      live.push_back(slot);
      break;
    }
  }
  return live;
}

void LoopLogs::deliver(std::function<void()> done) {
  const auto arrived = after_calls(ports_.size(), std::move(done));
  for (LanePort& port : ports_) port.barrier(arrived);
}

void LoopLogs::close_lanes(std::function<void()> done) {
  const auto closed = after_calls(own_lanes_.size() + 1, std::move(done));
  for (const auto& [number, lane] : own_lanes_) lane->close(closed);
  closed();
}

void LoopLogs::close(std::function<void()> done) {
  deliver([this, done = std::move(done)] {
    for (auto& [number, group] : groups_) group.abandon_waiters();
    done();
  });
}

}  // namespace grey::raft
