#include "access/namespaces.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "request/range.h"
#include "txn/level_wait.h"

namespace grey::kv {
namespace {

constexpr size_t kMaxNamespaceNameBytes = 32;
constexpr char kNamespacesNeedLevel[] =
    "reserved key prefixes require feature level 3; upgrade all nodes, then run greyctl cluster "
    "finalize. Nothing was written";

bool is_namespace_name(std::string_view name) {
  const auto allowed = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); };
  return !name.empty() && name.size() <= kMaxNamespaceNameBytes &&
         std::ranges::all_of(name, allowed);
}

struct NamespaceResult {
  explicit NamespaceResult(KvCode result, const char* text = "",
                           KvNamespaceState found = KvNamespaceState::unreserved)
      : code(result), message(*text != '\0' ? text : usual_message(result)), state(found) {}

  bool is_reserved() const { return state == KvNamespaceState::reserved; }

  KvCode code;
  std::string message;
  KvNamespaceState state;
};

void post_namespace_result(Loop* loop, KvNamespaceDone* done, const NamespaceResult& result) {
  post(loop, [done, result] { done->done(result.code, result.message.c_str(), result.state); });
}

// One call of inspect(), reserve() or renew().
struct NamespaceCall {
  NamespaceCall(Router* own_router, const std::string& name)
      : router(own_router),
        prefix(Buffer::copy_of("__" + name + "__/")),
        range_end("__" + name + "__0"),
        deadline_ns(router->own_loop()->now_ns() + kDefaultTimeoutNs) {}

  const ControlState& control() const { return *router->current_topology()->control; }

  Router* router;
  Buffer prefix;
  std::string range_end;  // '0' follows '/'
  uint64_t deadline_ns;
};

// The state is `reserved` if the response has the marker as its value.
Async<NamespaceResult> submit_for_marker(const NamespaceCall& call, KvRequest request) {
  struct Reply final : Awaited<NamespaceResult>, KvDone {
    void done(const KvResponse* response) noexcept override {
      const bool is_marker =
          response->code == KvCode::ok && text_of(response->value) == kKvNamespaceMarker;
      set(NamespaceResult(response->code, response->message,
                          is_marker ? KvNamespaceState::reserved : KvNamespaceState::unreserved));
    }
  } reply;
  // Nothing may be submitted to a router that is stopping.
  if (call.router->refusal() != KvCode::ok) co_return NamespaceResult(call.router->refusal());
  request.struct_size = sizeof(request);
  request.key = call.prefix.ref();
  request.deadline_ns = call.deadline_ns;
  // As a separate connection, a read does not wait behind a write that lacks a quorum.
  call.router->submit(&request, request.operation == KvOperation::get ? 1 : 0, nullptr, &reply);
  co_return co_await reply;
}

Async<NamespaceResult> read_marker(const NamespaceCall& call, KvConsistency consistency) {
  KvRequest request{};
  request.operation = KvOperation::get;
  request.consistency = consistency;
  return submit_for_marker(call, request);
}

NamespaceResult reserved_or(KvNamespaceState otherwise, const NamespaceResult& read) {
  if (read.code != KvCode::ok && read.code != KvCode::not_found) return read;
  return NamespaceResult(KvCode::ok, "", read.is_reserved() ? read.state : otherwise);
}

Async<NamespaceResult> write_marker(const NamespaceCall& call) {
  KvRequest request{};
  request.operation = KvOperation::put;
  request.condition = KvCondition::missing;
  const ByteView marker = view_of(kKvNamespaceMarker);
  request.value = {marker.data, marker.size, nullptr};
  NamespaceResult written = co_await submit_for_marker(call, request);
  if (written.code == KvCode::ok) written.state = KvNamespaceState::reserved;
  if (written.code != KvCode::condition_failed) co_return written;
  const NamespaceResult read = co_await read_marker(call, KvConsistency::linearizable);
  co_return reserved_or(KvNamespaceState::occupied, read);
}

// The state is `occupied` if there is a key.
Async<NamespaceResult> look_for_keys(const NamespaceCall& call) {
  struct Listing final : Awaited<NamespaceResult>, KvRangeDone {
    void done(KvCode code, const char* message, const KvItem* /*items*/, uint32_t count,
              bool /*more*/, uint64_t /*age_ms*/) noexcept override {
      const bool has_key = code == KvCode::ok && count != 0;
      set(NamespaceResult(code, message,
                          has_key ? KvNamespaceState::occupied : KvNamespaceState::unreserved));
    }
  } listing;
  KvRangeRequest request{};
  request.struct_size = sizeof(request);
  request.start = call.prefix.view();
  request.end = view_of(call.range_end);
  request.limit = 1;
  request.keys_only = 1;
  request.max_bytes = call.router->max_key_bytes();
  request.deadline_ns = call.deadline_ns;
  RangeJob::start(call.router, request, nullptr, nullptr, &listing);
  co_return co_await listing;
}

Async<NamespaceResult> inspect_namespace(NamespaceCall call, KvConsistency consistency) {
  const NamespaceResult read = co_await read_marker(call, consistency);
  co_return reserved_or(KvNamespaceState::unreserved, read);
}

Async<NamespaceResult> renew_namespace(NamespaceCall call) {
  const NamespaceResult read = co_await read_marker(call, KvConsistency::stale);
  const bool is_lost = read.code == KvCode::not_found && call.control().cluster.level >= kTxnLevel;
  if (is_lost) co_return co_await write_marker(call);
  co_return reserved_or(KvNamespaceState::unreserved, read);
}

Async<NamespaceResult> reserve_namespace(NamespaceCall call) {
  if (!expects_txn_level(call.control())) {
    co_return NamespaceResult(KvCode::not_implemented, kNamespacesNeedLevel);
  }
  // An error is ignored, because the leader may succeed where this replica cannot.
  NamespaceResult read = co_await read_marker(call, KvConsistency::stale);
  if (read.is_reserved()) co_return read;
  if (call.router->refusal() != KvCode::ok) co_return NamespaceResult(call.router->refusal());
  const Refusal refusal =
      co_await wait_for_level(call.router, kTxnLevel, call.deadline_ns, kNamespacesNeedLevel);
  if (call.router->refusal() != KvCode::ok) co_return NamespaceResult(call.router->refusal());
  if (refusal.code != KvCode::ok) co_return NamespaceResult(refusal.code, refusal.message);
  NamespaceResult listed = co_await look_for_keys(call);
  if (listed.code == KvCode::busy) {
    // When many clients reserve at once, one listing is enough.
    if (call.router->refusal() != KvCode::ok) co_return NamespaceResult(call.router->refusal());
    read = co_await read_marker(call, KvConsistency::linearizable);
    co_return read.is_reserved() ? read : NamespaceResult(KvCode::busy);
  }
  if (listed.code != KvCode::ok) co_return listed;
  if (listed.state != KvNamespaceState::occupied) co_return co_await write_marker(call);
  // The shards are listed at different times, so the listing may have missed another node's marker
  // and still found a key that was written after it. A further read settles that.
  read = co_await read_marker(call, KvConsistency::linearizable);
  co_return reserved_or(KvNamespaceState::occupied, read);
}

void spawn_namespace_job(Router* router, Async<NamespaceResult> job, KvNamespaceDone* done) {
  router->begun(0);
  router->calls()->spawn(std::move(job), [router, done](const NamespaceResult& result) {
    post_namespace_result(router->own_loop(), done, result);
    router->ended(0);
  });
}

}  // namespace

Router* Namespaces::router_of(Loop* loop) const {
  const RouterShared* shared = parts_->shared;
  const bool exists = shared && loop->index() < shared->routers.size();
  return exists ? shared->routers[loop->index()].get() : nullptr;
}

uint32_t Namespaces::feature_level(Loop* loop) noexcept {
  Router* router = router_of(loop);
  const Topology* topology = router ? router->current_topology().get() : nullptr;
  if (!topology) return 0;
  const ControlState& control = *topology->control;
  if (control.cluster.next_level == 0) return expected_level(control);
  // A new level needs every member, so it may take long; released features must not wait for it.
  const auto is_finalizing = [](const auto& entry) {
    return entry.second.kind == JobKind::finalize && entry.second.state == JobState::running;
  };
  const auto is_down = [&](const Member* member) {
    return member->number != topology->own_number && !router->linked_to(member->number);
  };
  const bool waits = std::ranges::any_of(control.jobs, is_finalizing) ||
                     std::ranges::any_of(topology->members, is_down);
  return waits ? control.cluster.level : expected_level(control);
}

uint32_t Namespaces::write_quorum(Loop* loop) noexcept {
  const Router* router = router_of(loop);
  const Topology* topology = router ? router->current_topology().get() : nullptr;
  if (!topology || !topology->knows_placement()) return 0;
  uint32_t lowest = UINT32_MAX;
  for (const uint32_t group : topology->map.live()) {
    uint32_t voters = 0;
    for (const ReplicaPlacement& replica : topology->placement(group)) {
      if (replica.role == ReplicaRole::voter) ++voters;
    }
    const uint32_t configured = std::min(topology->quorums_of(group).first, voters);
    lowest = std::min(lowest, std::max(voters / 2 + 1, configured));
  }
  // While a young cluster grows, the placement is ahead of the voters that it really has.
  for (const auto& [id, job] : topology->control->jobs) {
    if (job.kind == JobKind::add && job.state == JobState::running) {
      lowest = std::min(lowest, topology->record.settings.replication_factor / 2 + 1);
    }
  }
  return lowest;
}

Router* Namespaces::admit(Loop* loop, const char* name, KvNamespaceDone* done) const {
  Router* router = router_of(loop);
  Refusal refusal{router ? router->refusal() : KvCode::starting};
  if (!name || !is_namespace_name(name)) {
    refusal = {KvCode::bad_request, "a namespace name has 1 to 32 lower-case letters and digits"};
  }
  if (refusal.code == KvCode::ok) return router;
  post_namespace_result(loop, done, NamespaceResult(refusal.code, refusal.message));
  return nullptr;
}

void Namespaces::inspect(Loop* loop, const char* name, KvConsistency consistency,
                         KvNamespaceDone* done) noexcept {
  if (Router* router = admit(loop, name, done)) {
    spawn_namespace_job(router, inspect_namespace(NamespaceCall(router, name), consistency), done);
  }
}

void Namespaces::renew(Loop* loop, const char* name, KvNamespaceDone* done) noexcept {
  if (Router* router = admit(loop, name, done)) {
    spawn_namespace_job(router, renew_namespace(NamespaceCall(router, name)), done);
  }
}

void Namespaces::reserve(Loop* loop, const char* name, KvNamespaceDone* done) noexcept {
  if (Router* router = admit(loop, name, done)) {
    spawn_namespace_job(router, reserve_namespace(NamespaceCall(router, name)), done);
  }
}

}  // namespace grey::kv
