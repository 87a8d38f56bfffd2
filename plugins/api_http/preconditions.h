// If-Match and If-None-Match (RFC 9110, 13.1).
#ifndef GREY_PLUGINS_API_HTTP_PRECONDITIONS_H_
#define GREY_PLUGINS_API_HTTP_PRECONDITIONS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "grey/kv.h"

namespace grey::http {

// A set of states in which a key may be: its revision, or 0 when it is missing. At first all.
struct KeyStates {
  std::vector<uint64_t> revisions;  // rising
  bool excluded = true;             // whether these are not in the set, and all others are

  bool contains(uint64_t revision) const;
  bool empty() const { return !excluded && revisions.empty(); }
};

// The states in which the condition of a field holds: "*" or a list of ETags; without a field, all.
// Tags that are not this service's are no revision's, and neither are weak ones in If-Match.
// A bare number counts as the same tag in quotes.
// Nothing for a field that is malformed or names no tag at all.
std::optional<KeyStates> states_of_if_match(const std::optional<std::string>& field);
std::optional<KeyStates> states_of_if_none_match(const std::optional<std::string>& field);

KeyStates intersection(const KeyStates& a, const KeyStates& b);

// Makes them the condition of a write. `states` is not empty and lives until the request has been
// submitted.
void set_condition(const KeyStates& states, KvRequest* request);

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_PRECONDITIONS_H_
