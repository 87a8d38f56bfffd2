#include "access/keyspace_requests.h"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>

#include "access/key_requests.h"
#include "grey/glue/prefix.h"
#include "lease/lease_job.h"
#include "request/keyspace_read.h"
#include "shard/versioned/keyspace_keys.h"
#include "versioned/keyspace_watch.h"

namespace grey::kv {

namespace {

// The longest prefix of all keys in a range. A role covers the range exactly if it covers that.
std::string_view prefix_of_range(std::string_view start, std::string_view end) {
  if (start >= end) return start;
  const auto common = static_cast<size_t>(std::ranges::mismatch(start, end).in1 - start.begin());
  if (common == start.size() || end > behind_prefix(std::string(start.substr(0, common + 1)))) {
    return start.substr(0, common);
  }
  return start.substr(0, start.find_first_not_of('\xff', common + 1));
}

bool allow_keyspace_lease(Authorizer* authorizer, const std::string& all_keys) {
  for (const std::string& prefix : authorizer->principal().rights.write) {
    if (prefix.starts_with(all_keys)) return true;
  }
  return authorizer->allow(KvPermission::write_key, "keyspace lease", all_keys);
}

bool allow_keyspace_operation(Authorizer* authorizer, const std::string& all_keys,
                              const KvVersionedOperation& operation) {
  using Verb = KvVersionedVerb;
  const Verb verb = operation.verb;
  if (verb == Verb::txn || verb == Verb::status)
    return authorizer->allow(KvPermission::connect, "keyspace", all_keys);
  const std::string_view keys =
      verb > Verb::compare ? all_keys
                           : prefix_of_range(text_of(operation.key), text_of(operation.end));
  const bool reads =
      verb == Verb::range || verb == Verb::compare || (operation.flags & kKvWithItems) != 0;
  if (reads && !authorizer->allow(KvPermission::read_key, "keyspace read", keys)) return false;
  if (verb >= Verb::grant && verb <= Verb::list_leases)
    return allow_keyspace_lease(authorizer, all_keys);
  return verb == Verb::range || verb == Verb::compare ||
         authorizer->allow(KvPermission::write_key, "keyspace write", keys);
}

// Roles and quotas need the keys, so only they pay for decoding the command.
std::optional<Denial> check_keyspace_command(ClientContext* client, const KeyspaceCall& call) {
  const KeyspaceCommandHead head = keyspace_command_head(call.command.view());
  Authorizer& authorizer = client->authorizer;
  const bool is_stale = !head.writes && call.consistency == KvConsistency::stale;
  if (!authorizer.rules_suffice(is_stale, head.writes ? KvCode::read_only : KvCode::no_quorum)) {
    return client->denial();
  }
  const QuotaGate* quotas = client->service->quotas;
  const bool checks_quotas = head.adds_data && quotas->any_exceeded();
  KeyspaceCommand command;
  if ((authorizer.mode() != KvAccessMode::off || checks_quotas) &&
      !decode_keyspace_command(call.command.view(), &command)) {
    return Denial{KvCode::bad_request, usual_message(KvCode::bad_request)};
  }
  for (const KvVersionedOperation& operation : command.operations) {
    if (!allow_keyspace_operation(&authorizer, std::string(head.root) + kKeyMark, operation))
      return client->denial();
  }
  const bool has_priority =
      head.verb == KvVersionedVerb::keep_alive || head.verb == KvVersionedVerb::revoke;
  if (!(has_priority ? authorizer.within_lease_rate() : authorizer.within_rate(1)))
    return client->denial();
  for (const KvVersionedOperation& operation : command.operations) {
    const bool grants = operation.verb == KvVersionedVerb::grant;
    if (!checks_quotas || (!grants && operation.verb != KvVersionedVerb::put)) continue;
    if (auto refusal = quotas->refusal_of_key(grants ? std::string(head.root) + kKeyMark
                                                     : string_of(operation.key)))
      return Denial{kQuotaExceeded, std::move(*refusal)};
  }
  return std::nullopt;
}

void respond_for_keyspace(const KeyspaceReply& reply, KvVersionedDone* done) {
  const KvVersionedResponse response{
      sizeof(response),     reply.code,           reply.message, reply.state.status,
      reply.results.data(), reply.results.size(), reply.leader,  0};
  done->done(&response);
}

void refuse_for_keyspace(Loop* loop, Denial denial, KvVersionedDone* done) {
  post(loop, [denial = std::move(denial), done] {
    respond_for_keyspace({denial.code, denial.message.c_str()}, done);
  });
}

// What the shard has decided is not a failure of the request.
KvCode counted_code(KvCode code) {
  return code > KvCode::internal ? KvCode::condition_failed : code;
}

void serve_keyspace_request(ClientContext* client, KeyspaceCall call, KvVersionedDone* done) {
  Router* router = client->router();
  const KeyspaceCommandHead head = keyspace_command_head(call.command.view());
  const OperationKind kind = kind_of(head);
  if (std::optional<Denial> denial = check_keyspace_command(client, call)) {
    denial->code == KvCode::busy ? router->count_rate_limited(kind)
                                 : router->count(kind, denial->code);
    if (denial->code == kQuotaExceeded) denial->code = client->quota_code;
    return refuse_for_keyspace(client->loop, std::move(*denial), done);
  }
  const uint64_t now_ns = client->loop->now_ns();
  sample_operation(client, view_of(head.root), head.writes, now_ns);
  router->shard_load()->count(router->map().group_of(view_of(head.root)), head.writes, now_ns);
  call_keyspace(router, std::move(call), [router, kind, done](const KeyspaceReply& reply) {
    router->count(kind, counted_code(reply.code));
    respond_for_keyspace(reply, done);
  });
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
    bytes += each.key.size + each.end.size + each.value.size;
  }
  if (bytes > 2 * std::min(router.max_value_bytes(), kMaxVersionedValueBytes)) {
    return {KvCode::too_large, "the request's keys and values exceed 8 MiB or twice limits.value"};
  }
  if (!is_well_formed(operations) || operations.front().verb > KvVersionedVerb::status ||
      (request.flags & ~kKvCreateKeyspace) != 0 || request.consistency > KvConsistency::stale) {
    return {KvCode::bad_request, usual_message(KvCode::bad_request)};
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
  grant.limit =
      max_leases_in(*client->service->shared, *router, router->map().group_of(view_of(root)));
  while (grant.lease == 0)
    grant.lease = static_cast<int64_t>(router->host()->random()->next() >> 1U);
  return encode_keyspace_command(root, {&grant, 1});
}

void start_keyspace_watch(ClientContext* client, KeyspaceWatch* watch) {
  const KeyInterval& keys = watch->keys();
  const std::string start = watch->root() + kKeyMark + keys.start;
  const std::string end =
      keys.end.empty() ? watch->root() + kKeyspaceEndMark : watch->root() + kKeyMark + keys.end;
  // The permission is checked again only after a change, so that a denial is audited once.
  auto guard = [client, alive = Ref<Object>::share(client->owner), checked = UINT64_MAX,
                prefix = std::string(prefix_of_range(start, end))]() mutable {
    Authorizer& authorizer = client->authorizer;
    const bool permitted =
        authorizer.rules_suffice(false, KvCode::no_quorum) &&
        (std::exchange(checked, authorizer.generation()) == authorizer.generation() ||
         authorizer.allow(KvPermission::read_key, "keyspace watch", prefix));
    return permitted ? std::nullopt : std::optional(client->denial());
  };
  if (client->router()->serving() && (guard() || !client->authorizer.within_rate(1))) {
    const Denial denial = client->denial();
    return watch->end(denial.code, denial.message.c_str());
  }
  watch->start(client->keyspace_feeds, std::move(guard));
}

}  // namespace

void submit_keyspace_request(ClientContext* client, const KvVersionedRequest& request,
                             KvVersionedDone* done) {
  const std::string root = keyspace_root(text_of(request.keyspace));
  const Refusal refusal = validate_keyspace_request(*client->router(), root, request);
  if (refusal.code != KvCode::ok)
    return refuse_for_keyspace(client->loop, {refusal.code, refusal.message}, done);
  KeyspaceCall call{encode_client_command(client, root, request),
                    client->deadline_of(request.deadline_ns), request.consistency,
                    (request.flags & kKvCreateKeyspace) != 0, client->account};
  if (!client->must_wait(request.consistency == KvConsistency::stale)) {
    return serve_keyspace_request(client, std::move(call), done);
  }
  client->hold(call.deadline_ns,
               [client, call, done] { serve_keyspace_request(client, call, done); });
}

KvVersionedWatch* open_keyspace_watch(ClientContext* client, const KvVersionedWatchRequest& request,
                                      KvVersionedWatcher* watcher) {
  KvVersionedWatchRequest copy = request;
  copy.deadline_ns = client->deadline_of(request.deadline_ns);
  const auto watch = std::make_shared<KeyspaceWatch>(copy, watcher);
  const auto start = [client, watch, alive = Ref<Object>::share(client->owner)] {
    start_keyspace_watch(client, watch.get());
  };
  client->must_wait(false) ? client->hold(copy.deadline_ns, start)
                           : client->router()->calls()->soon(start);
  return make_watch_handle(watch);
}

}  // namespace grey::kv
