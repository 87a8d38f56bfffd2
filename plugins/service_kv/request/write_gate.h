// Holds all writes back at a shard's leader, before they are proposed, as a backup requires while
// it sets its fences. lock_queue.h does the same for single keys.
#ifndef GREY_SERVICE_KV_WRITE_GATE_H_
#define GREY_SERVICE_KV_WRITE_GATE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "grey/consensus.h"

namespace grey::kv {

struct WriteHold {
  std::string owner;  // identifies it for release()
  uint64_t term = 0;  // in which this replica leads
  uint64_t since_ns = 0;
  uint64_t until_ns = 0;
};

// Holds exist only in the leader's memory. Each ends at its deadline or with the leader's term.
class WriteGate {
 public:
  void hold(WriteHold hold) { holds_.push_back(std::move(hold)); }
  // Drops the holds that have ended.
  void expire(const GroupStatus& status, uint64_t now_ns);
  // Returns the owner's hold unless it has been dropped. Call expire() first.
  std::optional<WriteHold> release(std::string_view owner);
  void clear() { holds_.clear(); }

  bool empty() const { return holds_.empty(); }

 private:
  std::vector<WriteHold> holds_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_WRITE_GATE_H_
