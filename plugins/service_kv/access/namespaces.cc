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

void post_namespace_result(Loop* loop, KvNamespaceDone* done, const Refusal& result,
                           KvNamespaceState state = KvNamespaceState::unreserved) {
  const char* message = *result.message != '\0' ? result.message : usual_message(result.code);
  post(loop, [done, state, code = result.code, text = std::string(message)] {
    done->done(code, text.c_str(), state);
  });
}

// One call of inspect(), reserve() or renew(). Deletes itself after its response. Every step but
// the first runs in a callback of the router, which therefore still exists.
class NamespaceJob final : private KvDone, private KvRangeDone {
 public:
  NamespaceJob(RouterShared* shared, Router* router, const std::string& name, KvNamespaceDone* done)
      : shared_(shared),
        router_(router),
        done_(done),
        prefix_(Buffer::copy_of("__" + name + "__/")),
        range_end_("__" + name + "__0"),
        deadline_ns_(router->own_loop()->now_ns() + kDefaultTimeoutNs) {
    router_->begun(0);
  }

  void inspect(KvConsistency consistency) { read_marker(consistency, &NamespaceJob::inspected); }
  void reserve() {
    if (!expects_txn_level(control())) {
      return finish({KvCode::not_implemented, kNamespacesNeedLevel});
    }
    read_marker(KvConsistency::stale, &NamespaceJob::stale_marker_read);
  }
  void renew() { read_marker(KvConsistency::stale, &NamespaceJob::renewal_read); }

 private:
  using Step = void (NamespaceJob::*)(const KvResponse&);

  ~NamespaceJob() { router_->ended(0); }

  static bool is_marker(const KvResponse& response) {
    return response.code == KvCode::ok && text_of(response.value) == kKvNamespaceMarker;
  }
  static bool read_failed(const KvResponse& response) {
    return response.code != KvCode::ok && response.code != KvCode::not_found;
  }
  const ControlState& control() const { return *router_->current_topology()->control; }

  void inspected(const KvResponse& response) {
    if (read_failed(response)) return finish({response.code, response.message});
    finish({}, is_marker(response) ? KvNamespaceState::reserved : KvNamespaceState::unreserved);
  }

  // An error is ignored, because the leader may succeed where this replica cannot.
  void stale_marker_read(const KvResponse& response) {
    is_marker(response) ? finish({}, KvNamespaceState::reserved) : look_for_keys();
  }

  void renewal_read(const KvResponse& response) {
    const bool is_lost = response.code == KvCode::not_found && control().cluster.level >= kTxnLevel;
    is_lost ? write_marker() : inspected(response);
  }

  void look_for_keys() {
    if (router_->refusal() != KvCode::ok) return finish({router_->refusal()});
    if (control().cluster.level < kTxnLevel) {
      const Refusal refusal = wait_for_level(router_, kTxnLevel, deadline_ns_, kNamespacesNeedLevel,
                                             [this] { look_for_keys(); });
      if (refusal.code != KvCode::ok) finish(refusal);
      return;
    }
    KvRangeRequest request{};
    request.struct_size = sizeof(request);
    request.start = prefix_.view();
    request.end = view_of(range_end_);
    request.limit = 1;
    request.keys_only = 1;
    request.max_bytes = shared_->max_key_bytes;
    request.deadline_ns = deadline_ns_;
    RangeJob::start(router_, request, nullptr, nullptr, this);
  }

  // The shards are listed at different times, so the listing may have missed another node's marker
  // and still found a key that was written after it. A further read settles that.
  void done(KvCode code, const char* message, const KvItem* /*items*/, uint32_t count,
            bool /*more*/, uint64_t /*age_ms*/) noexcept override {
    if (code == KvCode::busy)
      return read_marker(KvConsistency::linearizable, &NamespaceJob::overload_read);
    if (code != KvCode::ok) return finish({code, message});
    if (count != 0) return read_marker(KvConsistency::linearizable, &NamespaceJob::conflict_read);
    write_marker();
  }

  // When many clients reserve at once, one listing is enough.
  void overload_read(const KvResponse& response) {
    is_marker(response) ? finish({}, KvNamespaceState::reserved) : finish({KvCode::busy});
  }

  void write_marker() {
    KvRequest request{};
    request.operation = KvOperation::put;
    request.condition = KvCondition::missing;
    const ByteView marker = view_of(kKvNamespaceMarker);
    request.value = {marker.data, marker.size, nullptr};
    submit(request, &NamespaceJob::marker_written);
  }

  void marker_written(const KvResponse& response) {
    if (response.code == KvCode::condition_failed) {
      return read_marker(KvConsistency::linearizable, &NamespaceJob::conflict_read);
    }
    finish({response.code, response.message}, KvNamespaceState::reserved);
  }

  void conflict_read(const KvResponse& response) {
    if (read_failed(response)) return finish({response.code, response.message});
    finish({}, is_marker(response) ? KvNamespaceState::reserved : KvNamespaceState::occupied);
  }

  void read_marker(KvConsistency consistency, Step next) {
    KvRequest request{};
    request.operation = KvOperation::get;
    request.consistency = consistency;
    submit(request, next);
  }

  // Nothing may be submitted to a router that is stopping.
  void submit(KvRequest request, Step next) {
    if (router_->refusal() != KvCode::ok) return finish({router_->refusal()});
    request.struct_size = sizeof(request);
    request.key = prefix_.ref();
    request.deadline_ns = deadline_ns_;
    next_ = next;
    // As a separate connection, a read does not wait behind a write that lacks a quorum.
    router_->submit(&request, request.operation == KvOperation::get ? 1 : 0, nullptr, this);
  }

  void done(const KvResponse* response) noexcept override { (this->*next_)(*response); }

  void finish(const Refusal& result, KvNamespaceState state = KvNamespaceState::unreserved) {
    post_namespace_result(router_->own_loop(), done_, result,
                          result.code == KvCode::ok ? state : KvNamespaceState::unreserved);
    delete this;
  }

  RouterShared* const shared_;
  Router* const router_;
  KvNamespaceDone* const done_;
  const Buffer prefix_;
  const std::string range_end_;  // '0' follows '/'
  const uint64_t deadline_ns_;
  Step next_ = nullptr;
};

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
  post_namespace_result(loop, done, refusal);
  return nullptr;
}

void Namespaces::inspect(Loop* loop, const char* name, KvConsistency consistency,
                         KvNamespaceDone* done) noexcept {
  if (Router* router = admit(loop, name, done)) {
    // NOLINTNEXTLINE(bugprone-unhandled-exception-at-new): allocation failure ends the process
    (new NamespaceJob(parts_->shared, router, name, done))->inspect(consistency);
  }
}

void Namespaces::renew(Loop* loop, const char* name, KvNamespaceDone* done) noexcept {
  if (Router* router = admit(loop, name, done)) {
    // NOLINTNEXTLINE(bugprone-unhandled-exception-at-new): allocation failure ends the process
    (new NamespaceJob(parts_->shared, router, name, done))->renew();
  }
}

void Namespaces::reserve(Loop* loop, const char* name, KvNamespaceDone* done) noexcept {
  if (Router* router = admit(loop, name, done)) {
    // NOLINTNEXTLINE(bugprone-unhandled-exception-at-new): allocation failure ends the process
    (new NamespaceJob(parts_->shared, router, name, done))->reserve();
  }
}

}  // namespace grey::kv
