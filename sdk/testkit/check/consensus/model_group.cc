#include "model_group.h"

#include <algorithm>

namespace grey::testkit::consensus {
namespace {

constexpr uint64_t kRetryMs = 50;
constexpr uint64_t kPatienceMs = kPatienceSeconds * 1000;

bool is_transient(StatusCode code) {
  return code == StatusCode::busy || code == StatusCode::not_leader || code == StatusCode::lost ||
         code == StatusCode::unknown_outcome;
}

}  // namespace

Status ModelGroup::open(uint32_t node, std::string* error) {
  Slot& slot = slots_.at(node);
  const uint32_t loop = stage_->get<Consensus>(node)->loop_of(number_);
  if (const uint32_t loops = stage_->host(node)->loop_count(); loop >= loops) {
    violated(*stage_, kThreading,
             concat("loop_of(", number_, ") is ", loop, ", but there are ", loops, " loops"));
  }
  GroupOptions options{};
  options.struct_size = sizeof(options);
  options.group = number_;
  options.replica_id = slot.replica_id;
  if (!slot.first_configuration.empty()) {
    options.replicas = slot.first_configuration.data();
    options.replica_count = static_cast<uint32_t>(slot.first_configuration.size());
    options.begin_index = begin_.index;
    options.begin_term = begin_.term;
  }
  slot.replica =
      &replicas_.emplace_back(Site(stage_, node, loop), &history_, &slot.durable, &behavior_);
  return slot.replica->open(options, error);
}

std::string ModelGroup::open_new(uint32_t node, Slot slot) {
  const uint64_t replica_id = slot.replica_id;
  slots_[node] = std::move(slot);
  std::string error;
  const Status status = open(node, &error);
  if (status.ok()) return {};
  if (status.code != StatusCode::unsupported || error.empty()) {
    replica(node).site().violated(kOpening, concat("open_group() returned ", describe(status), ": ",
                                                   error.empty() ? "ErrorText is empty" : error));
  }
  if (stage_->get<Consensus>(node)->replica_of(number_, nullptr) == replica_id) {
    replica(node).site().violated(kOpening,
                                  "replica_of() knows a replica that open_group() refused");
  }
  slots_.erase(node);
  return error;
}

std::string ModelGroup::bootstrap(uint32_t voters) {
  members_.clear();
  for (uint32_t node = 1; node <= voters; ++node) {
    members_.push_back({node, node, ReplicaRole::voter});
  }
  for (uint32_t node = 1; node <= voters; ++node) {
    std::string refusal = open_new(node, {node, members_, {begin_, ""}, nullptr});
    if (refusal.empty()) continue;
    if (node == 1) return refusal;
    violated(*stage_, kOpening,
             concat("node-", node, " refused the configuration that node-1 accepted: ", refusal));
  }
  return {};
}

std::string ModelGroup::open_empty(uint32_t node, uint64_t replica_id) {
  return open_new(node, {replica_id, {}, {}, nullptr});
}

Status ModelGroup::try_reopen(uint32_t node) {
  std::string error;
  return open(node, &error);
}

void ModelGroup::reopen(uint32_t node) {
  if (!slots_.contains(node)) return;
  std::string error;
  const Status status = open(node, &error);
  if (status.ok()) return;
  replica(node).site().violated(
      kDurability, concat("open_group() returned ", describe(status), " after a restart: ", error));
}

void ModelGroup::stop(uint32_t node) {
  if (slots_.contains(node) && replica(node).running()) replica(node).stop();
}

std::vector<Replica*> ModelGroup::running() {
  std::vector<Replica*> found;
  for (const auto& [node, slot] : slots_) {
    if (slot.replica->running()) found.push_back(slot.replica);
  }
  return found;
}

Replica* ModelGroup::current_leader() {
  Replica* best = nullptr;
  for (const auto& [node, slot] : slots_) {
    if (!slot.replica->leads() || links_->isolated(node)) continue;
    if (!best || slot.replica->status().term > best->status().term) best = slot.replica;
  }
  return best;
}

Replica& ModelGroup::leader(const std::string& when, const Rule& rule) {
  await([this] { return current_leader() != nullptr; }, rule, when, "there is no leader");
  return *current_leader();
}

Replica& ModelGroup::voter_other_than(uint32_t node) {
  std::vector<Replica*> others;
  for (const ReplicaPlacement& member : members_) {
    Replica& other = replica(member.node_number);
    if (member.role == ReplicaRole::voter && other.node() != node && other.running()) {
      others.push_back(&other);
    }
  }
  return *others.at(stage_->random().below(others.size()));
}

const Command& ModelGroup::write(const std::string& when, uint32_t count, uint64_t size,
                                 const Rule& rule) {
  const uint64_t deadline_ms = stage_->now_ms() + kPatienceMs;
  while (true) {
    Replica& proposer = leader(when, rule);
    std::vector<ProposeCall*> calls(count);
    for (ProposeCall*& call : calls) call = &proposer.propose(size);
    for (ProposeCall* call : calls) {
      await([call] { return call->done(); }, rule, when, "a proposal to the leader is unresolved");
      if (call->command().acknowledged() && --count == 0) return call->command();
    }
    if (stage_->now_ms() > deadline_ms) {
      timed_out(rule, when, "proposals still fail with " + describe(calls.back()->status()));
    }
    stage_->run_ms(kRetryMs);
  }
}

void ModelGroup::converge(const std::string& when, const Rule& rule) {
  const uint64_t earlier_index = history_.committed_index();
  const uint64_t index = std::max(earlier_index, write(when, 1, 100, rule).index);
  for (const ReplicaPlacement& member : members_) {
    const Replica& one = replica(member.node_number);
    if (!one.running()) continue;
    await([&] { return one.applied_index() >= index; }, rule, when,
          concat(one.site().name(), " has not applied index ", index));
    while (const Call* call = one.pending_call()) {
      await([call] { return !call->pending(); }, kCompletion, when,
            concat(call->name(), " on ", one.site().name(), " has not completed"));
    }
  }
}

Status ModelGroup::change(const Placements& placements) {
  const uint64_t deadline_ms = stage_->now_ms() + kPatienceMs;
  while (true) {
    const Status status = leader("before reconfigure()").reconfigure(placements).wait();
    if (status.ok()) members_ = placements;
    if (!is_transient(status.code) || stage_->now_ms() > deadline_ms) return status;
    stage_->run_ms(kRetryMs);
  }
}

void ModelGroup::await(const std::function<bool()>& condition, const Rule& rule,
                       const std::string& when, const std::string& missing) {
  if (!stage_->run_until(condition, kPatienceSeconds)) timed_out(rule, when, missing);
}

void ModelGroup::timed_out(const Rule& rule, const std::string& when, const std::string& missing) {
  std::string evidence =
      concat(when, ", ", kPatienceSeconds, " s later, ", missing,
             ". Commands are committed up to index ", history_.committed_index());
  for (const auto& [node, slot] : slots_) evidence.append("; ").append(slot.replica->summary());
  violated(*stage_, rule, evidence);
}

}  // namespace grey::testkit::consensus
