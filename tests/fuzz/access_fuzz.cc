// Stored access rules and the bodies of all actions. The input is parsed as it is, and also used to
// mutate valid encodings, which reaches the nested fields.
#include <boost/json/serialize.hpp>
#include <cstdlib>

#include "access/rule_documents.h"
#include "access/rule_edits.h"
#include "grey/glue/bytes.h"
#include "testing/rule_requests.h"

namespace {

using namespace grey;
using namespace grey::kv;

constexpr std::pair<const char*, const char*> kValidEdits[] = {
    {"access/roles/set",
     R"({"name":"r","read":["a"],"write_base64":["/w=="],"cluster":"read","rate":5})"},
    {"access/tokens/create", R"({"name":"t","roles":["r"],"ttl":"90d"})"},
    {"access/tokens/rotate", R"({"name":"t","overlap":"1h","ttl":"30d"})"},
    {"access/grants/add", R"({"identity":"cert:*.a","roles":["r"]})"},
    {"access/enable", R"({"audit_only":false,"allow_plaintext":true})"},
    {"access/grants/revoke", R"({"identity":"cert:*.a","role":"r"})"},
    {"access/tokens/revoke", R"({"name":"t"})"},
    {"access/roles/delete", R"({"name":"r"})"},
};

std::string mutated(std::string bytes, std::string_view input) {
  for (size_t i = 0; i + 1 < input.size() && i < 6; i += 2) {
    bytes[static_cast<uint8_t>(input[i]) % bytes.size()] = input[i + 1];
  }
  return bytes;
}

void use_stored(const std::string& bytes) {
  AccessRules rules;
  if (!decode_access_rules(view_of(bytes), &rules).ok()) return;
  const Principal principal = Policy(rules, {}).authenticate({{}, "", {"b.a"}, "", true, true}, 1);
  boost::json::serialize(whoami_json(principal, rules.mode));
  boost::json::serialize(roles_json(rules));
}

// A rotation does nothing unless the secret differs from the token's.
NewToken new_token_for(std::string_view action) {
  return {{static_cast<uint8_t>(action.ends_with("rotate"))}, 0};
}

// Whatever an edit accepts must be stored without loss.
void try_edit(const char* name, const std::string& body, AccessRules rules) {
  try {
    parse_rule_edit(name, body, new_token_for(name))(&rules);
  } catch (const EditError&) {
    return;
  }
  AccessRules decoded;
  const Status status = decode_access_rules(view_of(encode_access_rules(rules)), &decoded);
  if (!status.ok() || decoded != rules) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string input = string_of({data, size});
  use_stored(input);
  for (const ActionDeclaration& action : all_actions()) {
    ActionCall call;
    const bool is_refused = parse_action_call({action.name, input}, &call).has_value();
    if (!is_refused && call.arguments.type() != *action.arguments.id) std::abort();
  }
  AccessRules rules;
  rules.generation = 1;
  for (const auto& [name, body] : kValidEdits) {
    try_edit(name, input, rules);
    try_edit(name, mutated(body, input), rules);
    parse_rule_edit(name, body, new_token_for(name))(&rules);
    use_stored(mutated(encode_access_rules(rules), input));
  }
  return 0;
}
