// What the transactions of all loops of a node share.
#ifndef GREY_SERVICE_KV_TXN_SHARED_H_
#define GREY_SERVICE_KV_TXN_SHARED_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "grey/glue/ref.h"
#include "grey/host.h"
#include "grey/meter.h"
#include "shard/txn_id.h"

namespace grey::kv {

class HotKeys;
struct Operation;

// A transaction that was open during a recovery from a lost quorum. Some of its shards may have
// its writes and others not.
struct PartialTxn {
  TxnId id;
  uint32_t group = 0;      // in which it was found
  std::string key;         // one of its keys there; may be empty
  bool committed = false;  // how that group has resolved it
};

// Any loop.
class TxnShared {
 public:
  // Call it before anything else.
  void start(Host* host);

  TxnId next_id(uint32_t node);
  uint64_t current_age() const;
  // Later ids get higher births.
  void pass_floor(uint64_t floor);
  bool is_of_this_process(const TxnId& id) const { return id.nonce == nonce_; }

  std::function<void(const PartialTxn&)> report_partial;
  // By loop. Each takes a PartRole::member request, and resolves it as a group does a proposal.
  std::vector<std::function<void(Operation*)>> combiners;
  std::shared_ptr<HotKeys> hot_keys;
  Ref<Instrument> commits;
  Ref<Instrument> combined;
  Ref<Instrument> conflicts;
  Ref<Instrument> abandoned;
  Ref<Instrument> locks;
  Ref<Instrument> stuck_locks;

 private:
  Clock* clock_ = nullptr;
  uint32_t nonce_ = 0;
  std::atomic<uint64_t> birth_{0};
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_SHARED_H_
