// Carries one command to a keyspace's shard and returns its reply. It waits for the feature level,
// for the turn of a large write, and for the memory of the result.
#ifndef GREY_SERVICE_KV_VERSIONED_KEYSPACE_CALL_H_
#define GREY_SERVICE_KV_VERSIONED_KEYSPACE_CALL_H_

#include <functional>
#include <string_view>

#include "request/router.h"
#include "shard/versioned/keyspace_ops.h"
#include "shard/versioned/keyspace_reply.h"

namespace grey::kv {

struct KeyspaceCall {
  Buffer command;
  uint64_t deadline_ns = 0;
  KvConsistency consistency = KvConsistency::linearizable;  // of a read
  bool creates_keyspace = false;                            // if it is missing
  Ref<MemoryAccount> account = {};                          // null: the loop's
  uint32_t group = 0;                                       // only of a command without a root
  // Of a write; ignored below kKeyspaceLimitsLevel. An allowance grows until it suffices.
  KeyspaceLimits limits = {};
  bool returns_values = false;                  // a write whose result needs the account's memory
  std::function<void()> found_large = nullptr;  // an attempt has exceeded its allowance
  bool takes_turns = false;                     // if it is a large write; see LargeWriteQueue
  // Each attempt at a write sends a new copy of the command, with its limits. A caller that keeps
  // the command for a later call keeps that copy instead, or every write would be held twice.
  std::function<void(const Buffer&)> replaced_command = nullptr;
};

// The reply has a message unless its code is `ok`.
using KeyspaceDone = std::function<void(const KeyspaceReply&)>;

// On the router's loop. Calls `done` once, later.
void call_keyspace(Router* router, KeyspaceCall call, KeyspaceDone done);
// For a job, which must await it at once. The reply is borrowed until the job suspends again.
Async<const KeyspaceReply*> ask_keyspace(Router* router, KeyspaceCall call);

// Whether the cluster is at kKeyspaceExtensionsLevel.
bool has_keyspace_extensions(const Router& router);
// Why a lease cannot have this TTL, which is positive, or null.
const char* keyspace_ttl_problem(const Router& router, uint64_t ttl_ms);
// Why a key or a value is too large for a keyspace, or null.
const char* keyspace_size_problem(const Router& router, std::string_view root,
                                  const KvVersionedOperation& operation);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_KEYSPACE_CALL_H_
