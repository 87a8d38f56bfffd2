// The JSON documents of /v1/access. Pure functions; no document contains a secret or its hash.
#ifndef GREY_SERVICE_KV_RULE_DOCUMENTS_H_
#define GREY_SERVICE_KV_RULE_DOCUMENTS_H_

#include <boost/json/object.hpp>
#include <string>
#include <vector>

#include "access/policy.h"

namespace grey::kv {

boost::json::object status_json(const AccessRules& rules, bool confirmed);
boost::json::object roles_json(const AccessRules& rules);
boost::json::object token_json(const std::string& name, const TokenRecord& token, uint64_t now_ms);
boost::json::object tokens_json(const AccessRules& rules, uint64_t now_ms);
boost::json::object grants_json(const AccessRules& rules);
boost::json::object whoami_json(const Principal& principal, KvAccessMode mode);

// Points out prefixes that look like patterns.
std::vector<std::string> role_warnings(const Role& role);

// The weaknesses of the rules that an operator should know. `mtls`: peers are authenticated.
std::vector<std::string> rule_warnings(const AccessRules& rules, bool mtls);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_RULE_DOCUMENTS_H_
