// The request line and header fields, by Beast's grammar. Only fields that mean something here are
// kept, so a request holds no more than them, whatever else it carries.
#ifndef GREY_PLUGINS_API_HTTP_HEAD_READER_H_
#define GREY_PLUGINS_API_HTTP_HEAD_READER_H_

#include <boost/beast/http/basic_parser.hpp>
#include <boost/version.hpp>
#include <cstdint>
#include <string>

#include "request.h"

namespace grey::http {

// A new one for each request. Given nothing behind the header: bodies are body_reader.h's.
class HeadReader final : public boost::beast::http::basic_parser<true> {
 public:
  using ErrorCode = boost::system::error_code;
  using Text = boost::beast::string_view;

  // What is well-formed and refused all the same; put() has returned an error then.
  const ParseFault& fault() const { return fault_; }
  const Request& request() const { return request_; }
  // Whether "100 Continue" is asked for.
  bool expects_continue() const { return expects_continue_ && !old_version_; }
  Request take() { return std::move(request_); }

 private:
  void on_request_impl(boost::beast::http::verb verb, Text method, Text target, int version,
                       ErrorCode& error) override;
  void on_field_impl(boost::beast::http::field field, Text name, Text value,
                     ErrorCode& error) override;
  void on_header_impl(ErrorCode& error) override;
  void on_response_impl(int, Text, int, ErrorCode&) override {}
  void on_body_init_impl(const boost::optional<uint64_t>&, ErrorCode&) override {}
  size_t on_body_impl(Text, ErrorCode&) override { return 0; }
  void on_chunk_header_impl(uint64_t, Text, ErrorCode&) override {}
  size_t on_chunk_body_impl(uint64_t, Text, ErrorCode&) override { return 0; }
#if BOOST_VERSION >= 109000
  void on_trailer_field_impl(boost::beast::http::field, Text, Text, ErrorCode&) override {}
#endif
  void on_finish_impl(ErrorCode&) override {}

  void refuse(int status, const char* code, std::string message, ErrorCode* error);

  Request request_;
  ParseFault fault_;
  uint32_t codings_ = 0;  // lines of Transfer-Encoding
  bool only_chunked_ = false;
  bool has_length_ = false;
  bool old_version_ = false;  // HTTP/1.0
  bool expects_continue_ = false;
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_HEAD_READER_H_
