#include "split/split_faults.h"

#include <iterator>
#include <string>
#include <utility>

#include "grey/glue/mark.h"
#include "shard/command_type.h"
#include "shard/split_command.h"
#include "sim_variety.h"

namespace grey::sim {
namespace {

constexpr const char* kMomentNames[] = {"plan",      "begin",  "load",  "seal",
                                        "last load", "commit", "finish"};

void mark_fault_after(SplitMoment step) {
  if (step == SplitMoment::plan) GREY_MARK("split: sim: a fault follows the plan");
  if (step == SplitMoment::begin) GREY_MARK("split: sim: a fault follows the begin");
  if (step == SplitMoment::load) GREY_MARK("split: sim: a fault follows a load");
  if (step == SplitMoment::seal) GREY_MARK("split: sim: a fault follows the seal");
  if (step == SplitMoment::last_load) GREY_MARK("split: sim: a fault follows the last load");
  if (step == SplitMoment::commit) GREY_MARK("split: sim: a fault follows the commit");
  if (step == SplitMoment::finish) GREY_MARK("split: sim: a fault follows the finish");
}

}  // namespace

SplitFaults::SplitFaults(SimCluster* cluster, PipelineClient* pipelines)
    : cluster_(cluster),
      pipelines_(pipelines),
      random_(cluster->world().random().branch()),
      repeated_(cluster),
      has_bursts_(random_.chance(has_dense_watches(cluster->options()) ? 30 : 70)),
      longest_pause_ms_(random_.chance(50) ? 3'000 : 16'000),
      will_stall_(stalls_a_child(cluster->options().seed)) {
  cluster->observe_entries([this](uint32_t, uint32_t group, const CommittedEntry& entry) {
    group == 0 ? follow_control_state() : applying(group, entry);
  });
  cluster->observe_reuse([this](uint32_t group) { phases_.erase(group); });
}

void SplitFaults::start(std::function<bool()> starving) {
  if (has_scripted_focus(cluster_->options())) return;
  starving_ = std::move(starving);
  stopped_ = false;
  set_trap();
}

SplitMoment SplitFaults::any_step() {
  return static_cast<SplitMoment>(random_.below(std::size(kMomentNames)));
}

void SplitFaults::set_trap() {
  cluster_->after_ms(random_.below(longest_pause_ms_), [this] {
    if (stopped_) return;
    trap_ = any_step();
    set_trap();
  });
}

void SplitFaults::at_random_step(uint64_t patience_ms, std::function<void()> action) {
  awaited_ = any_step();
  awaiting_ = std::move(action);
  cluster_->after_ms(patience_ms, [this] {
    if (awaiting_) std::exchange(awaiting_, nullptr)();
  });
}

void SplitFaults::applying(uint32_t group, const CommittedEntry& entry) {
  const ByteView bytes = view_of(entry.payload);
  kv::SplitCommand command;
  if (!entry.proposal || !kv::has_type(bytes, kv::CommandType::split) ||
      !kv::decode_split_command(bytes, &command).ok()) {
    return;
  }
  const kv::ShardMap& map = cluster_->map();
  if (command.verb == kv::SplitVerb::begin) on_step(SplitMoment::begin, command.plan.children);
  if (command.verb == kv::SplitVerb::seal) on_step(SplitMoment::seal, map.children_of(group));
  if (command.verb != kv::SplitVerb::load || command.from.empty()) return;
  if (command.from.front() != command.to.front()) burst(command.parent);
  // Most copies have many loads, and the fault should not always follow the first.
  if (command.seal_revision == 0 && !random_.chance(30)) return;
  on_step(command.seal_revision != 0 ? SplitMoment::last_load : SplitMoment::load,
          map.children_of(command.parent));
}

void SplitFaults::follow_control_state() {
  for (const auto& [children, split] : cluster_->members_judge().state().splits) {
    const auto [known, is_new] = phases_.try_emplace(children, split.phase);
    if (std::exchange(known->second, split.phase) == split.phase && !is_new) continue;
    if (split.phase == kv::SplitPhase::copying) on_step(SplitMoment::plan, children);
    if (split.phase == kv::SplitPhase::committed) on_step(SplitMoment::commit, children);
    if (split.phase == kv::SplitPhase::finished) on_step(SplitMoment::finish, children);
    if (split.phase != kv::SplitPhase::abandoned) continue;
    cluster_->trace("split into group " + std::to_string(children) +
                    " is abandoned: " + split.note);
  }
}

// Without a delay, the fault precedes the step's response. With one, it falls into the next step.
void SplitFaults::on_step(SplitMoment step, uint32_t children) {
  const uint32_t parent = cluster_->map().parent_of(children);
  if (parent == 0) return;
  cluster_->trace("split of group " + std::to_string(parent) + " into " + std::to_string(children) +
                  " and " + std::to_string(children + 1) + ": " +
                  kMomentNames[static_cast<size_t>(step)]);
  if (step >= SplitMoment::seal && step <= SplitMoment::commit) burst(parent);
  if (!stopped_ && step == SplitMoment::seal && std::exchange(will_stall_, false))
    stall(children + static_cast<uint32_t>(random_.below(2)));
  if (!stopped_ && step <= SplitMoment::begin) repeated_.write_to(parent);
  if (!stopped_ && step == SplitMoment::commit) repeated_.repeat_writes_to(parent);
  const uint64_t longest_delay_ms = step == SplitMoment::begin ? 100 : 3;  // a fork follows
  const uint64_t delay_ns =
      random_.chance(50) ? random_.below(longest_delay_ms * testkit::kMillisecondNs) : 0;
  if (awaiting_ && step == awaited_) {
    GREY_MARK("split: sim: a majority is lost just after a step");
    cluster_->world().after(delay_ns, nullptr, std::exchange(awaiting_, nullptr));
  }
  if (stopped_ || trap_ != step || starving_()) return;
  trap_.reset();
  const uint32_t groups[] = {parent, parent, children, children + 1, 0};
  const uint32_t group = groups[random_.below(std::size(groups))];
  cluster_->world().after(delay_ns, nullptr, [this, step, group] { strike(step, group); });
}

void SplitFaults::burst(uint32_t parent) {
  const kv::SlotRange slots = cluster_->map().slots(parent);
  if (has_bursts_ && !stopped_ && slots.size() != 0) pipelines_->burst(slots);
}

// The stall may end just before or after the parent gives up, so that the commit races with that.
void SplitFaults::stall(uint32_t child) {
  cluster_->trace("FAULT: the engines stall the writes of group " + std::to_string(child));
  const uint64_t length_ms = random_.between(4'500, 7'500);
  for (uint32_t machine = 1; machine <= cluster_->size(); ++machine) {
    cluster_->stalled_partitions(machine).insert(child);
    cluster_->after_ms(length_ms,
                       [this, machine] { cluster_->stalled_partitions(machine).clear(); });
  }
}

void SplitFaults::strike(SplitMoment step, uint32_t group) {
  const uint32_t machine = cluster_->leader_of(group);
  if (stopped_ || machine == 0) return;
  mark_fault_after(step);
  const uint64_t length_ms =
      random_.chance(15) ? random_.between(5'500, 7'500) : random_.between(5, 1'500);
  const uint64_t dice = random_.below(100);
  cluster_->trace("FAULT: node-" + std::to_string(machine) + ", the leader of group " +
                  std::to_string(group) +
                  (dice < 45   ? ", is killed"
                   : dice < 70 ? ", pauses"
                               : ", is isolated"));
  if (dice >= 70) return isolate(machine, length_ms);
  if (dice >= 45) {
    return cluster_->daemon(machine)->process()->pause_until(cluster_->world().now_ns() +
                                                             length_ms * testkit::kMillisecondNs);
  }
  dice < 15 ? cluster_->cut_power(machine) : cluster_->kill(machine);
  cluster_->after_ms(length_ms, [this, machine] { cluster_->start(machine); });
}

void SplitFaults::isolate(uint32_t machine, uint64_t length_ms) {
  for (uint32_t other = 1; other <= cluster_->size(); ++other) {
    if (other == machine) continue;
    cluster_->network().block(machine, other);
    cluster_->network().block(other, machine);
    cluster_->after_ms(length_ms, [this, machine, other] { cluster_->reconnect(machine, other); });
  }
}

}  // namespace grey::sim
