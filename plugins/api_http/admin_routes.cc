#include "admin_routes.h"

#include <boost/json.hpp>

#include "document_exchange.h"
#include "grey/common/base64.h"
#include "grey/common/text.h"
#include "grey/glue/blocked_loop.h"
#include "grey/plugin.h"

namespace grey::http {
namespace {

ExchangePtr act(Call& call, std::string arguments) {
  auto exchange = std::make_shared<DocumentExchange>(call.context, call.loop, call.operation,
                                                     std::move(arguments));
  exchange->operation = "admin";
  exchange->access = Access::everything;
  exchange->timeout_ms = call.timeout_ms;
  return exchange;
}

}  // namespace

ExchangePtr act_with(Call& call, const boost::json::object& arguments) {
  return act(call, boost::json::serialize(arguments));
}

ExchangePtr report_alive(Call& call) {
  const auto blocked = find_blocked_loop(call.context->host);
  if (blocked && !blocked->waits_for_disk) return fixed(json_response(503, "{\"alive\":false}\n"));
  return fixed(json_response(200, "{\"alive\":true}\n"));
}

ExchangePtr report_readiness(Call& call) {
  const std::string* scope = call.target->find("scope");
  if (scope && *scope == "node") call.operation = "readyz/node";
  if (scope && *scope != "node" && *scope != "cluster")
    return bad_request("scope must be cluster or node");
  return get_document(call);
}

ExchangePtr report_version(Call& call) {
  Identity identity = {};
  identity.struct_size = sizeof(identity);
  call.context->host->identity(&identity);
  KvNamespaces* namespaces = call.context->namespaces;
  const uint32_t level = namespaces ? namespaces->feature_level(call.loop) : 0;
  const boost::json::object version{
      {"version", std::string_view(identity.version)},
      {"api", "v1"},
      {"sdk", std::to_string(kSdkMajor) + "." + std::to_string(kSdkMinor)},
      {"feature_level", level == 0 ? boost::json::value(nullptr) : boost::json::value(level)},
      {"highest_feature_level", identity.highest_level}};
  return fixed(json_response(200, boost::json::serialize(version) + "\n"));
}

ExchangePtr list_plugins(Call& call) {
  return fixed(json_response(200, to_utf8(call.context->host->plugins_json()) + "\n"));
}

ExchangePtr get_document(Call& call) {
  auto exchange = std::make_shared<DocumentExchange>(call.context, call.loop, call.operation);
  exchange->operation = "admin";
  exchange->large_answer = true;
  return exchange;
}

ExchangePtr act_on_body(Call& call) {
  return act(call, string_of(call.request->body.view()));
}

ExchangePtr act_without_arguments(Call& call) {
  return act(call, "{}");
}

ExchangePtr act_on_name(Call& call) {
  return act_with(call, {{"name", to_utf8(std::string(call.path_parameter))}});
}

ExchangePtr preview_action(Call& call) {
  const std::string name = "preview/" + to_utf8(std::string(call.path_parameter));
  Call preview = call;
  preview.operation = name.c_str();
  return act_on_body(preview);
}

ExchangePtr act_on_job(Call& call) {
  const auto id = parse_number(call.path_parameter);
  return id ? act_with(call, {{"job", *id}}) : bad_request("the path must end with a job number");
}

ExchangePtr remove_member(Call& call) {
  bool force = false;
  bool plan = false;
  if (!call.read_boolean("force", &force) || !call.read_boolean("plan", &plan))
    return bad_request(call.error);
  return act_with(call, {{"member", call.path_parameter}, {"force", force}, {"plan", plan}});
}

ExchangePtr revoke_grant(Call& call) {
  boost::json::object arguments{{"identity", call.path_parameter}};
  if (const std::string* role = call.target->find("role")) arguments["role"] = *role;
  return act_with(call, arguments);
}

ExchangePtr delete_quota(Call& call) {
  const std::string* prefix = call.target->find("prefix");
  if (!prefix) return bad_request("the query parameter prefix is required");
  if (is_utf8(*prefix)) return act_with(call, {{"prefix", *prefix}});
  return act_with(call, {{"prefix_base64", to_base64(*prefix)}});
}

ExchangePtr read_audit_log(Call& call) {
  boost::json::object arguments;
  if (const std::string* kind = call.target->find("kind")) arguments["kind"] = to_utf8(*kind);
  if (const std::string* limit = call.target->find("limit"))
    arguments["limit"] = parse_number(*limit).value_or(0);
  return act_with(call, arguments);
}

}  // namespace grey::http
