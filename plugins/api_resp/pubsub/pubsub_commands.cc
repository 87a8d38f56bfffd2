// SUBSCRIBE, UNSUBSCRIBE, their pattern forms, PUBLISH and PUBSUB.
#include <array>
#include <utility>

#include "command.h"
#include "connection.h"
#include "pubsub/pubsub.h"
#include "pubsub/pubsub_query.h"
#include "words.h"

namespace grey::resp {
namespace {

constexpr std::string_view kPubSubNeedsFinalize =
    "ERR pub/sub needs feature level 3: upgrade all nodes, then run `greyctl cluster finalize`";

class PublishWork final : public Work {
 public:
  PublishWork(const Connection& connection, Buffer channel, Buffer message)
      : Work(connection.protocol),
        pubsub_(connection.context->pubsub.get()),
        login_(connection.authentication.login()),
        loop_(connection.loop),
        channel_(std::move(channel)),
        message_(std::move(message)) {}

  void begin(std::function<void()> done) override {
    if (const auto denial = login_.recheck(KvPermission::write_key, "publish", channel_.text())) {
      reply.error(error_text(denial->code, denial->message.c_str()));
      return done();
    }
    pubsub_->pace_publisher(loop_, [this, done = std::move(done)] { publish(done); });
  }

 private:
  void publish(const std::function<void()>& done) {
    if (loop_->now_ns() > deadline_ns) {
      reply.error("TRYAGAIN the node is busy with other messages; this one was not sent");
      return done();
    }
    is_submitted = true;  // the bus keeps the order of one loop's calls
    pubsub_->publish(loop_, channel_, message_, [this, done](uint64_t receivers) {
      reply.number(static_cast<int64_t>(receivers));
      done();
    });
  }

  PubSub* const pubsub_;
  const Login login_;
  Loop* const loop_;
  const Buffer channel_;
  const Buffer message_;
};

bool has_pubsub(const Connection& connection) {
  return connection.context->is_finalized(connection.loop);
}

Topic topic_of(const Arguments& words) {
  return lower_case(words[0].text())[0] == 'p' ? Topic::pattern : Topic::channel;
}

// Later commands wait unparsed, because the subscriptions decide which ones are allowed. Messages
// that were published before this command belong to the old subscriptions.
Call change_subscriptions(Connection* connection, Connection::Action change) {
  if (!has_pubsub(*connection)) return connection->refuse(kPubSubNeedsFinalize);
  Call call = connection->in_turn(
      [connection, change = std::move(change)](Reply* reply, std::function<void()> done) {
        // `done` keeps the call alive, and with it `change` and the arguments in that.
        connection->context->pubsub->after_queued(
            connection->loop, [&change, reply, done = std::move(done)] { change(reply, done); });
      });
  call.holds_input = true;
  return call;
}

using WriteAnswers = std::function<void(std::span<const std::string> answers, Reply*)>;

Call query_all_nodes(Connection* connection, PubSubQuery kind,
                     std::span<const std::string_view> arguments, WriteAnswers write) {
  Call call =
      connection->in_turn([connection, query = encode_pubsub_query(kind, arguments),
                           write = std::move(write)](Reply* reply, std::function<void()> done) {
        connection->context->pubsub->ask(
            connection->loop, query,
            [reply, write, done = std::move(done)](const std::vector<std::string>& answers) {
              answers.empty() ? reply->error("TRYAGAIN the node is busy with other PUBSUB commands")
                              : write(answers, reply);
              done();
            });
      });
  call.reads = true;
  return call;
}

// One check of the prefix replaces filtering, which would audit a denial for each hidden channel.
Call start_pubsub_channels(Connection* connection, std::string_view pattern) {
  std::string error = check_topic_name(Topic::pattern, pattern);
  if (error.empty()) {
    error =
        connection->authentication.check(KvPermission::read_key, "pubsub", literal_prefix(pattern));
  }
  if (!error.empty()) return connection->refuse(error);
  const auto write = [max_bytes = connection->context->settings.most_bytes](
                         std::span<const std::string> answers, Reply* reply) {
    const auto names = merge_names(answers);
    uint64_t bytes = 0;
    if (names) {
      for (const std::string_view name : *names) bytes += name.size();
    }
    if (!names || bytes > max_bytes) {
      return reply->error("ERR too many channels to list: use a pattern with a longer prefix");
    }
    reply->array(names->size());
    for (const std::string_view name : *names) reply->bulk(name);
  };
  return query_all_nodes(connection, PubSubQuery::channels, std::array{pattern}, write);
}

Call start_pubsub_numsub(Connection* connection, const Arguments& words) {
  if (words.size() - 2 > kMaxCountedChannels) {
    return connection->refuse("ERR PUBSUB NUMSUB takes at most " +
                              std::to_string(kMaxCountedChannels) + " channels");
  }
  std::vector<std::string_view> channels;
  for (const Buffer& word : std::span(words).subspan(2)) {
    std::string error = check_topic_name(Topic::channel, word.text());
    if (error.empty()) {
      error = connection->authentication.check(KvPermission::read_key, "pubsub", word.text());
    }
    if (!error.empty()) return connection->refuse(error);
    channels.push_back(word.text());
  }
  const auto write = [words](std::span<const std::string> answers, Reply* reply) {
    const std::vector<uint64_t> counts = sum_counts(answers, words.size() - 2);
    reply->array(2 * counts.size());
    for (size_t i = 0; i < counts.size(); ++i) {
      reply->bulk(words[i + 2].text());
      reply->number(static_cast<int64_t>(counts[i]));
    }
  };
  return query_all_nodes(connection, PubSubQuery::subscribers, channels, write);
}

// Nodes send names rather than counts, because a pattern counts once however many nodes have it.
Call start_pubsub_numpat(Connection* connection) {
  const auto write = [](std::span<const std::string> answers, Reply* reply) {
    const auto names = merge_names(answers);
    if (!names) return reply->error("ERR too many patterns to count");
    reply->number(static_cast<int64_t>(names->size()));
  };
  return query_all_nodes(connection, PubSubQuery::patterns, std::array{std::string_view("*")},
                         write);
}

void write_pubsub_help(Reply* reply) {
  constexpr std::array kLines = {
      "PUBSUB CHANNELS [pattern]: lists the channels that have a subscriber on any node.",
      "PUBSUB NUMSUB [channel ...]: counts each channel's subscribers, without patterns.",
      "PUBSUB NUMPAT: counts the distinct patterns that have a subscriber."};
  reply->array(kLines.size());
  for (const char* line : kLines) reply->simple(line);
}

}  // namespace

std::string check_topic_name(Topic topic, std::string_view name) {
  const size_t limit = topic == Topic::channel ? kMaxChannelBytes : kMostPattern;
  if (name.size() <= limit) return "";
  return std::string(topic == Topic::channel ? "ERR channel name" : "ERR pattern") +
         " is longer than " + std::to_string(limit) + " bytes";
}

std::string check_message(bool is_finalized, std::string_view channel, std::string_view message) {
  if (!is_finalized) return std::string(kPubSubNeedsFinalize);
  if (std::string error = check_topic_name(Topic::channel, channel); !error.empty()) return error;
  if (message.size() > kMaxPublishBytes) {
    return "ERR message is larger than " + std::to_string(kMaxPublishBytes >> 20) + " MiB";
  }
  return "";
}

Call start_subscribe(Connection* connection, const Arguments& words) {
  const auto change = [connection, words](Reply* reply, std::function<void()> done) {
    connection->subscriber.subscribe(topic_of(words), std::span(words).subspan(1), reply,
                                     std::move(done));
  };
  return change_subscriptions(connection, change);
}

Call start_unsubscribe(Connection* connection, const Arguments& words) {
  const auto change = [connection, words](Reply* reply, std::function<void()> done) {
    connection->subscriber.unsubscribe(topic_of(words), std::span(words).subspan(1), reply);
    // The session sends ready replies before pushed messages, but no message may follow this one.
    post(connection->loop, std::move(done));
  };
  return change_subscriptions(connection, change);
}

Call start_publish(Connection* connection, const Arguments& words) {
  std::string error = check_message(has_pubsub(*connection), words[1].text(), words[2].text());
  if (error.empty()) {
    error = connection->authentication.check(KvPermission::write_key, "publish", words[1].text());
  }
  if (!error.empty()) return connection->refuse(error);
  Call call;
  call.work = std::make_shared<PublishWork>(*connection, words[1], words[2]);
  call.keys.assign(1, 0);
  call.is_direct = true;
  call.changes = true;
  return call;
}

Call start_pubsub(Connection* connection, const Arguments& words) {
  if (!has_pubsub(*connection)) return connection->refuse(kPubSubNeedsFinalize);
  const std::string verb = lower_case(words[1].text());
  if (verb == "numsub") return start_pubsub_numsub(connection, words);
  if (verb == "channels" && words.size() <= 3) {
    return start_pubsub_channels(connection, words.size() == 3 ? words[2].text() : "*");
  }
  if (verb == "numpat" || verb == "help") {
    if (words.size() != 2) {
      return connection->refuse("ERR wrong number of arguments for 'pubsub|" + verb + "' command");
    }
    if (verb == "numpat") return start_pubsub_numpat(connection);
    return connection->call(saying(write_pubsub_help));
  }
  const std::string problem = verb == "channels"
                                  ? "ERR unknown subcommand or wrong number of arguments for '"
                                  : "ERR unknown subcommand '";
  return connection->refuse(problem + printable(words[1].text()) + "'. Try PUBSUB HELP.");
}

}  // namespace grey::resp
