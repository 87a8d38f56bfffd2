#include "reserved/stray_scan.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "grey/common/reserved_keys.h"
#include "grey/glue/prefix.h"
#include "layout/placement.h"
#include "request/record_scan.h"
#include "shard/value_record.h"
#include "shard/versioned/keyspace_keys.h"

namespace grey::kv {
namespace {

constexpr uint32_t kSampledPagesPerKeyspace = 16;

// A record scan has no byte of a leased key's value, but a keyspace's lease ids are derived.
bool belongs_to_keyspace(std::string_view key, const ValueRecord& record) {
  if (record.lease == kNoLease) return may_be_keyspace_record(key, text_of(record.value));
  const std::string_view root = keyspace_root_of(key);
  const auto alias = static_cast<int64_t>(lease_nonce(record.lease));
  return !root.empty() &&
         record.lease == keyspace_lease_id(root, alias, lease_ttl_ms(record.lease));
}

// Reads all shards at once, each page by page.
struct StrayScanJob {
  Async<> read_all(std::span<const uint32_t> groups, const std::string& from, uint32_t pages) {
    std::vector<Async<>> shards;
    for (const uint32_t group : groups) shards.push_back(read(group, from, pages));
    return when_all(std::move(shards));
  }

  // `pages`: how many in a row have been within one keyspace.
  Async<> read(uint32_t group, std::string from, uint32_t pages) {
    const std::string end = data_record_key(kKeyspacesEnd);
    while (true) {
      const std::string start = std::min(data_record_key(from), end);
      const InternalCall call{OperationKind::records, group,
                              encode_record_scan({view_of(start), view_of(end)}), scan.deadline_ns};
      const ShardReply reply = co_await router->calls()->ask_shard(call);
      if (reply->code == kMoved) break;
      RecordPage page;
      if (reply->code != KvCode::ok || !decode_record_page(reply->value.view(), &page)) {
        found.code = reply->code == KvCode::ok ? KvCode::internal : reply->code;
        found.message = "shard " + std::to_string(shard_of_group(group)) + ": " +
                        (*reply->message != '\0' ? reply->message : usual_message(found.code));
        co_return;
      }
      for (const ScanItem& item : page.items) examine(item, page.time);
      if (!page.more || found.code != KvCode::ok) co_return;
      std::string next = std::string(text_of(page.items.back().key).substr(1)) + '\0';
      const std::string root(keyspace_root_of(next));
      pages = !root.empty() && from.starts_with(root) ? pages + 1 : 0;
      if (scan.is_sample && pages >= kSampledPagesPerKeyspace) {
        found.has_skipped = true;
        next = behind_prefix(root);
      }
      if (router->own_loop()->now_ns() >= pause_ns) end_before(next);
      if (found.next && next >= *found.next) co_return;
      from = std::move(next);
    }
    co_await read_all(router->map().heirs_of(group), from, pages);
  }

  void examine(const ScanItem& item, ShardTime now) {
    const std::string_view key = text_of(item.key).substr(1);
    ValueRecord record;
    if (!decode_value_record(item.value, &record).ok() ||
        (record.expires_ms != 0 && record.expires_ms <= now) ||
        (scan.has_keyspaces && belongs_to_keyspace(key, record)) ||
        (found.next && key >= *found.next)) {
      return;
    }
    found.revisions.emplace(key, record.revision);
    if (found.revisions.size() > kMaxStrayKeys) end_before(found.revisions.rbegin()->first);
  }

  void end_before(std::string key) {
    if (found.next && *found.next <= key) return;
    found.revisions.erase(found.revisions.lower_bound(key), found.revisions.end());
    found.next = std::move(key);
  }

  Router* const router;
  const StrayScan& scan;
  const uint64_t pause_ns;  // from then on, no shard reads a further page
  StrayKeys found = {};
};

}  // namespace

Async<StrayKeys> find_stray_keys(Router* router, StrayScan scan) {
  const uint64_t now_ns = router->own_loop()->now_ns();
  StrayScanJob job{router, scan, now_ns + (std::max(scan.deadline_ns, now_ns) - now_ns) / 3};
  const std::string from = std::max(scan.from, std::string(kKeyspacesBegin));
  co_await job.read_all(router->map().live(), from, 0);
  co_return std::move(job.found);
}

}  // namespace grey::kv
