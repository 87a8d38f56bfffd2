#include "replica.h"

#include <algorithm>

namespace grey::testkit::consensus {
namespace {

constexpr uint64_t kPollEveryMs = 20;
constexpr uint32_t kMaxUnannouncedPolls = 5;
constexpr uint32_t kMaxMembers = 64;

const char* name_of_role(GroupRole role) {
  constexpr const char* kNames[] = {"follower", "candidate", "leader",
                                    "learner",  "failed",    "removed"};
  const auto index = static_cast<size_t>(role);
  return index < std::size(kNames) ? kNames[index] : "in an unknown role";
}

std::string position_of(const GroupStatus& status) {
  return concat(name_of_role(status.role), " in term ", status.term, " with leader ",
                status.leader);
}

}  // namespace

Replica::Replica(const Site& site, History* history, DurableState* durable,
                 const MachineBehavior* behavior)
    : site_(site),
      history_(history),
      machine_(site, history, durable, behavior, [this] { on_group_changed(); }) {}

Status Replica::open(const GroupOptions& options, std::string* error) {
  Stage& stage = site_.stage();
  ErrorText text = empty_error_text();
  Status status = ok_status();
  Group* opened = nullptr;
  stage.notes().asks(concat("open_group() on ", site_.name(), ", or work that followed it"));
  const auto call = [&] {
    site_.call("open_group()", [&] {
      status = stage.get<Consensus>(node())->open_group(&options, &machine_, &opened, &text);
    });
    if (!status.ok()) return machine_.close();
    if (!opened) site_.violated(kOpening, "open_group() returned ok but no Group");
    if (opened->loop_index() != site_.loop_index()) {
      site_.violated(kThreading, concat("loop_index() is ", opened->loop_index(),
                                        ", but loop_of() is ", site_.loop_index()));
    }
    group_ = opened;
    on_group_changed();
    poll();
  };
  stage.on_loop(node(), call, site_.loop_index());
  *error = text.text;
  return status;
}

void Replica::on_group_changed() {
  observe();
  announced_ = status_;
}

void Replica::poll() {
  if (!running()) return;
  observe();
  const bool announced = status_.role == announced_.role && status_.term == announced_.term &&
                         status_.leader == announced_.leader;
  unannounced_polls_ = announced ? 0 : unannounced_polls_ + 1;
  if (unannounced_polls_ > kMaxUnannouncedPolls) {
    site_.violated(kStatus, concat("group_changed() was not called when ", position_of(announced_),
                                   " became ", position_of(status_)));
  }
  site_.after_ms(kPollEveryMs, [this] { poll(); });
}

void Replica::observe() {
  if (!running()) return;
  status_ = {};
  status_.struct_size = sizeof(status_);
  group_->status(&status_);
  if (!status_.problem) site_.violated(kStatus, "GroupStatus::problem is null");
  problem_ = status_.problem;
  members_.resize(kMaxMembers);
  members_.resize(std::min(group_->replicas(members_.data(), kMaxMembers), kMaxMembers));
  if (status_.role == GroupRole::leader) history_->record_leader(site_, status_.term);
  // A removed replica gives up its whole log.
  if (status_.role != GroupRole::removed && status_.first_index > machine_.flushed_index() + 1) {
    site_.violated(kRetention, concat("the log begins at index ", status_.first_index,
                                      ", but durable_index() is ", machine_.flushed_index()));
  }
  check_current_at();
}

void Replica::check_current_at() {
  const uint64_t committed = std::max(history_->committed_index(), status_.commit_index);
  if (unapplied_.empty() || committed > unapplied_.back().index) {
    unapplied_.push_back({site_.stage().machine(node()).clock().monotonic_ns(), committed});
  }
  while (!unapplied_.empty() && unapplied_.front().index <= applied_index()) unapplied_.pop_front();
  if (unapplied_.empty() || status_.current_at_ns <= unapplied_.front().at_ns) return;
  site_.violated(kStatus,
                 concat("current_at_ns is ", status_.current_at_ns, ", but index ",
                        unapplied_.front().index, " was committed by ", unapplied_.front().at_ns,
                        " and the state machine is at index ", applied_index()));
}

void Replica::inspect(const std::function<void(Group*)>& action) {
  site_.stage().on_loop(
      node(), [&] { action(group_); }, site_.loop_index());
}

std::string Replica::summary() const {
  if (!running()) return site_.name() + " is down";
  return concat(site_.name(), " is ", name_of_role(status_.role), " in term ", status_.term,
                " with commit index ", status_.commit_index, " and has applied ", applied_index(),
                problem_.empty() ? "" : " (" + problem_ + ")");
}

ProposeCall& Replica::propose(uint64_t size) {
  auto& call = add_call<ProposeCall>(history_, size);
  call.issue([this, &call] { call.propose_to(group_); });
  return call;
}

ReadCall& Replica::read(uint64_t timeout_ms) {
  auto& call = add_call<ReadCall>(history_, &machine_.state());
  call.issue([this, &call, timeout_ms] { call.read_from(group_, timeout_ms); });
  return call;
}

Call& Replica::transfer(uint32_t node) {
  auto& call = add_call<StatusCall>("transfer()");
  call.issue([this, &call, node] { group_->transfer(node, &call); });
  return call;
}

Call& Replica::reconfigure(const Placements& placements) {
  auto& call = add_call<StatusCall>("reconfigure()");
  call.issue([this, &call, placements] {
    group_->reconfigure(placements.data(), static_cast<uint32_t>(placements.size()), &call);
  });
  return call;
}

void Replica::set_quorums(uint32_t write_quorum, uint32_t read_quorum) {
  site_.post([=, this] { group_->set_quorums(write_quorum, read_quorum); });
}

Call& Replica::drop(uint32_t group, uint64_t replica_id) {
  auto& call = add_call<StatusCall>("drop_group()");
  call.issue([this, &call, group, replica_id] {
    site_.stage().get<Consensus>(node())->drop_group(group, replica_id, &call);
  });
  return call;
}

void Replica::stop() {
  stopping_ = true;
  auto& call = add_call<StatusCall>("Group::stop()");
  call.then([this] {
    machine_.close();
    if (const Call* pending = pending_call()) {
      site_.violated(kStop, concat("stop() completed while ", pending->name(), " was pending"));
    }
  });
  call.issue([this, &call] { group_->stop(&call); });
  (void)call.wait();
  site_.stage().on_loop(
      node(), [this] { std::exchange(group_, nullptr)->release(); }, site_.loop_index());
}

const Call* Replica::pending_call() const {
  while (first_pending_ < calls_.size() && !calls_[first_pending_]->pending()) ++first_pending_;
  return first_pending_ < calls_.size() ? calls_[first_pending_].get() : nullptr;
}

}  // namespace grey::testkit::consensus
