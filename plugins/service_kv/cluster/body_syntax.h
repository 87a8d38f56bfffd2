// Syntax check for the JSON request bodies of cluster operations.
#ifndef GREY_SERVICE_KV_BODY_SYNTAX_H_
#define GREY_SERVICE_KV_BODY_SYNTAX_H_

#include <optional>
#include <string_view>

#include "cluster/documents.h"

namespace grey::kv {

// Returns a 400 response if `operation` reads the client's body and that is neither empty nor a
// JSON object. A syntax error is reported with its byte offset.
std::optional<Document> check_body_syntax(std::string_view operation, std::string_view body);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_BODY_SYNTAX_H_
