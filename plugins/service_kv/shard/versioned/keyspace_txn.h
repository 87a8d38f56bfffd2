// Evaluates a range, a put, a delete or a transaction. It collects the writes and stores them last,
// so a refusal changes nothing.
#ifndef GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_TXN_H_
#define GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_TXN_H_

#include "shard/versioned/count_cache.h"
#include "shard/versioned/keyspace_run.h"

namespace grey::kv {

class KeyspaceWriter;

// A live run has `counts` and no `writer`; a log entry has the opposite.
Async<> run_keyspace_txn(KeyspaceRun* run, KeyspaceWriter* writer, CountCache* counts);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SHARD_VERSIONED_KEYSPACE_TXN_H_
