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

void add_lease_keys(Router* router, const KeyspaceCall& call, const KvVersionedResult& lease,
                    const KeyspaceDone& done) {
  const auto to_listing = [](KvVersionedOperation* inspect) { inspect->verb = kListLeaseKeys; };
  call_keyspace(router, with_changed_operation(call, to_listing),
                [lease, done](const KeyspaceReply& listed) {
                  KeyspaceReply reply;
                  if (listed.code != KvCode::ok || !reply.decode(listed.bytes)) return done(listed);
                  KvVersionedResult& result = reply.results.front();
                  result.lease = lease.lease;
                  result.ttl_ms = lease.ttl_ms;
                  result.remaining_ms = lease.remaining_ms;
                  done(reply);
                });
}

}  // namespace

void grant_keyspace_lease(Router* router, LeaseLimit* limit, KeyspaceCall call, KeyspaceDone done) {
  const uint32_t group =
      router->map().group_of(view_of(keyspace_command_head(call.command.view()).root));
  const uint64_t leases = limit->of(group);
  call = with_changed_operation(std::move(call),
                                [leases](KvVersionedOperation* grant) { grant->limit = leases; });
  call_keyspace(router, call, [=, done = std::move(done)](const KeyspaceReply& reply) {
    if (reply.code == KvCode::ok) limit->count_grant(group);
    if (reply.code != KvCode::busy || !reply.is_from_replica()) return done(reply);
    limit->reconsider(group, leases, [=](bool has_risen) {
      has_risen ? grant_keyspace_lease(router, limit, call, done)
                : done({KvCode::busy, kTooManyLeases});
    });
  });
}

void inspect_keyspace_lease(Router* router, const KeyspaceCall& call, KeyspaceDone done) {
  if (!call.returns_values ||
      router->current_topology()->control->cluster.level < kKeyspaceLimitsLevel) {
    return call_keyspace(router, call, std::move(done));
  }
  const auto without_keys = [](KvVersionedOperation* inspect) { inspect->flags = 0; };
  call_keyspace(router, with_changed_operation(call, without_keys),
                [router, call, done = std::move(done)](const KeyspaceReply& lease) {
                  if (lease.code != KvCode::ok) return done(lease);
                  add_lease_keys(router, call, lease.results.front(), done);
                });
}

}  // namespace grey::kv
