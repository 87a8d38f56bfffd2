// Who belonged to the cluster when this node heard of it last, beside its replica of the control
// group: where that is lost, with the storage engine or a damaged log, this still says whom to ask.
#ifndef GREY_SERVICE_KV_KNOWN_MEMBERS_H_
#define GREY_SERVICE_KV_KNOWN_MEMBERS_H_

#include <functional>
#include <vector>

#include "grey/host.h"
#include "layout/topology.h"
#include "runtime/scope.h"

namespace grey::kv {

inline constexpr char kMembersPath[] = "service_kv/members";

// Everything on loop 0.
class KnownMembers final {
 public:
  using Recalled = std::function<void(const std::vector<ClusterMember>&)>;

  explicit KnownMembers(Host* host) : host_(host) {}

  // Calls back with those that the file names, if it is good and of this cluster.
  // Then keeps the file current until the scope stops.
  Async<> maintain(Scope* scope, Uuid cluster_id, Recalled recalled);
  // Writes the file anew if members have come, gone or moved since.
  void remember(const Topology& topology);

 private:
  struct Saved {
    uint64_t revision = 0;  // of the control state that it is of
    GenesisRecord record;
  };
  static Status load(Files* files, Saved* out);
  static Status save(Files* files, const Saved& saved);

  Host* host_;
  Saved wanted_;
  Signal changed_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_KNOWN_MEMBERS_H_
