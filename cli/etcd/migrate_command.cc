#include <algorithm>
#include <boost/json.hpp>
#include <utility>
#include <vector>

#include "api_failure.h"
#include "change.h"
#include "etcd/etcd_source.h"
#include "etcd/keyspace_api.h"
#include "etcd/keyspace_check.h"
#include "etcd/keyspace_import.h"
#include "import/capacity.h"
#include "json_view.h"
#include "key_progress.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

// Returns its entry in the list, or null.
boost::json::value require_empty_keyspace(Context& context, const std::string& name) {
  boost::json::value keyspace;
  context.api().retry([&] { keyspace = find_keyspace(context, name); });
  const bool is_active = field(keyspace, "state") == "active";
  if (keyspace.is_null() || (is_active && count_field(keyspace, "keys") == 0)) return keyspace;
  const std::string problem =
      is_active ? " has " + keys_text(count_field(keyspace, "keys"))
                : " is " + field(keyspace, "state") + ", perhaps by another command";
  throw Failure(kFailed, "the keyspace " + name + problem +
                             "; choose another --keyspace, or delete it with greyctl etcd "
                             "keyspace delete " +
                             name);
}

// etcd's revision, or `known` if it has gone. The copy is complete, so that must not stop it.
int64_t latest_source_revision(Context& context, EtcdSource& source, int64_t known) {
  try {
    return std::max(known, source.summary().revision);
  } catch (const Failure& failure) {
    context.err() << "greyctl: warning: etcd may have changed during the copy: " << failure.what()
                  << '\n';
    return known;
  }
}

int etcd_migrate(Context& context) {
  const std::string name = checked_keyspace_name(context.flag("keyspace").value_or("default"));
  EtcdSource source(context);
  require_empty_keyspace(context, name);
  KeyspaceCheck check(context, name, KeyspaceCheck::Purpose::migration);
  const StagedKeyspace staged(context, source);
  check.require_fit(staged, require_empty_keyspace(context, name));
  const KeyspaceSummary& summary = staged.summary();
  const uint64_t keys = staged.sizes().keys;
  const size_t leases = summary.leases.size();
  const std::string description = "copy " + keys_text(keys) + " into the keyspace " + name;
  if (!approve(context, description, [] { return true; })) return kDone;
  KeyspaceImport target(context, name, check.max_batch_bytes());
  target.begin();
  int64_t latest = 0;
  uint64_t revision = 0;
  try {
    target.send(staged, "Copied");
    latest = latest_source_revision(context, source, summary.revision);
    revision = target.end(latest);
  } catch (const Failure& failure) {
    throw Failure(kFailed, without_no_change_claim(failure) +
                               ". etcd is unchanged; before you try again, run greyctl etcd "
                               "keyspace delete " +
                               name);
  }
  if (latest != summary.revision) {
    context.err() << "greyctl: warning: etcd has changed during the copy, from revision "
                  << summary.revision << " to " << latest << "; the keyspace lacks those changes\n";
  }
  if (context.json()) {
    context.out() << boost::json::object{{"keyspace", name},
                                         {"keys", keys},
                                         {"leases", leases},
                                         {"expired_keys", summary.expired_keys},
                                         {"source_revision", summary.revision},
                                         {"source_changed", latest != summary.revision},
                                         {"revision", revision}}
                  << '\n';
    return kDone;
  }
  context.out() << "Copied " << keys_text(keys) << " and " << leases
                << (leases == 1 ? " lease" : " leases") << " from etcd's revision "
                << summary.revision << ". The keyspace " << name << " continues at revision "
                << revision << ".\n";
  if (summary.expired_keys != 0)
    context.out() << "Left out " << keys_text(summary.expired_keys) << " whose lease has ended.\n";
  return kDone;
}

}  // namespace

Command etcd_migrate_command() {
  std::vector<Flag> flags = etcd_source_flags();
  flags.push_back({.name = "keyspace",
                   .value = "NAME",
                   .help = "the target, which must be missing or empty (default: default)",
                   .choices = {.listed = &kKeyspaceNames}});
  flags.push_back(skip_space_check_flag());
  return {.words = {"etcd", "migrate"},
          .arguments = "",
          .summary = "Copy a running etcd into a keyspace",
          .details =
              "Copies all keys as of one revision, with their revisions and leases. The keyspace\n"
              "continues above etcd's revision. Later changes, history, users and roles are not\n"
              "copied, so stop the applications first. etcd is only read.\n"
              "Like keyspace restore, it first reads everything, keeps a large copy in TMPDIR\n"
              "(default: /var/tmp), and checks size limits, quotas and disk space.",
          .flags = std::move(flags),
          .examples = {{"greyctl etcd migrate --from http://10.0.0.5:2379", "into default"},
                       {"greyctl etcd migrate --from https://10.0.0.5:2379 --keyspace k8s "
                        "--from-cacert ca.crt --from-cert client.crt --from-key client.key",
                        "with a client certificate"}},
          .run = etcd_migrate};
}

}  // namespace greyctl
