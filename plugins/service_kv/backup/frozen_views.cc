#include "backup/frozen_views.h"

#include <algorithm>

#include "backup/view_message.h"
#include "grey/glue/plugin.h"
#include "grey/peers.h"
#include "request/router.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {
namespace {

constexpr uint64_t kCheckNs = 5'000'000'000;
// Of one group. A log that is applied again after a restart has the fences of old backups in it.
constexpr size_t kMostViews = 8;

}  // namespace

FrozenViews::FrozenViews(RouterShared* shared)
    : host_(shared->host), consensus_(shared->consensus) {
  for (const auto& router : shared->routers) {
    loops_.push_back(router->own_loop());
    shelves_.push_back(std::make_shared<Shelf>(router->calls()));
  }
}

FrozenViews::~FrozenViews() = default;

void FrozenViews::fenced(uint32_t group, const FenceId& id, FencedView view) noexcept {
  shelves_[consensus_->loop_of(group)]->add({group, id, std::move(view), 0});
}

const FencedView* FrozenViews::find(uint32_t group, const FenceId& id) {
  const Kept* kept = shelves_[consensus_->loop_of(group)]->find(group, id);
  return kept ? &kept->view : nullptr;
}

bool FrozenViews::has_any(uint32_t group) const {
  return shelves_[consensus_->loop_of(group)]->has_any(group);
}

Ref<StorageView>* FrozenViews::resolved(uint32_t group, const FenceId& id) {
  Kept* kept = shelves_[consensus_->loop_of(group)]->find(group, id);
  return kept ? &kept->resolved : nullptr;
}

void FrozenViews::lease(const FenceId& id, uint64_t duration_ns) {
  for (size_t i = 0; i < loops_.size(); ++i) {
    post(loops_[i], [shelf = shelves_[i], id, duration_ns] { shelf->lease(id, duration_ns); });
  }
}

void FrozenViews::lease_everywhere(const FenceId& id, uint64_t duration_ns,
                                   const Topology& topology) {
  lease(id, duration_ns);
  const std::string message = encode_view_lease(id, duration_ns);
  const ByteView part = view_of(message);
  for (const Member* member : topology.members) {
    if (member->number == topology.own_number) continue;
    // Lost, it is repeated; and in the end the views go by themselves.
    send_to_peer(host_, member->number, part);
  }
}

void FrozenViews::stop(Loop* loop) {
  shelves_[loop->index()]->stop();
}

void FrozenViews::Shelf::add(Kept kept) {
  if (stopped_ || std::ranges::count(released_, kept.id) != 0) return;
  const auto of_group = [&](const Kept& other) { return other.group == kept.group; };
  if (std::count_if(kept_.begin(), kept_.end(), of_group) >= static_cast<int>(kMostViews)) {
    // The one whose lease ends first: whoever needs a view renews it.
    auto least = std::find_if(kept_.begin(), kept_.end(), of_group);
    for (auto each = least; each != kept_.end(); ++each) {
      if (of_group(*each) && each->until_ns < least->until_ns) least = each;
    }
    kept_.erase(least);
  }
  kept.until_ns = scope_->now_ns() + kLeaseNs;
  kept_.push_back(std::move(kept));
  if (kept_.size() == 1) next_check_.set(kCheckNs);
}

bool FrozenViews::Shelf::has_any(uint32_t group) const {
  return std::ranges::find(kept_, group, &Kept::group) != kept_.end();
}

FrozenViews::Kept* FrozenViews::Shelf::find(uint32_t group, const FenceId& id) {
  for (Kept& kept : kept_) {
    if (kept.group == group && kept.id == id) return &kept;
  }
  return nullptr;
}

void FrozenViews::Shelf::lease(const FenceId& id, uint64_t duration_ns) {
  if (duration_ns == 0) {
    std::erase_if(kept_, [&](const Kept& kept) { return kept.id == id; });
    if (released_.size() == kMostViews) released_.pop_front();
    released_.push_back(id);
    return;
  }
  for (Kept& kept : kept_) {
    if (kept.id == id) kept.until_ns = scope_->now_ns() + duration_ns;
  }
}

void FrozenViews::Shelf::drop_expired() {
  const uint64_t now_ns = scope_->now_ns();
  std::erase_if(kept_, [&](const Kept& kept) { return kept.until_ns <= now_ns; });
  if (!kept_.empty()) next_check_.set(kCheckNs);
}

void FrozenViews::Shelf::stop() {
  stopped_ = true;
  next_check_.cancel();
  kept_.clear();
}

}  // namespace grey::kv
