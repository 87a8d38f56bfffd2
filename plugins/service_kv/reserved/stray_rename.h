// Moves stray keys (stray_scan.h) to kRenamedKeysBegin, with their values and remaining TTLs.
//
// It needs no transaction, so it works at every feature level. A key is erased only after its copy
// is stored, and only if it is unchanged. Repeating it after a failure finishes the work.
#ifndef GREY_SERVICE_KV_RESERVED_STRAY_RENAME_H_
#define GREY_SERVICE_KV_RESERVED_STRAY_RENAME_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "reserved/stray_scan.h"

namespace grey::kv {

struct RenamedKeys {
  KvCode code = KvCode::ok;
  std::string message = {};
  uint64_t count = 0;
  // They stay, because the new name has another value, or a client has changed them meanwhile.
  std::vector<std::string> conflicts = {};
  std::optional<std::string> next;  // no key from this one on was tried
};

// On the router's loop.
Async<RenamedKeys> rename_stray_keys(Router* router, StrayKeys keys, uint64_t deadline_ns);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RESERVED_STRAY_RENAME_H_
