#include <boost/json.hpp>
#include <utility>
#include <vector>

#include "api_failure.h"
#include "change.h"
#include "etcd/etcd_source.h"
#include "etcd/keyspace_api.h"
#include "etcd/keyspace_import.h"
#include "json_view.h"
#include "key_progress.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

void require_empty_keyspace(Context& context, const std::string& name) {
  const boost::json::value keyspace = find_keyspace(context, name);
  const bool is_active = field(keyspace, "state") == "active";
  if (keyspace.is_null() || (is_active && count_field(keyspace, "keys") == 0)) return;
  const std::string problem =
      is_active ? " has " + keys_text(count_field(keyspace, "keys"))
                : " is " + field(keyspace, "state") + ", perhaps by another command";
  throw Failure(kFailed, "the keyspace " + name + problem +
                             "; choose another --keyspace, or delete it with greyctl etcd "
                             "keyspace delete " +
                             name);
}

struct CopiedKeyspace {
  uint64_t keys = 0;
  uint64_t leases = 0;
  uint64_t skipped = 0;
};

// The leases come first, because the import skips a key whose lease it does not have.
CopiedKeyspace copy_keyspace(Context& context, KeyspaceImport& target, EtcdSource& source,
                             const EtcdSource::Summary& summary) {
  KeyProgress progress(context, "Copied");
  CopiedKeyspace copied;
  source.for_each_lease([&](int64_t id, int64_t ttl_s) {
    target.add_lease(id, ttl_s);
    ++copied.leases;
  });
  source.scan(summary.revision, [&](boost::json::object& item) {
    target.add_item(std::move(item));
    ++copied.keys;
    progress.show(copied.keys,
                  static_cast<double>(copied.keys) / static_cast<double>(summary.keys));
  });
  if (copied.keys != summary.keys) {
    throw Failure(kFailed, "etcd has counted " + keys_text(summary.keys) + ", but listed " +
                               std::to_string(copied.keys));
  }
  copied.skipped = target.flush();
  copied.keys -= copied.skipped;
  return copied;
}

int etcd_migrate(Context& context) {
  const std::string name = checked_keyspace_name(context.flag("keyspace").value_or("default"));
  EtcdSource source(context);
  const EtcdSource::Summary summary = source.summary();
  require_empty_keyspace(context, name);
  const std::string description = "copy " + keys_text(summary.keys) + " into the keyspace " + name;
  const auto check = [&] {
    preview(context, {description, "keyspaces/create", {{"name", name}}});  // for the permission
    return true;
  };
  if (!approve(context, description, check)) return kDone;
  KeyspaceImport target(context, name);
  target.begin();
  CopiedKeyspace copied;
  int64_t latest = 0;
  uint64_t revision = 0;
  try {
    copied = copy_keyspace(context, target, source, summary);
    latest = source.summary().revision;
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
                                         {"keys", copied.keys},
                                         {"leases", copied.leases},
                                         {"expired_keys", copied.skipped},
                                         {"source_revision", summary.revision},
                                         {"source_changed", latest != summary.revision},
                                         {"revision", revision}}
                  << '\n';
    return kDone;
  }
  context.out() << "Copied " << keys_text(copied.keys) << " and " << copied.leases
                << (copied.leases == 1 ? " lease" : " leases") << " from etcd's revision "
                << summary.revision << ". The keyspace " << name << " continues at revision "
                << revision << ".\n";
  if (copied.skipped != 0)
    context.out() << "Left out " << keys_text(copied.skipped) << " whose lease has ended.\n";
  return kDone;
}

}  // namespace

Command etcd_migrate_command() {
  std::vector<Flag> flags = etcd_source_flags();
  flags.push_back({.name = "keyspace",
                   .value = "NAME",
                   .help = "the target, which must be missing or empty (default: default)"});
  return {.words = {"etcd", "migrate"},
          .arguments = "",
          .summary = "Copy a running etcd into a keyspace",
          .details =
              "Copies all keys as of one revision, with their revisions and leases. The keyspace\n"
              "continues above etcd's revision. Later changes, history, users and roles are not\n"
              "copied, so stop the applications first. etcd is only read.",
          .flags = std::move(flags),
          .examples = {{"greyctl etcd migrate --from http://10.0.0.5:2379", "into default"},
                       {"greyctl etcd migrate --from https://10.0.0.5:2379 --keyspace k8s "
                        "--from-cacert ca.crt --from-cert client.crt --from-key client.key",
                        "with a client certificate"}},
          .run = etcd_migrate};
}

}  // namespace greyctl
