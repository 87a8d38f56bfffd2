// One HTTP request, whole, or why there is none; nothing of a library's.
#ifndef GREY_PLUGINS_API_HTTP_REQUEST_H_
#define GREY_PLUGINS_API_HTTP_REQUEST_H_

#include <optional>
#include <string>

#include "grey/glue/bytes.h"

namespace grey::http {

enum class Method { get, head, put, erase, post, patch, other };

struct Request {
  Method method = Method::other;
  std::string target;  // as sent, with the query
  bool keep_alive = true;
  bool takes_chunks = true;  // not with HTTP/1.0
  Buffer body;
  uint64_t held_bytes = 0;  // of memory, for target and body
  // Header fields that mean something here, as sent. Of the first four, all lines, joined
  // by commas; the others stand there once.
  std::optional<std::string> if_match;
  std::optional<std::string> if_none_match;
  std::optional<std::string> authorization;
  std::optional<std::string> accept;
  std::optional<std::string> client_id;
  std::optional<std::string> serial;
  std::optional<std::string> host;
  std::optional<std::string> content_type;
  std::optional<std::string> content_range;
  std::optional<std::string> origin;
  std::optional<std::string> fetch_site;
  std::optional<std::string> fetch_mode;
  std::optional<std::string> last_event_id;
};

// Why a request cannot be read; the connection is closed after the answer.
struct ParseFault {
  int status = 0;         // 400, 413, 414, 431, 501; 0: none
  const char* code = "";  // of the error document
  std::string message;
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_REQUEST_H_
