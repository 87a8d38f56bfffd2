// The log command that operates on leases, and its results (docs/formats/leases.md).
#ifndef GREY_SERVICE_KV_LEASE_COMMAND_H_
#define GREY_SERVICE_KV_LEASE_COMMAND_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "shard/command.h"
#include "shard/shard_clock.h"

namespace grey::kv {

inline constexpr uint64_t kLeaseStampOffset = 4;
inline constexpr uint32_t kMaxLeaseSteps = 256;  // in one command
// The feature level from which a close may have an amount.
inline constexpr uint32_t kSweptRevokeLevel = 4;
// The feature level from which a grant may have a session.
inline constexpr uint32_t kGrantSessionLevel = 4;

// All but a grant without a session can be repeated.
enum class LeaseVerb : uint8_t {
  // In the home shard.
  grant = 0,    // `amount`: how many leases the shard may have
  refresh = 1,  // a keep-alive
  look = 2,
  note = 3,   // `amount`: a group that now has a reference
  close = 4,  // starts a revoke. `amount`, unless 0: in how many ms the sweep finishes it
  // In the other shards. `amount`: in how many milliseconds to ask the home again.
  join = 5,  // creates a pending reference
  extend = 6,
  // In any shard. Starts to delete its keys; the outcome is `missing` once they are gone.
  end = 7,
  // Makes a pending reference live. `amount`: LeaseResult::pending of the join before the note.
  enable = 8,
};

struct LeaseStep {
  LeaseVerb verb = LeaseVerb::look;
  LeaseId id{};
  uint64_t amount = 0;
  // Of a grant: the owner. Otherwise the identity that must be the owner, or empty.
  std::string identity = {};
  std::optional<CommandSession> session = std::nullopt;  // of a grant that is alone in its command
};

enum class LeaseOutcome : uint8_t {
  done = 0,
  missing = 1,
  full = 2,
  not_owner = 3,
  serial_reused = 4,
  serial_expired = 5,
};

struct LeaseResult {
  LeaseOutcome outcome = LeaseOutcome::missing;
  // From the home, unless the lease is missing.
  uint64_t remaining_ms = 0;
  std::string owner = {};
  std::vector<uint32_t> groups = {};  // not for a refresh
  // Of a join: LeaseRecord::created while the reference is pending, and otherwise 0.
  // Of a grant with a session: lease_nonce() of the lease that the first attempt created.
  uint64_t pending = 0;
};

// The leader adds the stamp.
Buffer encode_lease_steps(const std::vector<LeaseStep>& steps);
// `corruption`, or `incompatible` when a newer version wrote it.
Status decode_lease_steps(ByteView bytes, ShardTime* stamp, std::vector<LeaseStep>* steps);

Buffer encode_lease_results(const std::vector<LeaseResult>& results);
bool decode_lease_results(ByteView bytes, std::vector<LeaseResult>* results);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LEASE_COMMAND_H_
