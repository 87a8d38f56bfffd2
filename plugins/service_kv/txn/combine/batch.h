// Evaluates the members of a batch in order, on the records that its shards have locked. No I/O.
#ifndef GREY_SERVICE_KV_TXN_COMBINE_BATCH_H_
#define GREY_SERVICE_KV_TXN_COMBINE_BATCH_H_

#include <cstdint>
#include <forward_list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "shard/batch_steps.h"
#include "shard/txn_evaluation.h"
#include "txn/combine/member.h"

namespace grey::kv {

using BatchMembers = std::vector<std::unique_ptr<BatchMember>>;

// For the values that a batch reads, and again for its writes and results.
inline constexpr uint32_t kBatchValueBytes = 512 << 10;

// A batch's part in one shard.
struct BatchShard {
  struct Key {
    bool exclusive = false;
    bool starts_ttl = false;  // see KeyWrite
    StoredKey state;          // after the members so far
  };

  // The program and the body of its hold.
  Txn claims() const;
  std::vector<uint8_t> sessions() const;
  // False if the reply to the hold is malformed.
  bool take_state(ByteView reply);

  std::map<std::string_view, Key> keys;
  std::vector<BatchMember*> session_members;  // whose session is stored here
  size_t writers = 0;                         // members that need a revision
  bool is_stamped = false;

  bool is_held = false;  // and has a revision for each writer
  ShardTime time = 0;
  uint64_t lag_ms = 0;              // see HeldState
  std::vector<uint64_t> revisions;  // unused ones, the highest first
  Lock staged;
};

class TxnBatch {
 public:
  // The members outlive it.
  explicit TxnBatch(const BatchMembers* members);

  std::map<uint32_t, BatchShard>& shards() { return shards_; }  // by group
  // Evaluates the waiting members whose shards are held, as far as the memory allows, and returns
  // their number. Their writes are then in BatchShard::staged.
  size_t evaluate();

 private:
  bool has_values_of(const BatchMember& member) const;
  void evaluate_member(BatchMember* member);
  void stage_write(KeyWrite write, BatchShard* shard);
  std::string_view keep(std::string bytes);

  const BatchMembers* const members_;
  std::map<uint32_t, BatchShard> shards_;
  std::forward_list<std::string> kept_;  // what the staged locks borrow
  uint64_t bytes_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_COMBINE_BATCH_H_
