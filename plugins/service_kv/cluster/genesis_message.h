// The messages by which blank nodes become a cluster, and members tell one another who belongs to
// it.
#ifndef GREY_SERVICE_KV_GENESIS_MESSAGE_H_
#define GREY_SERVICE_KV_GENESIS_MESSAGE_H_

#include <vector>

#include "layout/genesis_record.h"
#include "layout/message.h"

namespace grey::kv {

// A restored node's input to the cluster's first revision. The highest of each field counts.
struct RevisionProposal {
  uint64_t wall_ms = 0;
  uint64_t minimum = 0;
};

struct GenesisMessage {
  MessageType type = MessageType::genesis_state;
  ClusterSettings settings;  // state: what the sender was configured with
  Uuid cluster_id{};     // state: of the record it holds, or zero; others without a record: of the
                         // cluster
  GenesisRecord record;  // offer, invitation, members_reply
  RevisionProposal revisions = {};  // state
};

std::vector<uint8_t> encode_genesis_message(const GenesisMessage& message);
// False when it is none of these or malformed.
bool decode_genesis_message(ByteView bytes, GenesisMessage* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_GENESIS_MESSAGE_H_
