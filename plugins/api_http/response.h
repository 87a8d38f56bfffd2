// An HTTP answer, and how it is written.
#ifndef GREY_PLUGINS_API_HTTP_RESPONSE_H_
#define GREY_PLUGINS_API_HTTP_RESPONSE_H_

#include <boost/json/object.hpp>
#include <memory>
#include <string>
#include <string_view>

#include "body_source.h"
#include "grey/glue/bytes.h"
#include "grey/kv.h"

namespace grey::http {

struct Response {
  int status = 200;
  std::string fields;  // further header lines, each with its line break
  const char* content_type = nullptr;
  std::string text;  // the body, unless `value` is it
  Buffer value;
  std::shared_ptr<BodySource> source;  // makes the body
  bool in_chunks = true;               // else it ends with the connection, as HTTP/1.0 knows it

  uint64_t body_size() const { return value.size() + text.size(); }
  bool may_have_body() const { return status != 204 && status != 304; }
};

// {"error":{"code","message","retryable"}}, without a line break. The message may hold what a
// client sent: it is cut where it is very long, and made UTF-8.
std::string error_text(int status, std::string_view code, std::string_view message);
// The value of "error" alone, for responses that have further fields.
boost::json::object error_object(int status, std::string_view code, std::string_view message);
Response error_response(int status, std::string_view code, std::string_view message);
// The same for an outcome of the service.
Response kv_error_response(KvCode code, std::string_view message);
// Status and code of the contract for an outcome.
int status_of(KvCode code);
const char* code_text(KvCode code);

Response json_response(int status, std::string text);

// "Date: Sun, 06 Nov 1994 08:49:37 GMT\r\n"; valid on this thread until the next call.
std::string_view date_field(uint64_t wall_ms);

// Appends the head of an answer that is sent at `wall_ms`.
void append_head(const Response& response, bool keep_alive, uint64_t wall_ms, std::string* out);

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_RESPONSE_H_
