// The one table of the settings that `greyctl cluster set` shows and changes.
#ifndef GREY_SERVICE_KV_ADMIN_CLUSTER_SETTINGS_H_
#define GREY_SERVICE_KV_ADMIN_CLUSTER_SETTINGS_H_

#include <boost/json/object.hpp>
#include <optional>
#include <span>
#include <string>

#include "admin/cluster_arguments.h"
#include "admin/planned_change.h"

namespace grey::kv {

struct ClusterSetting {
  const char* name;
  uint32_t level;    // the feature level from which it can be changed
  bool has_default;  // which null restores
  boost::json::value (*get)(const ControlState& state);
  // Returns "", or the permitted values if this is not one. An empty value is the default.
  std::string (*set)(std::optional<int64_t> value, ControlState* state);
  bool is_boolean = false;  // `set` then gets 1 or 0
};

// In the order in which they are shown and applied.
std::span<const ClusterSetting> all_cluster_settings();

boost::json::object settings_of(const ControlState& state);

// After a refusal, `state` is partly changed and must be discarded.
EditResult change_settings(const action::ChangeSettings& changes, ControlState* state);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ADMIN_CLUSTER_SETTINGS_H_
