// A protocol of lines on a port of its own:
//   GET key          VALUE bytes, or NONE
//   SET key bytes    OK
//   DELETE key       OK, or NONE
//   AUTH token       OK
// What goes wrong is answered with ERROR and a sentence. Try it with: nc 127.0.0.1 7070
//
// grey::ApiSession adds memory accounting, access control, rate limits, quotas and metrics.
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "grey/glue/api_plugin.h"

namespace {

using grey::KvCode;
using grey::KvResponse;

constexpr size_t kLongestLine = 1 << 20;  // without its newline

std::pair<std::string_view, std::string_view> split_at_space(std::string_view text) {
  const size_t space = text.find(' ');
  if (space == std::string_view::npos) return {text, ""};
  return {text.substr(0, space), text.substr(space + 1)};
}

std::string error_line(const std::string& message) {
  return "ERROR " + message + "\n";
}

std::string result_line(const KvResponse& response, bool reads) {
  if (response.code == KvCode::not_found) return "NONE\n";
  if (response.code != KvCode::ok) return error_line(response.message);
  return reads ? "VALUE " + std::string(grey::text_of(response.value)) + "\n" : "OK\n";
}

class Client final : public grey::ApiSession {
 public:
  Client(grey::Stream* stream, grey::ApiContext* context)
      : ApiSession(stream, context, kLongestLine + 1) {}

 private:
  size_t request_size(std::string_view input, size_t searched) override {
    const size_t end = input.find('\n', searched);
    return end == std::string_view::npos ? 0 : end + 1;
  }

  void handle(std::string_view line) override {
    line.remove_suffix(line.ends_with("\r\n") ? 2 : 1);
    const auto [verb, arguments] = split_at_space(line);
    const auto [key, value] = split_at_space(arguments);
    const auto done = [this, reads = verb == "GET"](const KvResponse& response) {
      respond(result_line(response, reads));
    };
    if (verb == "GET") return get(key, done);
    if (verb == "DELETE") return erase(key, done);
    if (verb == "SET" && key.size() < arguments.size()) return put(key, value, done);
    if (verb == "AUTH") {
      const auto logged_in = [this](const std::optional<grey::ApiError>& error) {
        respond(error ? error_line(error->message) : "OK\n");
      };
      return login().authenticate(arguments, guarded(logged_in));
    }
    respond(error_line("expected GET key, SET key value or DELETE key"));
  }

  std::string refusal(const grey::ApiError& error) override {
    return error_line(error.code == KvCode::too_large ? "line exceeds 1 MiB" : error.message);
  }
};

}  // namespace

// `greyctl plugin test` sends these. Update them when you change the protocol.
GREY_API_SAMPLES({.read = "GET {key}\n",
                  .write = "SET {key} {value}\n",
                  .login = "AUTH {token}\n"});

GREY_PLUGIN_DESCRIPTOR({.name = "my_plugin",
                        .version = "1.0.0",
                        .license = "Apache-2.0",
                        .summary = "Line-based text protocol",
                        .kind = "api",
                        .provides = {"grey.api/1"},
                        .needs = {"grey.transport/1", "grey.kv/1"},
                        .options = {{.name = "address",
                                     .type = "address",
                                     .default_text = "127.0.0.1:7070",
                                     .documentation = "Listen address."},
                                    grey::kMaxConnectionsOption,
                                    grey::kBufferLimitOption}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new grey::ApiPluginOf<Client>(host, grey_plugin_descriptor.name);
}
