#include "offline/restore.h"

#include <pwd.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <charconv>
#include <chrono>
#include <csignal>
#include <filesystem>

#include "config/config_keys.h"
#include "daemon/small_file.h"
#include "daemon/space_reserve.h"
#include "grey/restorer.h"
#include "host/own_addresses.h"
#include "offline/offline_node.h"
#include "offline/own_files.h"

namespace greyd {
namespace {

namespace fs = std::filesystem;

constexpr std::chrono::seconds kLookUp(10);

// Tells how much of the input has been read, where it is a file.
class Progress final : public grey::RestoreObserver {
 public:
  explicit Progress(LineReport& report) : report_(report) {
    struct stat found {};
    if (::fstat(STDIN_FILENO, &found) == 0 && S_ISREG(found.st_mode)) {
      total_ = static_cast<uint64_t>(found.st_size);
    }
  }
  void progress(uint64_t input_bytes) noexcept override {
    report_.progress("Restoring", input_bytes, total_);
  }

 private:
  LineReport& report_;
  uint64_t total_ = 0;
};

// The place of this node in cluster.bootstrap_peers; 0 when that is not beyond doubt: the names may
// lead to a proxy. The node finds out when it meets the others.
uint32_t own_number(const Config& config) {
  const std::vector<Endpoint>& peers = config.cluster.bootstrap_peers;
  if (peers.empty()) return 1;
  OwnAddresses own(kLookUp);
  uint32_t found = 0;
  for (uint32_t i = 0; i < peers.size(); ++i) {
    const bool here = peers[i].port == config.network.raft_addr.port &&
                      own.leads_here(peers[i].host, config.network.raft_addr.host);
    if (here && found != 0) return 0;
    if (here) found = i + 1;
  }
  return found;
}

bool exists(const DataDir& data_dir, const std::string& name) {
  return fs::exists(fs::symlink_status(data_dir.path() + "/" + name));
}

std::string service_directory() {
  return "service_" + service_plugin();
}

// What greyd makes in a directory before its node belongs to a cluster, and a restore may remove.
bool may_go(const OfflineJob& job, const std::string& name) {
  const std::string service = service_directory();
  for (const char* own : {kFormatName, kHalfRestoredName, kIdentityName, service.c_str(),
                          SpaceReserve::kName, kKeyRingName, kKeyRingCopyName, kKeyJournalName}) {
    if (name == own || name == std::string(own) + ".tmp") return true;
  }
  const Registry installed = Registry::scan(job.config.plugins.path, ::geteuid());
  for (const char* kind : {"consensus", "storage"}) {
    if (!installed.find(kind, name).empty()) return true;
  }
  return false;
}

bool stays(const std::string& name) {
  return name == "LOCK" || name == "lost+found" || name == kHalfRestoredName;
}

// Where the data directory is the service user's home, a key command may need its hidden files.
bool belongs_to_home(const DataDir& data_dir, const std::string& name) {
  const passwd* const user = name.starts_with('.') ? ::getpwuid(::geteuid()) : nullptr;
  std::error_code error;
  return user && user->pw_uid != 0 && fs::equivalent(user->pw_dir, data_dir.path(), error);
}

bool has_only_home_files(const DataDir& data_dir) {
  std::error_code error;
  for (const fs::directory_entry& entry : fs::directory_iterator(data_dir.path(), error)) {
    const std::string name = entry.path().filename();
    if (!stays(name) && !belongs_to_home(data_dir, name)) return false;
  }
  return !error;
}

// Why nothing may be restored there, or empty.
std::string refusal(const OfflineJob& job, const DataDir& data_dir) {
  const std::string place = "node.data_dir " + data_dir.path();
  const StoredIdentity owner = read_owner(data_dir);
  const std::string service = service_directory();
  // Data that does not say whose it is may be all that is left of a member.
  const bool unknown = owner.node_id.empty() && data_dir.has_data() &&
                       !data_dir.is_half_restored() && !has_only_home_files(data_dir);
  if (unknown || owner.cluster_id != Uuid{} || exists(data_dir, service + "/genesis") ||
      exists(data_dir, service + "/genesis.copy")) {
    return place +
           " contains data: restore requires an empty directory; move the data away and keep it "
           "until the restored cluster works";
  }
  if (exists(data_dir, service + "/restored") && !data_dir.is_half_restored()) {
    return place + " already contains a restored snapshot; empty it to restore another";
  }
  std::error_code error;
  for (const fs::directory_entry& entry : fs::directory_iterator(data_dir.path(), error)) {
    const std::string name = entry.path().filename();
    if (stays(name) || belongs_to_home(data_dir, name) || may_go(job, name)) continue;
    return place + " contains unrelated files, such as " + name +
           ": restore requires an empty directory";
  }
  return error ? place + " cannot be read: " + error.message() : "";
}

// Empty, or why something is still there.
std::string clear(const OfflineJob& job, const DataDir& data_dir) {
  std::error_code error;
  // First, so that a crash leaves an incomplete restore, and not a node that has lost its key ring.
  const std::string format = data_dir.path() + "/" + kFormatName;
  fs::remove(format, error);
  if (error) return format + " cannot be removed: " + error.message();
  for (const fs::directory_entry& entry : fs::directory_iterator(data_dir.path(), error)) {
    const std::string name = entry.path().filename();
    if (stays(name) || !may_go(job, name)) continue;
    fs::remove_all(entry.path(), error);
    if (error) return entry.path().string() + " cannot be removed: " + error.message();
  }
  return error ? data_dir.path() + " cannot be read: " + error.message() : "";
}

// The arguments are "min-revision=N", "rename-reserved" and "short-keyspace-revisions".
bool read_restore_arguments(const std::vector<std::string>& arguments, ConfigValues* out) {
  constexpr std::string_view kPrefix = "min-revision=";
  for (const std::string& argument : arguments) {
    if (argument == "rename-reserved") {
      (*out)["restore.rename_reserved"].integer = 1;
      continue;
    }
    if (argument == "short-keyspace-revisions") {
      (*out)["restore.short_revisions"].integer = 1;
      continue;
    }
    if (!argument.starts_with(kPrefix)) return false;
    const char* end = argument.data() + argument.size();
    int64_t revision = 0;
    const auto [rest, error] = std::from_chars(argument.data() + kPrefix.size(), end, revision);
    if (error != std::errc() || rest != end) return false;
    (*out)["restore.min_revision"].integer = revision;
  }
  return true;
}

// False with what is wrong in `outcome`, else what was done.
bool fill(const OfflineJob& job, const ConfigValues& arguments, DataDir& data_dir,
          NodeIdentity& identity, std::string* outcome) {
  LogOptions quiet;
  quiet.level = grey::LogLevel::error;
  LogSink log(quiet);
  OfflineNode node(
      {job.config, job.plugins, log, data_dir, identity, job.encryption.keys(), false, arguments});
  const uint32_t number = own_number(job.config);
  Progress progress(job.report);
  std::string problem;
  const auto work = [&] {
    if (!node.start_storage(&problem)) return 1;
    auto* restorer = node.of<grey::Restorer>("service");
    if (!restorer) {
      problem = "this service cannot restore a snapshot";
      return 1;
    }
    grey::ErrorText text = grey::empty_error_text();
    const grey::Status status = restorer->restore(number, &progress, &text);
    *outcome = text.text;
    return status.ok() ? 0 : 1;
  };
  const int result = node.run(work, 1, &problem);
  if (!problem.empty()) *outcome = problem;
  return result == 0 && problem.empty();
}

// DataDir::hold() reports a directory that is missing. A parent may be unreadable, and so unsynced.
void create_synced_directories(const fs::path& path) {
  fs::path level;
  for (const fs::path& name : path) {
    std::error_code fault;
    if (fs::create_directory(level /= name, fault)) (void)sync_directory(level / "..");
  }
}

// The file that says it is half restored holds what FORMAT is to hold: its new name makes the
// directory whole in one step.
std::string complete(const DataDir& data_dir, const StoredIdentity& identity) {
  const std::string& path = data_dir.path();
  std::string error = write_small_file(path, kIdentityName, encode_identity(identity));
  if (!error.empty()) return error;
  std::error_code fault;
  fs::rename(path + "/" + kHalfRestoredName, path + "/" + kFormatName, fault);
  if (fault) return path + "/" + kFormatName + " cannot be written: " + fault.message();
  error = sync_directory(path);
  if (!error.empty()) fs::rename(path + "/" + kFormatName, path + "/" + kHalfRestoredName, fault);
  return error;
}

}  // namespace

int restore_backup(const OfflineJob& job) {
  // An operator who kills greyctl expects the restore to stop, and may start another.
  (void)::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ConfigValues arguments;
  if (!read_restore_arguments(job.request.arguments, &arguments)) {
    return job.report.end(kOfflineUsage,
                          "restore takes only the arguments min-revision=N, rename-reserved and "
                          "short-keyspace-revisions");
  }
  if (const KeyError problem = job.encryption.fetch()) {
    return job.report.end(kOfflineNotDone, problem.message + "; nothing was restored");
  }
  const std::string& path = job.config.node.data_dir;
  create_synced_directories(path);
  std::string error;
  const std::unique_ptr<DataDir> data_dir = DataDir::hold(path, &error);
  if (!data_dir) return job.report.end(kOfflineNotDone, error);
  error = refusal(job, *data_dir);
  if (!error.empty()) return job.report.end(kOfflineNotDone, error);
  error = write_small_file(data_dir->path(), kHalfRestoredName, new_format(job));
  if (error.empty()) error = clear(job, *data_dir);
  if (!error.empty()) return job.report.end(kOfflineNotDone, error);
  const StoredIdentity owner{job.config.node.id, make_uuid(), {}, 0};
  const auto identity = NodeIdentity::known(*data_dir, owner, job.config, job.version);
  std::string outcome = job.encryption.keys() ? job.encryption.keys()->create() : "";
  bool good = outcome.empty() && fill(job, arguments, *data_dir, *identity, &outcome);
  if (good) {
    error = complete(*data_dir, owner);
    good = error.empty();
    if (!good) outcome = error;
  }
  if (good) return job.report.end(kOfflineDone, outcome);
  error = clear(job, *data_dir);
  if (error.empty()) ::unlink((data_dir->path() + "/" + kHalfRestoredName).c_str());
  return job.report.end(kOfflineNotDone, outcome + "; nothing was restored");
}

}  // namespace greyd
