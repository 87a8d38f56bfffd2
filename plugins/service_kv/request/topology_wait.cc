#include "request/topology_wait.h"

#include <string>
#include <utility>

#include "grey/consensus.h"
#include "layout/control_state.h"
#include "shard/value_record.h"

namespace grey::kv {

namespace {

constexpr uint64_t kHurryNs = 40'000'000;
constexpr uint64_t kHurryPauseNs = 4'000'000;
constexpr uint64_t kHurryReadNs = 1'000'000'000;

}  // namespace

InternalCall control_revision_read(uint64_t deadline_ns) {
  const std::string key = static_cast<char>(kDataPrefix) + std::string(kClusterRecordKey);
  return {OperationKind::get, kControlGroup, Buffer::copy_of(key), deadline_ns};
}

void TopologyWait::hurry() {
  hurry_until_ns_ = calls_->loop()->now_ns() + kHurryNs;
  if (calls_->stopping() || std::exchange(is_reading_, true)) return;
  calls_->spawn(read_control_group());
}

Async<> TopologyWait::read_control_group() {
  co_await calls_->yield();
  while (!calls_->stopping() && calls_->now_ns() < hurry_until_ns_) {
    InternalCall read = control_revision_read(calls_->now_ns() + kHurryReadNs);
    co_await calls_->ask_shard(std::move(read));
    co_await calls_->sleep(kHurryPauseNs);
  }
  is_reading_ = false;
}

void TopologyWait::hold(Operation* operation) {
  held_.push_back(operation);
  hurry();
}

std::vector<Operation*> TopologyWait::take(const std::function<bool(const Operation&)>& selects) {
  std::vector<Operation*> taken;
  for (Operation* operation : std::exchange(held_, {}))
    (selects(*operation) ? taken : held_).push_back(operation);
  return taken;
}

}  // namespace grey::kv
