// Cuts a byte stream into HTTP requests.
#ifndef GREY_PLUGINS_API_HTTP_REQUEST_PARSER_H_
#define GREY_PLUGINS_API_HTTP_REQUEST_PARSER_H_

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "request.h"

namespace grey::http {

struct ParserLimits {
  // Request line and fields together; as much again for what chunks carry beside the body.
  uint32_t header_bytes = 128 << 10;
  uint64_t body_bytes = 17 << 20;
};

class RequestParser {
 public:
  enum class Outcome {
    need_more,  // everything was taken, no request is whole
    request,    // take_request() has one; feed the rest again
    fault,      // fault() says why; nothing more can be read
  };

  explicit RequestParser(ParserLimits limits);
  ~RequestParser();

  // Takes bytes up to the end of one request; `taken` says how many.
  Outcome feed(ByteView bytes, uint64_t* taken);
  Request take_request();
  const ParseFault& fault() const { return fault_; }

  // Whether a request has begun that is not whole yet. Empty lines before it are none of it.
  bool in_request() const;
  // That request without its body, or null while its header is incomplete.
  const Request* head() const;
  // How much memory a request that is not whole takes here.
  uint64_t buffered() const;
  // The size of that request, as far as it has been announced.
  uint64_t expected_bytes() const;
  // Whether the client waits for "100 Continue" before it sends the body. True once a request.
  bool take_expectation();

 private:
  struct State;

  // Both return how much of `input` they used.
  uint64_t read_head(std::string_view input);
  uint64_t parse_head(std::string_view input);
  ParseFault head_too_large(std::string_view rest) const;
  void begin_body();

  const ParserLimits limits_;
  ParseFault fault_;
  std::unique_ptr<State> state_;  // of the request that is being read
  std::optional<Request> plain_;  // that was read at once
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_REQUEST_PARSER_H_
