// The headers Grey-Client-Id and Grey-Serial, which make a write idempotent.
#ifndef GREY_PLUGINS_API_HTTP_SESSION_HEADERS_H_
#define GREY_PLUGINS_API_HTTP_SESSION_HEADERS_H_

#include <string>

#include "call.h"

namespace grey::http {

// Both headers or neither. Reads ignore them.
template <typename RequestOrOptions>
bool read_session(Call& call, RequestOrOptions* request) {
  const Request& sent = *call.request;
  if (!sent.client_id && !sent.serial) return true;
  if (!sent.client_id || !sent.serial) {
    call.error =
        sent.serial ? "Grey-Serial requires Grey-Client-Id" : "Grey-Client-Id requires Grey-Serial";
    return false;
  }
  if (sent.client_id->size() != 32 ||
      sent.client_id->find_first_not_of("0123456789abcdefABCDEF") != std::string::npos) {
    call.error = "Grey-Client-Id must be 16 bytes in hex: 32 digits";
    return false;
  }
  const auto serial = parse_number(*sent.serial);
  if (!serial || *serial == 0) {
    call.error = "Grey-Serial must be a number from 1 to 18446744073709551615";
    return false;
  }
  for (size_t i = 0; i < 16; ++i) {
    request->session_id[i] =
        static_cast<uint8_t>(std::stoul(sent.client_id->substr(2 * i, 2), nullptr, 16));
  }
  request->serial = *serial;
  request->has_session = 1;
  return true;
}

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_SESSION_HEADERS_H_
