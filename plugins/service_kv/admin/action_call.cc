#include "admin/action_call.h"

#include <algorithm>
#include <array>
#include <boost/json.hpp>

#include "grey/common/client_identity.h"
#include "grey/common/text.h"

namespace grey::kv {
namespace {

constexpr std::array<std::string_view, 5> kDryRunFields = {"dry_run", "dry-run", "dryRun", "dryrun",
                                                           "plan"};
constexpr size_t kShownFieldNameBytes = 64;

// Actions without arguments were released without reading their body, so clients may send anything.
bool may_ignore_body(const ActionDeclaration& action, std::string_view body) {
  const auto is_mentioned = [body](std::string_view name) { return body.find(name) != body.npos; };
  return action.arguments.schema->fields.empty() &&
         action.unknown_fields == UnknownFields::ignored &&
         std::ranges::none_of(kDryRunFields, is_mentioned);
}

// These steps return what is wrong with the request, or "".
std::string parse_action_body(std::string_view body, boost::json::value* out) {
  boost::system::error_code failure;
  boost::json::parser parser;
  const size_t offset = parser.write(body.data(), body.size(), failure);
  if (failure) {
    return "the body is not JSON: " + failure.message() + " at byte offset " +
           std::to_string(offset);
  }
  *out = parser.release();
  return out->is_object() ? "" : "the body must be a JSON object";
}

std::string unsupported_dry_run(const ActionDeclaration& action, std::string_view field) {
  std::string text =
      "this operation does not take " + json_string(field) + ", so nothing was changed";
  if (!action.dry_run.has_preview) return text;
  return text + "; for a dry run, send the body to POST /v1/cluster/previews/" + action.name;
}

// Removes the dry-run fields that are not the action's own. They are refused rather than honoured,
// so that no client comes to rely on a field that an older node would ignore.
std::string take_foreign_dry_run_fields(const ActionCall& call, boost::json::object* fields) {
  for (const std::string_view name : kDryRunFields) {
    const boost::json::value* value = fields->if_contains(name);
    if (!value || call.action->arguments.schema->find(name)) continue;
    const bool is_harmless =
        value->is_null() || *value == false || (*value == true && call.is_dry_run);
    if (!is_harmless) return unsupported_dry_run(*call.action, name);
    fields->erase(name);
  }
  return "";
}

std::string find_unknown_field(const Schema& schema, const boost::json::object& fields) {
  const auto is_known = [&schema](const auto& field) {
    return schema.find(field.key()) != nullptr;
  };
  const auto* unknown = std::find_if_not(fields.begin(), fields.end(), is_known);
  if (unknown == fields.end()) return "";
  std::string available;
  for (const Schema::Field& field : schema.fields) {
    available.append(available.empty() ? "" : ", ").append(field.name);
  }
  return std::string("unknown ") + schema.field_noun + " " +
         json_string(to_utf8(redact_secrets(unknown->key(), kShownFieldNameBytes))) +
         (available.empty() ? "; this operation takes no arguments"
                            : " (available: " + available + ")");
}

// An older leader would refuse some of them.
void drop_null_fields(const Schema& schema, boost::json::object* fields) {
  for (const Schema::Field& field : schema.fields) {
    const boost::json::value* value = fields->if_contains(field.name);
    if (value && value->is_null() && !field.resets_on_null) fields->erase(field.name);
  }
}

bool asks_for_plan(const ActionDeclaration& action, const boost::json::object& fields) {
  if (!action.dry_run.plan_field) return false;
  const boost::json::value* value = fields.if_contains(action.dry_run.plan_field);
  return value && *value == true;
}

}  // namespace

std::optional<Document> parse_action_call(const VerbRequest& request, ActionCall* call) {
  const ActionDeclaration* action = find_action(request.name);
  if (!action) return unknown_action(request.name);
  call->action = action;
  call->request = {request.name, "", request.deadline_ns, request.client};

  boost::json::value body = boost::json::object();
  if (!request.body.empty()) {
    const std::string problem = parse_action_body(request.body, &body);
    if (!problem.empty() && !may_ignore_body(*action, request.body)) return bad_request(problem);
    if (!problem.empty()) body.emplace_object();
  }
  boost::json::object& fields = body.get_object();
  call->is_dry_run = call->is_preview() || asks_for_plan(*action, fields);

  const Schema& schema = *action->arguments.schema;
  std::string problem = take_foreign_dry_run_fields(*call, &fields);
  if (problem.empty() && action->unknown_fields == UnknownFields::refused) {
    problem = find_unknown_field(schema, fields);
  }
  if (problem.empty()) problem = check_field_types(schema, fields);
  if (!problem.empty()) return bad_request(problem);

  drop_null_fields(schema, &fields);
  call->arguments = action->arguments.read(body);
  if (action->node != ExecutingNode::receiver) call->request.body = boost::json::serialize(body);
  return std::nullopt;
}

Document unknown_action(const std::string& name) {
  return error_document(KvCode::not_implemented,
                        "this version does not implement the operation \"" + name + "\"");
}

}  // namespace grey::kv
