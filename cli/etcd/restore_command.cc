#include <boost/json.hpp>
#include <utility>

#include "api_failure.h"
#include "etcd/keyspace_api.h"
#include "etcd/keyspace_check.h"
#include "etcd/keyspace_import.h"
#include "etcd/staged_keyspace.h"
#include "import/capacity.h"
#include "json_view.h"
#include "key_progress.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

class KeyspaceRestore {
 public:
  KeyspaceRestore(Context& context, std::string name) : context_(context), name_(std::move(name)) {}

  void run(const std::string& path, const std::string& source_name) {
    KeyspaceCheck check(context_, name_, KeyspaceCheck::Purpose::restore);
    const StagedKeyspace staged(context_, path, source_name);
    read_keyspace();
    check.require_fit(staged, keyspace_);
    if (context_.has("dry-run")) return report(staged, std::nullopt);
    if (confirm(staged)) {  // The operator may have taken long to reply.
      read_keyspace();
      check.require_fit(staged, keyspace_);
    }
    try {
      report(staged, replace(staged, check.max_batch_bytes()));
    } catch (const Failure& failure) {
      throw Failure(kFailed, without_no_change_claim(failure) + ". The keyspace " + name_ +
                                 " may be unavailable until you repeat this command; first check "
                                 "with greyctl etcd keyspace list that no other restore has run");
    }
  }

 private:
  void read_keyspace() {
    context_.api().retry([this] { keyspace_ = find_keyspace(context_, name_); });
    if (field(keyspace_, "state") != "deleting") return;
    throw Failure(kFailed, "the keyspace " + name_ +
                               " is being deleted; retry when greyctl etcd keyspace list no "
                               "longer shows it");
  }
  uint64_t present_keys() const { return keyspace_.is_null() ? 0 : count_field(keyspace_, "keys"); }

  static std::string source_text(const StagedKeyspace& staged) {
    const KeyspaceSummary& summary = staged.summary();
    const boost::json::object taken{{"at", static_cast<int64_t>(summary.taken_ms)}};
    const std::string file =
        staged.is_etcd_snapshot() ? "an etcd snapshot" : "the backup of " + time_field(taken, "at");
    return staged.content_text() + " from " + file + ", at its revision " +
           std::to_string(summary.revision);
  }

  // Returns whether it has asked.
  bool confirm(const StagedKeyspace& staged) const {
    if (context_.has("yes") || keyspace_.is_null() || !context_.in_is_terminal() ||
        !context_.err_is_terminal()) {
      return false;
    }
    context_.err() << "This replaces the " << keys_text(present_keys()) << " of the keyspace "
                   << name_ << " with " << source_text(staged)
                   << ".\nIts clients wait until then. Type its name to continue: " << std::flush;
    std::string reply;
    std::getline(context_.in(), reply);
    if (reply != name_) throw Failure(kFailed, "cancelled; nothing was changed");
    context_.api().disconnect();  // The node may have closed the idle connection.
    return true;
  }

  // Returns the new revision.
  uint64_t replace(const StagedKeyspace& staged, std::optional<uint64_t> max_batch_bytes) {
    KeyspaceImport target(context_, name_, max_batch_bytes);
    target.replace();
    target.send(staged, "Restored");
    const int64_t revision = staged.summary().revision;
    return target.end(revision, !has_passed_clock_revision(revision));
  }

  // Revisions from 2^40 on come from the clock, as does that of a later restore of the cluster.
  // Headroom would put them ahead of it, and a keyspace that has passed the file's needs none.
  bool has_passed_clock_revision(int64_t revision) {
    constexpr int64_t kMinClockRevision = int64_t{1} << 40;
    if (revision < kMinClockRevision) return false;
    boost::json::value current = keyspace_;
    // The restore has just created it.
    if (current.is_null()) context_.api().retry([&] { current = find_keyspace(context_, name_); });
    return count_field(current, "revision") >= static_cast<uint64_t>(revision);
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
  const std::string name = checked_keyspace_name(context.values()[0]);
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
      .choices = {.listed = &kKeyspaceNames},
      .summary = "Replace one keyspace from a backup or an etcd snapshot",
      .details =
          "Verifies the whole input first, and keeps a large one in TMPDIR (default: /var/tmp).\n"
          "It then checks size limits, quotas and the disk space of every replica.\n"
          "An input that is corrupt or does not fit changes nothing. Other keyspaces keep\n"
          "serving; this one is unavailable until the end. Its revision then rises and its\n"
          "history is compacted, so clients list again. After an interruption, repeat the command.",
      .flags = {{.name = "input",
                 .value = "FILE",
                 .help = "a Grey backup or an etcd snapshot; - for standard input (required)"},
                {.name = "as",
                 .value = "OTHER",
                 .help = "restore into this keyspace instead of NAME"},
                skip_space_check_flag(),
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
