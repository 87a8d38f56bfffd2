// Finds *stray* keys: ordinary keys under the prefix that is reserved for versioned keyspaces. From
// feature level 4 on, no client can reach them.
#ifndef GREY_SERVICE_KV_RESERVED_STRAY_SCAN_H_
#define GREY_SERVICE_KV_RESERVED_STRAY_SCAN_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "request/router.h"

namespace grey::kv {

inline constexpr size_t kMaxStrayKeys = 256;  // of one scan

struct StrayScan {
  uint64_t deadline_ns = 0;
  bool has_keyspaces = false;  // otherwise every key under the prefix is stray
  bool is_sample = false;      // it skips the rest of a large keyspace
  std::string from = {};       // the first key to examine
};

struct StrayKeys {
  KvCode code = KvCode::ok;
  std::string message;
  std::map<std::string, uint64_t> revisions;  // by key
  std::optional<std::string> next;            // the scan has ended before this key
  bool has_skipped = false;
};

// On the router's loop. Every member must support kRecordScanLevel.
Async<StrayKeys> find_stray_keys(Router* router, StrayScan scan);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RESERVED_STRAY_SCAN_H_
