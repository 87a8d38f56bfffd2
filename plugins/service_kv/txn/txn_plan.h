// Splits a transaction into one part per shard, and merges the shards' replies.
#ifndef GREY_SERVICE_KV_TXN_PLAN_H_
#define GREY_SERVICE_KV_TXN_PLAN_H_

#include <array>
#include <cstdint>
#include <vector>

#include "layout/shard_map.h"
#include "request/operation.h"
#include "shard/txn_steps.h"

namespace grey::kv {

// The result of a transaction, as KvTxnResponse describes it.
struct TxnAnswer {
  KvCode code = KvCode::ok;
  const char* message = "";  // "": the code's usual one
  bool held = false;
  bool repeated = false;
  bool aborted = false;
  uint32_t failed_operation = 0;
  std::vector<TxnOutcome> outcomes = {};  // they borrow from the replies
  bool may_be_applied = false;            // with kMoved: an attempt before the split may have been
};

// A shard's reply and the bytes that it borrows.
struct PartReply : TxnReply {
  // False unless the operation has succeeded with a well-formed reply.
  bool take(const Operation& operation);
  // Leaves out the values that withhold_values() does, and frees their memory.
  void drop_values();

  Buffer bytes;
};

// Replaces all but tiny values, which can only be those of gets, by the code.
void withhold_values(std::vector<TxnOutcome>* outcomes, KvCode code);

// It owns a copy of the keys and values.
class TxnPlan {
 public:
  struct Part {
    uint32_t group = 0;
    Txn program;
    std::array<std::vector<uint32_t>, 2> positions;  // by branch: its operations in the whole
  };

  TxnPlan(const Txn& txn, const ShardMap& map);

  // The last one is the home: the shard of the first key that is written. A retry therefore meets
  // its session there, whichever node coordinates it.
  const std::vector<Part>& parts() const { return parts_; }
  const Txn& txn() const { return txn_; }
  const Buffer& encoded() const { return encoded_; }
  // Each shard's share of the memory for values that are returned.
  uint32_t result_bytes() const { return result_bytes_; }

  bool has_gets() const { return has_gets_; }

  // Whether a failed operation of this part would abort the branch.
  bool fails(size_t part, Branch branch, const TxnReply& reply) const;
  // The encoded RecalledResults of the branch, from the replies of all parts but the home. Empty
  // if the branch is not remembered or cannot run.
  std::string recalled(Branch branch, const std::vector<PartReply>& replies) const;
  // `replies` is by part. The code is unknown_outcome if one does not fit its part.
  TxnAnswer merge(bool held, const std::vector<PartReply>& replies) const;

 private:
  const Buffer encoded_;
  Txn txn_;
  std::vector<Part> parts_;
  uint32_t result_bytes_ = 0;
  bool has_gets_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_PLAN_H_
