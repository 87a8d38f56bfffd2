#include "control/resident.h"

#include <algorithm>
#include <utility>

#include "control/control_reader.h"
#include "grey/group_recovery.h"
#include "layout/placement.h"
#include "layout/recovery_reports.h"
#include "layout/superseded_replicas.h"
#include "runtime/loops.h"
#include "shard/revision.h"

namespace grey::kv {
namespace {

constexpr uint64_t kResidentLookNs = 1'000'000'000;
constexpr uint64_t kBusyLookNs = 200'000'000;
constexpr uint64_t kForkLookNs = 20'000'000;
constexpr uint64_t kLookAtOnce = 0;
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

void wake_by_reading(Group* group) {
  static struct Ignored final : ReadDone {
    void readable(Status) noexcept override {}
  } ignored;
  group->read_index(kUnwantedQueryNs, &ignored);
}

Async<uint64_t> close_replica(ShardReplica* replica) {
  Resumer closed;
  replica->close([&closed] { closed.resume(); });
  co_await closed;
  co_return kLookAtOnce;
}

// Its partition may be in use by a fork, or hold what one has left.
bool is_unopened_fork(RouterShared* shared, const Topology& topology, uint32_t group) {
  ReplicaLog left = ReplicaLog::none;
  return topology.own_fork(group) && shared->consensus->replica_of(group, &left) == 0;
}

ReplicaAtStart find_replica(RouterShared* shared, const Topology& topology, uint32_t group) {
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
  // Without the fork's data, it must not claim the log position that stands for that data.
  if (topology.own_fork(group) && out.replica.applied.index == 0) out.replica.founds = false;
  return out;
}

}  // namespace

ReplicaAtStart replica_at_start(RouterShared* shared, const Topology& topology, uint32_t group) {
  if (is_unopened_fork(shared, topology, group)) return {.replica = {}, .awaits_fork = true};
  return find_replica(shared, topology, group);
}

Resident::Resident(RouterShared* shared, Router* router)
    : shared_(shared), router_(router), scope_(router->calls()) {}

void Resident::look() {
  if (scope_->stopping() || !router_->serving()) return;
  shared_->start_forks(router_);
  for (ShardReplica* replica : router_->replicas()) {
    if (!busy_.contains(replica->group_number())) look_at(replica);
  }
  if (!unwanted_.empty() && !is_confirming_) scope_->spawn(remove_unwanted());
  next_look_.set(busy_.empty() && unwanted_.empty() ? kResidentLookNs : kBusyLookNs);
}

void Resident::start(ShardReplica* replica, Async<uint64_t> step) {
  const uint32_t group = replica->group_number();
  busy_.insert(group);
  scope_->spawn(std::move(step), [this, group](uint64_t pause_ns) {
    busy_.erase(group);
    next_look_.set(pause_ns);
  });
}

void Resident::look_at(ShardReplica* replica) {
  const uint32_t group = replica->group_number();
  const Topology& topology = *router_->current_topology();
  const ReplicaPlacement* wanted = topology.control->groups[group].on(topology.own_number);
  unwanted_.erase(group);
  if (!replica->was_examined) return start(replica, examine(replica));
  if (topology.map.is_gone(group)) return delete_gone(replica);
  if (replace_if_superseded(replica, wanted)) return;
  if (replica->group()) {
    const GroupStatus status = group_status_of(*replica);
    if (status.role == GroupRole::removed)
      return start(replica, drop(replica, replica->replica_id()));
    const bool named = wanted && wanted->replica_id == replica->replica_id();
    // Another id is given out only when the group has no replica here any more: see next_target().
    // One that hears a leader learns that by itself, too.
    const bool replaced = wanted && wanted->replica_id > replica->replica_id();
    if (replaced && (status.replica_count == 0 || status.leader == 0)) {
      unwanted_[group] = {replica->replica_id(), true};
      return;
    }
    // In its sleep it would never ask whether it belongs to the group any more.
    if (!named && status.asleep != 0) wake_by_reading(replica->group());
    if (was_never_added(status) && !named) unwanted_[group] = {replica->replica_id(), false};
    return;
  }
  ReplicaLog left = ReplicaLog::none;
  const uint64_t known = shared_->consensus->replica_of(group, &left);
  if (left == ReplicaLog::removed) return start(replica, drop(replica, known));
  // One that was to be open and is not has failed: its reason is told already.
  const bool failed = left == ReplicaLog::kept && !emptied_.contains(group);
  if (failed || !replica->problem().empty()) return;
  if (wanted && wanted->replica_id > known) start(replica, open(replica, wanted->replica_id));
}

// For a group that has appeared since the node started. The flush makes the next start, and the
// offline tools, find the group in the engine's control state.
Async<uint64_t> Resident::examine(ShardReplica* replica) {
  const uint32_t group = replica->group_number();
  if (is_unopened_fork(shared_, *router_->current_topology(), group)) {
    const bool is_settled = co_await settle_fork(group);
    if (!is_settled) co_return kBusyLookNs;
    if (router_->map().is_gone(group)) {  // the log then remembers that nothing is left
      replica->was_examined = true;
      const uint64_t id = router_->current_topology()->control->groups[group].next_replica_id;
      co_return co_await drop_as_empty(replica, id);
    }
  }
  const std::shared_ptr<const Topology> topology = router_->current_topology();
  ReplicaAtStart found;
  ReplicaLog left = ReplicaLog::none;
  if (topology_names_node(*topology, group) || shared_->consensus->replica_of(group, &left) != 0) {
    const Status flushed = co_await flush_engine();
    if (!flushed.ok()) co_return kBusyLookNs;
    const auto look_up = [&] { found = find_replica(shared_, *topology, group); };
    const bool has_run = co_await on_worker(scope_->loop(), shared_->host->workers(), look_up);
    if (!has_run) co_return kBusyLookNs;
  }
  replica->was_examined = true;
  if (!scope_->stopping() && router_->serving() && found.replica.id != 0)
    router_->open(replica, found);
  co_return kLookAtOnce;
}

// Waits for the fork, and erases what it has built unless the replica can start with that. No log
// knows the partition yet, so nothing else would. Returns false if it must be repeated.
Async<bool> Resident::settle_fork(uint32_t group) {
  const uint32_t children = router_->current_topology()->first_sibling(group);
  while (!shared_->forks.release_children(children,
                                          router_->map().phase(group) == GroupPhase::loading)) {
    const bool has_slept = co_await scope_->sleep(kForkLookNs);
    if (!has_slept) co_return false;
  }
  ReplicaAtStart forked;
  const auto open_data = [&] { open_partition(shared_->storage, group, &forked); };
  const bool has_run = co_await on_worker(scope_->loop(), shared_->host->workers(), open_data);
  if (!has_run || scope_->stopping()) co_return false;
  const uint64_t index = forked.replica.applied.index;
  if (!forked.status.ok() || index > kForkIndex || router_->map().is_gone(group)) co_return true;
  if (index == kForkIndex) {
    if (router_->current_topology()->control->groups[group].generation == 1) co_return true;
    const Status probed = co_await erase_log(group, 1);  // see keep_leftovers()
    if (probed.code != StatusCode::not_found) co_return true;
  }
  const Status erased = co_await erase_data(group);
  co_return erased.ok();
}

// Consensus drops only a replica that its group has removed, or an empty one. An empty one
// therefore replaces it first, as after a recovery.
void Resident::delete_gone(ShardReplica* replica) {
  const uint32_t group = replica->group_number();
  const uint64_t empty_id = router_->current_topology()->control->groups[group].next_replica_id;
  ReplicaLog left = ReplicaLog::none;
  const uint64_t known = shared_->consensus->replica_of(group, &left);
  if (!replica->group() && (left == ReplicaLog::none || left == ReplicaLog::dropped)) return;
  if (replica->durable_lowest_id != empty_id)
    return start(replica, persist_superseded(replica, empty_id));
  if (shared_->has_backup_views && shared_->has_backup_views(group)) return;
  if (known >= empty_id || left == ReplicaLog::removed)
    return start(replica, drop(replica, std::max(known, replica->replica_id())));
  start(replica, drop_as_empty(replica, empty_id));
}

Async<uint64_t> Resident::drop_as_empty(ShardReplica* replica, uint64_t empty_id) {
  co_await close_replica(replica);
  const Status erased = co_await erase_data(replica->group_number());
  if (!erased.ok() || scope_->stopping()) co_return kResidentLookNs;
  ErrorText error = empty_error_text();
  if (!replica->open(shared_->consensus, {empty_id}, &error).ok()) co_return kResidentLookNs;
  co_return co_await drop(replica, empty_id);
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
    start(replica, close_replica(replica));
    return true;
  }
  if (replica->durable_lowest_id != lowest) {
    start(replica, persist_superseded(replica, lowest));
    return true;
  }
  if (replica->group() || left != ReplicaLog::kept || !replica->problem().empty()) return false;
  // The recovery's source may still be lost, so the data stays until the target has moved on.
  const GroupTarget& target = topology.control->groups[group];
  if (wanted ? wanted->replica_id < lowest : !target.former.empty()) return false;
  start(replica, open(replica, std::max(lowest, wanted ? wanted->replica_id : 0)));
  return true;
}

// The next start opens replicas by the engine's control state, before it replays any log.
Async<uint64_t> Resident::persist_superseded(ShardReplica* replica, uint64_t lowest_id) {
  const Status flushed = co_await flush_engine();
  if (!flushed.ok()) co_return kResidentLookNs;
  replica->durable_lowest_id = lowest_id;
  co_return kLookAtOnce;
}

void Resident::replace_control_replica(uint64_t replica_id) {
  if (scope_->stopping() || !router_->serving() || busy_.contains(kControlGroup)) return;
  ShardReplica* replica = router_->replica(kControlGroup);
  ReplicaLog left = ReplicaLog::none;
  if (shared_->consensus->replica_of(kControlGroup, &left) >= replica_id) return;
  if (replica->group()) return start(replica, make_room(replica));
  if (left != ReplicaLog::kept || emptied_.contains(kControlGroup))
    start(replica, open(replica, replica_id));
}

Async<uint64_t> Resident::open(ShardReplica* replica, uint64_t replica_id) {
  const uint32_t group = replica->group_number();
  ReplicaAtStart opened;
  opened.replica.id = replica_id;
  const auto open_data = [&] { open_partition(shared_->storage, group, &opened); };
  const bool has_run = co_await on_worker(scope_->loop(), shared_->host->workers(), open_data);
  if (!has_run || scope_->stopping()) co_return kBusyLookNs;
  const bool empty = opened.replica.applied.index == 0;
  if (opened.status.ok() && !empty) {
    const bool keeps = co_await keep_leftovers(replica, opened);
    if (!keeps || scope_->stopping()) co_return kLookAtOnce;
  }
  log_line(router_->host(), LogLevel::info, group_name(group),
           empty ? ": creating empty replica " : ": keeping the data but not the log of replica ",
           replica_id);
  router_->open(replica, opened);
  emptied_.erase(group);
  co_return kLookAtOnce;
}

// The engine has data for a replica that the log does not know. If the log knows an earlier one,
// the group has removed that, and the data is erased. Otherwise the log was lost and the data may
// be the last copy. It is committed, so it stays unless a recovery may have discarded it since.
// Returns true if the replica may open with the data.
Async<bool> Resident::keep_leftovers(ShardReplica* replica, ReplicaAtStart opened) {
  const uint32_t group = replica->group_number();
  ReplicaLog left = ReplicaLog::none;
  if (shared_->consensus->replica_of(group, &left) == 0) {
    // replica_of() also returns 0 if the log is unreadable. drop_group() distinguishes the two
    // cases, and changes nothing in either.
    const Status probed = co_await erase_log(group, opened.replica.id);
    if (probed.code != StatusCode::not_found) {
      replica->set_problem(
          "the log cannot be read; check the disk and restart this node, or run greyctl repair");
      co_return false;
    }
    const ControlState& control = *router_->current_topology()->control;
    if (!recovered_since(control, group, epoch_of(opened.replica.applied.term))) co_return true;
  }
  const Status erased = co_await erase_data(group);
  (void)erased;  // the next look finds whatever is left
  co_return false;
}

Async<uint64_t> Resident::drop(ShardReplica* replica, uint64_t replica_id) {
  const uint32_t group = replica->group_number();
  co_await close_replica(replica);
  // First the data, then the log, which says until then that some may be left.
  Status status = co_await erase_data(group);
  const char* what = status.ok() ? "removed from this node" : "deleted";
  if (status.ok()) status = co_await erase_log(group, replica_id);
  log_removal(group, what, replica_id, status);
  co_return kLookAtOnce;
}

// For a later replica, where the one that is here has heard from a leader and never who its group
// is: nobody can tell it any more that it is none of them. Its log goes when the next one is
// opened.
Async<uint64_t> Resident::make_room(ShardReplica* replica) {
  const uint32_t group = replica->group_number();
  const uint64_t replica_id = replica->replica_id();
  co_await close_replica(replica);
  const Status status = co_await erase_data(group);
  if (status.ok()) emptied_.insert(group);
  log_removal(group, "cleared for its replacement", replica_id, status);
  co_return kLookAtOnce;
}

// For the control state, so it does not wait for the shards' pending writes (hot/hot_storage.h).
Async<Status> Resident::flush_engine() {
  auto* engine = static_cast<Storage*>(shared_->host->interface_of(Storage::kInterfaceId));
  Awaited<Status> flushed;
  engine->submit_flush(scope_->loop(), completion(flushed.callback()));
  co_return co_await flushed;
}

Async<Status> Resident::erase_data(uint32_t group) {
  Awaited<Status> erased;
  shared_->storage->submit_drop(scope_->loop(), group, completion(erased.callback()));
  co_return co_await erased;
}

Async<Status> Resident::erase_log(uint32_t group, uint64_t replica_id) {
  Awaited<Status> erased;
  shared_->consensus->drop_group(group, replica_id, completion(erased.callback()));
  co_return co_await erased;
}

void Resident::log_removal(uint32_t group, const char* what, uint64_t replica_id, Status status) {
  if (replica_id == 0) return;
  log_line(router_->host(), status.ok() ? LogLevel::info : LogLevel::warning, group_name(group),
           ": replica ", replica_id, status.ok() ? " was " : " could not be ", what,
           status.ok() ? "" : ": ", status.ok() ? "" : describe(status));
}

// By the newest target, which alone says so: an empty replica that waits to be added goes when that
// does not name it, and one that its group has removed when that names a later one.
Async<> Resident::remove_unwanted() {
  const std::map<uint32_t, Unwanted> asked = unwanted_;
  is_confirming_ = true;
  const bool is_newest = co_await has_newest_topology(router_, kUnwantedQueryNs);
  is_confirming_ = false;
  if (!is_newest) co_return;
  for (const auto& [group, unwanted] : asked) {
    const auto still = unwanted_.find(group);
    if (still == unwanted_.end() || still->second != unwanted) continue;
    unwanted_.erase(still);
    ShardReplica* replica = router_->replica(group);
    const GroupStatus status = group_status_of(*replica);
    // A leader may have spoken to it since, by an older target.
    if (unwanted.replaced && status.leader == 0) start(replica, make_room(replica));
    if (!unwanted.replaced && was_never_added(status))
      start(replica, drop(replica, unwanted.replica_id));
  }
}

}  // namespace grey::kv
