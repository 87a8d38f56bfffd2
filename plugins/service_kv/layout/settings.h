// The settings of a cluster: from YAML at genesis, from the genesis record ever after.
#ifndef GREY_SERVICE_KV_SETTINGS_H_
#define GREY_SERVICE_KV_SETTINGS_H_

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "grey/host.h"
#include "layout/field_codec.h"
#include "layout/slots.h"

namespace grey::kv {

// The backup whose content a cluster begins with.
struct RestoredFrom {
  std::array<uint8_t, 16> backup{};
  uint64_t begin_index = 0;  // of the restored partitions, in term kBeginTerm; 0: no backup
  bool has_short_revisions = false;  // see layout/short_revisions.h

  bool operator==(const RestoredFrom&) const = default;
};
inline constexpr uint64_t kBeginTerm = 1;
// How far revisions jump where some that were given out may not be known any more: no cluster
// writes as many entries into one shard between a backup, or the last write that is left, and its
// end.
inline constexpr uint64_t kRevisionJump = uint64_t{1} << 32;

struct ClusterSettings {
  std::vector<std::string> peers;  // bootstrap_peers; empty: a cluster of one node
  uint32_t shards = 0;
  uint32_t replication_factor = 0;
  uint32_t write_quorum = 0;
  uint32_t read_quorum = 0;
  RestoredFrom restored = {};  // never from YAML

  bool operator==(const ClusterSettings&) const = default;
  uint32_t nodes() const { return peers.empty() ? 1 : static_cast<uint32_t>(peers.size()); }
};

ClusterSettings read_settings(ConfigView* config);

// "cluster.bootstrap_peers [a:1, b:1], storage.shards 32, ...".
std::string describe(const ClusterSettings& settings);

// "it has storage.shards 16; this node has storage.shards 32": only what differs, of two that do.
std::string describe_difference(const ClusterSettings& theirs, const ClusterSettings& own);

// "the data of snapshot 1a2b3c4d", or "no restored data".
std::string data_of(const ClusterSettings& settings);

inline constexpr auto kPeerAddressFields = [](auto& codec, Is<std::string> auto& address) {
  constexpr uint64_t kMaxAddressBytes = 300;
  codec(address);
  codec.require(address.size() <= kMaxAddressBytes);
};

// Without `restored`.
inline constexpr auto kSettingsFields = [](auto& codec, Is<ClusterSettings> auto& settings) {
  constexpr uint32_t kMaxPeers = 1024;
  codec.list(settings.peers, kPeerAddressFields, kMaxPeers);
  codec(settings.shards, settings.replication_factor, settings.write_quorum, settings.read_quorum);
  codec.require(settings.shards >= 1 && settings.shards <= kSlots);
  codec.require(settings.replication_factor >= 1 &&
                settings.replication_factor <= settings.nodes());
  codec.require(settings.write_quorum >= 1 && settings.read_quorum >= 1);
};

// These follow the settings of a cluster that was restored from a backup.
inline constexpr auto kRestoredFromFields = [](auto& codec, Is<RestoredFrom> auto& restored) {
  constexpr uint64_t kShortRevisionsBit = uint64_t{1} << 63U;
  uint64_t index = restored.begin_index | (restored.has_short_revisions ? kShortRevisionsBit : 0);
  codec(restored.backup, index);
  codec.derive(restored.begin_index, index & ~kShortRevisionsBit);
  codec.derive(restored.has_short_revisions, (index & kShortRevisionsBit) != 0);
  codec.require(restored.begin_index != 0);
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SETTINGS_H_
