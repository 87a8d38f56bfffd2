#include "pubsub/pubsub.h"

#include <utility>

#include "bus/node_bus.h"
#include "pubsub/pubsub_query.h"
#include "work.h"

namespace grey::resp {
namespace {

constexpr uint64_t kDropWarningIntervalNs = 10'000'000'000;
constexpr uint64_t kToleratedMailboxBytes = 1 << 20;

bool is_publishable(std::string_view channel, std::string_view message) {
  return channel.size() <= kMaxChannelBytes && message.size() <= kMaxPublishBytes;
}

}  // namespace

PubSub::PubSub(Context* context) : context_(context), listings_(context->host->loop_count()) {
  for (uint32_t index = 0; index < context->host->loop_count(); ++index) {
    loops_.push_back(std::make_shared<LoopSubscribers>(
        context->host->loop(index), context->pacers[index], context->settings.message_queue_bytes));
  }
  context->bus->handle(BusType::publish, [this](Loop* loop, uint32_t, std::string_view body) {
    std::string reply;
    const auto texts = decode_texts(body, 2);
    if (texts && texts->size() == 2 && is_publishable(texts->front(), texts->back())) {
      append_number(&reply, publish_here(loop, texts->front(), texts->back()));
    }
    return reply;
  });
  context->bus->handle(BusType::pubsub_query, [this](Loop*, uint32_t, std::string_view body) {
    return answer_pubsub_query(index_, body);
  });
}

bool PubSub::subscribe(Loop* loop, Topic topic, std::string_view name, Recipient* recipient) {
  if (!index_.add(topic, name, loop->index())) return false;
  loops_[loop->index()]->add(topic, name, recipient);
  return true;
}

void PubSub::unsubscribe(Loop* loop, Topic topic, std::string_view name, Recipient* recipient) {
  index_.remove(topic, name, loop->index());
  loops_[loop->index()]->remove(topic, name, recipient);
}

void PubSub::after_queued(Loop* loop, std::function<void()> task) {
  loops_[loop->index()]->run_after_queued(0, std::move(task));
}

void PubSub::pace_publisher(Loop* loop, std::function<void()> task) {
  loops_[loop->index()]->run_after_queued(kToleratedMailboxBytes, std::move(task));
}

// Every node gets every message. No node then needs to know another's subscriptions, and a
// subscription is effective everywhere as soon as its own node has it.
void PubSub::publish(Loop* loop, const Buffer& channel, const Buffer& message,
                     std::function<void(uint64_t)> done) {
  if (!is_publishable(channel.text(), message.text())) return done(0);
  const uint64_t here = publish_here(loop, channel.text(), message.text());
  std::string body;
  append_text(&body, channel.text());
  append_text(&body, message.text());
  context_->bus->call(loop, BusType::publish, body,
                      [here, done = std::move(done)](const NodeBus::Replies& replies) {
                        done(here + sum_counts(replies, 1).front());
                      });
}

uint64_t PubSub::publish_here(Loop* loop, std::string_view channel, std::string_view message) {
  auto audiences = index_.match(channel);
  if (audiences.empty()) return 0;
  const auto publication = std::make_shared<const PublishedMessage>(
      PublishedMessage{std::string(channel), std::string(message)});
  uint64_t receivers = 0;
  for (auto& [index, audience] : audiences) {
    if (loops_[index]->enqueue(publication, std::move(audience.patterns))) {
      receivers += audience.receivers;
    } else {
      warn_of_drop(loop);
    }
  }
  return receivers;
}

void PubSub::warn_of_drop(Loop* loop) {
  if (loop->now_ns() < next_warning_ns_.load()) return;
  next_warning_ns_ = loop->now_ns() + kDropWarningIntervalNs;
  log_line(context_->host, LogLevel::warning,
           "dropping pub/sub messages: ", context_->settings.message_queue_bytes >> 20,
           " MiB are already waiting for an event loop. Publish less, or spread the subscribers "
           "over more nodes");
}

void PubSub::ask(Loop* loop, const std::string& query, Answered done) {
  if (query.starts_with(static_cast<char>(PubSubQuery::subscribers))) {
    return ask_now(loop, query, std::move(done));
  }
  auto& listings = listings_[loop->index()];
  listings.push_back({query, std::move(done), loop->now_ns() + kCommandTimeoutNs});
  if (listings.size() == 1) start_listing(loop);
}

void PubSub::start_listing(Loop* loop) {
  auto& listings = listings_[loop->index()];
  const auto ended = [this, loop, &listings](std::vector<std::string> answers) {
    const Answered done = std::move(listings.front().done);
    listings.pop_front();
    if (!listings.empty()) start_listing(loop);
    done(std::move(answers));
  };
  const Listing& next = listings.front();
  if (loop->now_ns() <= next.start_by_ns) return ask_now(loop, next.query, ended);
  context_->pacers[loop->index()]->run([ended] { ended({}); });
}

void PubSub::ask_now(Loop* loop, const std::string& query, Answered done) {
  const auto replied = [this, loop, query, done = std::move(done)](NodeBus::Replies answers) {
    context_->pacers[loop->index()]->run([this, query, done, all = std::move(answers)]() mutable {
      all.push_back(answer_pubsub_query(index_, query));
      done(std::move(all));
    });
  };
  context_->bus->call(loop, BusType::pubsub_query, query, replied);
}

uint64_t PubSub::local_receivers(std::string_view channel, uint64_t* steps) const {
  if (channel.size() > kMaxChannelBytes) return 0;
  uint64_t receivers = 0;
  for (const auto& [loop, audience] : index_.match(channel, steps)) {
    receivers += audience.receivers;
  }
  return receivers;
}

}  // namespace grey::resp
