#include "cluster/wiped_members.h"

#include <algorithm>
#include <utility>

#include "cluster/consensus_limits.h"

namespace grey::kv {
namespace {

constexpr uint64_t kProbeNs = 500'000'000;
constexpr uint64_t kReadmitNs = 5'000'000'000;

bool is_staying(const Member& member) {
  return member.state == MemberPhase::active || member.state == MemberPhase::joining;
}

bool is_blank(const Newcomer& node, const Member& member) {
  return node.cluster_id == kNoUuid && node.node_id == member.node_id &&
         node.instance != member.instance;
}

}  // namespace

WipedMembers::WipedMembers(RouterShared* shared, Control* control, Scheduler* scheduler,
                           uint64_t wiped_after_ns)
    : shared_(shared),
      control_(control),
      scheduler_(scheduler),
      loop_(shared->host->loop(0)),
      wiped_after_ns_(wiped_after_ns),
      timer_(Ref<Timer>::adopt(loop_->make_timer(this))) {}

void WipedMembers::set_topology(const std::shared_ptr<const Topology>& topology) {
  const bool first = !topology_;
  topology_ = topology;
  if (first && wiped_after_ns_ != 0) look();
}

void WipedMembers::look() {
  if (stopped_) return;
  timer_->arm(loop_->now_ns() + kProbeNs);
  report_blocked();
  if (!scheduler_->leads()) return blank_.clear();
  if (probed_ != 0) return;
  const auto is_away = [this](const Member* member) {
    return is_staying(*member) && member->number != topology_->own_number &&
           !shared_->routers[0]->linked_to(member->number);
  };
  const auto& members = topology_->members;
  const auto behind_last = std::find_if(
      members.begin(), members.end(), [this](const Member* each) { return each->number > last_; });
  auto next = std::find_if(behind_last, members.end(), is_away);
  if (next == members.end()) next = std::find_if(members.begin(), members.end(), is_away);
  if (next == members.end()) return blank_.clear();
  probed_ = last_ = (*next)->number;
  shared_->host->peers()->probe((*next)->raft_address.c_str(), this);
}

// No job exists before a node is readmitted, so the cluster status has to name the blocker.
void WipedMembers::report_blocked() {
  std::string text;
  for (const auto& [number, blank] : blank_) {
    const Member* member = topology_->control->member(number);
    if (blank.told.empty() || !member || !is_staying(*member)) continue;
    if (shared_->routers[0]->linked_to(number)) continue;
    text = member->node_id + " has an empty data directory and cannot rejoin yet: " + blank.told;
  }
  if (const auto notices = query_interface<Notices>(shared_->host)) {
    notices->set("cluster.wiped", NoticeKind::problem, text.c_str());
  }
}

void WipedMembers::probed(Status status, const PeerInfo* info, const char*) noexcept {
  const uint32_t number = std::exchange(probed_, 0);
  if (stopped_) return std::exchange(stopped_, [] {})();
  const Member* member = topology_->control->member(number);
  const Newcomer node = status.ok() ? newcomer_of(*info) : Newcomer{};
  if (!member || !member->belongs() || !is_blank(node, *member)) {
    blank_.erase(number);
    return;
  }
  Blank& blank = blank_[number];
  if (blank.node.instance != node.instance) {
    blank = {node, loop_->now_ns(), ""};
    log_line(shared_->host, LogLevel::warning, node.node_id, " at ", member->raft_address,
             " restarted with an empty data directory; it rejoins as a new member in ",
             wiped_after_ns_ / 1'000'000'000, " s");
  }
  if (loop_->now_ns() < blank.since_ns + wiped_after_ns_) return;
  scheduler_->look_anew([this, number] {
    if (!stopped_) judge(number);
  });
}

void WipedMembers::judge(uint32_t number) {
  const auto blank = blank_.find(number);
  const ScheduleView* latest = scheduler_->latest();
  if (blank == blank_.end() || !latest) return;
  std::string why = why_members_are_fixed(shared_->consensus);
  if (why.empty()) why = why_not_readmit(*topology_->control, latest->seen, number);
  if (why.empty()) return readmit(number, blank->second.node);
  if (why == blank->second.told) return;
  blank->second.told = why;
  log_line(shared_->host, LogLevel::warning, blank->second.node.node_id,
           " has an empty data directory and cannot rejoin yet: ", why);
}

void WipedMembers::readmit(uint32_t number, const Newcomer& newcomer) {
  const auto edit = [number, newcomer, seen = scheduler_->latest()->seen,
                     now_ms = shared_->host->clock()->wall_ms()](ControlState* state) {
    const Member* member = state->member(number);
    if (!member || !is_staying(*member)) return false;
    if (!why_not_readmit(*state, seen, number).empty()) return false;
    if (!refuse_newcomer(*state, newcomer, member->raft_address, number).empty()) return false;
    readmit_wiped(state, number, newcomer, now_ms);
    return true;
  };
  control_->writer()->change(edit, loop_->now_ns() + kReadmitNs,
                             [this](KvCode) { scheduler_->hurry(); });
}

void WipedMembers::stop(Stopped stopped) {
  timer_ = {};
  if (probed_ == 0) {
    stopped_ = [] {};
    return stopped();
  }
  stopped_ = std::move(stopped);
}

}  // namespace grey::kv
