#include "groups.h"

#include <memory>
#include <set>

namespace libraft {
namespace {

Status check_members(const LogState& state) {
  if (state.members.empty()) return make_status(StatusCode::unsupported, kFixedMembership);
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
  if (ids.contains(state.replica_id)) return grey::ok_status();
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
    if (log.status.ok()) replica_ids_[group] = log.state.replica_id;
  }
  host_->peers()->set_handler(grey::kChannelConsensus, this);
  return status;
}

void Groups::stop(grey::Completion* done) {
  host_->peers()->set_handler(grey::kChannelConsensus, nullptr);
  const std::lock_guard lock(mutex_);
  stopping_ = true;
  const auto remaining = std::make_shared<size_t>(open_.size() + host_->loop_count());
  const auto count_one = [loop = host_->loop(0), remaining, done](Status /*status*/) {
    grey::post(loop, [remaining, done] {
      if (--*remaining == 0) done->complete(grey::ok_status());
    });
  };
  for (const auto& [group, replica] : open_) {
    grey::post(host_->loop(loop_of(group)),
               [each = replica.get(), count_one] { each->stop(grey::completion(count_one)); });
  }
  // on_message() may still be running on any loop.
  for (uint32_t index = 0; index < host_->loop_count(); ++index) {
    grey::post(host_->loop(index), [count_one] { count_one(grey::ok_status()); });
  }
}

uint64_t Groups::replica_of(uint32_t group, grey::ReplicaLog* left) noexcept {
  const std::lock_guard lock(mutex_);
  const auto found = replica_ids_.find(group);
  const bool known = found != replica_ids_.end();
  if (left) *left = known ? grey::ReplicaLog::kept : grey::ReplicaLog::none;
  return known ? found->second : 0;
}

StoredLog Groups::log_for(const grey::GroupOptions& options) const {
  StoredLog log{LogFile(host_->files(), options.group)};
  if (stopping_ || open_.contains(options.group)) {
    log.status = make_status(StatusCode::failed_precondition,
                             "the replica is open or has stopped; restart the node to reopen it");
  } else if (stored_.groups.contains(options.group)) {
    log = stored_.groups.at(options.group);
    if (log.status.ok() && log.state.replica_id != options.replica_id) {
      log.status = make_status(StatusCode::failed_precondition, "another replica owns the log");
    }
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
    set_error(error, path + ": " + status.text +
                         "; the libraft plugin cannot repair this replica, so restore a backup "
                         "into a new cluster");
  } else if (!status.ok()) {
    set_error(error, path + ": " + describe(status));
  } else {
    stored_.groups.erase(group);
    replica_ids_[group] = options->replica_id;
    open_[group] = replica;
    *out = replica.detach();
  }
  return status;
}

// Only a replica that is empty or was removed may be dropped, and this plugin has neither.
void Groups::drop_group(uint32_t group, uint64_t replica_id, grey::Completion* done) noexcept {
  Status status = make_status(StatusCode::not_found);
  if (replica_id != 0 && replica_id == replica_of(group, nullptr)) {
    status = make_status(StatusCode::failed_precondition, "the replica is a member of its group");
  }
  const std::lock_guard lock(mutex_);
  if (stored_.groups.contains(group) && !stored_.groups.at(group).status.ok()) {
    status = make_status(StatusCode::failed, "the log cannot be read");
  }
  grey::post(host_->loop(loop_of(group)), [done, status] { done->complete(status); });
}

void Groups::on_message(uint32_t from, uint32_t route, const grey::BufferRef* payload,
                        const grey::PeerInfo* /*info*/) noexcept {
  std::unique_lock lock(mutex_);
  const auto found = open_.find(route);
  if (found == open_.end()) return;
  Replica* replica = found->second.get();
  lock.unlock();
  if (auto message = decode(grey::view_of(*payload))) replica->receive(from, std::move(*message));
}

}  // namespace libraft
