#include "access/lease_listing.h"

#include <algorithm>
#include <boost/algorithm/hex.hpp>
#include <boost/json.hpp>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "access/record_walk.h"
#include "admin/data_arguments.h"
#include "grey/common/base64.h"
#include "grey/common/keyspace_names.h"
#include "grey/common/text.h"
#include "layout/slots.h"
#include "request/record_scan.h"
#include "request/router.h"
#include "shard/lease_records.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

namespace json = boost::json;

constexpr int64_t kMaxListedLeaseItems = 1000;
constexpr size_t kLeasePageBytes = 256 << 10;  // of keys or owners
constexpr uint64_t kLeasePageNs = 1'000'000'000;
constexpr uint32_t kMaxLeaseListings = 32;  // in progress on a node

std::optional<std::string> bytes_from_hex(const std::string& text) {
  try {
    return boost::algorithm::unhex(text);
  } catch (const boost::algorithm::hex_decode_error&) {
    return std::nullopt;
  }
}

std::string lease_cursor_of(const WalkPosition& position) {
  std::string bytes;
  WireWriter writer(&bytes);
  writer.number(static_cast<uint16_t>(position.slot));
  for (const WalkPosition::Mark& mark : position.marks) {
    writer.number(static_cast<uint16_t>(mark.end_slot));
    writer.text(mark.name);
  }
  return boost::algorithm::hex_lower(bytes);
}

std::optional<WalkPosition> parse_lease_cursor(const std::string& text, const Router& router) {
  const std::string bytes = bytes_from_hex(text).value_or("");
  WireReader reader(view_of(bytes));
  WalkPosition position{reader.number<uint16_t>(), {}};
  for (uint32_t slot = position.slot; position.marks.empty() || !reader.done();) {
    WalkPosition::Mark mark{reader.number<uint16_t>(), std::string(reader.text())};
    if (!reader.ok() || mark.end_slot <= slot || mark.end_slot > kSlots ||
        mark.name.size() > router.max_key_bytes() + 1) {
      return std::nullopt;
    }
    slot = mark.end_slot;
    position.marks.push_back(std::move(mark));
  }
  return position;
}

void set_text_or_base64(const std::string& name, std::string_view bytes, json::object* out) {
  if (is_utf8(bytes)) {
    (*out)[name] = bytes;
  } else {
    (*out)[name + "_base64"] = to_base64(bytes);
  }
}

// The first key from `key` on that has one of the prefixes.
std::optional<std::string> first_key_within(const NameSet& prefixes, std::string_view key) {
  for (const std::string& prefix : prefixes) {
    if (key.starts_with(prefix)) return std::string(key);
    if (prefix > key) return prefix;
  }
  return std::nullopt;
}

// One request for a page. On loop 0.
class LeasePage {
 public:
  LeasePage(Router* router, AccessShared* access, const VerbRequest& request)
      : router_(router), authorizer_(access, router->own_loop(), *request.client) {
    const uint64_t now_ns = router->own_loop()->now_ns();
    walk_.deadline_ns = request.deadline_ns != 0 ? request.deadline_ns : now_ns + kDefaultTimeoutNs;
    const uint64_t left_ns = std::max(walk_.deadline_ns, now_ns) - now_ns;
    walk_.pause_ns = now_ns + std::min(kLeasePageNs, left_ns / 3);
  }

  Async<Document> list(const action::ListLeases& arguments) {
    if (const auto denial = refusal(arguments.limit, arguments.cursor)) co_return error(*denial);
    json::array leases;
    walk_.slots.push_back({0, kSlots});
    walk_.prefix = lease_key(kNoLease);
    walk_.prefix.resize(walk_.prefix.size() - sizeof(LeaseId));
    walk_.visit = [&](std::string_view id, ByteView value, ShardTime now) {
      return add_lease(id, value, now, &leases);
    };
    co_await run_walk(walk_);
    co_return page_of("leases", std::move(leases));
  }

  Async<Document> list(const action::ListLeaseKeys& arguments) {
    if (const auto denial = refusal(arguments.limit, arguments.cursor)) co_return error(*denial);
    const std::string bytes = bytes_from_hex(arguments.lease).value_or("");
    LeaseId id{};
    if (bytes.size() != id.size()) {
      co_return error({KvCode::bad_request, "a lease id must be 32 hex digits"});
    }
    std::ranges::copy(bytes, id.begin());
    // Taken before the read: a lease does not list its home, which may split at any time.
    walk_.slots.push_back(router_->map().slots(home_of(id, router_->map())));
    const std::optional<LeaseRecord> lease = co_await read_lease(id);
    if (failure_) co_return error(*failure_);
    if (!lease) {
      co_return error({KvCode::not_found, "the lease has expired, was revoked or never existed"});
    }
    if (!authorizer_.allow_lease_of(lease->owner)) co_return error(authorizer_.denial());

    const std::vector<std::string> keys = co_await attached_keys(id, *lease);
    if (failure_) co_return error(*failure_);
    std::vector<Async<uint64_t>> checks;
    checks.reserve(keys.size());
    for (const std::string& key : keys) checks.push_back(attached_revision(id, key));
    const std::vector<uint64_t> revisions = co_await when_all(std::move(checks));
    json::array items;
    for (size_t i = 0; i < keys.size(); ++i) {
      if (revisions[i] == 0) continue;
      json::object item;
      set_text_or_base64("key", keys[i], &item);
      item["revision"] = std::to_string(revisions[i]);
      items.emplace_back(std::move(item));
    }
    co_return page_of("items", std::move(items));
  }

 private:
  static Document error(const Denial& why) { return error_document(why.code, why.message); }

  std::optional<Denial> refusal(std::optional<int64_t> limit,
                                const std::optional<std::string>& cursor) {
    if (const KvCode code = router_->serving() ? router_->refusal() : KvCode::starting;
        code != KvCode::ok) {
      return Denial{code, usual_message(code)};
    }
    authorizer_.update();
    limit_ = limit.value_or(kMaxListedLeaseItems);
    if (limit_ < 1 || limit_ > kMaxListedLeaseItems) {
      return Denial{KvCode::bad_request, "limit must be 1 to 1000"};
    }
    if (cursor) {
      const auto start = parse_lease_cursor(*cursor, *router_);
      if (!start) return Denial{KvCode::bad_request, "the cursor must be the `next` of a page"};
      walk_.start = *start;
    }
    return std::nullopt;
  }

  bool is_restricted() const {
    return authorizer_.mode() == KvAccessMode::enforced && !authorizer_.principal().admin;
  }
  bool is_full(size_t items) const {
    return std::cmp_greater_equal(items, limit_) || page_bytes_ >= kLeasePageBytes;
  }

  Async<> run_walk(const RecordWalk& walk) {
    const WalkEnd end = co_await walk_records(router_, walk);
    next_ = end.next;
    if (end.code != KvCode::ok) failure_ = {end.code, end.message};
  }

  std::optional<LeaseRecord> live_lease(ByteView value, ShardTime now) {
    LeaseRecord lease;
    const Status status = decode_lease(value, &lease);
    if (!status.ok()) failure_ = {KvCode::internal, describe(status)};
    if (!status.ok() || !lease.home || !lease.is_alive(now) || is_keyspace_key(lease.owner))
      return std::nullopt;
    return lease;
  }

  // False: the page is full.
  bool add_lease(std::string_view id, ByteView value, ShardTime now, json::array* leases) {
    const std::optional<LeaseRecord> lease = live_lease(value, now);
    if (!lease || (is_restricted() && lease->owner != authorizer_.principal().identity))
      return true;
    if (is_full(leases->size())) return false;
    WireReader reader(view_of(id));
    const uint64_t ttl_ms = lease_ttl_ms(read_lease_id(&reader));
    json::object item{{"lease", boost::algorithm::hex_lower(std::string(id))},
                      {"ttl", std::to_string(ttl_ms) + "ms"},
                      {"remaining", std::to_string(std::min(ttl_ms, lease->expires - now)) + "ms"}};
    set_text_or_base64("owner", lease->owner, &item);
    page_bytes_ += lease->owner.size();
    leases->emplace_back(std::move(item));
    return true;
  }

  Async<std::optional<LeaseRecord>> read_lease(const LeaseId& id) {
    std::optional<LeaseRecord> lease;
    RecordWalk home;
    const uint32_t slot = lease_slot(id) % kSlots;
    home.slots.push_back({slot, slot + 1});
    home.prefix = lease_key(id);
    home.deadline_ns = walk_.deadline_ns;
    home.visit = [&](std::string_view, ByteView value, ShardTime now) {
      lease = live_lease(value, now);
      return true;
    };
    co_await run_walk(home);
    co_return lease;
  }

  Async<std::vector<std::string>> attached_keys(const LeaseId& id, const LeaseRecord& lease) {
    // The slots of a group that has been split are those of its descendants. This node may not know
    // the newest groups yet.
    for (const uint32_t group : lease.groups) {
      const SlotRange slots = router_->map().slots(group);
      walk_.slots.push_back(slots.size() != 0 ? slots : SlotRange{0, kSlots});
    }
    walk_.prefix = attachment_key(id, {nullptr, 0});
    if (is_restricted()) {
      walk_.seek = [this](std::string_view key) {
        return first_key_within(authorizer_.principal().rights.read, key);
      };
    }
    std::vector<std::string> keys;
    walk_.visit = [&](std::string_view key, ByteView, ShardTime) {
      if (is_full(keys.size())) return false;
      keys.emplace_back(key);
      page_bytes_ += key.size();
      return true;
    };
    co_await run_walk(walk_);
    co_return keys;
  }

  // 0 if the attachment is outdated: a plain put overwrites a key without removing it.
  Async<uint64_t> attached_revision(const LeaseId& id, const std::string& key) {
    const std::string start = static_cast<char>(kDataPrefix) + key;
    const std::string end = start + '\0';
    while (!router_->calls()->stopping()) {
      const InternalCall scan{OperationKind::records, router_->map().group_of(view_of(key)),
                              encode_record_scan({view_of(start), view_of(end), 1}),
                              walk_.deadline_ns};
      const ShardReply reply = co_await router_->calls()->ask_shard(scan);
      if (reply->code == kMoved) continue;
      RecordPage page;
      if (reply->code != KvCode::ok || !decode_record_page(reply->value.view(), &page)) {
        const KvCode code = reply->code == KvCode::ok ? KvCode::internal : reply->code;
        failure_ = {code, shard_failure_message(reply->group, code, reply->message)};
        co_return 0;
      }
      ValueRecord record;
      const bool exists =
          !page.items.empty() && decode_value_record(page.items.front().value, &record).ok();
      if (!exists || record.lease != id) co_return 0;
      co_return record.revision;
    }
    failure_ = {KvCode::starting, usual_message(KvCode::starting)};
    co_return 0;
  }

  Document page_of(const char* name, json::array items) const {
    if (failure_) return error(*failure_);
    json::object page;
    page[name] = std::move(items);
    if (next_) page["next"] = lease_cursor_of(*next_);
    return {200, json::serialize(page)};
  }

  Router* const router_;
  Authorizer authorizer_;
  int64_t limit_ = kMaxListedLeaseItems;
  RecordWalk walk_;
  size_t page_bytes_ = 0;
  std::optional<WalkPosition> next_;
  std::optional<Denial> failure_;
};

// Limits the number of pages in progress, and so their memory.
template <typename Arguments>
Async<Document> list_lease_page(Router* router, AccessShared* access, const Arguments& arguments,
                                const ActionCall& call, uint32_t* running) {
  if (*running == kMaxLeaseListings) {
    co_return error_document(KvCode::busy, "too many lease listings are running");
  }
  ++*running;
  LeasePage page(router, access, call.request);
  Document document = co_await page.list(arguments);
  --*running;
  co_return document;
}

}  // namespace

void add_lease_listing(RouterShared* shared, AccessShared* access, ActionDispatcher* actions) {
  Router* router = shared->routers.front().get();
  const auto running = std::make_shared<uint32_t>(0);
  const auto list = [router, access, running](const auto& arguments, const ActionCall& call) {
    return list_lease_page(router, access, arguments, call, running.get());
  };
  actions->serve<action::ListLeases>(router->calls(), list);
  actions->serve<action::ListLeaseKeys>(router->calls(), list);
}

}  // namespace grey::kv
