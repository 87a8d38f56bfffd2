#include "reserved/stray_scan.h"

#include <algorithm>
#include <memory>
#include <utility>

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
class StrayScanJob final : public std::enable_shared_from_this<StrayScanJob> {
 public:
  StrayScanJob(Router* router, StrayScan scan, std::function<void(StrayKeys)> done)
      : router_(router), scan_(std::move(scan)), done_(std::move(done)) {
    const uint64_t now_ns = router->own_loop()->now_ns();
    pause_ns_ = now_ns + (std::max(scan_.deadline_ns, now_ns) - now_ns) / 3;
  }

  void start() {
    const std::string from = std::max(scan_.from, std::string(kKeyspacesBegin));
    for (const uint32_t group : router_->map().live()) read(group, from, 0);
  }

 private:
  // `pages`: how many in a row have been within one keyspace.
  void read(uint32_t group, const std::string& from, uint32_t pages) {
    const std::string end = data_record_key(kKeyspacesEnd);
    const std::string start = std::min(data_record_key(from), end);
    ++reading_;
    router_->calls()->call({OperationKind::records, group,
                            encode_record_scan({view_of(start), view_of(end)}), scan_.deadline_ns},
                           [self = shared_from_this(), from, pages](const Operation& reply) {
                             self->replied(reply, from, pages);
                             if (--self->reading_ == 0) self->done_(std::move(self->found_));
                           });
  }

  void replied(const Operation& reply, const std::string& from, uint32_t pages) {
    if (reply.code == kMoved) {
      for (const uint32_t heir : router_->map().heirs_of(reply.group)) read(heir, from, pages);
      return;
    }
    RecordPage page;
    if (reply.code != KvCode::ok || !decode_record_page(reply.value.view(), &page)) {
      found_.code = reply.code == KvCode::ok ? KvCode::internal : reply.code;
      found_.message = "shard " + std::to_string(shard_of_group(reply.group)) + ": " +
                       (*reply.message != '\0' ? reply.message : usual_message(found_.code));
      return;
    }
    for (const ScanItem& item : page.items) examine(item, page.time);
    if (!page.more || found_.code != KvCode::ok) return;
    std::string next = std::string(text_of(page.items.back().key).substr(1)) + '\0';
    const std::string root(keyspace_root_of(next));
    pages = !root.empty() && from.starts_with(root) ? pages + 1 : 0;
    if (scan_.is_sample && pages >= kSampledPagesPerKeyspace) {
      found_.has_skipped = true;
      next = behind_prefix(root);
    }
    if (router_->own_loop()->now_ns() >= pause_ns_) end_before(next);
    if (!found_.next || next < *found_.next) read(reply.group, next, pages);
  }

  void examine(const ScanItem& item, ShardTime now) {
    const std::string_view key = text_of(item.key).substr(1);
    ValueRecord record;
    if (!decode_value_record(item.value, &record).ok() ||
        (record.expires_ms != 0 && record.expires_ms <= now) ||
        (scan_.has_keyspaces && belongs_to_keyspace(key, record)) ||
        (found_.next && key >= *found_.next)) {
      return;
    }
    found_.revisions.emplace(key, record.revision);
    if (found_.revisions.size() > kMaxStrayKeys) end_before(found_.revisions.rbegin()->first);
  }

  void end_before(std::string key) {
    if (found_.next && *found_.next <= key) return;
    found_.revisions.erase(found_.revisions.lower_bound(key), found_.revisions.end());
    found_.next = std::move(key);
  }

  Router* const router_;
  const StrayScan scan_;
  const std::function<void(StrayKeys)> done_;
  uint64_t pause_ns_;  // from then on, no shard reads a further page
  size_t reading_ = 0;
  StrayKeys found_;
};

}  // namespace

void find_stray_keys(Router* router, const StrayScan& scan, std::function<void(StrayKeys)> done) {
  std::make_shared<StrayScanJob>(router, scan, std::move(done))->start();
}

}  // namespace grey::kv
