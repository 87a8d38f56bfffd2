#include "import/redis_records.h"

#include <initializer_list>
#include <utility>

#include "encoding.h"
#include "import/resp_reader.h"
#include "link.h"

namespace greyctl {
namespace {

using ReplyKind = RespReply::Kind;

constexpr std::chrono::seconds kRedisTimeout{30};
// Redis buffers the values of a whole step, so a step is small.
constexpr char kKeysPerScan[] = "256";
constexpr int64_t kMostKeysPerScan = 1 << 20;
constexpr uint64_t kSkippedKeysNamed = 10;

std::string redis_command(std::initializer_list<std::string_view> words) {
  std::string text = "*" + std::to_string(words.size()) + "\r\n";
  for (const std::string_view word : words) {
    text.append("$").append(std::to_string(word.size())).append("\r\n").append(word).append("\r\n");
  }
  return text;
}

std::string oversized_string_text(const RespReply& reply) {
  return "a string of " + std::to_string(reply.number) + " bytes exceeds Grey's size limit";
}

RespReply require_reply(RespReply reply, ReplyKind kind, const std::string& command) {
  if (reply.kind == kind) return reply;
  if (reply.kind == ReplyKind::oversized) throw SourceError(oversized_string_text(reply));
  if (reply.kind != ReplyKind::error) throw SourceError("unexpected reply to " + command);
  if (reply.text.starts_with("NOAUTH")) {
    throw SourceError("a password is required; put it in the URL or in REDISCLI_AUTH");
  }
  throw SourceError(command + " failed: " + escape_for_display(reply.text));
}

class RedisCopy {
 public:
  RedisCopy(const RedisUrl& url, const std::string& prefix, const RecordSink& sink,
            const InvalidRecordSink& skip_invalid)
      : url_(url),
        prefix_(prefix),
        sink_(sink),
        skip_invalid_(skip_invalid),
        link_(url.server, nullptr),
        replies_([this](char* into, size_t size) { return receive(into, size); }) {}

  ImportNotes run() {
    connect();
    do {
      const std::vector<std::string> keys = scan();
      std::string commands;
      for (const std::string& key : keys) {
        commands += redis_command({"GET", key}) + redis_command({"PTTL", key});
      }
      if (!keys.empty()) send(commands);
      for (const std::string& key : keys) copy(key);
    } while (cursor_ != "0");
    if (notes_.skipped > kSkippedKeysNamed) {
      notes_.warnings.push_back("skipped " + std::to_string(notes_.skipped - kSkippedKeysNamed) +
                                " more");
    }
    return std::move(notes_);
  }

 private:
  static Link::Deadline deadline() { return std::chrono::steady_clock::now() + kRedisTimeout; }

  void connect() {
    const std::string error = link_.open(deadline());
    if (!error.empty()) throw SourceError("cannot connect: " + error);
    if (!url_.password.empty()) {
      send(url_.user.empty() ? redis_command({"AUTH", url_.password})
                             : redis_command({"AUTH", url_.user, url_.password}));
      // The server's message is not shown, because it may quote the command's arguments.
      if (replies_.next().kind != ReplyKind::text) {
        throw SourceError("authentication failed; check the user and password, or omit them");
      }
    }
    if (url_.database != 0) {
      send(redis_command({"SELECT", std::to_string(url_.database)}));
      require_reply(replies_.next(), ReplyKind::text, "SELECT");
    }
    send(redis_command({"INFO", "cluster"}));
    if (replies_.next().text.find("cluster_enabled:1") != std::string::npos) {
      notes_.warnings.emplace_back("this is one node of a Redis Cluster; import each primary");
      notes_.gap = "this is only one node of a Redis Cluster";
    }
  }

  std::vector<std::string> scan() {
    const auto next = [this](ReplyKind kind) {
      return require_reply(replies_.next(), kind, "SCAN");
    };
    send(redis_command({"SCAN", cursor_, "COUNT", kKeysPerScan}));
    next(ReplyKind::array);
    cursor_ = next(ReplyKind::text).text;
    const int64_t count = next(ReplyKind::array).number;
    if (count > kMostKeysPerScan) throw SourceError("unexpected reply to SCAN");
    std::vector<std::string> keys(static_cast<size_t>(count));
    for (std::string& key : keys) key = next(ReplyKind::text).text;
    std::erase_if(keys, [this](const std::string& key) { return !key.starts_with(prefix_); });
    return keys;
  }

  void copy(const std::string& key) {
    constexpr int64_t kNoTtl = -1;
    ImportRecord record;
    try {
      RespReply value = replies_.next();
      const int64_t ttl_ms = require_reply(replies_.next(), ReplyKind::integer, "PTTL").number;
      if (value.kind == ReplyKind::error && value.text.starts_with("WRONGTYPE")) {
        return skip(key, "it is not a string");
      }
      const bool is_gone = value.kind == ReplyKind::nil || (ttl_ms <= 0 && ttl_ms != kNoTtl);
      if (is_gone) return;
      if (value.kind == ReplyKind::oversized && skip_invalid_) {
        return skip_invalid_(key_text(key) + ": " + oversized_string_text(value));
      }
      record.value = require_reply(std::move(value), ReplyKind::text, "GET").text;
      record.ttl_ms = ttl_ms == kNoTtl ? 0 : static_cast<uint64_t>(ttl_ms);
    } catch (const SourceError& error) {
      throw SourceError(key_text(key) + ": " + error.what());
    }
    if (key.empty()) return skip(key, "empty keys are not supported");
    record.key = key;
    sink_(std::move(record));
  }

  void skip(const std::string& key, const char* why) {
    if (notes_.gap.empty()) notes_.gap = key_text(key) + " is skipped: " + why;
    if (++notes_.skipped > kSkippedKeysNamed) return;
    notes_.warnings.push_back("skipped " + key_text(key) + ": " + why);
  }

  void send(const std::string& commands) {
    const Link::Error error = link_.write(commands, deadline());
    if (error) throw SourceError("the connection failed: " + error.message());
  }

  size_t receive(char* into, size_t size) {
    Link::Error error;
    const size_t count = link_.read(into, size, deadline(), &error);
    if (!error || error == boost::asio::error::eof) return count;
    throw SourceError("the connection failed: " + error.message());
  }

  const RedisUrl& url_;
  const std::string& prefix_;
  const RecordSink& sink_;
  const InvalidRecordSink& skip_invalid_;
  Link link_;
  RespReader replies_;
  std::string cursor_ = "0";
  ImportNotes notes_;
};

}  // namespace

ImportNotes read_redis_records(const RedisUrl& url, const std::string& prefix,
                               const RecordSink& sink, const InvalidRecordSink& skip_invalid) {
  return RedisCopy(url, prefix, sink, skip_invalid).run();
}

}  // namespace greyctl
