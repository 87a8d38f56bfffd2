#include "request/write_gate.h"

#include <algorithm>

namespace grey::kv {

void WriteGate::expire(const GroupStatus& status, uint64_t now_ns) {
  std::erase_if(holds_, [&](const WriteHold& hold) {
    return status.role != GroupRole::leader || status.term != hold.term || now_ns >= hold.until_ns;
  });
}

std::optional<WriteHold> WriteGate::release(std::string_view owner) {
  const auto found = std::find_if(holds_.begin(), holds_.end(),
                                  [owner](const WriteHold& hold) { return hold.owner == owner; });
  if (found == holds_.end()) return std::nullopt;
  WriteHold released = std::move(*found);
  holds_.erase(found);
  return released;
}

}  // namespace grey::kv
