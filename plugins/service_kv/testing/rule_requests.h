// Turns a request into an edit of the access rules, without a service.
#ifndef GREY_SERVICE_KV_TESTING_RULE_REQUESTS_H_
#define GREY_SERVICE_KV_TESTING_RULE_REQUESTS_H_

#include <string>

#include "access/rule_edits.h"
#include "admin/action_call.h"

namespace grey::kv {

template <typename... Arguments>
RuleEdit rule_edit_among(const std::any& arguments) {
  RuleEdit edit;
  const auto take = [&edit](const auto* typed) {
    if (typed) edit = rule_edit(*typed);
  };
  (take(std::any_cast<Arguments>(&arguments)), ...);
  return edit;
}

// Throws EditError.
inline RuleEdit parse_rule_edit(const std::string& name, const std::string& body,
                                const NewToken& fresh) {
  using namespace action;
  ActionCall call;
  if (const auto refusal = parse_action_call({name, body}, &call)) {
    throw EditError{refusal->http_status, refusal->json};
  }
  if (name == "access/tokens/create") return rule_edit(call.arguments_as<CreateToken>(), fresh);
  if (name == "access/tokens/rotate") return rule_edit(call.arguments_as<RotateToken>(), fresh);
  return rule_edit_among<SetRole, DeleteRole, RevokeToken, AddGrant, RevokeGrant, EnableAccess,
                         DisableAccess>(call.arguments);
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TESTING_RULE_REQUESTS_H_
