#include "gossip_addresses.h"

#include <algorithm>
#include <utility>

namespace grey::swim {
namespace {

constexpr uint64_t kFirstWaitNs = 1'000'000'000;
constexpr uint64_t kLastWaitNs = 60'000'000'000;

}  // namespace

struct GossipAddresses::Lookup final : public ResolveDone {
  GossipAddresses* owner = nullptr;
  PeerInfo info{};
  bool linked = true;
  bool asked = false;     // under way
  bool outdated = false;  // the one under way is for another address than that in `info`
  uint64_t wait_ns = kFirstWaitNs;
  uint64_t due_ns = 0;

  void resolved(Status status, const NetAddress* addresses, uint32_t count) noexcept override {
    owner->answered(this, status, {addresses, addresses + count});
  }
};

GossipAddresses::GossipAddresses(Host* host, Found found)
    : host_(host), found_(std::move(found)), timer_task_([this] { run_due(); }) {
  timer_ = Ref<Timer>::adopt(host->loop(0)->make_timer(&timer_task_));
}

GossipAddresses::~GossipAddresses() = default;

void GossipAddresses::add(const PeerInfo& info) {
  std::unique_ptr<Lookup>& lookup = lookups_[info.number];
  if (!lookup) lookup = std::make_unique<Lookup>();
  lookup->owner = this;
  lookup->info = info;
  lookup->linked = true;
  lookup->outdated = lookup->asked;
  lookup->wait_ns = kFirstWaitNs;
  if (!lookup->asked) ask(lookup.get());
}

void GossipAddresses::look_again(const std::string& node_id) {
  for (auto& [number, lookup] : lookups_) {
    if (lookup->linked && !lookup->asked && node_id == lookup->info.node_id) ask(lookup.get());
  }
}

void GossipAddresses::remove(uint32_t number) {
  const auto found = lookups_.find(number);
  if (found != lookups_.end()) found->second->linked = false;
}

void GossipAddresses::ask(Lookup* lookup) {
  lookup->asked = true;
  host_->net()->resolve(host_->loop(0), lookup->info.gossip_address, lookup);
}

void GossipAddresses::answered(Lookup* lookup, Status status, std::vector<NetAddress> addresses) {
  lookup->asked = false;
  if (stopped_ || !lookup->linked) return;
  if (std::exchange(lookup->outdated, false)) return ask(lookup);
  uint64_t wait_ns = kLastWaitNs;
  if (status.ok()) {
    lookup->wait_ns = kFirstWaitNs;
  } else {
    wait_ns = std::exchange(lookup->wait_ns, std::min(lookup->wait_ns * 2, kLastWaitNs));
    log_line(host_, LogLevel::warning, "cannot resolve the gossip address of ",
             lookup->info.node_id, " (", lookup->info.gossip_address, "): ", describe(status),
             "; retrying in ", wait_ns / 1'000'000'000, " s");
  }
  lookup->due_ns = host_->loop(0)->now_ns() + wait_ns;
  arm();
  if (status.ok()) found_(lookup->info, addresses);
}

void GossipAddresses::run_due() {
  const uint64_t now = host_->loop(0)->now_ns();
  for (auto& [number, lookup] : lookups_) {
    if (lookup->linked && !lookup->asked && lookup->due_ns <= now) ask(lookup.get());
  }
  arm();
}

void GossipAddresses::arm() {
  uint64_t next_ns = UINT64_MAX;
  for (auto& [number, lookup] : lookups_) {
    if (lookup->linked && !lookup->asked) next_ns = std::min(next_ns, lookup->due_ns);
  }
  if (next_ns != UINT64_MAX) timer_->arm(next_ns);
}

void GossipAddresses::stop() {
  stopped_ = true;
  timer_ = {};
}

}  // namespace grey::swim
