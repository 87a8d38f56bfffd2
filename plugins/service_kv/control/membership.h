// How members come and go, as steps from one control state to the next. Each step stands for
// itself: whoever leads after a crash sees what is so and takes the next one.
#ifndef GREY_SERVICE_KV_CONTROL_MEMBERSHIP_H_
#define GREY_SERVICE_KV_CONTROL_MEMBERSHIP_H_

#include <cstdint>
#include <map>
#include <string>

#include "control/observations.h"
#include "grey/peers.h"
#include "layout/control_state.h"

namespace grey::kv {

// What a node that is to be added says of itself.
struct Newcomer {
  std::string node_id;
  Uuid instance{};
  Uuid cluster_id{};  // zero: it belongs to none
  std::string raft_address;
  std::string api_address;
  std::string gossip_address;
  std::string zone;
  bool encrypts = false;  // its data at rest
};

Newcomer newcomer_of(const PeerInfo& info);
// Empty, or why require_encryption excludes it.
std::string refuse_plaintext_newcomer(const ControlState& state, const Newcomer& newcomer);

// The running job of this kind about this subject; null: there is none.
Job* running_job(ControlState* state, JobKind kind, std::string_view subject);
Job& begin_job(ControlState* state, JobKind kind, std::string_view subject, uint64_t now_ms);
void end_job(Job* job, JobState how, std::string note, uint64_t now_ms);

// "" or why it cannot be added, with the remedy. It may have the name of the member `gives_way`.
std::string refuse_newcomer(const ControlState& state, const Newcomer& newcomer,
                            std::string_view address, uint32_t gives_way = 0);
// Gives it a number; it counts towards nothing until it is active.
Member& admit(ControlState* state, const Newcomer& newcomer, const std::string& address, Job* job,
              uint64_t now_ms);
// Likewise, in place of the member `old`, whose replicas it gets first. That one is given up by the
// same change if it is `dead`, and drained otherwise.
void replace(ControlState* state, uint32_t old, bool dead, const Newcomer& newcomer,
             const std::string& address, Job* job, uint64_t now_ms);

// Replaces a member with the same node on an empty data directory. If the member was still
// joining, its job continues with the new one.
void readmit_wiped(ControlState* state, uint32_t number, const Newcomer& newcomer, uint64_t now_ms);

// Removes a member that is still joining, and fails the job that brought it in. False, and nothing
// changed, for any other member.
bool fail_admission(ControlState* state, uint32_t number, const std::string& why, uint64_t now_ms);

// The member that the job moves replicas away from; 0 if there is none yet.
uint32_t drained_by(const Job& job);

// "" or why a member whose data directory is empty is not let in again by itself, now.
std::string why_not_readmit(const ControlState& state, const Observations& seen, uint32_t node);

// Why a member that is gone is refused, with the remedy, as a clause behind its name.
std::string why_gone(const ControlState& state, const Member& member);

// "" or why a member cannot be given up: it lives.
std::string why_not_give_up(const ControlState& state, const Observations& seen, uint32_t node);

// So long nobody may have heard a member that is given up.
inline constexpr uint64_t kSilentNs = 30'000'000'000;

// All that follows from what is seen: who knows the control state becomes active, who holds nothing
// any more is removed, who is silent for long enough is given up, who has moved gets its new
// address, and their jobs end.
// `silent_since_ns`: by number, of those that nobody hears, on the clock of `seen`.
void advance_members(ControlState* state, const Observations& seen,
                     const std::map<uint32_t, uint64_t>& silent_since_ns, uint64_t now_ms);

// How many groups still name the node: in their target or in the configuration in force. Groups
// that nothing is known of count.
uint32_t groups_on(const ControlState& state, const Observations& seen, uint32_t node);

// For a replacement that does not come about: the old member stays, unless it is gone already, and
// so does its successor if it has joined.
void keep_replaced(ControlState* state, const Job& job, uint64_t now_ms);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CONTROL_MEMBERSHIP_H_
