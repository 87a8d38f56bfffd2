#include "versioned/keyspace_lease_calls.h"

#include <utility>

#include "layout/keyspace_levels.h"
#include "lease/lease_limit.h"

namespace grey::kv {
namespace {

// The same call with its only operation changed. The operation has no keys.
template <typename Change>
KeyspaceCall with_changed_operation(KeyspaceCall call, Change change) {
  KeyspaceCommand command;
  if (!decode_keyspace_command(call.command.view(), &command)) return call;
  change(&command.operations.front());
  call.command = encode_keyspace_command(command.root, command.operations, command.result_bytes);
  return call;
}

}  // namespace

Async<> grant_keyspace_lease(Router* router, LeaseLimit* limit, KeyspaceCall call,
                             KeyspaceDone done) {
  while (true) {
    const uint32_t group =
        router->map().group_of(view_of(keyspace_command_head(call.command.view()).root));
    const uint64_t leases = limit->of(group);
    const auto set_limit = [leases](KvVersionedOperation* operation) {
      auto grant = keyspace_op::as<keyspace_op::Grant>(*operation);
      grant.max_leases = leases;
      *operation = to_operation(grant, *operation);
    };
    KeyspaceCall limited = with_changed_operation(call, set_limit);
    const KeyspaceReply* reply = co_await ask_keyspace(router, std::move(limited));
    if (reply->code == KvCode::ok) limit->count_grant(group);
    if (reply->code != KvCode::busy || !reply->is_from_replica()) co_return done(*reply);
    const bool has_risen = co_await limit->reconsider(group, leases);
    if (!has_risen) break;
  }
  done({KvCode::busy, kTooManyLeases});
}

Async<> inspect_keyspace_lease(Router* router, KeyspaceCall call, KeyspaceDone done) {
  if (!call.returns_values ||
      router->current_topology()->control->cluster.level < kKeyspaceLimitsLevel) {
    co_return call_keyspace(router, std::move(call), std::move(done));
  }
  KeyspaceCall without_keys =
      with_changed_operation(call, [](KvVersionedOperation* inspect) { inspect->flags = 0; });
  const KeyspaceReply* inspected = co_await ask_keyspace(router, std::move(without_keys));
  if (inspected->code != KvCode::ok) co_return done(*inspected);
  const KvVersionedResult lease = inspected->results.front();

  KeyspaceCall listing = with_changed_operation(call, [](KvVersionedOperation* inspect) {
    *inspect = to_operation(keyspace_op::ListLeaseKeys{inspect->lease}, *inspect);
  });
  const KeyspaceReply* listed = co_await ask_keyspace(router, std::move(listing));
  KeyspaceReply reply;
  if (listed->code != KvCode::ok || !reply.decode(listed->bytes)) co_return done(*listed);
  KvVersionedResult& result = reply.results.front();
  result.lease = lease.lease;
  result.ttl_ms = lease.ttl_ms;
  result.remaining_ms = lease.remaining_ms;
  done(reply);
}

}  // namespace grey::kv
