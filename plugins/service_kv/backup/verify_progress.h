// How far the comparison of all shards has come, and when the next one is due. Nodes store it and
// send it to each other (docs/formats/service-messages.md, 55). No I/O.
#ifndef GREY_SERVICE_KV_VERIFY_PROGRESS_H_
#define GREY_SERVICE_KV_VERIFY_PROGRESS_H_

#include <bitset>
#include <cstdint>
#include <optional>
#include <string>

#include "grey/bytes.h"
#include "layout/slots.h"

namespace grey::kv {

// Only a run that an operator has requested replaces a readable replica.
enum class VerifyTrigger { schedule, request };

// A round compares each shard once. It consists of runs, each of which skips the shards that
// earlier ones found equal. Times are Unix times in ms.
struct VerifyProgress {
  uint64_t round = 0;
  uint64_t version = 0;  // rises with each change within the round
  uint32_t owner = 0;    // the node of the latest run
  VerifyTrigger trigger = VerifyTrigger::schedule;
  bool is_running = false;  // that run has not reached the last shard; it may have been interrupted
  bool is_owed = false;     // no round has succeeded since the schedule began one
  uint64_t started_ms = 0;
  uint64_t scheduled_ms = 0;  // when the schedule last began a round; at first, `since_ms`
  std::bitset<kSlots> equal;

  // These outlast the rounds.
  uint64_t since_ms = 0;    // when the first node began to keep this record
  uint64_t success_ms = 0;  // the end of the last round that found all shards equal; 0: none

  void begin_round(VerifyTrigger cause, uint64_t now_ms);
  void begin_run(uint32_t node, VerifyTrigger cause);
  void found_equal(SlotRange slots);
  void end_run(uint64_t now_ms);
  // Takes what `other` knows better. Nodes that exchange their records end up with equal ones.
  void merge(const VerifyProgress& other, uint64_t now_ms);

  bool has_equal(SlotRange slots) const;
  // A period of 0 means that there is no schedule.
  bool is_round_due(uint64_t now_ms, uint64_t period_ms) const;
  bool is_overdue(uint64_t now_ms, uint64_t period_ms) const;

  bool operator==(const VerifyProgress&) const = default;
};

std::string encode_verify_progress(const VerifyProgress& progress);
std::optional<VerifyProgress> decode_verify_progress(ByteView bytes);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERIFY_PROGRESS_H_
