// Tolerant readers of JSON that a node has produced. Clients' input goes through schema.h instead.
#ifndef GREY_SERVICE_KV_ADMIN_JSON_FIELDS_H_
#define GREY_SERVICE_KV_ADMIN_JSON_FIELDS_H_

#include <boost/json.hpp>
#include <string>

namespace grey::kv {

// The JSON object in `text`; an empty one for anything else.
inline boost::json::object fields_of(const std::string& text) {
  boost::system::error_code failed;
  const boost::json::value value = boost::json::parse(text, failed);
  return !failed && value.is_object() ? value.get_object() : boost::json::object();
}

// "" if there is no string of that name.
inline std::string text_at(const boost::json::object& fields, const char* name) {
  const boost::json::value* value = fields.if_contains(name);
  return value && value->is_string() ? std::string(value->get_string()) : "";
}

inline bool flag_at(const boost::json::object& fields, const char* name) {
  const boost::json::value* value = fields.if_contains(name);
  return value && value->is_bool() && value->get_bool();
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_ADMIN_JSON_FIELDS_H_
