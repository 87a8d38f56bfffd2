// How large this node lets the history of a versioned keyspace become. Its writes carry the limit,
// so the smallest one among the nodes that write or hold a replica applies.
#ifndef GREY_SERVICE_KV_VERSIONED_HISTORY_LIMIT_H_
#define GREY_SERVICE_KV_VERSIONED_HISTORY_LIMIT_H_

#include <atomic>
#include <cstdint>
#include <string_view>

#include "layout/control_state.h"

namespace grey::kv {

// Any loop.
class HistoryLimit {
 public:
  // Replaces the default, unless it is 0. Call it before any other method.
  void configure(uint64_t bytes) { configured_bytes_ = bytes; }
  void set_disk(uint64_t free_bytes, uint64_t engine_bytes);

  // 0: there is none.
  uint64_t of(const ControlState& control, std::string_view root) const;

 private:
  uint64_t configured_bytes_ = 0;
  std::atomic<uint64_t> disk_share_bytes_{UINT64_MAX};
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERSIONED_HISTORY_LIMIT_H_
