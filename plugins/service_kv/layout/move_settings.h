// The cluster settings that determine how fast replicas move.
#ifndef GREY_SERVICE_KV_LAYOUT_MOVE_SETTINGS_H_
#define GREY_SERVICE_KV_LAYOUT_MOVE_SETTINGS_H_

#include <charconv>
#include <cstdint>
#include <string>

#include "layout/control_state.h"

namespace grey::kv {

inline constexpr uint32_t kMoveSettingsLevel = 4;  // the feature level

// A decimal number in the control state's record `setting/NAME`.
struct MoveSetting {
  const char* name;
  uint64_t min;
  uint64_t max;
  uint64_t default_value;
  const char* unit;  // follows the range in an error message

  bool allows(uint64_t value) const { return value >= min && value <= max; }

  uint64_t value_in(const ControlState& state) const {
    const auto found = state.settings.find(name);
    if (found == state.settings.end()) return default_value;
    const std::string& text = found->second;
    uint64_t value = 0;
    std::from_chars(text.data(), text.data() + text.size(), value);
    return allows(value) ? value : default_value;
  }
};

// Per node and direction. The default, 0, leaves the rate to each node's configuration.
inline constexpr MoveSetting kSnapshotRate = {"snapshot_rate", 64 << 10, uint64_t{64} << 30, 0,
                                              " bytes per second (64KiB to 64GiB)"};
// How many new replicas a node receives at once, and how many it sends as a leader.
inline constexpr MoveSetting kConcurrentMoves = {"concurrent_moves", 1, 64, 2, ""};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_LAYOUT_MOVE_SETTINGS_H_
