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
#include "cluster/verb_fields.h"
#include "grey/common/base64.h"
#include "grey/common/keyspace_names.h"
#include "grey/common/text.h"
#include "layout/slots.h"
#include "request/record_scan.h"
#include "request/router.h"
#include "shard/lease_records.h"
#include "shard/value_record.h"
#include "txn/level_wait.h"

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

Document lease_listing_error(KvCode code, std::string_view message) {
  if (code == kUnauthenticated) return error_document(401, "unauthenticated", message, false);
  if (code == kForbidden) return error_document(403, "forbidden", message, false);
  switch (code) {
    case KvCode::bad_request:
      return error_document(400, "bad_request", message, false);
    case KvCode::not_found:
      return error_document(404, "not_found", message, false);
    case KvCode::busy:
      return error_document(429, "busy", message, true);
    case KvCode::not_implemented:
      return error_document(501, "not_implemented", message, false);
    case KvCode::starting:
      return error_document(503, "starting", message, true);
    case KvCode::no_quorum:
    case KvCode::read_only:
      return error_document(503, "no_quorum", message, true);
    default:
      return error_document(500, "internal", message, false);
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

// One request for a page. On loop 0; its pending operations keep it alive.
class LeasePageJob : public std::enable_shared_from_this<LeasePageJob> {
 public:
  LeasePageJob(Router* router, AccessShared* access, const VerbRequest& request,
               AdminOperation::Respond respond)
      : router_(router),
        authorizer_(access, router->own_loop(), *request.client),
        fields_(fields_of(request.body)),
        respond_(std::move(respond)) {
    const uint64_t now_ns = router->own_loop()->now_ns();
    walk_.deadline_ns = request.deadline_ns != 0 ? request.deadline_ns : now_ns + kDefaultTimeoutNs;
    const uint64_t left_ns = std::max(walk_.deadline_ns, now_ns) - now_ns;
    walk_.pause_ns = now_ns + std::min(kLeasePageNs, left_ns / 3);
  }

  void list_leases() {
    if (!admit()) return;
    walk_.slots = {{0, kSlots}};
    walk_.prefix = lease_key(kNoLease);
    walk_.prefix.resize(walk_.prefix.size() - sizeof(LeaseId));
    walk_.visit = [this](std::string_view id, ByteView value, ShardTime now) {
      return add_lease(id, value, now);
    };
    walk(&LeasePageJob::respond_with_leases);
  }

  void list_keys() {
    if (!admit()) return;
    const std::string id = bytes_from_hex(text_at(fields_, "lease")).value_or("");
    if (id.size() != id_.size()) {
      return fail(KvCode::bad_request, "a lease id must be 32 hex digits");
    }
    std::ranges::copy(id, id_.begin());
    RecordWalk home;
    const uint32_t slot = lease_slot(id_) % kSlots;
    home.slots = {{slot, slot + 1}};
    // Taken before the read: a lease does not list its home, which may split at any time.
    walk_.slots = {router_->map().slots(home_of(id_, router_->map()))};
    home.prefix = lease_key(id_);
    home.deadline_ns = walk_.deadline_ns;
    home.visit = [this](std::string_view, ByteView value, ShardTime now) {
      lease_ = live_lease(value, now);
      return true;
    };
    walk_records(router_, std::move(home), [self = shared_from_this()](const WalkEnd& end) {
      if (self->succeeded(end)) self->walk_attachments();
    });
  }

 private:
  struct AttachedKey {
    std::string key;
    uint64_t revision = 0;  // 0: the attachment is outdated
  };

  // Responds unless the request may proceed.
  bool admit() {
    const std::optional<Denial> denial = refusal();
    if (denial) fail(denial->code, denial->message);
    return !denial;
  }

  std::optional<Denial> refusal() {
    if (const KvCode code = router_->serving() ? router_->refusal() : KvCode::starting;
        code != KvCode::ok) {
      return Denial{code, usual_message(code)};
    }
    authorizer_.update();
    if (const json::value* limit = fields_.if_contains("limit")) {
      limit_ = limit->is_int64() ? limit->get_int64() : 0;
    }
    if (limit_ < 1 || limit_ > kMaxListedLeaseItems) {
      return Denial{KvCode::bad_request, "limit must be 1 to 1000"};
    }
    if (fields_.contains("cursor")) {
      const auto start = parse_lease_cursor(text_at(fields_, "cursor"), *router_);
      if (!start) return Denial{KvCode::bad_request, "the cursor must be the `next` of a page"};
      walk_.start = *start;
    }
    const ControlState& control = *router_->current_topology()->control;
    if (control.cluster.level >= kRecordScanLevel) return std::nullopt;
    if (const uint32_t level = expected_level(control); level == 0 || level >= kRecordScanLevel) {
      return Denial{KvCode::starting, "the cluster is changing its feature level"};
    }
    return Denial{KvCode::not_implemented,
                  "listing leases and their keys requires feature level 4; upgrade all nodes, then "
                  "run greyctl cluster finalize"};
  }

  bool is_restricted() const {
    return authorizer_.mode() == KvAccessMode::enforced && !authorizer_.principal().admin;
  }
  bool is_full(size_t items) const {
    return std::cmp_greater_equal(items, limit_) || page_bytes_ >= kLeasePageBytes;
  }

  void walk(void (LeasePageJob::*then)()) {
    walk_records(router_, walk_, [self = shared_from_this(), then](const WalkEnd& end) {
      self->next_ = end.next;
      if (self->succeeded(end)) (*self.*then)();
    });
  }

  // Responds if it has not.
  bool succeeded(const WalkEnd& end) {
    if (end.code != KvCode::ok) failure_ = {end.code, end.message};
    if (failure_) fail(failure_->code, failure_->message);
    return !failure_;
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
  bool add_lease(std::string_view id, ByteView value, ShardTime now) {
    const std::optional<LeaseRecord> lease = live_lease(value, now);
    if (!lease || (is_restricted() && lease->owner != authorizer_.principal().identity))
      return true;
    if (is_full(leases_.size())) return false;
    WireReader reader(view_of(id));
    const uint64_t ttl_ms = lease_ttl_ms(read_lease_id(&reader));
    json::object item{{"lease", boost::algorithm::hex_lower(std::string(id))},
                      {"ttl", std::to_string(ttl_ms) + "ms"},
                      {"remaining", std::to_string(std::min(ttl_ms, lease->expires - now)) + "ms"}};
    set_text_or_base64("owner", lease->owner, &item);
    page_bytes_ += lease->owner.size();
    leases_.emplace_back(std::move(item));
    return true;
  }

  void respond_with_leases() { respond_with("leases", std::move(leases_)); }

  void walk_attachments() {
    if (!lease_) {
      return fail(KvCode::not_found, "the lease has expired, was revoked or never existed");
    }
    if (!authorizer_.allow_lease_of(lease_->owner)) {
      return fail(authorizer_.denial().code, authorizer_.denial().message);
    }
    // The slots of a group that has been split are those of its descendants. This node may not know
    // the newest groups yet.
    for (const uint32_t group : lease_->groups) {
      const SlotRange slots = router_->map().slots(group);
      walk_.slots.push_back(slots.size() != 0 ? slots : SlotRange{0, kSlots});
    }
    walk_.prefix = attachment_key(id_, {nullptr, 0});
    if (is_restricted()) {
      walk_.seek = [this](std::string_view key) {
        return first_key_within(authorizer_.principal().rights.read, key);
      };
    }
    walk_.visit = [this](std::string_view key, ByteView, ShardTime) {
      if (is_full(keys_.size())) return false;
      keys_.push_back({std::string(key)});
      page_bytes_ += key.size();
      return true;
    };
    walk(&LeasePageJob::check_keys);
  }

  // A plain put overwrites a key without removing its attachment.
  void check_keys() {
    if (keys_.empty()) return respond_with_keys();
    unchecked_ = keys_.size();
    for (AttachedKey& each : keys_) check(&each);
  }

  void check(AttachedKey* key) {
    if (router_->calls()->stopping()) {
      failure_ = {KvCode::starting, usual_message(KvCode::starting)};
      return count_checked();
    }
    const std::string start = static_cast<char>(kDataPrefix) + key->key;
    const std::string end = start + '\0';
    const Buffer scan = encode_record_scan({view_of(start), view_of(end), 1});
    const uint32_t group = router_->map().group_of(view_of(key->key));
    router_->calls()->call(
        {OperationKind::records, group, scan, walk_.deadline_ns},
        [self = shared_from_this(), key](const Operation& answer) { self->checked(answer, key); });
  }

  void checked(const Operation& answer, AttachedKey* key) {
    if (answer.code == kMoved) return check(key);
    RecordPage page;
    ValueRecord record;
    if (answer.code != KvCode::ok || !decode_record_page(answer.value.view(), &page)) {
      const KvCode code = answer.code == KvCode::ok ? KvCode::internal : answer.code;
      failure_ = {code, shard_failure_message(answer.group, code, answer.message)};
    } else if (!page.items.empty() && decode_value_record(page.items.front().value, &record).ok() &&
               record.lease == id_) {
      key->revision = record.revision;
    }
    count_checked();
  }

  void count_checked() {
    if (--unchecked_ == 0 && succeeded({})) respond_with_keys();
  }

  void respond_with_keys() {
    json::array items;
    for (const auto& [key, revision] : keys_) {
      if (revision == 0) continue;
      json::object item;
      set_text_or_base64("key", key, &item);
      item["revision"] = std::to_string(revision);
      items.emplace_back(std::move(item));
    }
    respond_with("items", std::move(items));
  }

  void respond_with(const char* name, json::array items) {
    json::object page;
    page[name] = std::move(items);
    if (next_) page["next"] = lease_cursor_of(*next_);
    respond_({200, json::serialize(page)});
  }

  void fail(KvCode code, std::string_view message) { respond_(lease_listing_error(code, message)); }

  Router* const router_;
  Authorizer authorizer_;
  const json::object fields_;
  const AdminOperation::Respond respond_;
  int64_t limit_ = kMaxListedLeaseItems;
  RecordWalk walk_;
  size_t page_bytes_ = 0;
  std::optional<WalkPosition> next_;
  std::optional<Denial> failure_;
  // Of list_leases().
  json::array leases_;
  // Of list_keys().
  LeaseId id_{};
  std::optional<LeaseRecord> lease_;
  std::vector<AttachedKey> keys_;
  size_t unchecked_ = 0;
};

// Limits the number of pages in progress, and so their memory.
class LeaseListings final : public Component {
 public:
  LeaseListings(RouterShared* shared, AccessShared* access) : shared_(shared), access_(access) {}

  AdminOperation operation(void (LeasePageJob::*list)()) {
    const auto run = [this, list](const VerbRequest& request,
                                  const AdminOperation::Respond& respond) {
      if (running_ == kMaxLeaseListings) {
        return respond(lease_listing_error(KvCode::busy, "too many lease listings are running"));
      }
      ++running_;
      const auto ended = [this, respond](Document document) {
        --running_;
        respond(std::move(document));
      };
      const auto job =
          std::make_shared<LeasePageJob>(shared_->routers.front().get(), access_, request, ended);
      (*job.*list)();
    };
    return {KvPermission::connect, AdminKind::lease_listing, run};
  }

  // The router waits for the jobs, and stops before the components are destroyed.
  void stop(Stopped stopped) override { stopped(); }

 private:
  RouterShared* const shared_;
  AccessShared* const access_;
  uint32_t running_ = 0;
};

}  // namespace

void add_lease_listing(RouterShared* shared, AccessShared* access, Components* components,
                       AdminTable* actions) {
  auto* listings = components->add<LeaseListings>(shared, access);
  actions->insert({"leases/list", listings->operation(&LeasePageJob::list_leases)});
  actions->insert({"leases/keys", listings->operation(&LeasePageJob::list_keys)});
}

}  // namespace grey::kv
