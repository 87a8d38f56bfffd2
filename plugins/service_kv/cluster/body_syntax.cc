#include "cluster/body_syntax.h"

#include <boost/json/parser.hpp>

namespace grey::kv {

std::optional<Document> check_body_syntax(std::string_view operation, std::string_view body) {
  const bool reads_body =
      operation == "members/add" || operation == "settings" || operation == "transfer" ||
      operation == "recover/plan" || operation == "recover/apply" || operation == "quotas/set" ||
      operation == "backups/report" || operation == "split" || operation == "keyspaces/create" ||
      operation == "keyspaces/import" || operation == "keyspaces/items" ||
      operation == "reserved-keys/rename" || operation.starts_with("encryption/");
  if (!reads_body || body.empty()) return std::nullopt;
  boost::system::error_code failure;
  boost::json::parser parser;
  const size_t offset = parser.write(body.data(), body.size(), failure);
  if (failure) {
    const std::string message =
        "the body is not JSON: " + failure.message() + " at byte offset " + std::to_string(offset);
    return error_document(400, "bad_request", message, false);
  }
  if (parser.release().is_object()) return std::nullopt;
  return error_document(400, "bad_request", "the body must be a JSON object", false);
}

}  // namespace grey::kv
