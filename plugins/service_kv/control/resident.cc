#include "control/resident.h"

#include <algorithm>
#include <utility>

#include "grey/group_recovery.h"
#include "layout/placement.h"
#include "layout/recovery_reports.h"
#include "layout/superseded_replicas.h"
#include "shard/revision.h"

namespace grey::kv {
namespace {

constexpr uint64_t kResidentLookNs = 1'000'000'000;
constexpr uint64_t kBusyLookNs = 200'000'000;
constexpr uint64_t kUnwantedQueryNs = 2'000'000'000;

// Opens the partition, and empties it for a replica that begins with nothing.
void open_partition(Storage* storage, uint32_t group, ReplicaAtStart* out) {
  PartitionState state{};
  state.struct_size = sizeof(state);
  out->status = storage->open_partition(group, &state);
  out->replica.applied = {state.applied_index, state.applied_term};
}

GroupStatus group_status_of(const ShardReplica& replica) {
  GroupStatus status{};
  status.struct_size = sizeof(status);
  replica.group()->status(&status);
  return status;
}

bool topology_names_node(const Topology& topology, uint32_t group) {
  return topology.control->groups[group].on(topology.own_number) != nullptr;
}

// Without one, a replica cannot vote.
bool has_intact_log(const ShardReplica& replica) {
  const auto recovery = query_interface<GroupRecovery>(replica.group());
  RecoveryStatus log{};
  log.struct_size = sizeof(log);
  if (recovery) recovery->inspect(&log);
  return log.intact != 0;
}

// Its group has never sent it anything. One that has lost its log knows nobody either, but its
// group may still count on it.
bool was_never_added(const GroupStatus& status) {
  return status.replica_count == 0 && status.last_index == 0 && *status.problem == '\0';
}

// Nobody wants the answer: deletes itself.
class Waking final : public ReadDone {
 public:
  void readable(Status) noexcept override { delete this; }
};

}  // namespace

ReplicaAtStart replica_at_start(RouterShared* shared, const Topology& topology, uint32_t group) {
  ReplicaAtStart out;
  if (topology.map.is_gone(group)) return out;
  ReplicaLog left = ReplicaLog::none;
  out.replica.id = shared->consensus->replica_of(group, &left);
  if (out.replica.id != 0 && left != ReplicaLog::kept)
    out.replica.id = 0;  // the resident sees to it
  if (out.replica.id < lowest_valid_replica(*topology.control, topology.own_number, group)) {
    out.replica.id = 0;
  }
  // Where no target was ever changed, the first replicas are those of the genesis. One that its
  // node's log does not know has never voted, so it may begin as the others did.
  const GroupTarget& target = topology.control->groups[group];
  const ReplicaPlacement* first = target.generation == 1 ? target.on(topology.own_number) : nullptr;
  if (left == ReplicaLog::none && first) out.replica = {first->replica_id, true, {}};
  if (out.replica.id != 0) open_partition(shared->storage, group, &out);
  return out;
}

Resident::Resident(RouterShared* shared, Router* router)
    : shared_(shared),
      router_(router),
      loop_(router->own_loop()),
      timer_(Ref<Timer>::adopt(loop_->make_timer(this))),
      query_(router) {}

void Resident::look() {
  if (stopped_ || !router_->serving()) return;
  for (ShardReplica* replica : router_->replicas()) {
    if (!busy_.contains(replica->group_number())) look_at(replica);
  }
  if (!unwanted_.empty() && !query_.under_way()) ask_whether_unwanted();
  timer_->arm(loop_->now_ns() +
              (busy_.empty() && unwanted_.empty() ? kResidentLookNs : kBusyLookNs));
}

void Resident::look_at(ShardReplica* replica) {
  const uint32_t group = replica->group_number();
  const Topology& topology = *router_->current_topology();
  const ReplicaPlacement* wanted = topology.control->groups[group].on(topology.own_number);
  unwanted_.erase(group);
  if (!replica->was_examined) return examine(replica);
  if (topology.map.is_gone(group)) return delete_gone(replica);
  if (replace_if_superseded(replica, wanted)) return;
  if (replica->group()) {
    const GroupStatus status = group_status_of(*replica);
    if (status.role == GroupRole::removed) return drop(replica, replica->replica_id());
    const bool named = wanted && wanted->replica_id == replica->replica_id();
    // Another id is given out only when the group has no replica here any more: see next_target().
    // One that hears a leader learns that by itself, too.
    const bool replaced = wanted && wanted->replica_id > replica->replica_id();
    if (replaced && (status.replica_count == 0 || status.leader == 0)) {
      unwanted_[group] = {replica->replica_id(), true};
      return;
    }
    // In its sleep it would never ask whether it belongs to the group any more.
    if (!named && status.asleep != 0) replica->group()->read_index(kUnwantedQueryNs, new Waking);
    if (was_never_added(status) && !named) unwanted_[group] = {replica->replica_id(), false};
    return;
  }
  ReplicaLog left = ReplicaLog::none;
  const uint64_t known = shared_->consensus->replica_of(group, &left);
  if (left == ReplicaLog::removed) return drop(replica, known);
  // One that was to be open and is not has failed: its reason is told already.
  const bool failed = left == ReplicaLog::kept && !emptied_.contains(group);
  if (failed || !replica->problem().empty()) return;
  if (wanted && wanted->replica_id > known) open(replica, wanted->replica_id);
}

// For a group that has appeared since the node started. The flush makes the next start, and the
// offline tools, find the group in the engine's control state.
void Resident::examine(ShardReplica* replica) {
  const uint32_t group = replica->group_number();
  const auto found = [this, replica, group](const ReplicaAtStart& start) {
    replica->was_examined = true;
    if (!stopped_ && router_->serving() && start.replica.id != 0) router_->open(replica, start);
    ended(group, nullptr, 0, ok_status());
  };
  const auto flushed = [this, group, found, topology = router_->current_topology()](Status status) {
    const auto look_up = [this, group, found, topology] {
      post(loop_, [found, start = replica_at_start(shared_, *topology, group)] { found(start); });
    };
    if (status.ok() && submit(shared_->host->workers(), look_up)) return;
    ended(group, nullptr, 0, status);
    if (!stopped_) timer_->arm(loop_->now_ns() + kBusyLookNs);
  };
  busy_.insert(group);
  ReplicaLog left = ReplicaLog::none;
  const bool is_involved = topology_names_node(*router_->current_topology(), group) ||
                           shared_->consensus->replica_of(group, &left) != 0;
  is_involved ? shared_->storage->submit_flush(loop_, completion(flushed)) : found({});
}

// Consensus drops only a replica that its group has removed, or an empty one. An empty one
// therefore replaces it first, as after a recovery.
void Resident::delete_gone(ShardReplica* replica) {
  const uint32_t group = replica->group_number();
  const uint64_t empty_id = router_->current_topology()->control->groups[group].next_replica_id;
  ReplicaLog left = ReplicaLog::none;
  const uint64_t known = shared_->consensus->replica_of(group, &left);
  if (!replica->group() && (left == ReplicaLog::none || left == ReplicaLog::dropped)) return;
  if (replica->durable_lowest_id != empty_id) return persist_superseded(replica, empty_id);
  if (shared_->has_backup_views && shared_->has_backup_views(group)) return;
  if (known >= empty_id || left == ReplicaLog::removed)
    return drop(replica, std::max(known, replica->replica_id()));
  busy_.insert(group);
  const auto erased = [this, replica, group, empty_id](Status status) {
    ErrorText error = empty_error_text();
    if (status.ok() && !stopped_) status = replica->open(shared_->consensus, {empty_id}, &error);
    if (status.ok() && !stopped_) return drop(replica, empty_id);
    ended(group, nullptr, 0, status);
    if (!stopped_) timer_->arm(loop_->now_ns() + kResidentLookNs);
  };
  replica->close(
      [this, group, erased] { shared_->storage->submit_drop(loop_, group, completion(erased)); });
}

// Returns true if it has started a step. An empty replica takes the place of the superseded one,
// and is dropped like any other if the target does not name it.
bool Resident::replace_if_superseded(ShardReplica* replica, const ReplicaPlacement* wanted) {
  const uint32_t group = replica->group_number();
  const Topology& topology = *router_->current_topology();
  const uint64_t lowest = lowest_valid_replica(*topology.control, topology.own_number, group);
  ReplicaLog left = ReplicaLog::none;
  if (lowest == 0 || shared_->consensus->replica_of(group, &left) >= lowest) return false;
  if (replica->group() && left == ReplicaLog::kept && has_intact_log(*replica)) {
    busy_.insert(group);
    replica->close([this, group] { ended(group, nullptr, 0, ok_status()); });
    return true;
  }
  if (replica->durable_lowest_id != lowest) {
    persist_superseded(replica, lowest);
    return true;
  }
  if (replica->group() || left != ReplicaLog::kept || !replica->problem().empty()) return false;
  // The recovery's source may still be lost, so the data stays until the target has moved on.
  const GroupTarget& target = topology.control->groups[group];
  if (wanted ? wanted->replica_id < lowest : !target.former.empty()) return false;
  open(replica, std::max(lowest, wanted ? wanted->replica_id : 0));
  return true;
}

// The next start opens replicas by the engine's control state, before it replays any log.
void Resident::persist_superseded(ShardReplica* replica, uint64_t lowest_id) {
  const uint32_t group = replica->group_number();
  const auto flushed = [this, replica, group, lowest_id](Status status) {
    if (status.ok()) replica->durable_lowest_id = lowest_id;
    ended(group, nullptr, 0, status);
    if (!status.ok() && !stopped_) timer_->arm(loop_->now_ns() + kResidentLookNs);
  };
  busy_.insert(group);
  shared_->storage->submit_flush(loop_, completion(flushed));
}

void Resident::replace_control_replica(uint64_t replica_id) {
  if (stopped_ || !router_->serving() || busy_.contains(kControlGroup)) return;
  ShardReplica* replica = router_->replica(kControlGroup);
  ReplicaLog left = ReplicaLog::none;
  if (shared_->consensus->replica_of(kControlGroup, &left) >= replica_id) return;
  if (replica->group()) return make_room(replica);
  if (left != ReplicaLog::kept || emptied_.contains(kControlGroup)) open(replica, replica_id);
}

void Resident::open(ShardReplica* replica, uint64_t replica_id) {
  const uint32_t group = replica->group_number();
  const bool queued = submit(shared_->host->workers(), [this, replica, group, replica_id] {
    ReplicaAtStart opened;
    open_partition(shared_->storage, group, &opened);
    opened.replica.id = replica_id;
    post(loop_, [this, replica, opened] {
      const bool holds_something = opened.status.ok() && opened.replica.applied.index != 0;
      if (holds_something && !stopped_) return handle_leftovers(replica, opened);
      create(replica, opened);
    });
  });
  if (queued) busy_.insert(group);
}

void Resident::create(ShardReplica* replica, const ReplicaAtStart& opened) {
  const uint32_t group = replica->group_number();
  if (!stopped_) {
    const bool empty = opened.replica.applied.index == 0;
    log_line(router_->host(), LogLevel::info, group_name(group),
             empty ? ": creating empty replica " : ": keeping the data but not the log of replica ",
             opened.replica.id);
    router_->open(replica, opened);
    emptied_.erase(group);
  }
  ended(group, nullptr, 0, ok_status());
}

// The engine has data for a replica that the log does not know. If the log knows an earlier one,
// the group has removed that, and the data is erased. Otherwise the log was lost and the data may
// be the last copy. It is committed, so it stays unless a recovery may have discarded it since.
void Resident::handle_leftovers(ShardReplica* replica, const ReplicaAtStart& opened) {
  const uint32_t group = replica->group_number();
  const auto erase = [this, group] {
    const auto erased = [this, group](Status status) { ended(group, nullptr, 0, status); };
    shared_->storage->submit_drop(loop_, group, completion(erased));
  };
  ReplicaLog left = ReplicaLog::none;
  if (shared_->consensus->replica_of(group, &left) != 0) return erase();
  // replica_of() also returns 0 if the log is unreadable. drop_group() distinguishes the two cases,
  // and changes nothing in either.
  const auto probed = [this, replica, group, opened, erase](Status status) {
    if (status.code == StatusCode::not_found) {
      const bool outdated = recovered_since(*router_->current_topology()->control, group,
                                            epoch_of(opened.replica.applied.term));
      return outdated ? erase() : create(replica, opened);
    }
    replica->set_problem(
        "the log cannot be read; check the disk and restart this node, or run greyctl repair");
    ended(group, nullptr, 0, status);
  };
  shared_->consensus->drop_group(group, opened.replica.id, completion(probed));
}

void Resident::drop(ShardReplica* replica, uint64_t replica_id) {
  busy_.insert(replica->group_number());
  // First the data, then the log, which says until then that some may be left.
  replica->close([this, replica, replica_id] {
    const auto dropped = [this, replica, replica_id](Status status) {
      if (status.ok()) return forget(replica, replica_id);
      ended(replica->group_number(), "deleted", replica_id, status);
    };
    shared_->storage->submit_drop(loop_, replica->group_number(), completion(dropped));
  });
}

// For a later replica, where the one that is here has heard from a leader and never who its group
// is: nobody can tell it any more that it is none of them. Its log goes when the next one is
// opened.
void Resident::make_room(ShardReplica* replica) {
  const uint32_t group = replica->group_number();
  busy_.insert(group);
  replica->close([this, group, replica_id = replica->replica_id()] {
    const auto emptied = [this, group, replica_id](Status status) {
      if (status.ok()) emptied_.insert(group);
      ended(group, "cleared for its replacement", replica_id, status);
    };
    shared_->storage->submit_drop(loop_, group, completion(emptied));
  });
}

void Resident::forget(ShardReplica* replica, uint64_t replica_id) {
  const uint32_t group = replica->group_number();
  shared_->consensus->drop_group(group, replica_id,
                                 completion([this, group, replica_id](Status status) {
                                   ended(group, "removed from this node", replica_id, status);
                                 }));
}

void Resident::ended(uint32_t group, const char* what, uint64_t replica_id, Status status) {
  busy_.erase(group);
  if (what && replica_id != 0) {
    log_line(router_->host(), status.ok() ? LogLevel::info : LogLevel::warning, group_name(group),
             ": replica ", replica_id, status.ok() ? " was " : " could not be ", what,
             status.ok() ? "" : ": ", status.ok() ? "" : describe(status));
  }
  if (stopped_) {
    if (busy_.empty()) std::exchange(stopped_, [] {})();
  } else {
    timer_->arm(loop_->now_ns());
  }
}

// By the newest target, which alone says so: an empty replica that waits to be added goes when that
// does not name it, and one that its group has removed when that names a later one.
void Resident::ask_whether_unwanted() {
  query_.ask(kUnwantedQueryNs, [this, asked = unwanted_](KvCode code, uint64_t revision) {
    if (stopped_ || code != KvCode::ok) return;
    if (router_->current_topology()->control->revision != revision) return;
    for (const auto& [group, unwanted] : asked) {
      const auto still = unwanted_.find(group);
      if (still == unwanted_.end() || still->second != unwanted) continue;
      unwanted_.erase(still);
      ShardReplica* replica = router_->replica(group);
      const GroupStatus status = group_status_of(*replica);
      // A leader may have spoken to it since, by an older target.
      if (unwanted.replaced && status.leader == 0) make_room(replica);
      if (!unwanted.replaced && was_never_added(status)) drop(replica, unwanted.replica_id);
    }
  });
}

void Resident::stop(std::function<void()> stopped) {
  timer_ = {};
  stopped_ = [] {};
  query_.stop([this, stopped = std::move(stopped)] {
    if (busy_.empty()) return stopped();
    stopped_ = stopped;
  });
}

}  // namespace grey::kv
