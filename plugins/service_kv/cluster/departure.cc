#include "cluster/departure.h"

#include <algorithm>
#include <utility>

namespace grey::kv {
namespace {

constexpr uint64_t kAgainNs = 10'000'000;
constexpr uint64_t kCatchUpLimitNs = 30'000'000'000;
constexpr uint64_t kCatchUpLookNs = 200'000'000;
constexpr uint64_t kClientsLimitNs = 5'000'000'000;
// A group that loses its quorum during the handover never reports a successor.
constexpr uint64_t kHandOverLimitNs = 10'000'000'000;
constexpr uint64_t kOthersLimitNs = 1'000'000'000;

// Whether some node takes this one for the leader of a group that it does not lead any more, and so
// may still send it requests.
bool is_taken_for_leader(const ClusterView& view) {
  const uint32_t own = view.topology->own_number;
  const auto here = view.reports.find(own);
  const auto leads = [&](uint32_t group) {
    return here != view.reports.end() &&
           std::any_of(here->second.groups.begin(), here->second.groups.end(),
                       [group](const GroupReport& report) {
                         return report.group == group && report.role == GroupRole::leader;
                       });
  };
  for (const auto& [number, node] : view.reports) {
    if (number == own) continue;
    for (const GroupReport& report : node.groups) {
      if (report.leader == own && !leads(report.group)) return true;
    }
  }
  return false;
}

// A voter that answers its leader and lacks what this node has, in a group that would be left
// without a quorum of whole ones; "" if there is none. Those that are away are not waited for.
std::string voter_to_wait_for(const ClusterView& view) {
  if (!view.topology) return "";
  const uint32_t own = view.topology->own_number;
  for (const uint32_t group : serving_groups(view)) {
    const GroupSummary summary = summarize(view, group);
    if (!summary.leader) continue;
    uint32_t whole = 0;
    uint32_t late = 0;
    bool ours = false;
    for (const ReplicaReport& replica : summary.leader->replicas) {
      if (replica.role == ReplicaRole::learner) continue;
      if (replica.node == own) {
        ours = true;
      } else if (replica.node == summary.leader_number || is_whole(*summary.leader, replica)) {
        ++whole;
      } else if (replica.recently_active) {
        late = replica.node;
      }
    }
    if (ours && late != 0 && whole < summary.voters / 2 + 1) return view.topology->node_id(late);
  }
  return "";
}

}  // namespace

Departure::Departure(RouterShared* shared, Gatherer* gatherer, DepartureNotices* notices,
                     OnEveryLoop on_every_loop)
    : shared_(shared),
      loop_(shared->host->loop(0)),
      gatherer_(gatherer),
      notices_(notices),
      on_every_loop_(std::move(on_every_loop)),
      timer_(Ref<Timer>::adopt(loop_->make_timer(this))) {}

void Departure::begin(Completion* done) {
  done_ = done;
  limit_ns_ = loop_->now_ns() + kCatchUpLimitNs;
  wait_for_voters();
}

void Departure::wait_for_voters() {
  gatherer_->gather([this](const ClusterView& view) {
    if (stage_ != Stage::catching_up) return;
    const std::string late = voter_to_wait_for(view);
    if (!late.empty() && loop_->now_ns() < limit_ns_) {
      if (std::exchange(told_, late) != late) {
        log_line(shared_->host, LogLevel::info, "delaying shutdown by up to 30 s: while ", late,
                 " is catching up, some shards need this node to accept writes");
      }
      return timer_->arm(loop_->now_ns() + kCatchUpLookNs);
    }
    notices_->choose_recipients(view);
    stage_ = Stage::clients;
    shared_->draining = true;
    limit_ns_ = loop_->now_ns() + kClientsLimitNs;
    wait_for_clients();
  });
}

void Departure::stop(Stopped stopped) {
  stage_ = Stage::over;
  timer_ = {};
  stopped();
}

void Departure::again() {
  timer_->arm(loop_->now_ns() + kAgainNs);
}

void Departure::run() noexcept {
  if (stage_ == Stage::leaderships) return end_hand_over();
  if (stage_ == Stage::catching_up) wait_for_voters();
  if (stage_ == Stage::clients) wait_for_clients();
  if (stage_ == Stage::notices) return notify_others();
  if (stage_ == Stage::others) wait_for_others();
}

void Departure::wait_for_clients() {
  auto live = std::make_shared<std::atomic<uint64_t>>(0);
  on_every_loop_([live](Router* router) { *live += router->live(); },
                 [this, live] {
                   if (stage_ != Stage::clients) return;
                   if (*live == 0 || loop_->now_ns() >= limit_ns_) return hand_over();
                   again();
                 });
}

void Departure::hand_over() {
  stage_ = Stage::leaderships;
  timer_->arm(loop_->now_ns() + kHandOverLimitNs);
  auto missing = std::make_shared<size_t>(shared_->routers.size());
  for (auto& router : shared_->routers) {
    post(router->own_loop(), [this, one = router.get(), missing] {
      one->hand_over_leaders(completion([this, missing](Status) {
        post(loop_, [this, missing] {
          if (--*missing == 0 && stage_ == Stage::leaderships) end_hand_over();
        });
      }));
    });
  }
}

void Departure::end_hand_over() {
  timer_->cancel();
  stage_ = Stage::notices;
  limit_ns_ = loop_->now_ns() + kOthersLimitNs;
  notify_others();
}

// The handover alone does not stop their requests: a node without a replica of a shard does not
// hear of its new leader, and a leadership can return here at any time.
void Departure::notify_others() {
  notices_->announce(limit_ns_, [this](bool all_confirmed) {
    if (stage_ != Stage::notices) return;
    if (loop_->now_ns() >= limit_ns_) return finish();
    if (!all_confirmed) return again();
    if (notices_->reaches_all_members()) return finish();
    stage_ = Stage::others;  // for members of an older release
    wait_for_others();
  });
}

void Departure::wait_for_others() {
  auto in_hand = std::make_shared<std::atomic<uint64_t>>(0);
  on_every_loop_([in_hand](Router* router) { *in_hand += router->in_hand(); },
                 [this, in_hand] {
                   if (stage_ != Stage::others) return;
                   gatherer_->gather([this, in_hand](const ClusterView& view) {
                     if (stage_ == Stage::others) judge(*in_hand, view);
                   });
                 });
}

// Calm twice: what a node sent before its first answer has come by the second one, and what it was
// sent before the second question it has read.
void Departure::judge(uint64_t in_hand, const ClusterView& view) {
  const bool calm = in_hand == 0 && (!view.topology || !is_taken_for_leader(view));
  if ((std::exchange(calm_, calm) && calm) || loop_->now_ns() >= limit_ns_) return finish();
  again();
}

void Departure::finish() {
  stage_ = Stage::over;
  done_->complete(ok_status());
}

}  // namespace grey::kv
