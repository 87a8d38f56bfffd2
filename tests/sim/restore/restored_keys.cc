#include "restore/restored_keys.h"

#include <algorithm>
#include <string>

#include "backup/partition_filler.h"
#include "backup/restored_file.h"
#include "backup/restoring/restored_storage.h"
#include "grey/glue/mark.h"
#include "layout/placement.h"
#include "layout/slots.h"

namespace grey::sim {
namespace {

constexpr uint32_t kRestoredKeys = 48;

std::string restored_key(uint32_t number) {
  return std::string(kRestoredKeysPrefix) + std::to_string(number);
}

}  // namespace

EnginePartition restored_partition(uint32_t group, uint64_t revision) {
  EnginePartition partition{.applied_index = revision, .applied_term = kv::kBeginTerm, .label = ""};
  for (uint32_t number = 1; number <= kRestoredKeys; ++number) {
    const std::string key = restored_key(number);
    if (kv::group_of_shard(kv::shard_of(view_of(key), kShards)) != group) continue;
    const std::string value = "v" + std::to_string(number);
    const kv::ValueRecord record = kv::restored_record({view_of(key), view_of(value)}, revision);
    std::string& bytes = (*partition.records)[static_cast<char>(kv::kDataPrefix) + key];
    bytes.resize(record.encoded_bytes());
    kv::encode_value_record(record, reinterpret_cast<uint8_t*>(bytes.data()));
  }
  return partition;
}

bool restore_founder(testkit::SimProcess* process, EnginePartitions* engine) {
  testkit::SimHost* host = process->make_host("restore", {});
  kv::RestoredFile file{kv::read_settings(host->config()), process->node()->number(),
                        kv::RestoredRevisions{.highest = 1000}};
  file.settings.restored.backup.fill(1);
  file.settings.restored.begin_index = kv::kProvisionalRevision;
  for (uint32_t group = 1; group <= kShards; ++group) {
    const auto replicas =
        kv::genesis_placement(group, file.settings.nodes(), file.settings.replication_factor);
    if (std::ranges::count(replicas, file.number, &ReplicaPlacement::node_number) == 0) continue;
    EnginePartition& partition = (*engine)[group];
    partition = restored_partition(group, kv::kProvisionalRevision);
    partition.label = kv::kRestoreLabel;
    partition.generation = 2;
  }
  // Below level 6, the first start rewrites the records instead of keeping them.
  Identity& identity = process->node()->identity();
  identity.level = identity.highest_level;
  return kv::save_restored_file(host->files(), file).ok();
}

RestoredKeys::RestoredKeys(SimCluster* cluster)
    : cluster_(cluster), random_(cluster->world().random().branch()) {
  cluster->observe_entries([this](uint32_t, uint32_t group, const CommittedEntry& entry) {
    if (group != 0 && first_revision_ == 0) first_revision_ = entry.index - 1;
  });
}

void RestoredKeys::disturb_bootstrap() {
  for (uint64_t cuts = random_.below(3); cuts > 0; --cuts) {
    const auto machine = static_cast<uint32_t>(random_.between(1, cluster_->founders()));
    cluster_->after_ms(random_.below(random_.chance(50) ? 200 : 1500), [this, machine] {
      if (first_revision_ != 0) return;
      GREY_MARK("sim: restore: a founder loses power during the bootstrap");
      cluster_->cut_power(machine);
      cluster_->after_ms(random_.between(10, 500), [this, machine] { cluster_->start(machine); });
    });
  }
}

void RestoredKeys::start() {
  cluster_->after_ms(random_.between(20, 200), [this] { step(); });
}

void RestoredKeys::step() {
  if (is_stopped_) return;
  start();
  SimDaemon* daemon = cluster_->any_daemon(&random_);
  const auto number = static_cast<uint32_t>(random_.between(1, kRestoredKeys));
  if (!daemon || !daemon->serving() || overwritten_.contains(number)) return;
  number % 2 == 0 && random_.chance(20) ? overwrite(daemon, number) : read(daemon, number);
}

void RestoredKeys::read(SimDaemon* daemon, uint32_t number) {
  daemon->serve({.key = restored_key(number), .pipeline_loop = {}},
                [=, this](const ClientAnswer& answer) {
                  if (answer.kind != ClientAnswer::Kind::done || overwritten_.contains(number))
                    return;
                  GREY_MARK("sim: restore: a restored key is read");
                  if (answer.value == number && answer.revision == first_revision_) return;
                  cluster_->fail("a restored key is wrong: " + restored_key(number) +
                                 " has the value " + std::to_string(answer.value) +
                                 " at revision " + std::to_string(answer.revision) + ", not " +
                                 std::to_string(first_revision_));
                });
}

void RestoredKeys::overwrite(SimDaemon* daemon, uint32_t number) {
  overwritten_.insert(number);
  const ClientRequest request{.kind = OpKind::put_if,
                              .key = restored_key(number),
                              .value = number + kRestoredKeys,
                              .expected = number,
                              .expected_revision = first_revision_,
                              .pipeline_loop = {}};
  daemon->serve(request, [=, this](const ClientAnswer& answer) {
    if (answer.kind == ClientAnswer::Kind::done) GREY_MARK("sim: restore: a condition holds");
    if (answer.kind != ClientAnswer::Kind::mismatch) return;
    cluster_->fail("a restored key is wrong: " + restored_key(number) +
                   " fails a condition on its revision");
  });
}

}  // namespace grey::sim
