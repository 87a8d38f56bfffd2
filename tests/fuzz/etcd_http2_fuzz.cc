// HTTP/2 on the etcd port, from the frames of a connection to its responses.
#include <nghttp2/nghttp2.h>

#include <algorithm>

#include "testing/fuzz_script.h"

namespace grey::etcd {
namespace {

// HPACK's literal field without indexing. Both texts are shorter than 127 bytes.
std::string literal_field(std::string_view name, std::string_view value) {
  std::string field{'\0', static_cast<char>(name.size())};
  return (field.append(name) += static_cast<char>(value.size())).append(value);
}

// Well-formed frames, so that made-up inputs get as far as calls do.
class FuzzedFrames {
 public:
  explicit FuzzedFrames(FuzzScript* script) : script_(script) {}

  std::string operator()(uint8_t step) {
    if (step <= 3) return open_call(step);
    // Among the latest four.
    const uint32_t stream = next_stream_ - 2 * std::min(next_stream_ / 2, 1U + script_->byte() % 4);
    switch (step) {
      case 4:
        return http2_frame(NGHTTP2_DATA, 0, stream, message_of(script_->call()));
      case 5:
        return http2_frame(NGHTTP2_DATA, NGHTTP2_FLAG_END_STREAM, stream, "");
      case 6:
        return http2_frame(NGHTTP2_RST_STREAM, 0, stream, std::string(4, '\0'));
      case 7:
        return window_update(stream) + window_update(0);
      case 8:
        return http2_frame(NGHTTP2_DATA, 0, stream, grpc_frame(script_->bytes()));
      case 9:
        return http2_frame(NGHTTP2_DATA, 0, stream, script_->bytes());
      case 10:
        return http2_frame(NGHTTP2_DATA, 0, stream, std::string(size_t{64} * script_->byte(), ' '));
      case 11:
        return http2_frame(NGHTTP2_SETTINGS, 0, 0,
                           std::string{0, NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE} + window_size());
      case 12:
        return http2_frame(NGHTTP2_SETTINGS, NGHTTP2_FLAG_ACK, 0, "");
      case 13:
        return http2_frame(NGHTTP2_GOAWAY, 0, 0, std::string(8, '\0'));
      case 14:
        return open_with_header();
      default:
        return any_frame(stream);
    }
  }

 private:
  static std::string message_of(const FuzzedCall& call) {
    return grpc_frame(protobuf_of(find_gateway_method(call.path)->request, call.json));
  }
  std::string window_size() { return {0, static_cast<char>(script_->byte()), 0, 1}; }
  std::string window_update(uint32_t stream) {
    return http2_frame(NGHTTP2_WINDOW_UPDATE, 0, stream, window_size());
  }

  std::string headers(const FuzzedCall& call, bool is_json, const std::string& more = "") {
    const std::string method(find_gateway_method(call.path)->grpc_path);
    const char* package = method.find('.') == method.npos ? "/etcdserverpb." : "/";
    const std::string path = is_json ? call.path : package + method;
    next_stream_ += 2;
    return http2_frame(NGHTTP2_HEADERS, NGHTTP2_FLAG_END_HEADERS, next_stream_ - 2,
                       literal_field(":method", "POST") + literal_field(":path", path) +
                           literal_field("content-type", is_json ? "" : "application/grpc") + more);
  }

  // 1: gRPC, left open. 2: gRPC. 3: JSON.
  std::string open_call(uint8_t step) {
    const FuzzedCall& call = script_->call();
    const std::string head = headers(call, step == 3);
    return head + http2_frame(NGHTTP2_DATA, step == 1 ? NGHTTP2_FLAG_NONE : NGHTTP2_FLAG_END_STREAM,
                              next_stream_ - 2, step == 3 ? call.json : message_of(call));
  }

  std::string open_with_header() {
    constexpr const char* kNames[] = {"grpc-timeout", "token",   "hasleader",    "origin",
                                      ":path",        ":method", "content-type", "grpc-encoding"};
    const FuzzedCall& call = script_->call();
    const uint8_t choice = script_->byte();
    return headers(
        call, choice >= 128,
        literal_field(kNames[choice % std::size(kNames)], script_->bytes().substr(0, 99)));
  }

  std::string any_frame(uint32_t stream) {
    const uint8_t type = script_->byte();
    const uint8_t flags = script_->byte();
    return http2_frame(type % 16, flags, type >= 128 ? 0 : stream, script_->bytes());
  }

  FuzzScript* script_;
  uint32_t next_stream_ = 1;
};

}  // namespace
}  // namespace grey::etcd

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace grey::etcd;
  FuzzScript script(data, size);
  script.run(NGHTTP2_CLIENT_MAGIC + http2_frame(NGHTTP2_SETTINGS, 0, 0, ""), FuzzedFrames(&script));
  return 0;
}
