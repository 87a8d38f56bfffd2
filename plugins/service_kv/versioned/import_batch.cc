#include "versioned/import_batch.h"

#include <algorithm>
#include <deque>
#include <vector>

#include "grey/common/base64.h"
#include "shard/versioned/keyspace_upkeep.h"
#include "versioned/keyspace_call.h"

namespace grey::kv {

namespace {

constexpr size_t kNamedKeyCharacters = 128;
constexpr uint32_t kMsPerSecond = 1000;

const char* imported_ttl_problem(const Router& router, int64_t ttl_s) {
  const auto seconds = static_cast<uint64_t>(std::max<int64_t>(ttl_s, 1));
  return keyspace_ttl_problem(router, std::min(seconds, kMaxKeyspaceLeaseTtlMs) * kMsPerSecond);
}

const char* read_imported_lease(const Router& router, const action::ImportedLease& lease,
                                keyspace_op::Grant* out) {
  const int64_t ttl_s = lease.ttl_s.value;
  out->lease = lease.id.value;
  if (out->lease == 0 || ttl_s < 1) return R"(a lease needs an "id" and a positive "ttl_s")";
  if (const char* problem = imported_ttl_problem(router, ttl_s)) return problem;
  out->ttl_ms = ttl_s * kMsPerSecond;
  out->starts_ttl = lease.start;
  return nullptr;
}

const char* read_imported_item(const action::ImportedItem& item, std::deque<std::string>* bytes,
                               KvVersionedItem* out) {
  std::optional<std::string> key = from_base64(item.key);
  std::optional<std::string> value = item.value ? from_base64(*item.value) : "";
  if (!key || key->empty() || !value) return R"(an item needs a "key" and a "value" in base64)";
  out->key = view_of(bytes->emplace_back(std::move(*key)));
  out->value = view_of(bytes->emplace_back(std::move(*value)));
  out->create_revision = item.create_revision.value;
  out->mod_revision = item.mod_revision.value;
  out->version = item.version.value;
  out->lease = number_or_zero(item.lease);
  if (out->version > 0 && out->create_revision > 0 && out->mod_revision >= out->create_revision) {
    return nullptr;
  }
  return R"(an item needs a positive "version", "create_revision" and "mod_revision")";
}

}  // namespace

std::optional<int64_t> import_fence_of(std::optional<LongInteger> compacted_revision) {
  if (!compacted_revision) return 0;
  const int64_t compacted = compacted_revision->value;
  if (compacted < 0 || compacted == INT64_MAX) return std::nullopt;
  return import_fence(compacted);
}

std::string import_size_problem(const RouterShared& shared, const Router& router,
                                std::string_view root, uint64_t max_batch_bytes,
                                const action::ImportStep& sizes) {
  const auto size_of = [](auto number) { return static_cast<uint64_t>(number_or_zero(number)); };
  const std::string key(std::min(size_of(sizes.key_bytes), router.max_key_bytes()), 'k');
  KvVersionedOperation largest{};
  largest.key = view_of(key);
  largest.value.size = size_of(sizes.value_bytes);
  if (const char* problem = keyspace_size_problem(router, root, largest)) return problem;
  if (size_of(sizes.batch_bytes) > max_batch_bytes) return "a value in base64 exceeds limits.batch";
  if (size_of(sizes.leases) > shared.max_leases)
    return "the leases exceed plugins.options.kv.max_leases";
  return "";
}

std::string encode_import_batch(const RouterShared& shared, const Router& router,
                                std::string_view root, const action::ImportItems& batch,
                                Buffer* out) {
  const std::optional<int64_t> fence = import_fence_of(batch.compacted_revision);
  if (!fence) return kBadImportFence;
  const size_t count = batch.leases.size() + batch.items.size();
  if (count >= kMaxVersionedOperations) return "more than 4095 leases and items";
  std::vector<KvVersionedOperation> operations = {
      to_operation(keyspace_op::ImportItems{*fence, static_cast<uint32_t>(count)})};
  for (const action::ImportedLease& lease : batch.leases) {
    // Other clients' leases must not stop a restore that has already erased the keyspace.
    keyspace_op::Grant grant{.max_leases = batch.restore ? UINT64_MAX : shared.max_leases};
    const char* problem = read_imported_lease(router, lease, &grant);
    operations.push_back(to_operation(grant));
    if (!problem) problem = keyspace_size_problem(router, root, operations.back());
    if (problem) return "lease " + std::to_string(grant.lease) + ": " + problem;
  }
  std::deque<std::string> bytes;
  for (const action::ImportedItem& item : batch.items) {
    keyspace_op::ImportedKey key;
    const char* problem = read_imported_item(item, &bytes, &key.item);
    operations.push_back(to_operation(key));
    if (!problem) problem = keyspace_size_problem(router, root, operations.back());
    if (!problem) continue;
    return "the key that begins with " + item.key.substr(0, kNamedKeyCharacters) +
           " in base64: " + problem;
  }
  *out = encode_keyspace_command(root, operations);
  return "";
}

}  // namespace grey::kv
