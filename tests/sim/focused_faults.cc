#include "focused_faults.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "grey/glue/mark.h"
#include "shard/split_command.h"
#include "shard/txn_steps.h"
#include "shard/value_record.h"

namespace grey::sim {
namespace {

constexpr uint64_t kFocusRoundMs = 4'500;
// Longer than an election and than a shard keeps history in memory; shorter than a link's timeout.
constexpr uint64_t kFocusPauseMs = 2'400;
constexpr uint64_t kBetweenLossesNs = 300 * testkit::kMillisecondNs;
constexpr uint32_t kUnchangingKeys = 200;

bool is_page_with_keys(const kv::ForwardedRequest& request) {
  kv::SplitCommand load;
  return request.kind == kv::OperationKind::split &&
         kv::decode_split_command(request.payload, &load).ok() &&
         std::ranges::any_of(load.records, [](const ScanItem& record) {
           return record.key.data[0] == kv::kDataPrefix;
         });
}

}  // namespace

std::string quiet_key(uint32_t area) {
  return "quiet" + std::to_string(area) + "/{q}";
}

FocusedFaults::FocusedFaults(SimCluster* cluster)
    : cluster_(cluster),
      random_(cluster->world().random().branch()),
      focus_(cluster->options().focus) {
  cluster->observe_entries([this](uint32_t, uint32_t group, const CommittedEntry&) {
    if (group == 0 && focus_ == TxnFocus::targets) follow_targets();
  });
}

void FocusedFaults::start() {
  stopped_ = false;
  if (cluster_->founders() == 1) return;
  if (focus_ == TxnFocus::stranded)
    cluster_->after_ms(500, [this] { repeat(&FocusedFaults::strand_write); });
  if (focus_ == TxnFocus::polls)
    cluster_->after_ms(3'000, [this] { repeat(&FocusedFaults::delay_polls); });
  if (focus_ == TxnFocus::targets) raise_replication_factor();
  if (focus_ == TxnFocus::pages) {
    // The journal would repair a skipped key that is written again.
    for (uint32_t i = 0; i < kUnchangingKeys; ++i)
      cluster_->after_ms(i, [this, i] { put(1, "unchanging/" + std::to_string(i)); });
  }
  if (focus_ == TxnFocus::pages || focus_ == TxnFocus::stages || focus_ == TxnFocus::sweeps) {
    for (uint32_t machine = 1; machine <= cluster_->founders(); ++machine) lose_requests(machine);
  }
}

void FocusedFaults::repeat(void (FocusedFaults::*fault)()) {
  if (stopped_) return;
  (this->*fault)();
  cluster_->after_ms(kFocusRoundMs, [this, fault] { repeat(fault); });
}

void FocusedFaults::put(uint32_t machine, const std::string& key) {
  SimDaemon* daemon = cluster_->daemon(machine);
  if (stopped_ || !daemon) return;
  ClientRequest request;
  request.kind = OpKind::put;
  request.key = key;
  request.value = ++values_;
  daemon->serve(request, [](const ClientAnswer&) {});
}

void FocusedFaults::pause(uint32_t machine) {
  SimDaemon* daemon = cluster_->daemon(machine);
  if (stopped_ || !daemon) return;
  cluster_->trace("FAULT: " + cluster_->node(machine).name() + " pauses");
  daemon->process()->pause_until(cluster_->world().now_ns() +
                                 kFocusPauseMs * testkit::kMillisecondNs);
}

uint32_t FocusedFaults::any_founder_except(uint32_t machine) {
  const uint32_t founders = cluster_->founders();
  return 1 + (machine + static_cast<uint32_t>(random_.below(founders - 1))) % founders;
}

// The leader commits a forwarded write, and is replaced before its response arrives. The write
// creates a key that no other request uses, so only a repetition can fail its condition.
void FocusedFaults::strand_write() {
  ClientRequest request;
  request.kind = OpKind::put_if;
  request.value = ++values_;
  request.key = "stranded/" + std::to_string(request.value);
  const uint32_t leader = cluster_->leader_of(cluster_->map().group_of(view_of(request.key)));
  const uint32_t sender = any_founder_except(leader);
  if (leader == 0 || !cluster_->daemon(sender)) return;
  cluster_->network().block(leader, sender);
  cluster_->after_ms(40, [=, this] { pause(leader); });
  cluster_->after_ms(kFocusPauseMs, [=, this] { cluster_->network().unblock(leader, sender); });
  cluster_->daemon(sender)->serve(request, [this, key = request.key](const ClientAnswer& answer) {
    if (answer.kind == ClientAnswer::Kind::unknown) GREY_MARK("sim: focus: stranded write");
    if (answer.kind == ClientAnswer::Kind::mismatch)
      cluster_->fail("not linearizable: " + key + " exists before its only write");
  });
}

// The first write ends the paused node's joint poll. By its next one, the other writes are only in
// the leader's engine.
void FocusedFaults::delay_polls() {
  const uint32_t leader = cluster_->leader_of(cluster_->map().group_of(view_of(quiet_key(0))));
  if (leader == 0) return;
  GREY_MARK("sim: focus: polls are delayed");
  pause(any_founder_except(leader));
  for (uint32_t area = 0; area < kQuietAreas; ++area)
    cluster_->after_ms(uint64_t{40} * area, [=, this] { put(leader, quiet_key(area)); });
}

void FocusedFaults::raise_replication_factor() {
  const uint32_t factor = cluster_->founders();
  if (stopped_ || cluster_->members_judge().state().cluster.replication_factor == factor) return;
  cluster_->command(cluster_->daemon(1), "settings",
                    R"({"replication_factor":)" + std::to_string(factor) + "}");
  cluster_->after_ms(500, [this] { raise_replication_factor(); });
}

// Runs before the first replica applies a control entry.
void FocusedFaults::follow_targets() {
  const auto& targets = cluster_->members_judge().state().groups;
  for (uint32_t group = 1; group < targets.size(); ++group) {
    const size_t size = targets[group].replicas.size();
    const size_t before = std::exchange(target_sizes_[group], size);
    if (before != 0 && size > before) elect_outdated_leader(group);
  }
}

// The leader adds the new replicas. Its successor has not applied the target that names them.
void FocusedFaults::elect_outdated_leader(uint32_t group) {
  const uint32_t leader = cluster_->leader_of(group);
  const uint64_t now_ns = cluster_->world().now_ns();
  if (stopped_ || leader == 0 || now_ns < next_fault_ns_) return;
  next_fault_ns_ = now_ns + kFocusRoundMs * testkit::kMillisecondNs;
  GREY_MARK("sim: focus: targets reach a shard's followers late");
  for (const uint32_t voter : cluster_->members_judge().voters_of(group)) {
    const uint32_t machine = cluster_->machine_of(voter);
    if (machine == 0 || machine == leader || machine == cluster_->leader_of(0)) continue;
    cluster_->trace("FAULT: " + cluster_->node(machine).name() + " stalls the writes of group 0");
    cluster_->stalled_partitions(machine).insert(0);
    cluster_->after_ms(kFocusRoundMs,
                       [=, this] { cluster_->stalled_partitions(machine).erase(0); });
  }
  cluster_->after_ms(random_.between(50, 400), [=, this] { pause(leader); });
}

// Peers may lose any message, and any request may have a message to itself. Ends with the process.
void FocusedFaults::lose_requests(uint32_t machine) {
  cluster_->daemon(machine)->sent().edit_service_message = [=, this](uint32_t to,
                                                                     std::string* message) {
    uint32_t reply_route = 0;
    std::vector<kv::ForwardedRequest> requests;
    if (stopped_ || !kv::decode_forward_requests(view_of(*message), &reply_route, &requests))
      return;
    kv::ForwardBatch kept(kv::MessageType::forward_requests, reply_route);
    for (const kv::ForwardedRequest& request : requests) {
      if (!loses(machine, to, request)) kept.add(request, Buffer::copy_of(request.payload));
    }
    message->clear();
    if (kept.empty()) return;
    for (const ByteView part : kept.parts()) message->append(text_of(part));
  };
}

bool FocusedFaults::loses(uint32_t from, uint32_t to, const kv::ForwardedRequest& request) {
  const uint64_t now_ns = cluster_->world().now_ns();
  if (now_ns < next_fault_ns_) return false;
  kv::TxnPart part;
  const bool is_part = request.kind == kv::OperationKind::txn_step &&
                       kv::is_txn_part(request.payload) &&
                       kv::decode_txn_part(request.payload, &part).ok();
  if (focus_ == TxnFocus::pages && is_page_with_keys(request) && random_.chance(20)) {
    GREY_MARK("sim: focus: pages of a split are lost");
  } else if (focus_ == TxnFocus::stages && is_part && part.role == kv::PartRole::stage) {
    GREY_MARK("sim: focus: stages of a batch are lost");
    // A broken link fails the stage while there is still time to commit.
    SimDaemon* daemon = cluster_->daemon(from);
    if (daemon) daemon->process()->loop(0)->enqueue([daemon, to] { daemon->sent().reset(to); });
  } else if (focus_ == TxnFocus::sweeps && is_part && part.type == kv::CommandType::commit &&
             text_of(request.payload).find(kUncommittedPrefix) != std::string_view::npos) {
    GREY_MARK("sim: focus: sweeps meet the lock of a lost commit");
  } else {
    return false;
  }
  cluster_->trace("FAULT: a request of " + cluster_->node(from).name() + " for group " +
                  std::to_string(request.group) + " is lost");
  next_fault_ns_ = now_ns + kBetweenLossesNs;
  return true;
}

}  // namespace grey::sim
