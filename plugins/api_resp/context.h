// What all connections share.
#ifndef GREY_PLUGINS_API_RESP_CONTEXT_H_
#define GREY_PLUGINS_API_RESP_CONTEXT_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "grey/glue/kv_calls.h"
#include "grey/glue/ref.h"
#include "grey/host.h"
#include "grey/kv_access.h"
#include "grey/kv_namespaces.h"
#include "grey/kv_transactions.h"
#include "login.h"
#include "notifications/notification_flags.h"

namespace grey::resp {

class ClientRegistry;
class CommandStats;
class Databases;
class KeyCounts;
class KeyTurns;
class NodeBus;
class OptimisticQueue;
class Pacer;
class PubSub;
class RequestMetrics;
class ScanPlaces;
class ScriptCache;

// The unbound interfaces of the service.
struct Services {
  KvService* kv = nullptr;
  KvTransactions* txns = nullptr;
  KvNamespaces* namespaces = nullptr;
  KvAccess* access = nullptr;  // null: the service has no access control
};

// From the configuration; plugin.cc documents the plugin's own.
struct Settings {
  uint64_t most_bytes = 16 << 20;  // limits.batch: of one command, and of a reply
  uint64_t value_bytes = 8 << 20;  // limits.value
  uint64_t pipeline_bytes = 64 << 20;
  uint64_t subscriber_bytes = 32 << 20;
  uint64_t max_connections = 10'000;
  uint64_t script_timeout_ns = 1'000'000'000;
  uint64_t script_memory_bytes = 64 << 20;
  uint64_t script_cache_bytes = 64 << 20;  // these two follow runtime.memory
  uint64_t message_queue_bytes = 64 << 20;
  uint64_t slowlog_ns = 100'000'000;
  bool strict_order = true;
  bool cross_shard_pipelines = true;
  bool allow_flush = false;
  bool scripting = true;
  NotificationFlags notifications;
  std::string address;

  // Whether so many pipelined writes may share a cross-shard transaction. It locks keys of healthy
  // shards when its home shard fails, which only a bulk load gains enough to risk.
  bool is_bulk_load(size_t writes) const {
    constexpr size_t kMaxShortPipeline = 16;
    return cross_shard_pipelines && writes > kMaxShortPipeline;
  }
};

struct Context {
  // On loop 0, in the plugin's start().
  Context(Host* owner, Services interfaces, Settings values);
  ~Context();

  // Whether the features of level 3 may be used. While the level is not known they are tried, and
  // the service decides.
  bool is_finalized(Loop* loop) const;
  // On loop 0, after the last client has gone. Completes when no callback is outstanding.
  void stop(Completion* done);

  Host* const host;
  const Services services;
  Settings settings;
  const std::string version;  // of greyd
  std::atomic<bool> stopping{false};
  std::atomic<bool> runs_long_script{false};
  std::atomic<uint32_t> half_closed_readers{0};  // connections that may finish a long read
  const std::unique_ptr<RequestMetrics> metrics;
  const std::unique_ptr<KvCalls> calls;
  const std::vector<std::shared_ptr<Pacer>> pacers;  // by loop
  const std::unique_ptr<NodeBus> bus;
  const std::unique_ptr<PubSub> pubsub;
  const std::unique_ptr<KeyTurns> turns;
  const std::unique_ptr<ScriptCache> scripts;
  const std::unique_ptr<ScanPlaces> places;
  const std::unique_ptr<Databases> databases;
  const std::unique_ptr<KeyCounts> key_counts;
  const std::unique_ptr<ClientRegistry> clients;
  const std::unique_ptr<CommandStats> stats;
  std::vector<std::unique_ptr<OptimisticQueue>> queues;  // by loop
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_CONTEXT_H_
