// The changes that administrators make to the access rules. Does no I/O.
#ifndef GREY_SERVICE_KV_RULE_EDITS_H_
#define GREY_SERVICE_KV_RULE_EDITS_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "access/policy.h"

namespace grey::kv {

struct EditError {
  uint32_t http_status;
  std::string message;
};

// Changes the rules, or throws EditError. It may be applied more than once.
using RuleEdit = std::function<void(AccessRules*)>;

struct NewToken {
  TokenHash hash{};
  uint64_t now_ms = 0;
};

// Parses the action `name`, such as "access/roles/set", with its JSON arguments. Throws EditError.
// `token` is used only by "access/tokens/create" and "access/tokens/rotate".
RuleEdit parse_rule_edit(std::string_view name, const std::string& arguments,
                         const NewToken& token);

// Forgets the replaced secrets whose overlap has ended.
void drop_ended_overlaps(AccessRules* rules, uint64_t now_ms);

// Throws EditError unless `client` may make the change by the rules that it replaces, and an
// administrator is left afterwards. `enables`: the client itself must be that administrator.
void check_rule_change(const Policy& before, const Policy& after, const Presented& client,
                       bool enables, uint64_t now_ms);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RULE_EDITS_H_
