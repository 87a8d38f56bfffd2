// Keeps a member that has lost its disk from bootstrapping a second cluster, and reports on both
// sides if that has happened anyway.
//
// An empty data directory looks like a first start. The only evidence against that is that the
// other members keep dialling this address.
#ifndef GREY_SERVICE_KV_SPLIT_GUARD_H_
#define GREY_SERVICE_KV_SPLIT_GUARD_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "grey/foreign_peers.h"
#include "grey/glue/plugin.h"
#include "grey/notices.h"
#include "layout/topology.h"
#include "runtime/component.h"

namespace grey::kv {

// Members redial every 0.5 s, but may spend 1.5 s at a time searching at other addresses.
inline constexpr uint64_t kRedialWindowNs = 3'000'000'000;
// How long a caller counts as present after its last dial.
inline constexpr uint64_t kSightingNs = 5'000'000'000;
inline constexpr char kForeignCallerTopic[] = "cluster.foreign_caller";

// For an address that comes from an unverified hello, and ends up in the log and in JSON.
std::string printable_address(std::string address);

// Everything on loop 0.
class SplitGuard final : public JobComponent, private ForeignPeerObserver {
 public:
  SplitGuard(Host* host, std::vector<std::string> bootstrap_peers);

  // Why this node must not bootstrap now; empty if it may. `alone`: it needs no peer to do so.
  // Lowers `level` if the operator has nothing to do.
  std::string veto(bool alone, LogLevel* level) const;

  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  void stop(Stopped stopped) override;

 private:
  struct Caller {
    Uuid cluster_id{};
    std::string address;
  };
  // Evidence of another cluster. It expires unless it is renewed.
  struct Sighting {
    const char* topic = "";
    uint64_t expires_ns = 0;  // 0: there is none
    bool reported = false;
  };

  void on_foreign_caller(const PeerInfo* caller) noexcept override;
  void on_foreign_callee(uint32_t number, const char* address) noexcept override;
  Async<> count_down();
  void renew(Sighting* sighting);
  void report(Sighting* sighting, const std::string& problem);

  Host* host_;
  const std::vector<std::string> bootstrap_peers_;
  Ref<ForeignPeers> foreign_peers_;  // null if the host lacks it, like the next one
  Ref<Notices> notices_;
  // Counted down in ticks, so that time in which the loop does not run is not taken for silence.
  uint64_t wait_left_ns_ = 0;
  std::shared_ptr<const Topology> topology_;
  std::optional<Caller> caller_;  // the first of the latest sighting
  Sighting inbound_{.topic = kForeignCallerTopic};
  Sighting outbound_{.topic = "cluster.foreign_member"};
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SPLIT_GUARD_H_
