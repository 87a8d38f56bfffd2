#include "cluster/wiped_members.h"

#include <algorithm>
#include <utility>

#include "cluster/awaited_calls.h"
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
    : JobComponent(shared->host->loop(0)),
      shared_(shared),
      control_(control),
      scheduler_(scheduler),
      wiped_after_ns_(wiped_after_ns) {}

void WipedMembers::set_topology(const std::shared_ptr<const Topology>& topology) {
  const bool first = !topology_;
  topology_ = topology;
  if (!first || wiped_after_ns_ == 0 || scope_.stopping()) return;
  scope_.every(kProbeNs, [this] { look(); });
  look();
}

void WipedMembers::look() {
  report_blocked();
  if (!scheduler_->leads()) return blank_.clear();
  if (probing_) return;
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
  last_ = (*next)->number;
  scope_.spawn(probe(last_, (*next)->raft_address));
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

Async<> WipedMembers::probe(uint32_t number, std::string address) {
  probing_ = true;
  const ProbeResult found = co_await probe_address(shared_->host, std::move(address));
  probing_ = false;
  if (scope_.stopping()) co_return;
  const Member* member = topology_->control->member(number);
  const Newcomer node = found.node.value_or(Newcomer{});
  if (!member || !member->belongs() || !is_blank(node, *member)) {
    blank_.erase(number);
    co_return;
  }
  Blank& blank = blank_[number];
  if (blank.node.instance != node.instance) {
    blank = {node, scope_.now_ns(), ""};
    log_line(shared_->host, LogLevel::warning, node.node_id, " at ", member->raft_address,
             " restarted with an empty data directory; it rejoins as a new member in ",
             wiped_after_ns_ / 1'000'000'000, " s");
  }
  blank.node = node;  // a restart with the same directory may have enabled encryption
  if (scope_.now_ns() < blank.since_ns + wiped_after_ns_) co_return;
  if (co_await scheduler_->look_anew()) judge(number);
}

void WipedMembers::judge(uint32_t number) {
  const auto blank = blank_.find(number);
  const ScheduleView* latest = scheduler_->latest();
  if (blank == blank_.end() || !latest) return;
  std::string why = why_members_are_fixed(shared_->consensus);
  if (why.empty()) why = why_not_readmit(*topology_->control, latest->seen, number);
  if (why.empty()) why = refuse_plaintext_newcomer(*topology_->control, blank->second.node);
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
  scope_.spawn(control_->writer()->change(edit, scope_.now_ns() + kReadmitNs),
               [this](KvCode) { scheduler_->hurry(); });
}

}  // namespace grey::kv
