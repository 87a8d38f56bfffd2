// Finds one moment of all shards: a fence in each, with all writes held back while the last of them
// is being set (GroupRoute::set_fence says why that makes a cut).
#ifndef GREY_SERVICE_KV_CUT_H_
#define GREY_SERVICE_KV_CUT_H_

#include <memory>
#include <optional>
#include <string>

#include "request/router.h"
#include "shard/fence.h"

namespace grey::kv {

struct CutResult {
  KvCode code = KvCode::ok;
  std::string message;         // why there is none
  FenceId id{};                // of its fences
  uint64_t highest_index = 0;  // of a fence
  uint64_t held_us = 0;        // for how long writes waited, at most
  std::shared_ptr<const Topology> topology;  // the fences are in its live shards
  bool met_split = false;                    // it failed in a shard that splits
};

// On the router's loop. It takes some seconds at most, and writes wait for `hold_ns` at most.
// With a mark, the cut is a point of the shards' journals.
Async<CutResult> make_cut(Router* router, uint64_t hold_ns, std::optional<JournalMark> mark);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CUT_H_
