// The API template as a binary protocol. A frame is its length (four bytes, big-endian) and a body.
// A request's body is an operation, the key's length (two bytes, little-endian), the key and the
// value. A response's body is a KvCode and the value or message.
#include <string>
#include <string_view>

#include "grey/glue/api_plugin.h"

namespace {

enum Operation : char { kGet, kPut, kLogin };
constexpr size_t kPrefixBytes = 4, kHeaderBytes = 7;

std::string frame(grey::KvCode code, std::string_view text) {
  std::string bytes;
  for (const int shift : {24, 16, 8, 0}) bytes += static_cast<char>((text.size() + 1) >> shift);
  return bytes.append(1, static_cast<char>(code)).append(text);
}

size_t byte_at(std::string_view bytes, size_t index) {
  return index < bytes.size() ? static_cast<uint8_t>(bytes[index]) : 0;
}

class Client final : public grey::ApiSession {
 public:
  Client(grey::Stream* client, grey::ApiContext* shared) : ApiSession(client, shared, 1 << 20) {}

 private:
  size_t request_size(std::string_view input, size_t) override {
    if (input.size() < kPrefixBytes) return 0;
    size_t length = 0;
    for (size_t i = 0; i < kPrefixBytes; ++i) length = length << 8 | byte_at(input, i);
    return kPrefixBytes + length;
  }

  void handle(std::string_view request) override {
    const size_t operation = byte_at(request, 4);
    const size_t key_bytes = byte_at(request, 5) | byte_at(request, 6) << 8;
    if (request.size() < kHeaderBytes + key_bytes || operation > kLogin) {
      return respond_and_close(frame(grey::KvCode::bad_request, "malformed request"));
    }
    const std::string_view key = request.substr(kHeaderBytes, key_bytes);
    const auto done = [this](const grey::KvResponse& result) {
      const bool is_ok = result.code == grey::KvCode::ok;
      respond(frame(result.code, is_ok ? grey::text_of(result.value) : result.message));
    };
    if (operation == kGet) return get(key, done);
    if (operation == kPut) return put(key, request.substr(kHeaderBytes + key_bytes), done);
    const auto error = login().authenticate(key);
    respond(error ? refusal(*error) : frame(grey::KvCode::ok, ""));
  }

  std::string refusal(const grey::ApiError& error) override {
    return frame(error.code, error.message);
  }
};

}  // namespace

GREY_API_SAMPLES({.read = "{key_size+3:be32}\0{key_size:le16}{key}",
                  .write = "{rest_size:be32}\1{key_size:u8}{nul}{key}{value}",
                  .login = "{rest_size:be32}\2{token_size:le16}{token}"});

GREY_PLUGIN_DESCRIPTOR(
    {.name = "binary",
     .version = "1.0.0",
     .license = "Apache-2.0",
     .summary = "For the tests of greyd-plugin-check",
     .kind = "api",
     .provides = {"grey.api/1"},
     .needs = {"grey.transport/1", "grey.kv/1"},
     .options = {{.name = "address", .type = "address", .documentation = "Listen address."},
                 grey::kMaxConnectionsOption}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new grey::ApiPluginOf<Client>(host, grey_plugin_descriptor.name);
}
