// The changes that administrators make to the access rules. Does no I/O.
#ifndef GREY_SERVICE_KV_RULE_EDITS_H_
#define GREY_SERVICE_KV_RULE_EDITS_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "access/policy.h"
#include "admin/access_arguments.h"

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

// The edit of each action. They throw EditError for an invalid argument.
RuleEdit rule_edit(const action::SetRole& arguments);
RuleEdit rule_edit(const action::DeleteRole& arguments);
RuleEdit rule_edit(const action::CreateToken& arguments, const NewToken& fresh);
RuleEdit rule_edit(const action::RotateToken& arguments, const NewToken& fresh);
RuleEdit rule_edit(const action::RevokeToken& arguments);
RuleEdit rule_edit(const action::AddGrant& arguments);
RuleEdit rule_edit(const action::RevokeGrant& arguments);
RuleEdit rule_edit(const action::EnableAccess& arguments);
RuleEdit rule_edit(const action::DisableAccess& arguments);

// Forgets the replaced secrets whose overlap has ended.
void drop_ended_overlaps(AccessRules* rules, uint64_t now_ms);

// Removes the tokens that expired first until the rules fit in `max_bytes`, or none is left but
// `spared`. Returns their names.
std::vector<std::string> drop_expired_tokens(AccessRules* rules, size_t max_bytes,
                                             std::string_view spared, uint64_t now_ms);

// Throws EditError unless `client` may make the change by the rules that it replaces, and an
// administrator is left afterwards. `enables`: the client itself must be that administrator.
void check_rule_change(const Policy& before, const Policy& after, const Presented& client,
                       bool enables, uint64_t now_ms);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RULE_EDITS_H_
