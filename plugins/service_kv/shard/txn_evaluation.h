// Computes what a transaction's program does to a shard, without changing the shard. Operations
// see each other's effects, and each key is written once.
#ifndef GREY_SERVICE_KV_TXN_EVALUATION_H_
#define GREY_SERVICE_KV_TXN_EVALUATION_H_

#include <cstdint>
#include <forward_list>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "shard/txn.h"
#include "shard/user_keys.h"

namespace grey::kv {

// Whether the outcome aborts a transaction that asks for that. It is the same on every replica.
bool is_failure(TxnVerb verb, KvCode code);

// Borrows from the program and the evaluation.
struct BranchEffect {
  std::vector<TxnOutcome> outcomes;
  std::vector<KeyWrite> writes;
  bool fails = false;  // see is_failure()
};

class TxnEvaluation {
 public:
  // `result_bytes` limits the values that the gets of a branch return; with 0 they are not read.
  // The program outlives it.
  TxnEvaluation(const Txn* program, uint64_t result_bytes);

  // Keys that are only overwritten are then not read, and keep an outdated timer. The command `txn`
  // may use it only with Txn::puts_blindly, because released versions erase that timer.
  void skip_needless_reads() { reads_all_ = false; }
  // Call it first, and again after would_block.
  Status read(UserKeys* keys);
  // Instead of read(), for a program without versions and leases. `state_of(key)` is a StoredKey.
  template <typename StateOf>
  void assume(const StateOf& state_of) {
    for (auto& [name, key] : keys_) key.stored = state_of(name);
  }
  // A get asks for the version of a missing key, and the shard does not track erases. It must not
  // run before tracking_began().
  bool needs_erase_tracking() const;
  void tracking_began(uint64_t revision) { tracked_since_ = revision; }

  // After read(): finds out whether a key only awaits the sweep of its ended lease. May return
  // would_block.
  Status find_abandoned_key(UserKeys* keys, bool* found) const;

  bool compares_hold() const;
  // `revision` is given to the values that it writes.
  BranchEffect run(Branch branch, uint64_t revision, const AppliedClock& clock);
  // The same without a replica, at the shard time `now`.
  BranchEffect run_at(Branch branch, uint64_t revision, ShardTime now);

  // After read(): the whole size of all stored values.
  uint64_t stored_bytes() const;
  // The same for the keys that an append or touch of either branch names.
  uint64_t rewrite_target_bytes() const;
  // Of a key that the program reads.
  uint64_t value_size(ByteView key) const { return keys_.at(text_of(key)).stored.value_size; }

  // Of the keys that were read and exist; 0: none has a TTL.
  ShardTime soonest_expiry() const;

 private:
  struct Key {
    bool is_rewrite_target = false;
    uint64_t least = 0;   // bytes of the value that the effect depends on
    bool asked = false;   // the value is part of the result
    bool needed = false;  // something other than a plain put uses it
    bool version_compared = false;
    bool version_asked = false;
    StoredKey stored;
    uint64_t last_erase = 0;  // read only for the version of a missing key
  };

  std::string version_of(const Key& key) const;
  TxnOutcome get_version(const Key& key);

  const Txn* const program_;
  const uint64_t result_bytes_;
  bool reads_all_ = true;
  bool is_declined_ = false;  // an operation with kKvIfUnwatched has a watched key
  uint64_t tracked_since_ = 0;
  std::map<std::string_view, Key> keys_;
  std::map<LeaseId, bool> leases_alive_;  // those that operations attach keys to
  std::forward_list<std::string> made_;   // computed values
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TXN_EVALUATION_H_
