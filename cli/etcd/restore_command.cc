#include <boost/json.hpp>
#include <utility>

#include "api_failure.h"
#include "backup/cluster_identity.h"
#include "etcd/keyspace_api.h"
#include "etcd/keyspace_import.h"
#include "etcd/quota_forecast.h"
#include "etcd/staged_keyspace.h"
#include "grey/common/base64.h"
#include "import/record.h"
#include "json_view.h"
#include "key_progress.h"
#include "snapshot_view.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

class KeyspaceRestore {
 public:
  KeyspaceRestore(Context& context, std::string name) : context_(context), name_(std::move(name)) {}

  void run(const std::string& path, const std::string& source_name) {
    check_sizes({});  // a missing permission or feature level shows before the file is read
    read_keyspace();
    QuotaForecast quotas(name_, get("quotas"), keyspace_);
    const StagedKeyspace staged(context_, path, source_name,
                                [&quotas](const KeyspaceItem& item) { quotas.add(item); });
    const uint64_t max_batch_bytes = require_fit(staged, quotas);
    for (const std::string& warning : staged.summary().warnings)
      context_.err() << "greyctl: warning: " << warning << '\n';
    const std::string other =
        backups::other_cluster_warning(context_.api(), staged.summary().cluster);
    if (!other.empty()) context_.err() << "greyctl: warning: " << other << '\n';
    read_keyspace();
    if (context_.has("dry-run")) return report(staged, std::nullopt);
    confirm(staged);
    try {
      report(staged, replace(staged, max_batch_bytes));
    } catch (const Failure& failure) {
      throw Failure(kFailed, without_no_change_claim(failure) + ". The keyspace " + name_ +
                                 " may be unavailable until you repeat this command; first check "
                                 "with greyctl etcd keyspace list that no other restore has run");
    }
  }

 private:
  boost::json::value get(const std::string& path) {
    return parse_document(
        context_.api().call_with_retries(keyspace_request(context_, "GET", path)).body);
  }

  void read_keyspace() {
    context_.api().retry([this] { keyspace_ = find_keyspace(context_, name_); });
    if (field(keyspace_, "state") != "deleting") return;
    throw Failure(kFailed, "the keyspace " + name_ +
                               " is being deleted; retry when greyctl etcd keyspace list no "
                               "longer shows it");
  }
  uint64_t present_keys() const { return keyspace_.is_null() ? 0 : count_field(keyspace_, "keys"); }

  // Returns the cluster's limit for a request. `subject` names what is checked.
  uint64_t check_sizes(boost::json::object sizes, const std::string& subject = "") {
    sizes["name"] = name_;
    sizes["step"] = "check";
    const HttpRequest request = keyspace_request(context_, "POST", "keyspace-imports", sizes);
    try {
      return count_field(parse_document(context_.api().call_with_retries(request).body),
                         "max_batch_bytes");
    } catch (const ResponseFailure& failure) {
      if (failure.status() == 409) fail_to_fit(failure.what() + subject);
      if (failure.status() != 400 && failure.status() != 404) throw;
      throw Failure(kFailed,
                    "the endpoint runs a release without keyspace restores; upgrade all nodes, "
                    "then run greyctl cluster finalize");
    }
  }

  [[noreturn]] void fail_to_fit(const std::string& reason) const {
    throw Failure(kFailed, "the input does not fit the keyspace " + name_ + ": " + reason +
                               ". Nothing was changed");
  }

  uint64_t require_fit(const StagedKeyspace& staged, const QuotaForecast& quotas) {
    const StagedKeyspace::Sizes& sizes = staged.sizes();
    if (const std::string problem = quotas.problem(); !problem.empty()) fail_to_fit(problem);
    return check_sizes({{"key_bytes", sizes.key.bytes},
                        {"value_bytes", sizes.value.bytes},
                        {"batch_bytes", import_batch_bytes(sizes.largest_item_bytes)},
                        {"leases", staged.summary().leases.size()}},
                       ". It has " + content_text(staged) + "; the longest is the " +
                           key_text(sizes.key.key) + ", and the largest value has " +
                           size_text(sizes.value.bytes) + ", in the " + key_text(sizes.value.key));
  }

  static std::string content_text(const StagedKeyspace& staged) {
    const size_t leases = staged.summary().leases.size();
    return std::to_string(leases) + (leases == 1 ? " lease and " : " leases and ") +
           keys_text(staged.sizes().keys);
  }

  static std::string source_text(const StagedKeyspace& staged) {
    const KeyspaceSummary& summary = staged.summary();
    const boost::json::object taken{{"at", static_cast<int64_t>(summary.taken_ms)}};
    const std::string file =
        staged.is_etcd_snapshot() ? "an etcd snapshot" : "the backup of " + time_field(taken, "at");
    return content_text(staged) + " from " + file + ", at its revision " +
           std::to_string(summary.revision);
  }

  void confirm(const StagedKeyspace& staged) const {
    if (context_.has("yes") || keyspace_.is_null() || !context_.in_is_terminal() ||
        !context_.err_is_terminal()) {
      return;
    }
    context_.err() << "This replaces the " << keys_text(present_keys()) << " of the keyspace "
                   << name_ << " with " << source_text(staged)
                   << ".\nIts clients wait until then. Type its name to continue: " << std::flush;
    std::string reply;
    std::getline(context_.in(), reply);
    if (reply != name_) throw Failure(kFailed, "cancelled; nothing was changed");
  }

  // Returns the new revision.
  uint64_t replace(const StagedKeyspace& staged, uint64_t max_batch_bytes) {
    KeyspaceImport target(context_, name_);
    target.replace(max_batch_bytes);
    KeyProgress progress(context_, "Restored");
    for (const auto& [id, ttl_s] : staged.summary().leases) target.add_lease(id, ttl_s);
    uint64_t sent = 0;
    staged.for_each_item([&](const KeyspaceItem& item) {
      target.add_item({{"key", grey::to_base64(item.key)},
                       {"value", grey::to_base64(item.value)},
                       {"create_revision", item.create_revision},
                       {"mod_revision", item.mod_revision},
                       {"version", item.version},
                       {"lease", item.lease}});
      ++sent;
      progress.show(sent, static_cast<double>(sent) / static_cast<double>(staged.sizes().keys));
    });
    if (const uint64_t skipped = target.flush(); skipped != 0)
      throw Failure(kFailed, "the lease of " + keys_text(skipped) + " ended during the restore");
    const int64_t revision = staged.summary().revision;
    return target.end(revision, !has_passed_clock_revision(revision));
  }

  // Revisions of 15 digits come from the clock, as does that of a later restore of the cluster.
  // Headroom would put them ahead of it, and a keyspace that has passed the file's needs none.
  bool has_passed_clock_revision(int64_t revision) const {
    constexpr int64_t kMinClockRevision = 100'000'000'000'000;
    return revision >= kMinClockRevision && !keyspace_.is_null() &&
           count_field(keyspace_, "revision") >= static_cast<uint64_t>(revision);
  }

  // A dry run has no revision.
  void report(const StagedKeyspace& staged, std::optional<uint64_t> revision) const {
    const KeyspaceSummary& summary = staged.summary();
    if (context_.json()) {
      boost::json::object out{{"keyspace", name_},
                              {"dry_run", !revision},
                              {"format", staged.is_etcd_snapshot() ? "etcd" : "grey"},
                              {"keys", staged.sizes().keys},
                              {"bytes", staged.sizes().bytes},
                              {"leases", summary.leases.size()},
                              {"expired_keys", summary.expired_keys},
                              {"replaced_keys", present_keys()},
                              {"source_revision", summary.revision}};
      if (summary.taken_ms != 0) out["taken_ms"] = summary.taken_ms;
      out["created"] = keyspace_.is_null();
      if (revision) out["revision"] = *revision;
      context_.out() << out << '\n';
      return;
    }
    context_.out() << (revision ? "Restored " : "Would restore ") << source_text(staged) << ".\n";
    if (summary.expired_keys != 0)
      context_.out() << "Left out " << keys_text(summary.expired_keys)
                     << " whose lease had ended.\n";
    if (revision) {
      context_.out() << "The keyspace " << name_ << " continues at revision " << *revision << ".\n";
    } else {
      context_.out() << "They fit the keyspace " << name_ << ", and would replace "
                     << keys_text(present_keys()) << ". Nothing was changed.\n";
    }
    if (!keyspace_.is_null() || name_ == "default") return;
    context_.out() << "The keyspace is new. To serve it: greyctl etcd keyspace create " << name_
                   << " --port PORT\n";
  }

  Context& context_;
  const std::string name_;
  boost::json::value keyspace_;  // null if it is missing
};

int keyspace_restore(Context& context) {
  const std::string& name = checked_keyspace_name(context.values()[0]);
  const std::string target = checked_keyspace_name(context.flag("as").value_or(name));
  const std::optional<std::string> path = context.flag("input");
  if (!path) {
    throw Failure(kUsage,
                  "etcd keyspace restore needs --input FILE, a Grey backup or an etcd snapshot");
  }
  KeyspaceRestore(context, target).run(*path, name);
  context.set_changed(true);
  return kDone;
}

}  // namespace

Command etcd_keyspace_restore_command() {
  return {
      .words = {"etcd", "keyspace", "restore"},
      .arguments = "NAME",
      .min_arguments = 1,
      .max_arguments = 1,
      .summary = "Replace one keyspace from a backup or an etcd snapshot",
      .details =
          "Verifies the whole input first, and keeps a large one in TMPDIR (default: /var/tmp).\n"
          "An input that is corrupt or does not fit changes nothing. Other keyspaces keep\n"
          "serving; this one is unavailable until the end. Its revision then rises and its\n"
          "history is compacted, so clients list again. After an interruption, repeat the command.",
      .flags = {{.name = "input",
                 .value = "FILE",
                 .help = "a Grey backup or an etcd snapshot; - for standard input (required)"},
                {.name = "as",
                 .value = "OTHER",
                 .help = "restore into this keyspace instead of NAME"},
                {.name = "dry-run", .value = "", .help = "only verify the input, and that it fits"},
                {.name = "yes",
                 .value = "",
                 .help = "do not ask for confirmation on a terminal",
                 .letter = 'y'}},
      .examples = {{"greyctl etcd keyspace restore default --input point.snap",
                    "return to a point that greyctl backup fetch has written"},
                   {"greyctl etcd keyspace restore k8s --input point.snap --as k8s-old",
                    "restore a copy beside it"},
                   {"greyctl etcd keyspace restore k8s --input etcd.db --dry-run",
                    "check a file of etcdctl snapshot save"}},
      .run = keyspace_restore};
}

}  // namespace greyctl
