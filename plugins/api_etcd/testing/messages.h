// Writes requests and reads responses for tests.
#ifndef GREY_PLUGINS_API_ETCD_TESTING_MESSAGES_H_
#define GREY_PLUGINS_API_ETCD_TESTING_MESSAGES_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "wire/schema.h"

namespace grey::etcd {

using Lines = std::vector<std::string>;

// Throws if the JSON is not a valid message.
std::string protobuf_of(Message message, std::string_view json);
std::string json_of(Message message, std::string_view protobuf);
std::string grpc_frame(std::string_view message);
std::string http2_frame(uint8_t type, uint8_t flags, uint32_t stream, std::string_view payload);

// The JSON of a WatchRequest. `fields` continues the object, such as `,"prev_kv":true`.
std::string create_watch(std::string_view key, std::string_view fields = "");
std::string cancel_watch(int64_t id);
inline constexpr char kRequestProgress[] = R"({"progress_request":{}})";
// With the key "a", it makes a watch cover all keys in lower case.
inline constexpr char kUpToZ[] = R"(,"range_end":"eg==")";

// A long run of one character becomes "3000*x".
std::string abbreviated(std::string_view value);
// A WatchResponse as "ID@REVISION" and its content, such as "0@2 created" or
// "1@4 a=new(old) b deleted fragment".
std::string describe_watch_response(std::string_view protobuf);

// What a client has received for one request.
struct Reply {
  // These remove the complete messages from the body.
  Lines take_protobuf();
  Lines take_json();
  Lines take_watch_responses();

  Message type = Message::empty;
  bool is_json = false;
  unsigned http_status = 0;
  int grpc_status = -1;
  std::string grpc_message;
  std::string head;  // in HTTP/2, a line "name: value" for each header and trailer
  std::string body;
  bool is_complete = false;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_TESTING_MESSAGES_H_
