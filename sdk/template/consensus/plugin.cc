// A consensus plugin for a cluster of one node: a durable log per group, and no replication.
// This file opens and closes the groups; replica.h runs one, and log_file.h stores it.
#include <map>
#include <memory>
#include <mutex>

#include "disk_watch.h"
#include "grey/consensus.h"
#include "grey/glue/plugin.h"
#include "log_check.h"
#include "log_file.h"
#include "replica.h"

namespace mine {
namespace {

using grey::Status;
using grey::StatusCode;

Status refuse(StatusCode code, const std::string& message, grey::ErrorText* error) {
  set_error(error, message);
  return make_status(code);
}

class Groups final : public grey::InterfaceOf<grey::Consensus> {
 public:
  Groups(grey::Object* plugin, grey::Host* host, const DiskWatch* disk)
      : InterfaceOf(plugin), host_(host), disk_(disk) {}

  // A corrupt log fails only its own group, when that is opened.
  Status load(grey::ErrorText* error) {
    grey::Files* files = host_->files();
    Status status = files->make_directory(kDirectory);
    if (status.ok()) status = files->sync_directory(".");
    grey::Identity identity{};
    identity.struct_size = sizeof(identity);
    host_->identity(&identity);
    // A node that is already a cluster member and has no list has lost it.
    if (status.ok() && identity.number == 0) status = create_list(files);
    // A killed process may have renamed a log without syncing the directory.
    if (status.ok()) status = files->sync_directory(kDirectory);
    if (status.ok()) status = load_logs(files, &stored_, &has_list_);
    if (!status.ok()) {
      set_error(error, std::string("cannot use ") + kDirectory +
                           " in the data directory: " + describe(status));
    }
    for (const auto& [group, log] : stored_) {
      if (log.status.ok()) {
        replica_ids_[group] = log.file.header().replica_id;
      } else {
        log_line(host_, grey::LogLevel::error, log.file.path(), ": ", describe(log.status));
      }
    }
    return status;
  }

  // Stops the replicas that the service has left open. On loop 0.
  void stop(const std::function<void()>& stopped) {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    const auto remaining = std::make_shared<size_t>(open_.size() + 1);
    const auto count_one = [loop = host_->loop(0), remaining, stopped](Status /*status*/) {
      grey::post(loop, [remaining, stopped] {
        if (--*remaining == 0) stopped();
      });
    };
    for (const auto& [group, replica] : open_) {
      grey::post(host_->loop(loop_of(group)), [replica = replica.get(), count_one] {
        replica->stop(grey::completion(count_one));
      });
    }
    count_one(grey::ok_status());
  }

  uint32_t loop_of(uint32_t group) noexcept override { return group % host_->loop_count(); }

  uint64_t replica_of(uint32_t group, grey::ReplicaLog* left) noexcept override {
    const std::lock_guard lock(mutex_);
    const auto found = replica_ids_.find(group);
    const bool known = found != replica_ids_.end();
    if (left) *left = known ? grey::ReplicaLog::kept : grey::ReplicaLog::none;
    return known ? found->second : 0;
  }

  Status open_group(const grey::GroupOptions* options, grey::StateMachine* machine,
                    grey::Group** out, grey::ErrorText* error) noexcept override {
    const uint32_t group = options->group;
    const std::lock_guard lock(mutex_);
    if (stopping_ || open_.contains(group)) {
      return refuse(StatusCode::failed_precondition,
                    "the replica is open or has stopped; restart the node to reopen it", error);
    }
    const auto stored = stored_.find(group);
    const bool is_new = stored == stored_.end();
    if (is_new && !has_list_) {
      return refuse(StatusCode::corruption,
                    std::string(kDirectory) + " has lost this group's log; restore a backup",
                    error);
    }
    Status status = is_new ? check_configuration(*options, error) : grey::ok_status();
    if (!status.ok()) return status;
    StoredLog empty{LogFile(host_->files(), is_new ? first_header(*options) : LogHeader{}), {}};
    StoredLog& log = is_new ? empty : stored->second;
    status = check_log(log, options->replica_id, machine->applied().index, error);
    if (!status.ok()) return status;
    auto replica =
        grey::make_ref<Replica>(host_, host_->loop(loop_of(group)), disk_, machine, std::move(log));
    stored_.erase(group);
    replica_ids_[group] = options->replica_id;
    open_[group] = replica;
    *out = replica.detach();
    return status;
  }

  // Only a replica that is empty or was removed may be dropped, and this plugin has neither.
  void drop_group(uint32_t group, uint64_t replica_id, grey::Completion* done) noexcept override {
    Status status = make_status(StatusCode::not_found);
    if (replica_id != 0 && replica_id == replica_of(group, nullptr)) {
      status = make_status(StatusCode::failed_precondition, "it is its group's only replica");
    }
    const std::lock_guard lock(mutex_);
    if (const auto log = stored_.find(group); log != stored_.end() && !log->second.status.ok()) {
      status = make_status(StatusCode::failed, "the log cannot be read");
    }
    grey::post(host_->loop(loop_of(group)), [done, status] { done->complete(status); });
  }

 private:
  static Status check_configuration(const grey::GroupOptions& options, grey::ErrorText* error) {
    if (options.replica_count == 0) {
      return refuse(
          StatusCode::unsupported,
          "my_plugin supports only one node, so it cannot receive a replica from another node",
          error);
    }
    if (options.replica_count != 1) {
      return refuse(StatusCode::unsupported,
                    "my_plugin supports only one node: list just this node in "
                    "cluster.bootstrap_peers, or choose another consensus.engine",
                    error);
    }
    if (options.replica_id == 0 || options.replicas->replica_id != options.replica_id ||
        options.replicas->role != grey::ReplicaRole::voter) {
      return refuse(StatusCode::invalid_argument, "the only replica must be a local voter", error);
    }
    return grey::ok_status();
  }

  // A group that was restored from a backup begins after the restored state.
  static LogHeader first_header(const grey::GroupOptions& options) {
    return {.group = options.group,
            .node_number = options.replicas->node_number,
            .replica_id = options.replica_id,
            .term = options.begin_term,
            .first_index = options.begin_index + 1,
            .last_index = options.begin_index};
  }

  static Status check_log(const StoredLog& log, uint64_t replica_id, uint64_t applied_index,
                          grey::ErrorText* error) {
    const std::string path = log.file.path();
    const LogHeader& header = log.file.header();
    if (!log.status.ok()) {
      return refuse(log.status.code,
                    path + ": " + log.status.text + "; stop the node and run greyctl fsck", error);
    }
    if (header.replica_id != replica_id) {
      return refuse(StatusCode::failed_precondition, path + " belongs to another replica", error);
    }
    const grey::LogFit fit = fit_of(header, applied_index);
    if (fit == grey::LogFit::fits) return grey::ok_status();
    return refuse(StatusCode::corruption,
                  (fit == grey::LogFit::ahead
                       ? path + " lacks entries that the storage engine has applied"
                       : "the storage engine lacks entries that were truncated from " + path) +
                      "; restore a backup",
                  error);
  }

  grey::Host* host_;
  const DiskWatch* disk_;
  std::mutex mutex_;  // the groups are on different loops
  std::map<uint32_t, uint64_t> replica_ids_;
  std::map<uint32_t, StoredLog> stored_;  // not opened yet
  std::map<uint32_t, grey::Ref<Replica>> open_;
  bool has_list_ = false;
  bool stopping_ = false;
};

// There is no other node to hand leadership to, so the default drain() is enough.
class ConsensusPlugin final : public grey::PluginBase {
 public:
  explicit ConsensusPlugin(grey::Host* host)
      : PluginBase(host),
        disk_(host),
        groups_(this, host, &disk_),
        positions_(this),
        check_(this, host, &positions_) {
    expose(grey::Consensus::kInterfaceId, &groups_);
    expose(grey::Maintenance::kInterfaceId, &check_);
    expose(grey::LogRecord::kInterfaceId, &positions_);
  }

  Status start(grey::ErrorText* error) noexcept override {
    const Status status = groups_.load(error);
    if (status.ok()) disk_.start();
    return status;
  }

  void stop(grey::Completion* done) noexcept override {
    groups_.stop([this, done] { disk_.stop([done] { done->complete(grey::ok_status()); }); });
  }

 private:
  DiskWatch disk_;
  Groups groups_;
  LogPositions positions_;
  LogCheck check_;
};

}  // namespace
}  // namespace mine

GREY_PLUGIN_DESCRIPTOR(
    {.name = "my_plugin",
     .version = "1.0.0",
     .license = "Apache-2.0",
     .summary = "A durable log for a cluster of one node",
     .kind = "consensus",
     .provides = {"grey.consensus/1", "grey.maintenance/1", "grey.log_record/1"},
     .options = {{.name = "log_size",
                  .type = "size",
                  .default_text = "4MiB",
                  .allowed = "4KiB..1GiB",
                  .documentation = "Size of a group's log at which the storage engine is "
                                   "flushed and the log is truncated."},
                 {.name = "min_free",
                  .type = "size",
                  .default_text = "64MiB",
                  .allowed = "0..1TiB",
                  .documentation = "Disk space to keep free beyond the storage engine's reserve. "
                                   "Below it, writes other than deletes are refused."}}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText* /*error*/) {
  return new mine::ConsensusPlugin(host);
}
