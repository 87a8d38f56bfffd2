// The log commands of two-phase commit and their replies (docs/formats/transactions.md).
#ifndef GREY_SERVICE_KV_TXN_STEPS_H_
#define GREY_SERVICE_KV_TXN_STEPS_H_

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "shard/command.h"
#include "shard/txn.h"
#include "shard/txn_id.h"

namespace grey::kv {

// Limits the values in one shard's reply, and so what is read for it.
inline constexpr uint32_t kMaxResultBytes = 16 << 20;
// The feature level of TxnPart::defers_ttls and TxnList::stamp.
inline constexpr uint32_t kDeferredTtlLevel = 4;
// The feature level of every PartRole but `plain`.
inline constexpr uint32_t kCombineLevel = 5;

// What a part has to do with shared commits (txn/combine/batch_commit.h).
enum class PartRole : uint8_t {
  plain = 0,
  combinable = 1,  // a prepare that is refused instead of joining a queue for its keys
  hold = 2,        // a prepare that only locks and reads the keys of a batch
  stage = 3,       // a prepare that adds the batch's writes to that lock
  member = 4,      // a whole transaction on its way to a combiner; never in a log
};

// One shard's share of a transaction, as a prepare or a commit. A commit without participants is a
// whole transaction and needs no id.
struct TxnPart {
  CommandType type = CommandType::commit;
  Txn program;
  TxnId id;
  uint64_t age = 0;     // the birth of the first attempt; the older transaction wins a conflict
  uint64_t epoch = 0;   // the cluster's recovery epoch
  uint32_t home = 0;    // the group that decides
  uint32_t shards = 0;  // that take part
  uint32_t result_bytes = kMaxResultBytes;
  bool holds_locks = false;  // in other shards, or may get them while this part waits
  bool defers_ttls = false;  // of a prepare: the TTLs that it sets start at its resolve
  PartRole role = PartRole::plain;
  ByteView body{nullptr, 0};  // from the role `hold` on; borrowed

  // Of a commit.
  bool abort_on_error = false;
  bool others_hold = true;            // all compares of the participants
  std::array<bool, 2> others_fail{};  // by branch: an operation of a participant fails
  std::vector<Participant> participants;
  std::optional<CommandSession> session;
  // By branch: the encoded RecalledResults that the session should remember, or nothing.
  std::array<std::string, 2> recalled;
};

// Resolve, verdict and finish. Only a resolve uses the branches, and a verdict has one item.
struct TxnList {
  CommandType type = CommandType::resolve;
  // Of a finish: the coordinator may not know the outcome yet.
  bool abandoned = false;
  std::vector<Resolution> items;
  ShardTime stamp = 0;  // of a resolve: the leader's time; 0: none
};

// These two go by the type alone.
bool is_txn_part(ByteView command);
bool is_txn_list(ByteView command);
// By the header alone.
bool is_member_request(ByteView command);

Buffer encode_txn_part(const TxnPart& part);
Buffer encode_txn_list(const TxnList& list);
// `corruption`, or `incompatible` when a newer version wrote it. The program borrows the bytes.
Status decode_txn_part(ByteView bytes, TxnPart* out);
Status decode_txn_list(ByteView bytes, TxnList* out);
// Decodes a part, or a plain transaction as the program of one. False for other commands.
bool decode_program(ByteView command, TxnPart* out);
// Returns the command unchanged if `stamp` is 0.
Buffer stamped_resolve(const Buffer& command, ShardTime stamp);
// 0: the part has no stamp.
uint64_t part_stamp_offset(ByteView command);

enum class TxnState : uint8_t {
  prepared = 1,   // `revision` is the entry's
  committed = 2,  // `holds` selects the branch
  aborted = 3,    // likewise, but an operation failed and nothing was written
  dropped = 4,    // it has not committed and never will; `revision` is the coordinator's floor
  forgotten = 5,  // it has committed and is resolved everywhere, or it never will commit
  read = 6,       // `revision` is the position from which it was read
  read_atomically = 7,  // likewise, and all values were current at one point in time
  unchanged = 8,        // since that position
  changed = 9,
  untracked = 10,  // a read needs the version of a missing key, and erases are not tracked
};

// Values borrow from what it was decoded from.
struct TxnReply {
  TxnState state = TxnState::dropped;
  bool holds = false;  // this shard's compares; from the home, those of all shards
  bool repeated = false;
  uint64_t revision = 0;
  ShardTime valid_until = 0;  // of a read: when the first of its keys expires; 0: never
  std::array<std::vector<TxnOutcome>, 2> outcomes = {};  // by branch
};

Buffer encode_txn_reply(const TxnReply& reply);
bool decode_txn_reply(ByteView bytes, TxnReply* out);

void write_participants(const std::vector<Participant>& participants, VectorWriter* writer);
std::vector<Participant> read_participants(WireReader* reader);
template <typename Bytes>
void write_resolutions(const std::vector<Resolution>& resolutions, WireWriter<Bytes>* writer) {
  writer->number(static_cast<uint32_t>(resolutions.size()));
  for (const Resolution& resolution : resolutions) {
    write_txn_id(resolution.id, writer);
    writer->number(static_cast<uint8_t>(resolution.branch));
  }
}
std::vector<Resolution> read_resolutions(WireReader* reader);

inline Buffer buffer_from(const std::vector<uint8_t>& bytes) {
  return Buffer::copy_of(ByteView{bytes.data(), bytes.size()});
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_STEPS_H_
