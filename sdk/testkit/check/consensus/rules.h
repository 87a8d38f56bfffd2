// The rules of grey/consensus.h and of the headers it includes, as failure messages name them.
#ifndef GREY_TESTKIT_CHECK_CONSENSUS_RULES_H_
#define GREY_TESTKIT_CHECK_CONSENSUS_RULES_H_

#include <string>

#include "check/stage.h"

namespace grey::testkit::consensus {

struct Rule {
  const char* name;
  const char* statement;
};

inline constexpr Rule kCompletion{"completion", "every call completes exactly once"};
inline constexpr Rule kThreading{"threading",
                                 "callbacks run on the group's loop, and never inside the call"};
inline constexpr Rule kOutcome{"outcome", "a proposal's outcome tells the truth"};
inline constexpr Rule kOrder{"order", "entries are applied in order, without gaps"};
inline constexpr Rule kTimestamps{"timestamps", "entries carry the leader's clock, kept monotone"};
inline constexpr Rule kIntegrity{"integrity", "a proposed payload is applied unchanged, once"};
inline constexpr Rule kAgreement{"agreement", "all replicas apply the same entry at an index"};
inline constexpr Rule kDurability{"durability", "an entry is on disk before it is acknowledged"};
inline constexpr Rule kRetention{"retention", "the log is kept above durable_index()"};
inline constexpr Rule kOneLeader{"one leader", "each leadership has a term of its own"};
inline constexpr Rule kStatus{"status",
                              "status() is accurate, and group_changed() follows changes"};
inline constexpr Rule kFiles{"files", "all files are in the directory named after the plugin"};
inline constexpr Rule kLostLog{"corruption", "a replica that has lost its log does not serve"};
inline constexpr Rule kQuorum{"quorum", "commits and reads need a quorum of voters"};
inline constexpr Rule kFreshReads{
    "linearizable reads", "read_index() succeeds only once all earlier commits are applied"};
inline constexpr Rule kProgress{"progress", "a group with a connected quorum commits and applies"};
inline constexpr Rule kSnapshot{"snapshot", "a snapshot is transferred complete and unchanged"};
inline constexpr Rule kReconfigure{"reconfigure",
                                   "a valid change takes effect, and a refused one has none"};
inline constexpr Rule kTransfer{"transfer", "transfer() succeeds when another replica leads"};
inline constexpr Rule kStop{"stop", "stop() ends all calls and all use of the state machine"};
inline constexpr Rule kFailure{"failure", "a replica stops as `failed` when apply() fails"};
inline constexpr Rule kLifecycle{"replica lifecycle",
                                 "the log knows its replica until that is removed and dropped"};
inline constexpr Rule kOpening{"opening",
                               "open_group() succeeds, or returns `unsupported` with a reason"};

template <typename... Parts>
std::string concat(const Parts&... parts) {
  std::string text;
  (append_part(text, parts), ...);
  return text;
}

// Ends the check as failed.
[[noreturn]] void violated(Stage& stage, const Rule& rule, const std::string& evidence);

}  // namespace grey::testkit::consensus

#endif  // GREY_TESTKIT_CHECK_CONSENSUS_RULES_H_
