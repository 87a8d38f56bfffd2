#include "etcd/keyspace_import.h"

#include <algorithm>

#include "api_failure.h"
#include "etcd/keyspace_api.h"
#include "grey/common/base64.h"
#include "json_view.h"
#include "key_progress.h"

namespace greyctl {
namespace {

// The source's clients may have seen later revisions.
constexpr int64_t kRevisionHeadroom = 1'000'000'000;
// The JSON around a request's entries, and around an entry's key and value.
constexpr uint64_t kBatchOverheadBytes = 256;
constexpr uint64_t kEntryOverheadBytes = 192;
constexpr uint64_t kPreferredBatchBytes = 1 << 20;

}  // namespace

boost::json::value find_keyspace(Context& context, const std::string& name) {
  const boost::json::value listing = parse_document(list_keyspaces(context));
  for (const boost::json::value& each : array_field(listing, "keyspaces")) {
    if (field(each, "name") == name) return each;
  }
  return nullptr;
}

uint64_t import_batch_bytes(uint64_t item_bytes) {
  return kBatchOverheadBytes + kEntryOverheadBytes + (item_bytes / 3 + 2) * 4;
}

KeyspaceImport::KeyspaceImport(Context& context, std::string name,
                               std::optional<uint64_t> max_batch_bytes)
    : context_(context),
      name_(std::move(name)),
      max_batch_bytes_(std::min(max_batch_bytes.value_or(UINT64_MAX), kPreferredBatchBytes)),
      has_checked_limits_(max_batch_bytes.has_value()) {}

boost::json::value KeyspaceImport::step(const char* name, boost::json::object fields) {
  fields["name"] = name_;
  fields["step"] = name;
  return parse_document(
      context_.api().call(keyspace_request(context_, "POST", "keyspace-imports", fields)).body);
}

void KeyspaceImport::begin() {
  compacted_ = count_field(step("begin", {}), "compacted_revision");
}

// Only the first step may find a keyspace that serves. A step that fails may have been applied, so
// the next one starts again from the state that the cluster reports.
void KeyspaceImport::replace() {
  constexpr int kMaxConflicts = 3;
  KeyProgress progress(context_, "Erased");
  boost::json::value keyspace;
  uint64_t old_keys = 0;
  int conflicts = 0;
  const auto clear_some = [&] {
    boost::json::value last = std::exchange(keyspace, nullptr);
    if (last.is_null()) last = find_keyspace(context_, name_);
    if (!last.is_null()) old_keys = std::max(old_keys, count_field(last, "keys"));
    try {
      keyspace =
          step("clear", {{"compacted_revision", last.is_null() ? 0 : count_field(last, "revision")},
                         {"cursor", field(last, "next")}});
    } catch (const ResponseFailure& failure) {
      if (failure.status() != 409 || ++conflicts == kMaxConflicts) throw;
    }
  };
  while (keyspace.is_null() || member(keyspace, "next")) {
    context_.api().retry(clear_some);
    if (keyspace.is_null() || old_keys == 0) continue;
    const uint64_t erased = old_keys - std::min(old_keys, count_field(keyspace, "keys"));
    progress.show(erased, static_cast<double>(erased) / static_cast<double>(old_keys));
  }
  compacted_ = count_field(keyspace, "compacted_revision");
}

// The leases come first, because the cluster skips a key whose lease it does not have.
void KeyspaceImport::send(const StagedKeyspace& staged, const char* verb) {
  KeyProgress progress(context_, verb);
  for (const auto& [id, ttl_s] : staged.summary().leases) {
    granted_.emplace_back(id, ttl_s);
    add(&leases_, {{"id", std::to_string(id)}, {"ttl_s", ttl_s}}, 0);
  }
  uint64_t sent = 0;
  staged.for_each_item([&](const KeyspaceItem& item) {
    const std::string key = grey::to_base64(item.key);
    const std::string value = grey::to_base64(item.value);
    add(&items_,
        {{"key", key},
         {"value", value},
         {"create_revision", item.create_revision},
         {"mod_revision", item.mod_revision},
         {"version", item.version},
         {"lease", item.lease}},
        key.size() + value.size());
    ++sent;
    progress.show(sent, static_cast<double>(sent) / static_cast<double>(staged.sizes().keys));
  });
  if (const uint64_t skipped = flush(); skipped != 0)
    throw Failure(kFailed, "the lease of " + keys_text(skipped) + " ended during the copy");
}

void KeyspaceImport::add(boost::json::array* list, boost::json::object entry, uint64_t bytes) {
  constexpr size_t kImportBatchEntries = 1000;
  bytes += kEntryOverheadBytes;
  if (kBatchOverheadBytes + bytes_ + bytes > max_batch_bytes_ ||
      leases_.size() + items_.size() == kImportBatchEntries) {
    flush();
  }
  list->push_back(std::move(entry));
  bytes_ += bytes;
}

uint64_t KeyspaceImport::flush() {
  if (leases_.empty() && items_.empty()) return skipped_;
  boost::json::object batch{
      {"name", name_}, {"compacted_revision", compacted_}, {"restore", has_checked_limits_}};
  batch["leases"] = std::exchange(leases_, {});
  batch["items"] = std::exchange(items_, {});
  bytes_ = 0;
  const HttpRequest request = keyspace_request(context_, "POST", "keyspace-imports/items", batch);
  skipped_ +=
      count_field(parse_document(context_.api().call_with_retries(request).body), "skipped");
  return skipped_;
}

uint64_t KeyspaceImport::end(int64_t source_revision, bool headroom) {
  for (const auto& [id, ttl_s] : granted_) {
    add(&leases_, {{"id", std::to_string(id)}, {"ttl_s", ttl_s}, {"start", true}}, 0);
  }
  if (flush() != 0)
    throw Failure(kFailed, "leases have expired, because the copy has taken more than an hour");
  const int64_t revision = source_revision + (headroom ? kRevisionHeadroom : 0);
  boost::json::value keyspace;
  bool was_sent = false;
  context_.api().retry([&] {
    if (std::exchange(was_sent, true)) keyspace = find_keyspace(context_, name_);
    const bool has_ended = field(keyspace, "state") == "active" &&
                           count_field(keyspace, "compacted_revision") >
                               std::max(compacted_, static_cast<uint64_t>(revision));
    if (has_ended) return;
    keyspace = step("end", {{"revision", revision}, {"compacted_revision", compacted_}});
  });
  return count_field(keyspace, "revision");
}

}  // namespace greyctl
