#include "versioned/import_batch.h"

#include <algorithm>
#include <charconv>
#include <deque>
#include <vector>

#include "cluster/verb_fields.h"
#include "grey/common/base64.h"
#include "shard/versioned/keyspace_upkeep.h"
#include "versioned/keyspace_call.h"

namespace grey::kv {

namespace {

constexpr size_t kNamedKeyCharacters = 128;

const char* read_imported_lease(const boost::json::object& lease, KvVersionedOperation* out) {
  constexpr int64_t kMsPerSecond = 1000;
  const int64_t ttl_s = integer_at(lease, "ttl_s").value_or(0);
  out->verb = KvVersionedVerb::grant;
  out->lease = integer_at(lease, "id").value_or(0);
  if (out->lease == 0 || ttl_s < 1 ||
      ttl_s > static_cast<int64_t>(kMaxVersionedLeaseTtlMs) / kMsPerSecond) {
    return R"(a lease needs an "id", and a "ttl_s" from 1 to 4294967)";
  }
  out->number = ttl_s * kMsPerSecond;
  const boost::json::value* starts = lease.if_contains("start");
  if (starts && *starts == true) out->flags = kKvKeepLease;
  return nullptr;
}

const char* read_imported_item(const boost::json::object& item, std::deque<std::string>* bytes,
                               KvVersionedOperation* out) {
  std::optional<std::string> key = from_base64(text_at(item, "key"));
  std::optional<std::string> value = from_base64(text_at(item, "value"));
  if (!key || key->empty() || !value) return R"(an item needs a "key" and a "value" in base64)";
  const std::optional<int64_t> lease = integer_at(item, "lease");
  out->verb = KvVersionedVerb::put;
  out->key = view_of(bytes->emplace_back(std::move(*key)));
  out->value = view_of(bytes->emplace_back(std::move(*value)));
  out->min_create_revision = integer_at(item, "create_revision").value_or(0);
  out->min_mod_revision = integer_at(item, "mod_revision").value_or(0);
  out->number = integer_at(item, "version").value_or(0);
  out->lease = lease.value_or(0);
  if (lease && out->number > 0 && out->min_create_revision > 0 &&
      out->min_mod_revision >= out->min_create_revision) {
    return nullptr;
  }
  return R"(an item needs a positive "version", "create_revision" and "mod_revision")";
}

}  // namespace

std::optional<int64_t> integer_at(const boost::json::object& fields, const char* name) {
  const boost::json::value* value = fields.if_contains(name);
  if (!value) return 0;
  if (value->is_int64()) return value->get_int64();
  if (!value->is_string()) return std::nullopt;
  const std::string_view text = value->get_string();
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return error == std::errc() && end == text.end() ? std::optional(number) : std::nullopt;
}

std::optional<int64_t> import_fence_at(const boost::json::object& fields) {
  if (!fields.contains("compacted_revision")) return 0;
  const int64_t compacted = integer_at(fields, "compacted_revision").value_or(-1);
  if (compacted < 0 || compacted == INT64_MAX) return std::nullopt;
  return import_fence(compacted);
}

std::string import_size_problem(const RouterShared& shared, const Router& router,
                                std::string_view root, uint64_t max_batch_bytes,
                                const boost::json::object& fields) {
  const auto size_at = [&fields](const char* name) {
    return static_cast<uint64_t>(integer_at(fields, name).value_or(-1));
  };
  const std::string key(std::min(size_at("key_bytes"), router.max_key_bytes()), 'k');
  KvVersionedOperation largest{};
  largest.key = view_of(key);
  largest.value.size = size_at("value_bytes");
  if (const char* problem = keyspace_size_problem(router, root, largest)) return problem;
  if (size_at("batch_bytes") > max_batch_bytes) return "a value in base64 exceeds limits.batch";
  if (size_at("leases") > shared.max_leases)
    return "the leases exceed plugins.options.kv.max_leases";
  return "";
}

std::string encode_import_batch(const RouterShared& shared, const Router& router,
                                std::string_view root, const boost::json::object& fields,
                                Buffer* out) {
  const uint64_t max_leases = shared.max_leases;
  std::vector<KvVersionedOperation> operations(1);
  const std::optional<int64_t> fence = import_fence_at(fields);
  if (!fence) return kBadImportFence;
  operations.front().lease = *fence;
  // Other clients' leases must not stop a restore that has already erased the keyspace.
  const bool is_restore = flag_at(fields, "restore");
  std::deque<std::string> bytes;
  for (const std::string_view part : {"leases", "items"}) {
    const boost::json::value* list = fields.if_contains(part);
    if (!list) continue;
    if (!list->is_array()) return '"' + std::string(part) + "\" must be an array";
    for (const boost::json::value& each : list->get_array()) {
      if (!each.is_object()) return '"' + std::string(part) + "\" must contain objects";
      if (operations.size() == kMaxVersionedOperations) return "more than 4095 leases and items";
      KvVersionedOperation& operation = operations.emplace_back();
      if (part == "leases") operation.limit = is_restore ? UINT64_MAX : max_leases;
      const char* problem = part == "leases"
                                ? read_imported_lease(each.get_object(), &operation)
                                : read_imported_item(each.get_object(), &bytes, &operation);
      if (!problem) problem = keyspace_size_problem(router, root, operation);
      const std::string key = text_at(each.get_object(), "key").substr(0, kNamedKeyCharacters);
      if (problem && part == "leases")
        return "lease " + std::to_string(operation.lease) + ": " + problem;
      if (problem) return "the key that begins with " + key + " in base64: " + problem;
    }
  }
  operations.front().verb = kImportItems;
  operations.front().then_count = static_cast<uint32_t>(operations.size() - 1);
  *out = encode_keyspace_command(root, operations);
  return "";
}

}  // namespace grey::kv
