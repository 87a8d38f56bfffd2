#include "verbs/kv_transaction.h"

#include <charconv>
#include <random>

#include "encoding.h"
#include "failure.h"
#include "json_view.h"
#include "verbs/kv_conditions.h"

namespace greyctl {
namespace {

std::string random_client_id() {
  std::random_device random("/dev/urandom");
  std::string id(32, '0');
  for (char& digit : id) digit = "0123456789abcdef"[random() % 16];
  return id;
}

}  // namespace

boost::json::value run_transaction(Context& context, const std::string& body) {
  Api& api = context.api();
  const HttpResponse response =
      api.call_with_retries({.method = "POST",
                             .target = "/v1/txn?" + api.timeout_parameter(),
                             .headers = {{"Content-Type", "application/json"},
                                         {"Grey-Client-Id", random_client_id()},
                                         {"Grey-Serial", "1"}},
                             .body = body});
  boost::json::value document = parse_document(response.body);
  if (member(document, "succeeded") == nullptr) {
    throw Failure(kFailed, "the response has no field 'succeeded'; is it a Grey API?");
  }
  return document;
}

boost::json::object txn_operation(std::string_view verb, const std::string& key,
                                  const boost::json::object& fields) {
  boost::json::object all;
  set_bytes_field(all, "key", checked_key(key));
  all.insert(fields.begin(), fields.end());
  boost::json::object operation;
  operation[verb] = std::move(all);
  return operation;
}

int64_t parse_integer(std::string_view text) {
  const bool has_plus = text.starts_with('+') && !text.starts_with("+-");
  const char* const last = text.data() + text.size();
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data() + has_plus, last, number);
  if (error != std::errc() || end != last) {
    throw Failure(kUsage, "'" + escape_for_display(text) + "' is not a 64-bit integer");
  }
  return number;
}

}  // namespace greyctl
