// Prints what each kind of request costs a simulated cluster, as lines of "REQUEST COUNTER VALUE".
// It is separate from greysim because it replaces operator new.
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <map>
#include <new>
#include <string>

#include "budget/budget_client.h"
#include "fault_free_cluster.h"

namespace grey::sim {
namespace {

// Only allocations on the event loops of this world count.
const testkit::SimWorld* counted_world = nullptr;
uint64_t allocations = 0;

void* allocate_counted(size_t bytes) {
  if (counted_world && counted_world->current_loop()) ++allocations;
  void* block = std::malloc(bytes);
  if (!block) std::abort();
  return block;
}

// The cluster must not be destroyed.
[[noreturn]] void exit_with(const std::string& problem) {
  std::fflush(stdout);
  if (!problem.empty()) std::fprintf(stderr, "greysim_budget: %s\n", problem.c_str());
  std::_Exit(problem.empty() ? 0 : 1);
}

class BudgetRun {
 public:
  explicit BudgetRun(const PluginSet& plugins) : cluster_(plugins, kNodeCount, kShardCount, 1) {
    const kv::ShardMap shards(kShardCount);
    for (uint32_t i = 0; i < kClientCount; ++i) clients_.emplace_back(i, shards);
  }

  [[noreturn]] void run() {
    if (const std::string problem = cluster_.settle(); !problem.empty()) exit_with(problem);
    counted_world = &cluster_.world();
    measure("put", &BudgetClient::put);
    measure("get", &BudgetClient::get);
    measure("transaction", &BudgetClient::transact);
    measure("etcd_update", &BudgetClient::etcd_update);
    measure("etcd_get", &BudgetClient::etcd_get);
    exit_with(cluster_.verdict());
  }

 private:
  static constexpr uint32_t kNodeCount = 3;
  static constexpr uint32_t kShardCount = 4;
  static constexpr uint32_t kClientCount = 10'000;
  static constexpr uint64_t kIntervalNs = 50 * testkit::kMicrosecondNs;
  // Covers the work that follows a response, such as deferred writes and the release of locks.
  static constexpr uint64_t kAftermathNs = 5 * testkit::kSecondNs;
  using Counts = std::map<std::string, uint64_t>;

  void measure(const std::string& name, BudgetClient::Request request) {
    send_round(name, request);  // creates the keys, and grows the buffers that are reused
    const Counts before = totals();
    send_round(name, request);
    for (const auto& [counter, total] : totals()) {
      std::printf("%s %s %.2f\n", name.c_str(), counter.c_str(),
                  static_cast<double>(total - before.at(counter)) / kClientCount);
    }
  }

  void send_round(const std::string& name, BudgetClient::Request request) {
    for (BudgetClient& client : clients_) {
      cluster_.any_daemon().on_service([&client, request](Loop* loop, KvService* service) {
        if (service) (client.*request)(loop, service);
      });
      cluster_.advance(kIntervalNs);
    }
    cluster_.advance(kAftermathNs);
    for (BudgetClient& client : clients_) {
      std::string problem = client.take_problem();
      if (!problem.empty()) exit_with(problem.insert(0, name + " failed: "));
    }
  }

  Counts totals() {
    Counts sum{{"allocations", allocations},
               {"log_entries", cluster_.applied_entries() / kNodeCount}};
    for (const SimDaemon& daemon : cluster_.daemons()) {
      sum["engine_reads"] += daemon.engine_operations().reads;
      sum["engine_writes"] += daemon.engine_operations().writes;
      sum["peer_messages"] += daemon.sent().messages();
      sum["peer_bytes"] += daemon.sent().bytes();
    }
    return sum;
  }

  FaultFreeCluster cluster_;
  std::deque<BudgetClient> clients_;
};

}  // namespace
}  // namespace grey::sim

// Not inlined, or GCC would report a mismatch between new and free().
[[gnu::noinline]] void* operator new(size_t bytes) {
  return grey::sim::allocate_counted(bytes);
}
[[gnu::noinline]] void* operator new[](size_t bytes) {
  return grey::sim::allocate_counted(bytes);
}
[[gnu::noinline]] void operator delete(void* block) noexcept {
  std::free(block);
}
[[gnu::noinline]] void operator delete[](void* block) noexcept {
  std::free(block);
}
[[gnu::noinline]] void operator delete(void* block, size_t /*bytes*/) noexcept {
  std::free(block);
}
[[gnu::noinline]] void operator delete[](void* block, size_t /*bytes*/) noexcept {
  std::free(block);
}

int main() {
  grey::sim::PluginSet plugins;
  std::string problem;
  if (!grey::sim::load_plugin_set("static", &plugins, &problem)) grey::sim::exit_with(problem);
  grey::sim::BudgetRun(plugins).run();
}
