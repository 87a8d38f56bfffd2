#include "routes.h"

#include <strings.h>

#include <boost/json.hpp>

#include "call.h"
#include "grey/common/client_identity.h"
#include "route_table.h"
#include "web_page.h"

namespace grey::http {
namespace {

constexpr uint64_t kExchangeBytes = 1024;  // of memory, for what an exchange is beside its bytes
// Parsed JSON can take 26 times its size, and the service parses these bodies on an event loop.
constexpr size_t kMaxActionBytes = 64 << 10;
// A recovery plan takes about 150 bytes for each of up to 16,384 shards.
constexpr size_t kMaxRecoveryPlanBytes = 3 << 20;

// The part of `path` that the placeholder matches, which is empty for a route without one.
std::optional<std::string_view> match(const Route& route, std::string_view path) {
  const std::string_view literal = route.path.substr(0, route.path.find('{'));
  const bool fits = route.path.ends_with('}') ? path.starts_with(literal) : path == literal;
  return fits ? std::optional(path.substr(literal.size())) : std::nullopt;
}

ExchangePtr refuse_method(std::string_view path) {
  // In the order of Method.
  constexpr const char* kNames[] = {"GET, HEAD", "HEAD", "PUT", "DELETE", "POST", "PATCH"};
  std::string allowed;
  for (const Route& route : all_routes()) {
    if (!match(route, path)) continue;
    allowed.append(allowed.empty() ? "" : ", ").append(kNames[static_cast<size_t>(route.method)]);
  }
  if (allowed.empty()) return fixed(error_response(404, "not_found", "no such path"));
  return method_not_allowed(allowed);
}

// Empty if the body is small enough. A value's size is checked together with its key's.
std::string body_refusal(const Route& route, const Call& call) {
  const uint64_t size = call.request->body.size();
  if (route.body == BodySchema::batch && size > call.context->max_batch_bytes) {
    return std::string(route.path == "/v1/txn" ? "the transaction" : "the batch") +
           " is larger than " + std::to_string(call.context->max_batch_bytes) +
           " bytes (limits.batch)";
  }
  // A preview has the limit of its action.
  const bool has_plan = route.body == BodySchema::plan && call.target->path.ends_with("/apply");
  const size_t limit = has_plan ? kMaxRecoveryPlanBytes : kMaxActionBytes;
  if ((route.body != BodySchema::action && route.body != BodySchema::plan) || size <= limit)
    return "";
  return "the request body exceeds this route's limit of " + std::to_string(limit) + " bytes";
}

// A route without a body ignores one, but must not make a change that was meant as a dry run.
bool ignores_dry_run(const Route& route, const Call& call) {
  if (route.body != BodySchema::none || route.method == Method::get) return false;
  const std::string_view body = text_of(call.request->body.view());
  if (body.empty()) return false;
  boost::system::error_code failure;
  const boost::json::value parsed = boost::json::parse(body.substr(0, kMaxActionBytes), failure);
  const boost::json::object* fields = parsed.if_object();
  for (const std::string_view name : {"dry_run", "dry-run", "dryRun", "dryrun", "plan"}) {
    if (!fields && body.find(name) != body.npos) return true;
    const boost::json::value* value = fields ? fields->if_contains(name) : nullptr;
    if (value && !value->is_null() && *value != false) return true;
  }
  return false;
}

ExchangePtr serve(const Route& route, Call& call) {
  const bool is_final = route.operation == nullptr;
  const char* name = is_final ? route.path.data() : route.operation;
  if (auto denial = call.check_permission(route.permission, name, is_final, call.path_parameter)) {
    return denial;
  }
  if (route.query != kAnyQuery && !call.check_query(route.query)) return bad_request(call.error);
  if (const std::string refusal = body_refusal(route, call); !refusal.empty()) {
    return fixed(error_response(413, "too_large", refusal));
  }
  if (ignores_dry_run(route, call)) {
    return bad_request(
        R"(this route takes no "dry_run" or "plan" in its body; nothing was changed)");
  }
  call.operation = route.operation;
  return route.handle(call);
}

RouteClass class_of(const Route& route) {
  if (route.permission == KvPermission::none) return RouteClass::health;
  if (route.operation && std::string_view(route.operation) == "lease_keep_alive") {
    return RouteClass::keep_alive;
  }
  const bool administers = route.permission == KvPermission::cluster_read ||
                           route.permission == KvPermission::cluster_write ||
                           route.permission == KvPermission::admin ||
                           route.path == "/v1/access/whoami";
  return administers ? RouteClass::administration : RouteClass::data;
}

ExchangePtr route_path(Call& call) {
  const std::string& path = call.target->path;
  if (path == "/" && call.context->has_console)
    return fixed(error_response(404, "not_found", "no such path; the web console is at /ui"));
  if (path == "/v1/kv/") return bad_request("the key is empty");
  const Method method = call.request->method == Method::head ? Method::get : call.request->method;
  for (const Route& route : all_routes()) {
    const auto parameter = route.method == method ? match(route, path) : std::nullopt;
    if (!parameter) continue;
    call.path_parameter = *parameter;
    return serve(route, call);
  }
  return refuse_method(path);
}

// A form of a web page cannot send it, so no page can post without asking first.
bool is_json(std::string_view media_type) {
  const std::string_view name = media_type.substr(0, media_type.find_first_of("; \t"));
  constexpr std::string_view kJson = "application/json";
  return name.size() == kJson.size() && strncasecmp(name.data(), kJson.data(), name.size()) == 0;
}

ExchangePtr route_call(Call& call) {
  const Request& request = *call.request;
  if (auto refusal = refuse_by_origin(request, call.context->hosts, call.context->member_hosts)) {
    return fixed(std::move(*refusal));
  }
  if (request.method == Method::post && request.content_type && !is_json(*request.content_type)) {
    return fixed(error_response(
        415, "not_json", "POST requires Content-Type: application/json; use PUT to write a value"));
  }
  return route_path(call);
}

}  // namespace

ExchangePtr route(const ApiContext* context, Loop* loop, Request request) {
  const auto target = parse_target(request.target, context->plus_is_space);
  auto event_source = EventSourceClient::of(request);
  const uint64_t request_bytes =
      request.held_bytes + kExchangeBytes + (event_source ? event_source->last_event_id.size() : 0);
  ExchangePtr exchange;
  if (!target) {
    exchange = bad_request(
        "malformed request target: expected a path or http://HOST/PATH; percent-encode all "
        "characters except letters, digits and -._~/");
  } else {
    Call call{context, loop, &request, &*target};
    exchange = route_call(call);
    exchange->deferred_checks = std::move(call.deferred_checks);
  }
  exchange->head_only = request.method == Method::head;
  exchange->keep_alive = request.keep_alive;
  exchange->request_bytes = request_bytes;
  exchange->event_source = std::move(event_source);
  return exchange;
}

RouteClass classify(const Request& request) {
  const auto target = parse_target(request.target);
  if (!target) return RouteClass::data;
  const Method method = request.method == Method::head ? Method::get : request.method;
  for (const Route& route : all_routes()) {
    if (route.method == method && match(route, target->path)) return class_of(route);
  }
  return RouteClass::data;
}

}  // namespace grey::http
