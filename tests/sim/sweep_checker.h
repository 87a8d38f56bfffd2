// Checks in a shard's log that its sweeps make progress.
#ifndef GREY_TESTS_SIM_SWEEP_CHECKER_H_
#define GREY_TESTS_SIM_SWEEP_CHECKER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>

#include "shard_replay.h"

namespace grey::sim {

class SweepChecker {
 public:
  // Call it before `replay` applies the entry. Returns a violation, or "".
  std::string check(const CommittedEntry& entry, const ShardReplay& replay);

 private:
  struct Listings {
    uint32_t count = 0;  // in a row, under the same lock or under none
    std::optional<kv::TxnId> last_lock;

    // False: there are too many.
    bool add(std::optional<kv::TxnId> lock);
  };

  void note_revokes(ByteView command, const ShardReplay& replay);
  std::string check_sweep(ByteView command, const ShardReplay& replay);

  uint64_t term_ = 0;
  // How often this term's sweeps have listed a key, with its expiry or its lease.
  std::map<std::tuple<std::string, uint64_t, LeaseId>, Listings> listed_;
  // How often they have listed an ended lease since they last listed one of its keys.
  std::map<LeaseId, uint32_t> listed_without_keys_;
  std::map<LeaseId, uint64_t> revoked_at_;  // in shard time, until a sweep meets it
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_SWEEP_CHECKER_H_
