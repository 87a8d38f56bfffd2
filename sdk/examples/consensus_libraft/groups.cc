#include "groups.h"

#include <set>

namespace libraft {
namespace {

using grey::ReplicaLog;

Status check_members(const LogState& state) {
  std::set<uint64_t> ids;
  std::set<uint32_t> nodes;
  for (const auto& [id, node, role] : state.members) {
    if (role != grey::ReplicaRole::voter) {
      return make_status(StatusCode::unsupported, "the libraft plugin does not support learners");
    }
    if (id == 0 || node == 0 || !ids.insert(id).second || !nodes.insert(node).second) {
      return make_status(StatusCode::invalid_argument, "each replica needs its own id and node");
    }
  }
  if (ids.empty() || ids.contains(state.replica_id)) return grey::ok_status();
  return make_status(StatusCode::invalid_argument, "the configuration omits this replica");
}

}  // namespace

Status Groups::start(grey::ErrorText* error) {
  grey::Identity identity{};
  identity.struct_size = sizeof(identity);
  host_->identity(&identity);
  const Status status = load_logs(host_->files(), identity.number == 0, &stored_);
  if (!status.ok()) {
    set_error(error, "cannot use libraft in the data directory: " + describe(status));
    return status;
  }
  for (const auto& [group, log] : stored_.groups) {
    if (!log.status.ok()) continue;
    known_[group] = {log.state.replica_id,
                     log.state.dropped ? ReplicaLog::dropped : ReplicaLog::kept};
  }
  host_->peers()->set_handler(grey::kChannelConsensus, this);
  return status;
}

void Groups::stop(grey::Completion* done) {
  host_->peers()->set_handler(grey::kChannelConsensus, nullptr);
  const std::lock_guard lock(mutex_);
  stop_done_ = done;
  const std::shared_ptr<void> running = std::exchange(running_, {});
  for (const auto& [group, known] : known_) {
    if (!known.replica) continue;
    grey::post(host_->loop(loop_of(group)), [replica = known.replica, running] {
      replica->stop(grey::completion([running](Status /*status*/) {}));
    });
  }
  // on_message() may still be running on any loop.
  for (uint32_t i = 0; i < host_->loop_count(); ++i) grey::post(host_->loop(i), [running] {});
}

void Groups::finish_stop() {
  if (!stop_done_) return;  // an offline tool destroys the plugin without starting it
  grey::post(host_->loop(0), [done = stop_done_] { done->complete(grey::ok_status()); });
}

uint64_t Groups::replica_of(uint32_t group, ReplicaLog* left) noexcept {
  const std::lock_guard lock(mutex_);
  const auto found = known_.find(group);
  if (left) *left = found != known_.end() ? found->second.left : ReplicaLog::none;
  return found != known_.end() ? found->second.replica_id : 0;
}

StoredLog Groups::log_for(const grey::GroupOptions& options) const {
  StoredLog log{LogFile(host_->files(), options.group)};
  const Known known = known_.contains(options.group) ? known_.at(options.group) : Known{};
  const bool exists = known.replica_id != 0;
  const bool replaces =
      exists && options.replica_id > known.replica_id && options.replica_count == 0;
  if (!running_ || known.dropping || (known.replica && !(replaces && known.replica->stopped()))) {
    log.status = make_status(StatusCode::failed_precondition,
                             "the replica is open or has stopped; restart the node to reopen it");
  } else if (replaces) {
    log.state = {.replica_id = options.replica_id, .term = 1};  // its first write replaces the file
  } else if (exists && (known.replica_id != options.replica_id || known.left != ReplicaLog::kept)) {
    log.status = make_status(StatusCode::failed_precondition,
                             "the replica was dropped, or another one owns the log");
  } else if (stored_.groups.contains(options.group)) {
    log = stored_.groups.at(options.group);
  } else if (!stored_.complete) {
    log.status = make_status(StatusCode::corruption, "the file and the list of logs are missing");
  } else {
    const uint64_t term = std::max<uint64_t>(options.begin_term, 1);
    log.state = {.replica_id = options.replica_id,
                 .term = term,
                 .base = {options.begin_index, options.begin_index == 0 ? 0 : term},
                 .members = {options.replicas, options.replicas + options.replica_count}};
    std::sort(log.state.members.begin(), log.state.members.end(),
              [](const auto& a, const auto& b) { return a.replica_id < b.replica_id; });
    log.status = check_members(log.state);
  }
  return log;
}

Status Groups::open_group(const grey::GroupOptions* options, grey::StateMachine* machine,
                          grey::Group** out, grey::ErrorText* error) noexcept {
  const uint32_t group = options->group;
  const std::lock_guard lock(mutex_);
  StoredLog log = log_for(*options);
  const std::string path = log.file.path();
  Status status = log.status;
  grey::Ref<Replica> replica;
  if (status.ok()) {
    replica = grey::make_ref<Replica>(host_, host_->loop(loop_of(group)), *options, machine,
                                      std::move(log));
    status = replica->start();
  }
  if (status.code == StatusCode::corruption) {
    set_error(error,
              "the libraft plugin cannot repair " + path + "; restore a backup into a new cluster");
  } else if (!status.ok()) {
    set_error(error, path + ": " + status.text);
  } else {
    stored_.groups.erase(group);
    known_[group] = {.replica_id = options->replica_id, .replica = replica};
    *out = replica.detach();
  }
  return status;
}

// Returns `would_block` if `done` will be completed.
Status Groups::begin_drop(uint32_t group, uint64_t replica_id, grey::Completion* done) {
  const std::lock_guard lock(mutex_);
  if (!running_) return make_status(StatusCode::cancelled);
  if (!known_.contains(group)) {
    return stored_.groups.contains(group)
               ? make_status(StatusCode::failed, "the log cannot be read")
               : make_status(StatusCode::not_found);
  }
  Known& known = known_.at(group);
  if (replica_id == 0 || replica_id > known.replica_id) return make_status(StatusCode::not_found);
  if (replica_id < known.replica_id || known.left == ReplicaLog::dropped) return grey::ok_status();
  // Groups never remove a member here, so only an empty replica can be dropped.
  const bool unused = known.replica ? known.replica->stopped() && known.replica->empty()
                                    : stored_.groups.at(group).state.members.empty();
  if (!unused || known.dropping) {
    return make_status(StatusCode::failed_precondition, "the replica is in use");
  }
  known.dropping = grey::submit(host_->workers(), [=, this, running = running_]() mutable {
    const Status status =
        LogFile(host_->files(), group).rewrite({.replica_id = replica_id, .dropped = true}, {});
    grey::post(host_->loop(loop_of(group)), [this, group, done, status, held = std::move(running)] {
      std::unique_lock again(mutex_);
      known_.at(group).dropping = false;
      if (status.ok()) known_.at(group).left = ReplicaLog::dropped;
      again.unlock();
      done->complete(status.ok() ? status : make_status(StatusCode::unknown_outcome, status.text));
    });
  });
  return make_status(known.dropping ? StatusCode::would_block : StatusCode::failed);
}

void Groups::drop_group(uint32_t group, uint64_t replica_id, grey::Completion* done) noexcept {
  const Status status = begin_drop(group, replica_id, done);
  if (status.code == StatusCode::would_block) return;
  grey::post(host_->loop(loop_of(group)), [done, status] { done->complete(status); });
}

void Groups::on_message(uint32_t from, uint32_t route, const grey::BufferRef* payload,
                        const grey::PeerInfo* /*info*/) noexcept {
  std::unique_lock lock(mutex_);
  const auto found = known_.find(route);
  if (found == known_.end() || !found->second.replica) return;
  const grey::Ref<Replica> replica = found->second.replica;
  lock.unlock();
  if (auto message = decode(grey::view_of(*payload))) replica->receive(from, std::move(*message));
}

}  // namespace libraft
