// Reading JSON documents for display: whatever is missing, null or of another shape reads as
// unknown.
#ifndef GREY_CLI_JSON_VIEW_H_
#define GREY_CLI_JSON_VIEW_H_

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <optional>
#include <string>

namespace greyctl {

// A scalar as text that is safe on a terminal; an empty string for null.
// Objects and arrays come as compact JSON.
std::string display(const boost::json::value& value);

// display() of the member, or an empty string.
std::string field(const boost::json::value& object, const char* name);

// The member, in milliseconds since 1970, as a UTC time. Empty if it is not such a number.
std::string time_field(const boost::json::value& object, const char* name);

// The member, or null when there is none.
const boost::json::value* member(const boost::json::value& object, const char* name);

// The member's elements. Throws Failure(kFailed) when it is not an array: then the document is not
// what the API promises, and an empty listing would be a lie.
const boost::json::array& array_field(const boost::json::value& object, const char* name);

// The bytes of an item's NAME, or of its NAME_base64. Throws Failure(kFailed) when it has neither.
std::string bytes_field(const boost::json::value& object, const std::string& name);

// The same, but null if it has neither.
std::optional<std::string> optional_bytes_field(const boost::json::value& object,
                                                const std::string& name);

// The reverse: sets NAME, or NAME_base64 if the bytes are not UTF-8.
void set_bytes_field(boost::json::object& object, const std::string& name, std::string_view bytes);

// The member as a count. Throws Failure(kFailed) if it is not one.
uint64_t count_field(const boost::json::value& object, const char* name);

// Whether the member is `true`.
bool is_true(const boost::json::value& object, const char* name);

// The member "ttl" in readable units, or an empty string.
std::string ttl_field(const boost::json::value& object);

}  // namespace greyctl

#endif  // GREY_CLI_JSON_VIEW_H_
