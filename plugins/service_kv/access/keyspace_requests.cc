#include "access/keyspace_requests.h"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>

#include "access/admission.h"
#include "access/keyspace_declaration.h"
#include "request/keyspace_read.h"
#include "shard/versioned/keyspace_keys.h"
#include "versioned/keyspace_lease_calls.h"
#include "versioned/keyspace_watch.h"
#include "versioned/stepwise_erase.h"

namespace grey::kv {

namespace {

RequestKind request_kind_of(const KeyspaceCommandHead& head) {
  if (head.verb == KvVersionedVerb::keep_alive) return RequestKind::keyspace_lease;
  return head.writes ? RequestKind::keyspace_write : RequestKind::keyspace_read;
}

void respond_for_keyspace(const KeyspaceReply& reply, KvCode code, const char* message,
                          KvVersionedDone* done) {
  const KvVersionedResponse response{
      sizeof(response),     code,         message, reply.state.status, reply.results.data(),
      reply.results.size(), reply.leader, 0};
  done->done(&response);
}

// The prefixes under `all_keys` that the client may write. Empty if it may write all of them.
std::vector<std::string> lease_scope_of(const Authorizer& authorizer, const std::string& all_keys) {
  std::vector<std::string> scope;
  const Principal& principal = authorizer.principal();
  if (authorizer.mode() == KvAccessMode::off || principal.may(KvPermission::write_key, all_keys)) {
    return scope;
  }
  for (const std::string& prefix : principal.rights.write) {
    if (prefix.starts_with(all_keys)) scope.push_back(prefix);
  }
  return scope;
}

CallWindow::Ending ending_of(KvCode code, uint64_t duration_ns) {
  constexpr uint64_t kSlowCallNs = 1'000'000'000;
  if (code == KvCode::busy) return CallWindow::Ending::overloaded;
  if (code == KvCode::no_quorum || code == KvCode::read_only || code == KvCode::unknown_outcome) {
    return CallWindow::Ending::unavailable;
  }
  return duration_ns < kSlowCallNs ? CallWindow::Ending::prompt : CallWindow::Ending::slow;
}

// A valid request. Deletes itself after its response.
class KeyspaceRequest final : private CallWindow::Call {
 public:
  KeyspaceRequest(ClientContext* client, std::string root, KeyspaceCall call, KvVersionedDone* done)
      : client_(client),
        alive_(Ref<Object>::share(client->owner)),
        root_(std::move(root)),
        call_(std::move(call)),
        done_(done),
        head_(keyspace_command_head(call_.command.view())),
        admission_(client, request_kind_of(head_), call_.command.size()) {
    head_.root = root_;
    admission_.count_for(head_.root);
  }

  void serve(uint32_t flags) {
    const bool releases_lock = (flags & kKvReleasesLock) != 0;
    KeyspaceCommand command;
    if (!decode_keyspace_command(call_.command.view(), &command)) {
      return refuse({KvCode::bad_request, usual_message(KvCode::bad_request)});
    }
    const KeyspaceDeclaration declared(command);
    Declaration declaration{
        .uses = declared.uses(),
        .is_stale_read = !head_.writes && call_.consistency == KvConsistency::stale,
        .keeps_lease = releases_lock || head_.verb == KvVersionedVerb::keep_alive ||
                       head_.verb == KvVersionedVerb::revoke};
    if ((flags & kKvContinuesRead) != 0 && !head_.writes) declaration.requests = 0;
    if (std::optional<Denial> denial = admission_.admit(client_, declaration)) {
      return refuse(std::move(*denial));
    }
    if (admission_.is_over_quota()) return refuse({kQuotaExceeded, ""});
    Router* router = client_->router();
    router->shard_load()->count(router->map().group_of(view_of(head_.root)), head_.writes,
                                client_->loop->now_ns());
    if (head_.writes) set_limits(declared);
    // A withdrawal that is refused would leave its lock blocked.
    releases_lock ? send() : enter_window();
  }

 private:
  // Health checks have a small, constant cost.
  void enter_window() {
    if (head_.verb == KvVersionedVerb::status) return send();
    ClientContext::KeyspaceWindows& all = client_->keyspace_windows;
    const bool is_stale = call_.consistency == KvConsistency::stale;
    window_ = head_.writes ? &all.writes : is_stale ? &all.stale_reads : &all.reads;
    if (head_.verb == KvVersionedVerb::keep_alive) window_ = &all.keep_alives;
    call_.found_large = [this] { window_->mark_large(this); };
    call_.takes_turns = true;
    started_ns_ = client_->loop->now_ns();
    if (window_->try_enter(this)) send();
  }

  // The client takes large results at its own pace, so waiting for those does not count. A write
  // that starts just before its deadline would have an unknown outcome.
  void entered(CallWindow::Ending previous) override {
    const uint64_t now_ns = client_->loop->now_ns();
    const uint64_t timeout_ns = call_.deadline_ns - std::min(call_.deadline_ns, started_ns_);
    if (previous == CallWindow::Ending::large && !head_.writes) {
      call_.deadline_ns = now_ns + timeout_ns;
    }
    started_ns_ = now_ns;
    if (now_ns + timeout_ns / 4 < call_.deadline_ns) return send();
    const KvCode code =
        previous == CallWindow::Ending::unavailable ? KvCode::no_quorum : KvCode::busy;
    client_->router()->calls()->soon([this, code] {
      respond({code, "the connection's earlier requests took too long; nothing was written"});
    });
  }

  void set_limits(const KeyspaceDeclaration& declared) {
    call_.returns_values = declared.returns_values();
    call_.limits.allowance_bytes = static_cast<uint32_t>(
        kFirstAllowanceBytes + kAllowancePerPayloadByte * call_.command.size());
    call_.limits.history_bytes =
        client_->service->history->of(*client_->router()->current_topology()->control, head_.root);
    if (declared.changes_lease()) {
      call_.limits.lease_scope = lease_scope_of(client_->authorizer, declared.all_keys());
    }
  }

  void send() {
    Router* router = client_->router();
    const auto done = [this](const KeyspaceReply& reply) { replied(reply); };
    switch (head_.verb) {
      case KvVersionedVerb::erase:
        return erase_keyspace_range(router, call_, done);
      case KvVersionedVerb::grant:
        return router->calls()->spawn(grant_keyspace_lease(
            router, client_->service->shared->lease_limit(client_->loop), call_, done));
      case KvVersionedVerb::inspect_lease:
        return router->calls()->spawn(inspect_keyspace_lease(router, call_, done));
      default:
        call_.replaced_command = [this](const Buffer& command) { call_.command = command; };
        return call_keyspace(router, call_, done);
    }
  }

  // The client may not learn which key it lacks the permission for.
  void replied(const KeyspaceReply& reply) {
    Authorizer& authorizer = client_->authorizer;
    if (reply.code == kForbidden) {
      if (!authorizer.deny_lease_keys(KvPermission::write_key, head_.root)) {
        return refuse(client_->denial());
      }
      call_.limits.lease_scope.clear();
      return send();
    }
    if (head_.verb == KvVersionedVerb::inspect_lease && !may_read_all(reply.items) &&
        !authorizer.deny_lease_keys(KvPermission::read_key, head_.root)) {
      return refuse(client_->denial());
    }
    respond(reply);
  }

  bool may_read_all(const std::vector<KvVersionedItem>& items) const {
    const Authorizer& authorizer = client_->authorizer;
    const auto is_readable = [&](const KvVersionedItem& item) {
      const std::string key = (std::string(head_.root) + kKeyMark).append(text_of(item.key));
      return authorizer.principal().may(KvPermission::read_key, key);
    };
    return authorizer.mode() == KvAccessMode::off || std::ranges::all_of(items, is_readable);
  }

  void refuse(Denial denial) {
    post(client_->loop, [this, denial = std::move(denial)] {
      respond({denial.code, denial.message.c_str()});
    });
  }

  void respond(const KeyspaceReply& reply) {
    const std::unique_ptr<KeyspaceRequest> self(this);
    if (window_) window_->leave(this, ending_of(reply.code, client_->loop->now_ns() - started_ns_));
    KvCode code = reply.code;
    const char* message = reply.message;
    admission_.finish(&code, &message, [&reply](size_t operation) {
      const auto result =
          std::ranges::find(reply.results, operation, &KvVersionedResult::operation);
      return result == reply.results.end() ? std::nullopt : std::optional(result->count);
    });
    respond_for_keyspace(reply, code, message, done_);
  }

  ClientContext* const client_;
  const Ref<Object> alive_;
  const std::string root_;  // a copy, because the command is replaced
  KeyspaceCall call_;
  KvVersionedDone* const done_;
  KeyspaceCommandHead head_;
  RequestAdmission admission_;
  CallWindow* window_ = nullptr;
  uint64_t started_ns_ = 0;  // of its wait for the window, and then of its place in it
};

// The events of one revision, with the values that they replace, must fit into a peer frame.
const char* request_size_problem(const Router& router, uint64_t bytes) {
  constexpr uint64_t kMaxRequestBytes = kMaxKeyspaceValueBytes + (1 << 20);
  if (bytes > 2 * router.max_value_bytes()) {
    return "the request's keys and values exceed twice limits.value";
  }
  if (bytes > 2 * kMaxVersionedValueBytes && !has_keyspace_extensions(router)) {
    return "the request's keys and values exceed 8 MiB, the limit below feature level 6";
  }
  return bytes > kMaxRequestBytes ? "the request's keys and values exceed 13 MiB" : nullptr;
}

Refusal validate_keyspace_request(const Router& router, std::string_view root,
                                  const KvVersionedRequest& request) {
  if (!router.serving()) return {KvCode::starting, usual_message(KvCode::starting)};
  if (!is_keyspace_name(text_of(request.keyspace))) return {KvCode::bad_request, kKeyspaceNameRule};
  if (request.operation_count > kMaxVersionedOperations) {
    return {KvCode::too_large, "a request has at most 4096 operations"};
  }
  const std::span operations(request.operations, request.operation_count);
  uint64_t bytes = 0;
  for (const KvVersionedOperation& each : operations) {
    if (const char* problem = keyspace_size_problem(router, root, each))
      return {KvCode::too_large, problem};
    if (each.verb == KvVersionedVerb::grant && each.number > 0) {
      if (const char* problem = keyspace_ttl_problem(router, static_cast<uint64_t>(each.number)))
        return {KvCode::bad_request, problem};
    }
    bytes += each.key.size + each.end.size + each.value.size;
  }
  if (const char* problem = request_size_problem(router, bytes)) {
    return {KvCode::too_large, problem};
  }
  if (!is_well_formed(operations) || operations.front().verb > KvVersionedVerb::status ||
      (request.flags & ~(kKvCreateKeyspace | kKvReleasesLock | kKvContinuesRead)) != 0 ||
      request.consistency > KvConsistency::stale) {
    return {KvCode::bad_request, usual_message(KvCode::bad_request)};
  }
  if (operations.front().verb == KvVersionedVerb::keep_alive && operations.size() > 1 &&
      router.current_topology()->control->cluster.level < kKeyspaceLimitsLevel) {
    return {KvCode::not_implemented, "renewing several leases at once requires feature level 5"};
  }
  return {};
}

Buffer encode_client_command(ClientContext* client, std::string_view root,
                             const KvVersionedRequest& request) {
  Router* router = client->router();
  if (request.operations->verb != KvVersionedVerb::grant) {
    return encode_keyspace_command(root, {request.operations, request.operation_count},
                                   router->results()->budget->limit() / 2);
  }
  KvVersionedOperation grant = *request.operations;
  while (grant.lease == 0)
    grant.lease = static_cast<int64_t>(router->host()->random()->next() >> 1U);
  return encode_keyspace_command(root, {&grant, 1});
}

void start_keyspace_watch(ClientContext* client, KeyspaceWatch* watch) {
  const KeyInterval& keys = watch->keys();
  const std::string start = watch->root() + kKeyMark + keys.start;
  const std::string end =
      keys.end.empty() ? watch->root() + kKeyspaceEndMark : watch->root() + kKeyMark + keys.end;
  const KeyUse use{prefix_of_range(start, end), kReadsKey | kIsSampled, KeyExtent::prefix};
  WatchAdmission admitted = admit_watch(client, RequestKind::keyspace_watch, use,
                                        std::max(start.size(), end.size()), KvCode::no_space);
  if (admitted.denial) return watch->end(admitted.denial->code, admitted.denial->message.c_str());
  watch->start(client->keyspace_feeds, std::move(admitted.guard));
}

}  // namespace

void submit_keyspace_request(ClientContext* client, const KvVersionedRequest& request,
                             KvVersionedDone* done) {
  std::string root = keyspace_root(text_of(request.keyspace));
  const Refusal refusal = validate_keyspace_request(*client->router(), root, request);
  if (refusal.code != KvCode::ok) {
    return post(client->loop,
                [refusal, done] { respond_for_keyspace({}, refusal.code, refusal.message, done); });
  }
  const uint64_t deadline_ns = client->deadline_of(request.deadline_ns);
  KeyspaceCall call{encode_client_command(client, root, request), deadline_ns, request.consistency,
                    (request.flags & kKvCreateKeyspace) != 0, client->account};
  auto* admitted = new KeyspaceRequest(client, std::move(root), std::move(call), done);
  const auto serve = [admitted, flags = request.flags] { admitted->serve(flags); };
  if (!client->must_wait(request.consistency == KvConsistency::stale)) return serve();
  client->hold(deadline_ns, serve);
}

KvVersionedWatch* open_keyspace_watch(ClientContext* client, const KvVersionedWatchRequest& request,
                                      KvVersionedWatcher* watcher) {
  KvVersionedWatchRequest copy = request;
  copy.deadline_ns = client->deadline_of(request.deadline_ns);
  const auto watch = std::make_shared<KeyspaceWatch>(copy, watcher);
  client->start_later(copy.deadline_ns,
                      [client, watch] { start_keyspace_watch(client, watch.get()); });
  return make_watch_handle(watch);
}

}  // namespace grey::kv
