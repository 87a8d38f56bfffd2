#include "encryption/encryption_operator.h"

#include <algorithm>
#include <utility>

#include "encryption/disk_search.h"
#include "grey/glue/mark.h"
#include "grey/glue/ref.h"
#include "grey/key_lifecycle.h"
#include "sim_cluster.h"

namespace grey::sim {
namespace {

// The ids of a machine's keys increase.
struct OldestNeededKey final : DataKeyVisitor {
  explicit OldestNeededKey(uint64_t active_key) : id(active_key) {}
  void uses_key(const char*, uint64_t key) noexcept override { id = std::min(id, key); }
  void uses_keys_since(const char*, uint64_t key) noexcept override { id = std::min(id, key); }
  void keep_all_keys(const char*) noexcept override { id = 0; }
  void includes_purposes(const char*) noexcept override {}
  uint64_t id;
};

}  // namespace

EncryptionOperator::EncryptionOperator(SimCluster* cluster)
    : cluster_(cluster),
      random_(cluster->world().random().branch()),
      longest_pause_ms_(random_.between(200, 1500)) {
  cluster_->after_ms(longest_pause_ms_, [this] { act(); });
}

void EncryptionOperator::on_boot(testkit::SimProcess* process) {
  const uint32_t number = process->node()->number();
  Machine& machine = machines_.try_emplace(number, number).first->second;
  machine.oldest_kept_key = 0;
  if (std::exchange(machine.rewriting, false))
    GREY_MARK("encryption: sim: a restart ends a rewrite");
  if (!machine.encrypts && random_.chance(machine.ran_without_keys ? 75 : 50)) {
    if (machine.ran_without_keys) GREY_MARK("encryption: sim: enabled at a restart");
    cluster_->trace(process->node()->name() + " enables encryption");
    machine.encrypts = true;
  }
  if (machine.encrypts) {
    process->interfaces[DataKeys::kInterfaceId] = &machine.keys;
  } else {
    machine.ran_without_keys = true;
  }
}

void EncryptionOperator::act() {
  if (stopped_) return;
  cluster_->after_ms(random_.between(1, longest_pause_ms_), [this] { act(); });
  const auto number = static_cast<uint32_t>(random_.between(1, cluster_->size()));
  if (!log_of(number)) return;
  if (cluster_->node(number).disk().faults().read_error.ok()) {
    checked_usage(number);
    destroy_unused_keys(number);
  }
  if (random_.chance(20)) {
    Machine& machine = machines_.at(number);
    if (machine.rewriting) GREY_MARK("encryption: sim: a rotation during a rewrite");
    cluster_->trace(cluster_->node(number).name() + " rotates its data key");
    machine.keys.rotate();
  }
  if (random_.chance(25)) rewrite(number);
}

ConsensusEncryption* EncryptionOperator::log_of(uint32_t number) {
  SimDaemon* daemon = cluster_->daemon(number);
  if (!daemon || !daemon->serving() || !machines_.at(number).encrypts) return nullptr;
  return static_cast<ConsensusEncryption*>(
      daemon->process()->interfaces.at(ConsensusEncryption::kInterfaceId));
}

void EncryptionOperator::rewrite(uint32_t number) {
  cluster_->trace(cluster_->node(number).name() + " starts a rewrite");
  if (!log_of(number)->start_rewrite().ok()) cluster_->fail("a rewrite does not start");
}

EncryptionUsage EncryptionOperator::checked_usage(uint32_t number) {
  testkit::SimNode& node = cluster_->node(number);
  Machine& machine = machines_.at(number);
  EncryptionUsage usage{};
  usage.struct_size = sizeof(usage);
  if (!log_of(number)->encryption_usage(&usage).ok()) {
    cluster_->fail(node.name() + " cannot report its encryption usage");
  }
  if (std::exchange(machine.rewriting, usage.rewriting != 0) && !machine.rewriting && !stopped_) {
    GREY_MARK("encryption: sim: a rewrite ends under load");
  }
  const bool denies_plaintext = usage.plaintext_bytes == 0;
  if (!machine.ran_without_keys && !denies_plaintext && usage.obstacle[0] == '\0') {
    cluster_->fail(node.name() + " reports plaintext, but has always been encrypted");
  }
  if (machine.ran_without_keys && denies_plaintext) GREY_MARK("encryption: sim: plaintext is gone");
  for (const std::string& path : node.disk().paths_with("raft/")) {
    if (path.find("manifest") != std::string::npos) continue;  // has key ids, but no data
    const std::string& file = node.disk().find(path)->content();
    if (holds_plaintext_entry(file)) {
      GREY_MARK("encryption: sim: the checker recognizes plaintext");
      if (denies_plaintext) cluster_->fail(node.name() + " has unreported plaintext in " + path);
    } else if (holds_old_key_id(file, machine.keys.active_key())) {
      GREY_MARK("encryption: sim: the checker recognizes an old key");
      if (denies_plaintext && usage.old_key_bytes == 0) {
        cluster_->fail(node.name() + " has unreported data under an old key in " + path);
      }
    }
  }
  return usage;
}

void EncryptionOperator::destroy_unused_keys(uint32_t number) {
  testkit::SimNode& node = cluster_->node(number);
  Machine& machine = machines_.at(number);
  const Ref<DataKeyUser> log = query_interface<DataKeyUser>(log_of(number));
  OldestNeededKey needed(machine.keys.active_key());
  if (!log || !log->visit_key_uses(&needed).ok()) needed.id = 0;
  if (needed.id > machine.oldest_kept_key) {
    if (machine.oldest_kept_key != 0) GREY_MARK("encryption: sim: a data key is destroyed");
    machine.oldest_kept_key = needed.id;
  }
  if (machine.oldest_kept_key == 0) return;
  for (const std::string& path : node.disk().paths_with("raft/")) {
    if (path.ends_with(".new")) continue;  // a draft of the manifest, which nothing reads
    if (holds_old_key_id(node.disk().find(path)->content(), machine.oldest_kept_key)) {
      cluster_->fail(node.name() + " has destroyed a data key that " + path + " uses");
    }
  }
}

std::string EncryptionOperator::wind_up() {
  stop();
  std::string unfinished;
  for (auto& [number, machine] : machines_) {
    if (!log_of(number)) continue;
    testkit::SimNode& node = cluster_->node(number);
    if (!std::exchange(machine.rewritten_at_end, true)) {
      if (cluster_->sleepers() != 0) GREY_MARK("encryption: sim: a rewrite with quiesced groups");
      for (const std::string& path : node.disk().paths_with("/damaged-"))
        (void)node.disk().remove(path);
      machine.keys.rotate();
      rewrite(number);
    }
    const EncryptionUsage usage = checked_usage(number);
    if (usage.rewriting == 0 && usage.plaintext_bytes + usage.old_key_bytes == 0) continue;
    // After a disk error that affects no replica, the nemesis does not restart the node.
    const std::string obstacle = usage.obstacle;
    if (obstacle.find("restart") != std::string::npos && node.disk().errors_answered() != 0)
      continue;
    unfinished = "the rewrite of " + node.name() + " does not finish. " + obstacle;
  }
  return unfinished;
}

}  // namespace grey::sim
