// One listen address, the keyspace that it serves, and what its connections share.
#ifndef GREY_PLUGINS_API_ETCD_ENDPOINT_H_
#define GREY_PLUGINS_API_ETCD_ENDPOINT_H_

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "grey/common/kv_versioned.h"
#include "grey/host.h"
#include "grey/kv_access.h"

namespace grey::etcd {

class MemberDirectory;
class SharedEvents;

inline constexpr char kDefaultKeyspace[] = "default";
// Kubernetes relies on progress requests only from etcd 3.5.13 on.
inline constexpr char kEtcdVersion[] = "3.5.16";

struct Settings {
  uint64_t max_request_bytes = 4 << 20;
  uint32_t max_txn_ops = 128;
  uint32_t max_streams = 1000;  // of one connection
  uint64_t max_connections = 10'000;
  uint64_t progress_interval_ns = 5'000'000'000;
};

// Any loop.
class Endpoint {
 public:
  struct Ids {
    uint64_t cluster = 0;
    uint64_t member = 0;
  };

  Endpoint(Host* owner, const Settings& limits, std::string name, std::string listen_address)
      : host(owner),
        settings(limits),
        keyspace(std::move(name)),
        address(std::move(listen_address)) {}

  // Zeros until the node has joined a cluster.
  Ids ids();
  uint64_t member_id(uint32_t node_number);
  // Returns the highest term so far. Patroni rejects a node whose term falls.
  uint64_t raise_term(uint64_t term);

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
  // These outlive the connections, and are set before the first one.
  KvAccess* access = nullptr;
  KvVersioned* service = nullptr;
  MemberDirectory* members = nullptr;
  // By loop, and common to all endpoints. Each is used only on its loop.
  std::vector<SharedEvents*> shared_events;

 private:
  std::atomic<uint64_t> cluster_id_{0};
  std::atomic<uint32_t> own_number_{0};
  std::atomic<uint64_t> term_{1};
  std::atomic<uint64_t> recent_until_ns_{0};
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_ENDPOINT_H_
