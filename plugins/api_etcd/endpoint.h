// One listen address, the keyspace that it serves, and what its connections share.
#ifndef GREY_PLUGINS_API_ETCD_ENDPOINT_H_
#define GREY_PLUGINS_API_ETCD_ENDPOINT_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "grey/host.h"
#include "grey/kv_access.h"
#include "grey/kv_versioned.h"

namespace grey::etcd {

class CallStats;
class ListAdmission;
class LogSyncTimes;
class MemberDirectory;
class SharedEvents;

inline constexpr char kDefaultKeyspace[] = "default";
// kubeadm requires 3.5.24. kube-apiserver relies on progress requests from 3.5.13 on.
inline constexpr char kEtcdVersion[] = "3.5.26";

// Whether it is three numbers with dots between them.
bool is_etcd_version(std::string_view text);
// Such as "3.5".
inline std::string minor_version_of(const std::string& version) {
  return version.substr(0, version.rfind('.'));
}

struct Settings {
  uint64_t max_request_bytes = 4 << 20;
  uint32_t max_txn_ops = 128;
  uint32_t max_streams = 1000;  // of one connection
  uint64_t max_connections = 10'000;
  uint64_t progress_interval_ns = 5'000'000'000;
  std::string version = kEtcdVersion;
};

// Counts over all connections of one event loop.
struct alignas(64) LoopTotals {
  uint64_t open_calls = 0;       // except long-lived ones
  uint64_t copying_clients = 0;  // see Client::set_copying()
};

// Any loop.
class Endpoint {
 public:
  struct Ids {
    uint64_t cluster = 0;
    uint64_t member = 0;
  };

  Endpoint(Host* owner, Settings limits, std::string name, std::string listen_address);

  // Zeros until the node has joined a cluster.
  Ids ids();
  uint64_t member_id(uint32_t node_number);
  // These return the highest so far, or 0 if none is known. Patroni rejects a node whose term
  // falls.
  uint64_t raise_term(uint64_t term);
  int64_t raise_revision(int64_t revision);
  int64_t highest_revision() const { return revision_.load(std::memory_order_relaxed); }

  // Replicas apply entries in batches, so for a moment only a linearizable read sees a new write.
  // An etcd member's serializable reads see the writes that it has acknowledged.
  void note_write(uint64_t now_ns);
  bool has_recent_write(uint64_t now_ns) const {
    return now_ns < recent_until_ns_.load(std::memory_order_relaxed);
  }

  Host* const host;
  const Settings settings;
  const std::string keyspace;
  const std::string address;
  const std::shared_ptr<const CallStats> stats;
  const std::shared_ptr<LogSyncTimes> log_sync_times;
  // These outlive the connections, and are set before the first one.
  KvAccess* access = nullptr;
  KvVersioned* service = nullptr;
  MemberDirectory* members = nullptr;
  // By loop, and common to all endpoints. Each is used only on its loop.
  std::vector<SharedEvents*> shared_events;
  std::vector<std::shared_ptr<ListAdmission>> lists;
  std::vector<std::shared_ptr<LoopTotals>> totals;
  std::atomic<uint32_t> snapshots{0};  // that are being sent
  std::atomic<uint64_t> refused_lists{0};

 private:
  std::atomic<uint64_t> cluster_id_{0};
  std::atomic<uint32_t> own_number_{0};
  std::atomic<uint64_t> term_{0};
  std::atomic<int64_t> revision_{0};
  std::atomic<uint64_t> recent_until_ns_{0};
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_ENDPOINT_H_
