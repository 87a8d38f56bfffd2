// The action "preview/NAME" runs the checks of the action NAME and changes nothing. It has its own
// name, and not an argument, so that an older node cannot mistake it for the change.
#ifndef GREY_SERVICE_KV_PREVIEWS_H_
#define GREY_SERVICE_KV_PREVIEWS_H_

#include <string>
#include <string_view>
#include <vector>

#include "cluster/admin_operations.h"

namespace grey::kv {

bool is_preview(const VerbRequest& request);

// `name` without "preview/".
std::string_view action_name(std::string_view name);

// Adds the preview of the action `name`, with the same permission. Without `run`, the action's own
// function serves it, and must check is_preview().
void add_preview(AdminTable* actions, const std::string& name,
                 decltype(AdminOperation::run) run = nullptr);

// The response if the change would be accepted. A refusal is the action's own error.
Document preview_document(bool would_change, const std::vector<std::string>& warnings = {});

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_PREVIEWS_H_
