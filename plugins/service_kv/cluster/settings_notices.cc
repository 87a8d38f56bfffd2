#include "cluster/settings_notices.h"

#include <algorithm>

namespace grey::kv {
namespace {

uint32_t quorum_of(uint32_t given, const ClusterWish& cluster) {
  return given != 0 ? given : cluster.replication_factor / 2 + 1;
}

}  // namespace

std::vector<std::string> settings_notices(ConfigView* yaml, const ControlState& state) {
  const ClusterWish& in_force = state.cluster;
  // What nobody has given follows from bootstrap_peers, which need not name all members.
  const uint32_t peers = std::max(yaml->count("cluster.bootstrap_peers"), 1u);
  const uint32_t factor = std::min(peers, kUsualFactor);
  const struct {
    const char* name;
    uint32_t value;
    uint32_t usual;
    bool fixed;
  } settings[] = {
      {"shards", in_force.shards, 0, true},
      {"replication_factor", in_force.replication_factor, factor, false},
      {"write_quorum", quorum_of(in_force.write_quorum, in_force), factor / 2 + 1, false},
      {"read_quorum", quorum_of(in_force.read_quorum, in_force), factor / 2 + 1, false},
  };
  std::vector<std::string> out;
  for (const auto& [name, value, usual, fixed] : settings) {
    const int64_t said = yaml->integer((std::string("storage.") + name).c_str(), value);
    // After a split, storage.shards no longer describes the cluster, whatever its value.
    if (fixed && state.shard_map().shards() != value) continue;
    // Who has more copies than the configuration speaks of lacks nothing, and may have grown.
    if (fixed ? said == value : said <= value || said == usual) continue;
    const std::string text = std::to_string(said);
    out.push_back(
        "ignoring configured storage." + std::string(name) + " " + text + ": the cluster uses " +
        std::to_string(value) + ", which remains active" +
        (fixed ? ", fixed at bootstrap"
               : "; run greyctl cluster set " + std::string(name) + "=" + text + " to change it"));
  }
  return out;
}

}  // namespace grey::kv
