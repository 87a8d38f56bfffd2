// What the verbs about the cluster read from their arguments, and the refusals that they share.
#ifndef GREY_SERVICE_KV_VERB_FIELDS_H_
#define GREY_SERVICE_KV_VERB_FIELDS_H_

#include <boost/json.hpp>

#include <string>

#include "cluster/documents.h"

namespace grey::kv {

// The JSON object in `body`; an empty one for anything else.
inline boost::json::object fields_of(const std::string& body) {
  boost::system::error_code failed;
  const boost::json::value value = boost::json::parse(body, failed);
  return !failed && value.is_object() ? value.get_object() : boost::json::object();
}

// "" if there is no text of that name.
inline std::string text_at(const boost::json::object& fields, const char* name) {
  const boost::json::value* value = fields.if_contains(name);
  return value && value->is_string() ? std::string(value->get_string()) : "";
}

inline bool flag_at(const boost::json::object& fields, const char* name) {
  const boost::json::value* value = fields.if_contains(name);
  return value && value->is_bool() && value->get_bool();
}

// Nobody could be asked: try again later.
inline Document nobody_leads(const std::string& why) {
  return error_document(503, "no_quorum", why + "; nothing was changed", true);
}

// `features` is a plural.
inline Document level_unavailable(const ControlState& state, uint32_t level,
                                  const std::string& features) {
  const std::string needs = features + " require feature level " + std::to_string(level);
  if (state.revision == 0 || state.cluster.next_level >= level) {
    return error_document(503, "starting", needs + ", which is not active yet; retry later", true);
  }
  return error_document(501, "not_implemented",
                        needs + "; upgrade all nodes, then run greyctl cluster finalize", false);
}

// It would do harm; the message says what to do instead.
inline Document unsafe(std::string_view why) {
  return error_document(409, "unsafe", why, false);
}

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VERB_FIELDS_H_
