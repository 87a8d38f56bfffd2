// The settings of a cluster: from YAML at genesis, from the genesis record ever after.
#ifndef GREY_SERVICE_KV_SETTINGS_H_
#define GREY_SERVICE_KV_SETTINGS_H_

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "grey/glue/wire.h"
#include "grey/host.h"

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

// Without `restored`.
void encode_settings(const ClusterSettings& settings, VectorWriter* writer);
// False when they are cut short or impossible.
bool decode_settings(WireReader* reader, ClusterSettings* out);

// What stands behind the settings where there is a backup.
void encode_restored(const RestoredFrom& restored, VectorWriter* writer);
bool decode_restored(WireReader* reader, RestoredFrom* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SETTINGS_H_
