// A cluster's settings are made at genesis and changed with `greyctl cluster set`; what a node's
// YAML says of them later has no effect, and somebody may rely on it.
#ifndef GREY_SERVICE_KV_SETTINGS_NOTICES_H_
#define GREY_SERVICE_KV_SETTINGS_NOTICES_H_

#include <string>
#include <vector>

#include "grey/host.h"
#include "layout/control_state.h"

namespace grey::kv {

// One sentence for each setting of which the YAML promises more, or another number of shards.
std::vector<std::string> settings_notices(ConfigView* yaml, const ControlState& state);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SETTINGS_NOTICES_H_
