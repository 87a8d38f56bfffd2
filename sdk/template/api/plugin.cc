// A protocol of lines on a port of its own:
//   GET key          VALUE bytes, or NONE
//   SET key bytes    OK
//   DELETE key       OK, or NONE
// What goes wrong is answered with ERROR and a sentence. Try it with: nc 127.0.0.1 7070
#include <algorithm>
#include <string>

#include "grey/api.h"
#include "grey/glue/kv_calls.h"
#include "grey/glue/server.h"

namespace {

using grey::KvCode;
using grey::KvResponse;

constexpr size_t kLongestLine = 1 << 20;

class Client final : public grey::ServerSession {
 public:
  Client(grey::Stream* stream, grey::KvCalls* calls) : ServerSession(stream), calls_(calls) {}

  void received(grey::ByteView bytes) override {
    unread_.append(grey::text_of(bytes));
    // Who asks faster than it is answered waits, or it could fill this node's memory.
    if (unread_.size() > kLongestLine) stream()->pause_reading();
    answer_next();
  }
  void writable() override {
    busy_ = false;
    answer_next();
  }
  void drain() override {
    draining_ = true;
    answer_next();
  }

 private:
  // One after the other, so that answers come in the order of the questions.
  void answer_next() {
    size_t begin = 0;
    while (!busy_ && stream()) {
      const size_t end = unread_.find('\n', begin);
      if (end == std::string::npos) break;
      const size_t size = end - begin - (end > begin && unread_[end - 1] == '\r' ? 1 : 0);
      carry_out(unread_.substr(begin, size));
      begin = end + 1;
    }
    unread_.erase(0, begin);
    if (busy_ || !stream()) return;
    if (draining_) return close();
    if (unread_.size() <= kLongestLine) return stream()->resume_reading();
    say("ERROR line exceeds 1 MiB");
    close();
  }

  void carry_out(const std::string& line) {
    const size_t space = std::min(line.find(' '), line.size());
    const std::string verb = line.substr(0, space);
    const std::string rest = space < line.size() ? line.substr(space + 1) : "";
    const size_t behind_key = std::min(rest.find(' '), rest.size());
    const std::string key = rest.substr(0, behind_key);
    // The client may have gone when the answer comes.
    const auto answer = [weak = weak_from_this(),
                         reads = verb == "GET"](const KvResponse& response) {
      if (const auto self = weak.lock()) static_cast<Client&>(*self).told(response, reads);
    };
    busy_ = true;
    if (verb == "GET") return calls_->get(loop(), key, answer);
    if (verb == "DELETE") return calls_->erase(loop(), key, answer);
    if (verb == "SET" && behind_key < rest.size()) {
      return calls_->put(loop(), key, rest.substr(behind_key + 1), answer);
    }
    say("ERROR expected GET key, SET key value or DELETE key");
  }

  void told(const KvResponse& response, bool reads) {
    if (response.code == KvCode::not_found) {
      say("NONE");
    } else if (response.code != KvCode::ok) {
      say(std::string("ERROR ") + response.message);
    } else {
      say(reads ? "VALUE " + std::string(grey::text_of(response.value)) : "OK");
    }
    answer_next();
  }

  // A client that does not take its answers is asked for nothing more until it does.
  void say(const std::string& line) { busy_ = write(line + "\n").code == grey::StatusCode::busy; }

  grey::KvCalls* calls_;
  std::string unread_;
  bool busy_ = false;  // waits for an answer, or for the client to take one
  bool draining_ = false;
};

class ApiPlugin final : public grey::PluginBase {
 public:
  explicit ApiPlugin(grey::Host* host) : PluginBase(host), face_(this) {
    expose(grey::ClientApi::kInterfaceId, &face_);
  }

  grey::Status start(grey::ErrorText* error) noexcept override {
    auto* kv = static_cast<grey::KvService*>(host()->interface_of(grey::KvService::kInterfaceId));
    calls_ = std::make_unique<grey::KvCalls>(host(), kv);
    server_ = std::make_unique<grey::Server>(host(), [calls = calls_.get()](grey::Stream* stream) {
      return std::make_shared<Client>(stream, calls);
    });
    face_.text = host()->config()->text("address");
    return server_->listen("api", face_.text, error);
  }
  void drain(grey::Completion* done) noexcept override { server_->drain(done); }
  void stop(grey::Completion* done) noexcept override {
    if (!server_) return done->complete(grey::ok_status());
    server_->stop(grey::completion([this, done](grey::Status) { calls_->end(done); }));
  }

 private:
  struct Face final : grey::InterfaceOf<grey::ClientApi> {
    using InterfaceOf::InterfaceOf;
    const char* address() noexcept override { return text.c_str(); }
    std::string text;
  };

  Face face_;
  std::unique_ptr<grey::KvCalls> calls_;
  std::unique_ptr<grey::Server> server_;
};

}  // namespace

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
                                     .documentation = "Listen address."}}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new ApiPlugin(host);
}
