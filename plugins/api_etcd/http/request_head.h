// What the plugin uses of a request's line and headers, in either version of HTTP.
#ifndef GREY_PLUGINS_API_ETCD_HTTP_REQUEST_HEAD_H_
#define GREY_PLUGINS_API_ETCD_HTTP_REQUEST_HEAD_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace grey::etcd {

// Of the gRPC messages that are flagged as compressed.
enum class MessageEncoding : uint8_t { identity, gzip, unsupported };

struct RequestHead {
  // `name` is in lower case.
  void add_header(std::string_view name, std::string_view value);

  std::string path;   // decoded, without the authority and the query
  std::string query;  // with its question mark
  std::string token;
  bool is_get = false;   // also for HEAD
  bool is_head = false;  // the response has no body
  bool is_post = false;
  bool is_options = false;
  bool is_grpc = false;
  bool needs_leader = false;
  bool is_from_browser = false;
  bool has_malformed_timeout = false;
  MessageEncoding encoding = MessageEncoding::identity;
  std::optional<uint64_t> timeout_ns;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_HTTP_REQUEST_HEAD_H_
