// A request for an action, with its arguments checked and parsed.
#ifndef GREY_SERVICE_KV_ADMIN_ACTION_CALL_H_
#define GREY_SERVICE_KV_ADMIN_ACTION_CALL_H_

#include <any>
#include <optional>

#include "admin/action_table.h"
#include "admin/relay.h"

namespace grey::kv {

struct ActionCall {
  template <typename Arguments>
  const Arguments& arguments_as() const {
    return std::any_cast<const Arguments&>(arguments);
  }
  template <typename Arguments>
  bool is() const {
    return arguments.type() == typeid(Arguments);
  }
  bool is_preview() const { return request.name.starts_with(kPreviewPrefix); }
  uint64_t deadline_ns() const { return request.deadline_ns; }

  const ActionDeclaration* action = nullptr;
  VerbRequest request;  // has a body only if another node may execute it
  std::any arguments;
  bool is_dry_run = false;  // a preview, or a request for the action's plan
};

// Returns the refusal of an invalid request. Callable on any loop. The receiving node must do this
// before it relays a request, because an older leader takes a field of the wrong type as absent.
std::optional<Document> parse_action_call(const VerbRequest& request, ActionCall* call);

Document unknown_action(const std::string& name);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ADMIN_ACTION_CALL_H_
