// Prints the service's action table as JSON, with each action's HTTP route, for actions_test.py.
#include "admin/action_table.h"

#include <array>
#include <boost/json.hpp>
#include <iostream>

#include "route_table.h"

namespace {

namespace json = boost::json;

// As JSON Schema.
json::object describe_schema(const grey::kv::Schema& schema) {
  // In the order of ValueKind.
  const json::value types = json::parse(R"([["boolean"], ["integer"], ["integer", "string"],
      ["integer", "string"], ["string"], ["array"], ["object"]])");
  json::object properties;
  json::array required;
  for (const auto& field : schema.fields) {
    properties[field.name] = describe_schema(*field.schema);
    if (field.is_required) required.emplace_back(field.name);
  }
  json::object out{{"type", types.at(static_cast<size_t>(schema.kind))},
                   {"properties", properties},
                   {"required", required}};
  if (schema.element) out["items"] = describe_schema(*schema.element);
  return out;
}

json::object describe_action(const grey::kv::ActionDeclaration& action) {
  // In the order of Method.
  constexpr std::array kMethods = {"GET", "HEAD", "PUT", "DELETE", "POST", "PATCH"};
  json::object out;
  out["schema"] = describe_schema(*action.arguments.schema);
  out["refuses_unknown"] = action.unknown_fields == grey::kv::UnknownFields::refused;
  out["has_preview"] = action.dry_run.has_preview;
  if (action.dry_run.plan_field) out["plan_field"] = action.dry_run.plan_field;
  for (const grey::http::Route& route : grey::http::all_routes()) {
    if (!route.operation || std::string_view(route.operation) != action.name) continue;
    out["method"] = kMethods.at(static_cast<size_t>(route.method));
    out["path"] = route.path;
    out["route_has_same_permission"] = route.permission == action.permission;
  }
  return out;
}

}  // namespace

int main() {
  json::object table;
  for (const auto& action : grey::kv::all_actions()) table[action.name] = describe_action(action);
  std::cout << table << '\n';
}
