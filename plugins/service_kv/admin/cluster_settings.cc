#include "admin/cluster_settings.h"

#include <algorithm>
#include <boost/json.hpp>

#include "layout/move_settings.h"
#include "layout/outages.h"
#include "layout/required_encryption.h"
#include "split/split_plan.h"

namespace grey::kv {
namespace {

using SettingValue = std::optional<int64_t>;

std::string setting_range(uint64_t min, uint64_t max, const char* note) {
  return "a number from " + std::to_string(min) + " to " + std::to_string(max) + note;
}

uint32_t replica_majority(const ClusterWish& cluster) {
  return cluster.replication_factor / 2 + 1;
}

boost::json::value get_factor(const ControlState& state) {
  return state.cluster.replication_factor;
}

std::string set_factor(SettingValue value, ControlState* state) {
  const int64_t members = std::ranges::count_if(state->members, [](const auto& each) {
    return each.second.belongs() && each.second.state != MemberPhase::draining;
  });
  // The factor may exceed the members only if they have become fewer.
  const auto most = std::max<int64_t>(members, state->cluster.replication_factor);
  if (value < 1 || value > most) return setting_range(1, most, "; add members to raise the limit");
  state->cluster.replication_factor = static_cast<uint32_t>(*value);
  state->cluster.factor_grows = false;
  return "";
}

template <uint32_t ClusterWish::*kQuorum>
boost::json::value get_quorum(const ControlState& state) {
  const uint32_t quorum = state.cluster.*kQuorum;
  return quorum == 0 ? replica_majority(state.cluster) : quorum;
}

template <uint32_t ClusterWish::*kQuorum>
std::string set_quorum(SettingValue value, ControlState* state) {
  const int64_t factor = state->cluster.replication_factor;
  if (value < 1 || value > factor) return setting_range(1, factor, " (the replication factor)");
  state->cluster.*kQuorum = static_cast<uint32_t>(*value);
  return "";
}

template <const MoveSetting& kSetting>
boost::json::value get_stored(const ControlState& state) {
  return kSetting.value_in(state);
}

template <const MoveSetting& kSetting>
std::string set_stored(SettingValue value, ControlState* state) {
  if (!value) {
    state->settings.erase(kSetting.name);
  } else if (kSetting.allows(static_cast<uint64_t>(*value))) {
    state->settings[kSetting.name] = std::to_string(*value);
  } else {
    return setting_range(kSetting.min, kSetting.max, kSetting.unit);
  }
  return "";
}

boost::json::value get_snapshot_rate(const ControlState& state) {
  if (kSnapshotRate.value_in(state) == 0) return nullptr;
  return get_stored<kSnapshotRate>(state);
}

// For a feature that is off without a record, as it is in an upgraded cluster. The default is that
// of a new cluster.
template <const MoveSetting& kSetting, int64_t kNewClusterValue>
std::string set_or_turn_off(SettingValue value, ControlState* state) {
  if (value == 0) return set_stored<kSetting>(std::nullopt, state);
  return set_stored<kSetting>(value.value_or(kNewClusterValue), state);
}

boost::json::value get_require_encryption(const ControlState& state) {
  return requires_encryption(state);
}

std::string set_require_encryption(SettingValue value, ControlState* state) {
  state->settings.erase(kRequireEncryption);
  if (value == 1) state->settings[kRequireEncryption] = "1";
  return "";
}

constexpr ClusterSetting kClusterSettings[] = {
    {"replication_factor", 0, false, get_factor, set_factor},
    {"write_quorum", 0, false, get_quorum<&ClusterWish::write_quorum>,
     set_quorum<&ClusterWish::write_quorum>},
    {"read_quorum", 0, false, get_quorum<&ClusterWish::read_quorum>,
     set_quorum<&ClusterWish::read_quorum>},
    {kSnapshotRate.name, kMoveSettingsLevel, true, get_snapshot_rate, set_stored<kSnapshotRate>},
    {kConcurrentMoves.name, kMoveSettingsLevel, true, get_stored<kConcurrentMoves>,
     set_stored<kConcurrentMoves>},
    {kSplitSize.name, kMoveSettingsLevel, true, get_stored<kSplitSize>,
     set_or_turn_off<kSplitSize, kNewClusterSplitSize>},
    {kRebuildAfter.name, kRebuildLevel, true, get_stored<kRebuildAfter>,
     set_or_turn_off<kRebuildAfter, kNewClusterRebuildAfterS>},
    {kRequireEncryption, kRequireEncryptionLevel, true, get_require_encryption,
     set_require_encryption, true},
};

// A majority is stored as 0, so that it follows the replication factor.
std::optional<Document> normalize_quorums(ClusterWish* cluster) {
  const uint32_t factor = cluster->replication_factor;
  const uint32_t majority = replica_majority(*cluster);
  for (uint32_t* quorum : {&cluster->write_quorum, &cluster->read_quorum}) {
    if (*quorum != 0 && (*quorum < majority || *quorum > factor)) {
      return bad_request("a quorum of " + std::to_string(*quorum) + " is invalid for " +
                         std::to_string(factor) + " replicas: it must be " +
                         std::to_string(majority) + " to " + std::to_string(factor));
    }
    if (*quorum == majority) *quorum = 0;
  }
  return std::nullopt;
}

}  // namespace

std::span<const ClusterSetting> all_cluster_settings() {
  return kClusterSettings;
}

boost::json::object settings_of(const ControlState& state) {
  boost::json::object out;
  for (const ClusterSetting& setting : kClusterSettings) out[setting.name] = setting.get(state);
  return out;
}

EditResult change_settings(const action::ChangeSettings& changes, ControlState* state) {
  const auto stored = [state] { return std::pair(state->cluster, state->settings); };
  const auto original = stored();
  for (const ClusterSetting& setting : kClusterSettings) {
    const auto change = changes.values.find(setting.name);
    if (change == changes.values.end()) continue;
    const auto before = stored();
    if (const std::string permitted = setting.set(change->second, state); !permitted.empty()) {
      return bad_request('"' + change->first + "\" is " +
                         std::to_string(change->second.value_or(0)) + ", but must be " + permitted);
    }
    if (state->cluster.level < setting.level && stored() != before) {
      return level_unavailable(*state, setting.level, change->first + " requires");
    }
  }
  if (const auto refusal = normalize_quorums(&state->cluster)) return *refusal;
  return stored() != original;
}

}  // namespace grey::kv
