// The views that fences have opened on this node, as long as the backups that set them need them.
#ifndef GREY_SERVICE_KV_FROZEN_VIEWS_H_
#define GREY_SERVICE_KV_FROZEN_VIEWS_H_

#include <deque>
#include <memory>
#include <vector>

#include "grey/consensus.h"
#include "grey/host.h"
#include "layout/topology.h"
#include "runtime/alarm.h"
#include "shard/fence.h"

namespace grey::kv {

struct RouterShared;

class FrozenViews final : public FenceObserver {
 public:
  // How long a view is kept when nobody asks for longer. A view keeps the engine from freeing what
  // was deleted since.
  static constexpr uint64_t kLeaseNs = 60'000'000'000;

  explicit FrozenViews(RouterShared* shared);
  ~FrozenViews();

  void fenced(uint32_t group, const FenceId& id, FencedView view) noexcept override;

  // Null: there is none (yet, any more). On the group's loop; valid during the turn.
  const FencedView* find(uint32_t group, const FenceId& id);

  // On the group's loop.
  bool has_any(uint32_t group) const;

  // Like find(), for the same view with its committed transactions applied (open_txns.h). The
  // reference is empty until the caller sets it.
  Ref<StorageView>* resolved(uint32_t group, const FenceId& id);

  // The views of this fence, in all groups, are kept for so long from now; 0: no longer. Any loop.
  void lease(const FenceId& id, uint64_t duration_ns);
  // The same on all nodes, as far as they are reached.
  void lease_everywhere(const FenceId& id, uint64_t duration_ns, const Topology& topology);

  // Drops what is kept on this loop, and keeps nothing any more.
  void stop(Loop* loop);

 private:
  struct Kept {
    uint32_t group;
    FenceId id;
    FencedView view;
    uint64_t until_ns;
    Ref<StorageView> resolved = {};
  };
  // Of one loop, on it.
  class Shelf {
   public:
    explicit Shelf(Scope* scope) : scope_(scope) {}
    void add(Kept kept);
    bool has_any(uint32_t group) const;
    Kept* find(uint32_t group, const FenceId& id);
    void lease(const FenceId& id, uint64_t duration_ns);
    void stop();

   private:
    void drop_expired();

    Scope* scope_;
    Alarm next_check_{scope_, [this] { drop_expired(); }};
    std::vector<Kept> kept_;  // the oldest first
    std::deque<FenceId> released_;  // lately; a follower may apply such a fence only afterwards
    bool stopped_ = false;
  };

  Host* host_;
  Consensus* consensus_;
  std::vector<std::shared_ptr<Shelf>> shelves_;  // by loop
  std::vector<Loop*> loops_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_FROZEN_VIEWS_H_
