// Learns where the other nodes serve each keyspace, for MemberList. Every node announces its listen
// addresses over the peer links (docs/formats/keyspaces.md, "Announcements").
#ifndef GREY_PLUGINS_API_ETCD_MEMBER_DIRECTORY_H_
#define GREY_PLUGINS_API_ETCD_MEMBER_DIRECTORY_H_

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "grey/glue/plugin.h"
#include "grey/glue/ref.h"
#include "grey/peers.h"

namespace grey::etcd {

// From keyspace to "host:port".
using KeyspaceAddresses = std::map<std::string, std::string>;

std::string encode_announcement(const KeyspaceAddresses& addresses);
std::optional<KeyspaceAddresses> decode_announcement(ByteView bytes);

// On loop 0, except members().
class MemberDirectory final : private PeerHandler, private PeerObserver, private Task {
 public:
  struct Member {
    uint32_t number = 0;
    std::string node_id;
    std::string peer_address;
    std::string address;
  };

  // A wildcard host is replaced by the one that the node advertises.
  MemberDirectory(Host* host, KeyspaceAddresses own);

  void stop();
  // Those that serve the keyspace, including this node and members that are down.
  std::vector<Member> members(const std::string& keyspace);

 private:
  uint32_t loop_of(uint32_t /*route*/) noexcept override { return 0; }
  void on_message(uint32_t from, uint32_t route, const BufferRef* payload,
                  const PeerInfo* info) noexcept override;
  void on_peer_up(const PeerInfo* info) noexcept override;
  void on_peer_down(uint32_t number, PeerDown /*reason*/) noexcept override { up_.erase(number); }
  void on_self(uint32_t /*number*/) noexcept override {}
  void run() noexcept override;
  void announce_to(uint32_t number);

  Host* const host_;
  const KeyspaceAddresses own_;
  std::set<uint32_t> up_;
  Ref<Timer> timer_;
  std::mutex mutex_;
  std::map<uint32_t, KeyspaceAddresses> announced_;  // by node; guarded by mutex_
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_MEMBER_DIRECTORY_H_
