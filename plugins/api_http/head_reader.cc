#include "head_reader.h"

#include <boost/beast/core/string.hpp>

namespace grey::http {
namespace {

namespace beast = boost::beast::http;

struct KnownField {
  const char* name;
  std::optional<std::string> Request::*value;
  bool is_list = false;
};

constexpr KnownField kKnownFields[] = {
    {"If-Match", &Request::if_match, true},
    {"If-None-Match", &Request::if_none_match, true},
    {"Authorization", &Request::authorization, true},
    {"Accept", &Request::accept, true},
    {"Grey-Client-Id", &Request::client_id},
    {"Grey-Serial", &Request::serial},
    {"Host", &Request::host},
    {"Content-Type", &Request::content_type},
    {"Content-Range", &Request::content_range},
    {"Origin", &Request::origin},
    {"Sec-Fetch-Site", &Request::fetch_site},
    {"Sec-Fetch-Mode", &Request::fetch_mode},
    {"Last-Event-ID", &Request::last_event_id},
};

std::string string_of(HeadReader::Text text) {
  return std::string(text.data(), text.size());
}

Method method_of(beast::verb verb) {
  switch (verb) {
    case beast::verb::get:
      return Method::get;
    case beast::verb::head:
      return Method::head;
    case beast::verb::put:
      return Method::put;
    case beast::verb::delete_:
      return Method::erase;
    case beast::verb::post:
      return Method::post;
    case beast::verb::patch:
      return Method::patch;
    default:
      return Method::other;
  }
}

}  // namespace

void HeadReader::on_request_impl(beast::verb verb, Text, Text target, int version, ErrorCode&) {
  request_.method = method_of(verb);
  request_.target = string_of(target);
  old_version_ = version < 11;
  request_.takes_chunks = !old_version_;
}

void HeadReader::on_field_impl(beast::field field, Text name, Text value, ErrorCode& error) {
  if (field == beast::field::transfer_encoding) {
    only_chunked_ = ++codings_ == 1 && boost::beast::iequals(value, "chunked");
  } else if (field == beast::field::content_length) {
    has_length_ = true;
  } else if (field == beast::field::expect) {
    expects_continue_ = boost::beast::iequals(value, "100-continue");
  }
  for (const KnownField& known : kKnownFields) {
    if (!boost::beast::iequals(name, known.name)) continue;
    std::optional<std::string>& kept = request_.*known.value;
    if (!kept) {
      kept = string_of(value);
    } else if (known.is_list) {
      kept->append(", ").append(value.data(), value.size());
    } else {
      refuse(400, "bad_request", std::string("header ") + known.name + " is given twice", &error);
    }
    return;
  }
}

// Where the body ends must be beyond doubt: whoever stands before this server, a proxy, must see
// the same requests in the same bytes. Beast takes a message with a coding it does not know as one
// without a body.
void HeadReader::on_header_impl(ErrorCode& error) {
  request_.keep_alive = keep_alive();
  if (codings_ == 0) return;
  if (old_version_ || has_length_) {
    refuse(400, "bad_request", "Transfer-Encoding is not allowed with HTTP/1.0 or Content-Length",
           &error);
  } else if (!only_chunked_) {
    refuse(501, "not_implemented", "only chunked Transfer-Encoding is supported", &error);
  }
}

void HeadReader::refuse(int status, const char* code, std::string message, ErrorCode* error) {
  fault_ = {status, code, std::move(message)};
  *error = beast::error::bad_field;
}

}  // namespace grey::http
