// The JSON documents that clients send with a POST.
#ifndef GREY_PLUGINS_API_HTTP_JSON_BODY_H_
#define GREY_PLUGINS_API_HTTP_JSON_BODY_H_

#include <boost/json/value.hpp>
#include <cstdint>
#include <optional>
#include <string>

#include "grey/glue/bytes.h"

namespace grey::http {

// Nothing with `too_many` set when more than `max_parts` values, elements and members begin in it,
// which is asked before anything is parsed: a document of many small parts takes many times its
// size in memory. Nothing with `error` filled when it is not JSON, or an object in it has two
// members of one name, of which one would be lost.
std::optional<boost::json::value> parse_body(ByteView body, size_t max_parts, std::string* error,
                                             bool* too_many);

// A decimal string, with or without an ETag's quotes, or a non-negative integer.
std::optional<uint64_t> parse_revision(const boost::json::value& value);

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_JSON_BODY_H_
