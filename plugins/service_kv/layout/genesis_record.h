// What a cluster is: minted once, synced on every node before the first of them serves
// (docs/formats/genesis.md).
#ifndef GREY_SERVICE_KV_GENESIS_RECORD_H_
#define GREY_SERVICE_KV_GENESIS_RECORD_H_

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "grey/status.h"
#include "layout/revision_floor.h"
#include "layout/settings.h"

namespace grey::kv {

using Uuid = std::array<uint8_t, 16>;

inline constexpr Uuid kNoUuid{};
// Hexadecimal with hyphens.
std::string uuid_text(const Uuid& uuid);
Uuid uuid_of(const uint8_t bytes[16]);

struct ClusterMember {
  uint32_t number = 0;  // place in the list of peers, from 1
  std::string node_id;
  Uuid instance{};
  std::string raft_address;
  std::string api_address;
};

// Of a node that was added to a cluster which was there already.
struct Admission {
  uint32_t number = 0;           // the node's; 0: it is one of the founders
  uint64_t control_replica = 0;  // the id of its replica of the control group

  bool operator==(const Admission&) const = default;
};

struct GenesisRecord {
  Uuid cluster_id{};
  ClusterSettings settings;
  // The founders, members[i].number == i + 1; for a node that was added, the members of that time.
  std::vector<ClusterMember> members;
  Admission admission;
  RevisionStart revisions = {};  // a node that was added knows only the lead

  // Each shard's log starts after this index; 0: the cluster was not restored.
  uint64_t begin_index() const {
    return revisions.first != 0 ? revisions.first : settings.restored.begin_index;
  }
  const ClusterMember* member(uint32_t number) const;
};

std::vector<uint8_t> encode_genesis_record(const GenesisRecord& record);
// `corruption`, or `incompatible` for a newer version.
Status decode_genesis_record(ByteView bytes, GenesisRecord* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_GENESIS_RECORD_H_
