#include "etcd/keyspace_import.h"

#include <algorithm>

#include "api_failure.h"
#include "etcd/keyspace_api.h"
#include "json_view.h"
#include "key_progress.h"

namespace greyctl {
namespace {

// The source's clients may have seen later revisions.
constexpr int64_t kRevisionHeadroom = 1'000'000'000;
// The JSON around a request's entries, and around an entry's key and value.
constexpr uint64_t kBatchOverheadBytes = 256;
constexpr uint64_t kEntryOverheadBytes = 192;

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
void KeyspaceImport::replace(uint64_t max_batch_bytes) {
  constexpr int kMaxConflicts = 3;
  is_restore_ = true;
  max_batch_bytes_ = std::min(max_batch_bytes_, max_batch_bytes);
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

void KeyspaceImport::add_lease(int64_t id, int64_t ttl_s) {
  granted_.emplace_back(id, ttl_s);
  add(&leases_, {{"id", std::to_string(id)}, {"ttl_s", ttl_s}}, 0);
}

void KeyspaceImport::add_item(boost::json::object item) {
  uint64_t bytes = 0;
  for (const char* name : {"key", "value"}) {
    const boost::json::value* text = item.if_contains(name);
    bytes += text != nullptr && text->is_string() ? text->get_string().size() : 0;
  }
  add(&items_, std::move(item), bytes);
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
      {"name", name_}, {"compacted_revision", compacted_}, {"restore", is_restore_}};
  batch["leases"] = std::exchange(leases_, {});
  batch["items"] = std::exchange(items_, {});
  bytes_ = 0;
  const HttpRequest request = keyspace_request(context_, "POST", "keyspace-imports/items", batch);
  skipped_ +=
      count_field(parse_document(context_.api().call_with_retries(request).body), "skipped");
  return skipped_;
}

uint64_t KeyspaceImport::end(int64_t source_revision, bool headroom) {
  const uint64_t skipped_keys = flush();
  for (const auto& [id, ttl_s] : granted_) {
    add(&leases_, {{"id", std::to_string(id)}, {"ttl_s", ttl_s}, {"start", true}}, 0);
  }
  if (flush() != skipped_keys)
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
