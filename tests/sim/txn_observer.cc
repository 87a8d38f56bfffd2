#include "txn_observer.h"

#include <algorithm>

#include "shard/txn_steps.h"
#include "shard/txn_table.h"
#include "sim_variety.h"

namespace grey::sim {
namespace {

// A hold carries the sessions of the members whose home is its shard.
bool has_member_of_another_home(const kv::TxnPart& part, uint32_t group) {
  return part.role == kv::PartRole::hold && part.body.size != 0 && part.home != group;
}

bool allows_any_home(const SimOptions& options, uint32_t machine) {
  return service_options(options, machine)["shared_commits"] == "any_home";
}

}  // namespace

TxnObserver::TxnObserver(SimCluster* cluster, const ChangeObserver* truth,
                         std::function<void(const TxnEvent&)> on_step)
    : cluster_(cluster), truth_(truth), on_step_(std::move(on_step)) {
  cluster->observe_entries([this](uint32_t machine, uint32_t group, const CommittedEntry& entry) {
    applying(machine, group, entry);
  });
  cluster->observe_reuse([this](uint32_t group) {
    std::erase_if(prepares_, [group](const auto& each) { return each.first.first == group; });
  });
}

void TxnObserver::applying(uint32_t machine, uint32_t group, const CommittedEntry& entry) {
  const auto report = [&](TxnStep step, const kv::TxnId& id) {
    const uint32_t coordinator = entry.proposal ? cluster_->machine_of(id.node) : 0;
    if (coordinator != 0) on_step_({step, coordinator, machine, group, id.birth});
  };
  const ByteView command = view_of(entry.payload);
  kv::TxnPart part;
  kv::TxnList list;
  if (kv::is_txn_list(command) && kv::decode_txn_list(command, &list).ok()) {
    if (list.type == kv::CommandType::resolve) report(TxnStep::resolve, list.items.front().id);
    if (list.type == kv::CommandType::verdict) report(TxnStep::verdict, list.items.front().id);
    return;
  }
  if (!kv::is_txn_part(command) || !kv::decode_txn_part(command, &part).ok()) return;
  // Shared commits are rare among all steps, so a third of the seeds aim only at them.
  const bool is_batch = part.role == kv::PartRole::hold || kv::claims_of(part.program).empty();
  const bool is_target = is_batch || cluster_->options().seed % 3 != 0;
  if (part.type == kv::CommandType::commit) {
    if (is_target && !part.participants.empty()) report(TxnStep::commit, part.id);
    return;
  }
  if (is_target) report(TxnStep::prepare, part.id);
  if (has_member_of_another_home(part, group) && !allows_any_home(cluster_->options(), machine)) {
    cluster_->fail("foreign home: group " + std::to_string(part.home) + " decides batch " +
                   part.id.text() + ", which has a member whose home is group " +
                   std::to_string(group));
  }
  if (part.role == kv::PartRole::stage) return;
  if (truth_ && truth_->was_refused(group, entry.index)) return;
  if (prepares_.try_emplace({group, part.id}, entry.index).first->second != entry.index) {
    cluster_->fail("prepared twice: transaction " + part.id.text() + " in group " +
                   std::to_string(group));
  }
}

bool TxnObserver::engines_are_clean() const {
  return std::ranges::all_of(cluster_->map().live(),
                             [this](uint32_t group) { return clean_groups_.contains(group); });
}

void TxnObserver::inspect_engines() {
  for (const uint32_t group : cluster_->map().live()) {
    const uint32_t leader = cluster_->leader_of(group);
    if (leader == 0 || clean_groups_.contains(group)) continue;
    SimDaemon* daemon = cluster_->daemon(leader);
    daemon->on_service([this, daemon, group](Loop* loop, KvService* service) {
      if (!service) return;
      kv::load_txn_table(
          [daemon, group, loop](ScanRequest* request, ScanDone* done) {
            request->partition = group;
            daemon->storage()->submit_scan(loop, request, done);
          },
          [this, group](Status status, const kv::TxnTable& table) {
            if (status.ok() && table.locks.empty() && table.decisions.empty()) {
              clean_groups_.insert(group);
            }
          });
    });
  }
}

}  // namespace grey::sim
