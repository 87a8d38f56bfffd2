#include "response.h"

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <cstdio>
#include <ctime>
#include <utility>

#include "grey/common/client_identity.h"
#include "grey/common/control_characters.h"
#include "grey/common/text.h"
#include "grey/kv_admission.h"

namespace grey::http {
namespace {

constexpr size_t kLongestMessage = 1000;

const char* reason_of(int status) {
  switch (status) {
    case 200:
      return "OK";
    case 201:
      return "Created";
    case 204:
      return "No Content";
    case 304:
      return "Not Modified";
    case 400:
      return "Bad Request";
    case 401:
      return "Unauthorized";
    case 403:
      return "Forbidden";
    case 404:
      return "Not Found";
    case 405:
      return "Method Not Allowed";
    case 408:
      return "Request Timeout";
    case 409:
      return "Conflict";
    case 410:
      return "Gone";
    case 412:
      return "Precondition Failed";
    case 413:
      return "Content Too Large";
    case 414:
      return "URI Too Long";
    case 415:
      return "Unsupported Media Type";
    case 421:
      return "Misdirected Request";
    case 429:
      return "Too Many Requests";
    case 431:
      return "Request Header Fields Too Large";
    case 500:
      return "Internal Server Error";
    case 501:
      return "Not Implemented";
    case 503:
      return "Service Unavailable";
    case 504:
      return "Gateway Timeout";
    case 507:
      return "Insufficient Storage";
    default:
      return "Unknown";
  }
}

struct CodeRow {
  int status;
  const char* text;
};

// In the order of KvCode.
constexpr CodeRow kCodes[] = {
    {200, "ok"},
    {400, "bad_request"},
    {404, "not_found"},
    {412, "condition_failed"},
    {413, "too_large"},
    {429, "busy"},
    {501, "not_implemented"},
    {503, "read_only"},
    {503, "no_quorum"},
    {503, "starting"},
    {504, "unknown_outcome"},
    {507, "no_space"},
    {409, "session_expired"},
    {500, "internal"},
    {401, "unauthenticated"},
    {403, "forbidden"},
    {410, "compacted"},
};

constexpr CodeRow kQuotaRow{507, "quota_exceeded"};

const CodeRow& row_of(KvCode code) {
  if (code == kQuotaExceeded) return kQuotaRow;
  const bool known = static_cast<size_t>(code) < std::size(kCodes);
  return kCodes[static_cast<size_t>(known ? code : KvCode::internal)];
}

}  // namespace

int status_of(KvCode code) {
  return row_of(code).status;
}
const char* code_text(KvCode code) {
  return row_of(code).text;
}

boost::json::object error_object(int status, std::string_view code, std::string_view message) {
  const bool retryable =
      status == 408 || status == 429 || status == 503 || (status == 507 && code != kQuotaRow.text);
  const std::string text = to_utf8(redact_secrets(message, kLongestMessage));
  return {{"code", boost::json::string_view(code.data(), code.size())},
          {"message", boost::json::string_view(text.data(), text.size())},
          {"retryable", retryable}};
}

std::string error_text(int status, std::string_view code, std::string_view message) {
  boost::json::object document;
  document.emplace("error", error_object(status, code, message));
  std::string text;
  append_json_without_controls(text, boost::json::serialize(document));
  return text;
}

Response error_response(int status, std::string_view code, std::string_view message) {
  return json_response(status, error_text(status, code, message) + "\n");
}

Response kv_error_response(KvCode code, std::string_view message) {
  return error_response(status_of(code), code_text(code), message);
}

Response json_response(int status, std::string text) {
  Response response;
  response.status = status;
  response.content_type = "application/json";
  response.text = std::move(text);
  if (status == 401) response.fields = "WWW-Authenticate: Bearer\r\n";
  if (status == 429) response.fields = "Retry-After: 1\r\n";
  return response;
}

std::string_view date_field(uint64_t wall_ms) {
  constexpr const char* kDays[] = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
  constexpr const char* kMonths[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                     "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  static thread_local std::time_t written = -1;
  static thread_local char text[64];
  const auto second = static_cast<std::time_t>(wall_ms / 1000);
  if (std::exchange(written, second) != second) {
    std::tm time = {};
    ::gmtime_r(&second, &time);
    std::snprintf(text, sizeof(text), "Date: %s, %02d %s %04d %02d:%02d:%02d GMT\r\n",
                  kDays[time.tm_wday], time.tm_mday, kMonths[time.tm_mon], time.tm_year + 1900,
                  time.tm_hour, time.tm_min, time.tm_sec);
  }
  return text;
}

void append_head(const Response& response, bool keep_alive, uint64_t wall_ms, std::string* out) {
  if (response.status == 200) {
    out->append("HTTP/1.1 200 OK\r\n");
  } else {
    out->append("HTTP/1.1 ").append(std::to_string(response.status)).push_back(' ');
    out->append(reason_of(response.status)).append("\r\n");
  }
  if (response.source) {
    if (response.in_chunks) out->append("Transfer-Encoding: chunked\r\n");
  } else if (response.may_have_body()) {
    out->append("Content-Length: ").append(std::to_string(response.body_size())).append("\r\n");
  }
  if (response.content_type) {
    out->append("Content-Type: ").append(response.content_type).append("\r\n");
  }
  out->append(date_field(wall_ms)).append(response.fields);
  // Said in both cases: an HTTP/1.0 client assumes the opposite of an HTTP/1.1 client.
  out->append(keep_alive ? "Connection: keep-alive\r\n\r\n" : "Connection: close\r\n\r\n");
}

}  // namespace grey::http
