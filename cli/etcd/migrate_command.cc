#include <boost/json.hpp>
#include <utility>
#include <vector>

#include "api_failure.h"
#include "etcd/etcd_source.h"
#include "etcd/keyspace_api.h"
#include "json_view.h"
#include "key_progress.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

// Clients may see later revisions of etcd before they are switched over.
constexpr int64_t kRevisionHeadroom = 1'000'000'000;

// Sends leases and keys to a keyspace that is being imported.
class ImportSender {
 public:
  ImportSender(Context& context, std::string name) : context_(context), name_(std::move(name)) {}

  void add_lease(int64_t id, int64_t ttl_s) {
    granted_.emplace_back(id, ttl_s);
    add(&leases_, {{"id", std::to_string(id)}, {"ttl_s", ttl_s}}, 0);
  }
  // Until then, they do not expire.
  void start_leases() {
    flush();
    const uint64_t skipped_keys = skipped_;
    for (const auto& [id, ttl_s] : granted_) {
      add(&leases_, {{"id", std::to_string(id)}, {"ttl_s", ttl_s}, {"start", true}}, 0);
    }
    flush();
    if (skipped_ != skipped_keys)
      throw Failure(kFailed, "leases have expired, because the copy has taken more than an hour");
  }
  void add_item(boost::json::object item) {
    uint64_t bytes = 0;
    for (const auto& [name, value] : item)
      bytes += value.is_string() ? value.get_string().size() : 0;
    add(&items_, std::move(item), bytes);
  }

  void flush() {
    if (leases_.empty() && items_.empty()) return;
    const HttpRequest request = keyspace_request(context_, "POST", "keyspace-imports/items",
                                                 {{"name", name_},
                                                  {"leases", std::exchange(leases_, {})},
                                                  {"items", std::exchange(items_, {})}});
    bytes_ = 0;
    skipped_ +=
        count_field(parse_document(context_.api().call_with_retries(request).body), "skipped");
  }

  // Keys whose lease has ended.
  uint64_t skipped() const { return skipped_; }

 private:
  void add(boost::json::array* list, boost::json::object entry, uint64_t bytes) {
    constexpr uint64_t kImportBatchBytes = 1 << 20;
    constexpr size_t kImportBatchEntries = 1000;
    list->push_back(std::move(entry));
    bytes_ += bytes;
    if (bytes_ >= kImportBatchBytes || leases_.size() + items_.size() >= kImportBatchEntries)
      flush();
  }

  Context& context_;
  const std::string name_;
  boost::json::array leases_;
  boost::json::array items_;
  std::vector<std::pair<int64_t, int64_t>> granted_;  // ids and TTLs
  uint64_t bytes_ = 0;
  uint64_t skipped_ = 0;
};

void begin_import(Context& context, const std::string& name) {
  const boost::json::value listing = parse_document(list_keyspaces(context));
  for (const boost::json::value& each : array_field(listing, "keyspaces")) {
    if (field(each, "name") != name) continue;
    if (field(each, "state") == "active" && count_field(each, "keys") == 0) continue;
    const std::string problem =
        field(each, "state") == "active"
            ? " has " + keys_text(count_field(each, "keys"))
            : " is " + field(each, "state") + ", perhaps by another command";
    std::string message = "the keyspace " + name;
    message += problem;
    message += "; choose another --keyspace, or delete it with greyctl etcd keyspace delete ";
    throw Failure(kFailed, message.append(name));
  }
  context.api().call(
      keyspace_request(context, "POST", "keyspace-imports", {{"name", name}, {"step", "begin"}}));
}

struct CopiedKeyspace {
  uint64_t keys = 0;
  uint64_t leases = 0;
  uint64_t skipped = 0;
};

// The leases come first, because the import skips a key whose lease it does not have.
CopiedKeyspace copy_keyspace(Context& context, const std::string& name, EtcdSource& source,
                             const EtcdSource::Summary& summary) {
  ImportSender sender(context, name);
  KeyProgress progress(context, "Copied");
  CopiedKeyspace copied;
  source.for_each_lease([&](int64_t id, int64_t ttl_s) {
    sender.add_lease(id, ttl_s);
    ++copied.leases;
  });
  source.scan(summary.revision, [&](boost::json::object& item) {
    sender.add_item(std::move(item));
    ++copied.keys;
    progress.show(copied.keys,
                  static_cast<double>(copied.keys) / static_cast<double>(summary.keys));
  });
  sender.start_leases();
  if (copied.keys != summary.keys) {
    throw Failure(kFailed, "etcd has counted " + keys_text(summary.keys) + ", but listed " +
                               std::to_string(copied.keys));
  }
  copied.skipped = sender.skipped();
  copied.keys -= copied.skipped;
  return copied;
}

int etcd_migrate(Context& context) {
  const std::string name = checked_keyspace_name(context.flag("keyspace").value_or("default"));
  EtcdSource source(context);
  const EtcdSource::Summary summary = source.summary();
  begin_import(context, name);
  CopiedKeyspace copied;
  int64_t latest = 0;
  boost::json::value keyspace;
  try {
    copied = copy_keyspace(context, name, source, summary);
    latest = source.summary().revision;
    const boost::json::object end{
        {"name", name}, {"step", "end"}, {"revision", latest + kRevisionHeadroom}};
    keyspace = parse_document(
        context.api().call(keyspace_request(context, "POST", "keyspace-imports", end)).body);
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
                                         {"revision", count_field(keyspace, "revision")}}
                  << '\n';
    return kDone;
  }
  context.out() << "Copied " << keys_text(copied.keys) << " and " << copied.leases
                << (copied.leases == 1 ? " lease" : " leases") << " from etcd's revision "
                << summary.revision << ". The keyspace " << name << " continues at revision "
                << field(keyspace, "revision") << ".\n";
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
