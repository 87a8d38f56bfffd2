// Read errors of the storage engine.
#include "nemesis.h"

namespace grey::sim {

void Nemesis::inject_read_fault(uint32_t victim, StatusCode code) {
  const uint32_t group = cluster_->any_group(&random_);
  const auto status = cluster_->status_of(victim, group);
  if (!status || status->applied_index == 0) return;
  whom_ = " node-" + std::to_string(victim) + ", group " + std::to_string(group);
  cluster_->read_faults(victim).emplace(group, ReadFault{code, random_.between(1, 9)});
}

// The data stays intact, so this may hit every replica of a group at once.
void Nemesis::fail_engine_reads() {
  const uint32_t victim = any_node();
  inject_read_fault(victim, StatusCode::io_error);
  later(50, 5000, [this, victim] { end_transient_read_faults(victim); });
  later(5000, 9000, [this, victim] { restart_broken(victim); });
}

void Nemesis::end_transient_read_faults(uint32_t number) {
  std::erase_if(cluster_->read_faults(number),
                [](const auto& fault) { return fault.second.code == StatusCode::io_error; });
}

// Lasts until the cluster rebuilds the replica.
void Nemesis::corrupt_engine() {
  const uint32_t victim = choose_rotten();
  rotten_[victim].starts = cluster_->starts(victim);
  inject_read_fault(victim, StatusCode::corruption);
}

}  // namespace grey::sim
