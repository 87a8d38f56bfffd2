// What an action's handler returns. A handler only reads and checks. It describes its writes as a
// PlannedChange, which the dispatcher either previews or makes.
#ifndef GREY_SERVICE_KV_ADMIN_PLANNED_CHANGE_H_
#define GREY_SERVICE_KV_ADMIN_PLANNED_CHANGE_H_

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "admin/responses.h"

namespace grey::kv {

// Whether an edit has changed its copy of the control state, or the response that refuses it.
using EditResult = std::variant<bool, Document>;

// It lives until the response.
// Its functions may refer to the call and its arguments, but not to the handler's local variables.
struct PlannedChange {
  // Changes a copy of the newest control state, and runs again if another writer was faster.
  // `is_retry`: an earlier attempt was proposed, and may have succeeded without a reply. Optional.
  std::function<EditResult(ControlState* state, bool is_retry)> edit = nullptr;
  // Makes any other writes and responds, once the edit is durable. Never runs in a dry run.
  std::function<Async<Document>(bool has_edited)> finish = nullptr;
  // What a dry run reports if there is no edit.
  bool would_change = true;
  // For a dry run, after the edit. Optional.
  std::function<std::vector<std::string>()> warnings = nullptr;
  // The advice if the edit's outcome is unknown.
  const char* if_unconfirmed = kChangeIsRepeatable;
};

using HandlerResult = std::variant<Document, PlannedChange>;

// For a `finish` that has nothing to wait for.
inline Async<Document> respond_with(Document response) {
  co_return response;
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ADMIN_PLANNED_CHANGE_H_
