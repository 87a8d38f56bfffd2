// Learns where the other nodes serve each keyspace, for MemberList. Every node announces its listen
// addresses over the peer links (docs/formats/keyspaces.md, "Announcements").
#ifndef GREY_PLUGINS_API_ETCD_MEMBER_DIRECTORY_H_
#define GREY_PLUGINS_API_ETCD_MEMBER_DIRECTORY_H_

#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "grey/glue/plugin.h"
#include "grey/glue/ref.h"
#include "grey/kv_keyspace_probe.h"
#include "grey/peers.h"
#include "members/address_file.h"
#include "members/member_addresses.h"

namespace grey::etcd {

// On loop 0, except members().
class MemberDirectory final : private PeerHandler, private PeerObserver, private Task {
 public:
  struct Member {
    uint32_t number = 0;
    std::string node_id;
    std::string peer_address;
    std::string address;  // empty: it is down, and has never announced itself
    bool is_up = false;
    uint64_t failed_sends = 0;  // of announcements
  };

  // Blocking. `own` has the configured keyspaces.
  MemberDirectory(Host* host, KeyspaceAddresses own);

  void stop();
  // Each keyspace that it adds has the same port on every node, and the host of the default one.
  void set_own(KeyspaceAddresses own);
  // Those of the cluster's members that serve the keyspace, or may do so.
  std::vector<Member> members(const std::string& keyspace,
                              std::span<const KvClusterMember> cluster);

 private:
  uint32_t loop_of(uint32_t /*route*/) noexcept override { return 0; }
  void on_message(uint32_t from, uint32_t route, const BufferRef* payload,
                  const PeerInfo* info) noexcept override;
  void on_peer_up(const PeerInfo* info) noexcept override;
  void on_peer_down(uint32_t number, PeerDown reason) noexcept override;
  void on_self(uint32_t /*number*/) noexcept override {}
  void run() noexcept override;

  void save();
  void announce();
  void greet(uint32_t number);
  void send_to(uint32_t number, const std::string& bytes);
  std::string encode_known() const;

  Host* const host_;
  const KeyspaceAddresses configured_;
  AddressFile file_;
  bool is_unsaved_ = false;
  std::set<uint32_t> greeted_;  // since they came up
  Ref<Timer> timer_;
  std::mutex mutex_;  // for changes of the rest, and for reads on other loops
  KeyspaceAddresses own_;
  MemberAddresses known_;
  std::set<uint32_t> up_;
  std::map<uint32_t, uint64_t> failed_sends_;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_MEMBER_DIRECTORY_H_
