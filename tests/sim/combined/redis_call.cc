#include "combined/redis_call.h"

#include <optional>
#include <utility>

#include "grey/glue/bytes.h"
#include "single_response.h"

namespace grey::sim {
namespace {

constexpr uint64_t kRedisTimeoutMs = 6'000;

// Nothing while the first reply is incomplete.
std::optional<size_t> end_of_reply(const std::string& bytes) {
  size_t at = 0;
  for (int64_t missing = 1; missing > 0; --missing) {
    const size_t line_end = bytes.find("\r\n", at);
    if (line_end == std::string::npos) return std::nullopt;
    const char type = bytes[at];
    const int64_t count = type == '*' || type == '$' ? std::stoll(bytes.substr(at + 1, 20)) : -1;
    at = line_end + 2;
    if (type == '*' && count > 0) missing += count;
    if (type == '$' && count >= 0) at += static_cast<size_t>(count) + 2;
  }
  return at <= bytes.size() ? std::optional(at) : std::nullopt;
}

// Deletes itself when the connection ends.
class PendingPipeline final : public ConnectDone, private StreamHandler {
 public:
  PendingPipeline(std::vector<RedisCommand> commands, std::function<void(const RedisReplies&)> done)
      : commands_(std::move(commands)), done_(std::move(done)) {}

  void connected(Status status, Stream* stream) noexcept override {
    if (!status.ok()) return on_closed(nullptr, status);
    stream_ = Ref<Stream>::adopt(stream);
    stream->set_handler(this);
    std::string request;
    for (const RedisCommand& command : commands_) {
      request += "*" + std::to_string(command.size()) + "\r\n";
      for (const std::string& word : command) {
        request += "$" + std::to_string(word.size()) + "\r\n" + word + "\r\n";
      }
    }
    (void)stream->write(view_of(request));
  }

 private:
  void on_data(Stream* stream, ByteView bytes) noexcept override {
    received_ += text_of(bytes);
    while (const auto end = end_of_reply(received_)) {
      replies_.push_back(received_.substr(0, *end));
      received_.erase(0, *end);
    }
    if (replies_.size() >= commands_.size()) stream->close();
  }
  void on_writable(Stream*) noexcept override {}
  void on_closed(Stream*, Status) noexcept override {
    done_(replies_);
    delete this;
  }

  const std::vector<RedisCommand> commands_;
  const std::function<void(const RedisReplies&)> done_;
  Ref<Stream> stream_;
  std::string received_;
  RedisReplies replies_;
};

}  // namespace

void send_redis_pipeline(SimCluster* cluster, testkit::SimRandom* random,
                         const std::vector<RedisCommand>& commands,
                         std::function<void(const RedisReplies&)> done) {
  SimDaemon* daemon = cluster->any_daemon(random);
  const auto respond =
      expect_response<RedisReplies>(cluster, daemon, kRedisTimeoutMs, std::move(done));
  if (!daemon) return;
  daemon->on_service([daemon, commands, respond](Loop* loop, KvService* service) {
    if (!service) return respond({});
    const std::string address = daemon->process()->node()->ip() + ":6379";
    daemon->net()->connect(loop, address.c_str(), testkit::kSecondNs,
                           new PendingPipeline(commands, respond));
  });
}

}  // namespace grey::sim
