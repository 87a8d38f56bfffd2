#include "context.h"

#include <utility>

#include "bus/node_bus.h"
#include "databases.h"
#include "introspection/client_registry.h"
#include "introspection/command_stats.h"
#include "keyspace/key_counts.h"
#include "optimistic/key_turns.h"
#include "optimistic/optimistic_queue.h"
#include "pacer.h"
#include "pubsub/pubsub.h"
#include "request_metrics.h"
#include "scan_places.h"
#include "scripting/script_cache.h"

namespace grey::resp {
namespace {

constexpr uint32_t kRedisLevel = 3;

std::string daemon_version(Host* host) {
  Identity identity{};
  identity.struct_size = sizeof(identity);
  host->identity(&identity);
  return identity.version;
}

std::vector<std::shared_ptr<Pacer>> make_pacers(Host* host) {
  std::vector<std::shared_ptr<Pacer>> pacers(host->loop_count());
  for (uint32_t i = 0; i < pacers.size(); ++i) {
    pacers[i] = std::make_shared<Pacer>(host->loop(i), host->clock());
  }
  return pacers;
}

}  // namespace

Context::Context(Host* owner, Services interfaces, Settings values)
    : host(owner),
      services(interfaces),
      settings(std::move(values)),
      version(daemon_version(owner)),
      metrics(std::make_unique<RequestMetrics>(owner)),
      calls(std::make_unique<KvCalls>(owner, interfaces.kv)),
      pacers(make_pacers(owner)),
      bus(std::make_unique<NodeBus>(this)),
      pubsub(std::make_unique<PubSub>(this)),
      turns(std::make_unique<KeyTurns>(this)),
      scripts(std::make_unique<ScriptCache>(this)),
      places(std::make_unique<ScanPlaces>(this)),
      databases(std::make_unique<Databases>(this)),
      key_counts(std::make_unique<KeyCounts>(this)),
      clients(std::make_unique<ClientRegistry>(this)),
      stats(std::make_unique<CommandStats>(this)) {
  for (uint32_t i = 0; i < host->loop_count(); ++i) {
    queues.push_back(std::make_unique<OptimisticQueue>(this, host->loop(i)));
  }
}

Context::~Context() = default;

bool Context::is_finalized(Loop* loop) const {
  const uint32_t level = services.namespaces->feature_level(loop);
  return level == 0 || level >= kRedisLevel;
}

void Context::stop(Completion* done) {
  stopping = true;
  bus->stop([this, done] { calls->end(done); });
}

}  // namespace grey::resp
