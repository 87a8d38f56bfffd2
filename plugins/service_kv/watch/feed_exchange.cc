#include "watch/feed_exchange.h"

#include <utility>

#include "layout/placement.h"

namespace grey::kv {
namespace {

// An idle shard replies this often, which keeps tokens and behind_ms current.
constexpr uint32_t kPollWaitMs = 1'000;
constexpr uint64_t kPollMarginNs = 3'000'000'000;

}  // namespace

FeedExchange::FeedExchange(InternalCalls* calls, WatchPageReader* reader, WatchShared* shared)
    : loop_(calls->loop()), calls_(calls), reader_(reader), shared_(shared) {
  shared->exchanges[loop_->index()] = this;
}

void FeedExchange::poll(const AreaKey& key, FeedPoll poll) {
  if (stopped_) return;
  pending_[key] = {++last_id_, std::move(poll.done)};
  send(home_of(key), [key, from = loop_->index(), id = last_id_, prefix = std::move(poll.prefix),
                      after = poll.after](FeedExchange* home) {
    home->node_feed(key)->poll(from, {prefix, after, home->reply_to(from, key, id)});
  });
}

void FeedExchange::leave(const AreaKey& key) {
  if (pending_.erase(key) == 0) return;
  send(home_of(key), [key, from = loop_->index()](FeedExchange* home) {
    NodeFeed* feed = home->node_feed(key);
    feed->leave(from);
    if (!feed->has_subscribers()) home->node_feeds_.erase(key);
  });
}

void FeedExchange::stop() {
  stopped_ = true;
  pending_.clear();
  node_feeds_.clear();
  outboxes_.clear();
}

uint32_t FeedExchange::home_of(const AreaKey& key) const {
  return shared_->consensus->loop_of(group_of_shard(key.first));
}

NodeFeed* FeedExchange::node_feed(const AreaKey& key) {
  std::shared_ptr<NodeFeed>& feed = node_feeds_[key];
  if (feed) return feed.get();
  feed = std::make_shared<NodeFeed>(loop_, [this, key](FeedPoll poll) {
    reader_->read(OperationKind::watch_changes, key.first,
                  {key.second, {poll.prefix}, poll.after, UINT64_MAX, kPollWaitMs},
                  loop_->now_ns() + kPollWaitMs * kNsPerMs + kPollMarginNs, std::move(poll.done));
  });
  return feed.get();
}

WatchPageReader::Done FeedExchange::reply_to(uint32_t loop, const AreaKey& key, uint64_t id) {
  return [this, loop, key, id](ReceivedPage page) {
    send(loop, [key, id, page = std::move(page)](FeedExchange* origin) mutable {
      origin->replied(key, id, std::move(page));
    });
  };
}

void FeedExchange::replied(const AreaKey& key, uint64_t id, ReceivedPage page) {
  const auto found = pending_.find(key);
  if (found == pending_.end() || found->second.id != id) return;
  reader_->assign_serials(&page);
  std::exchange(found->second.done, nullptr)(std::move(page));
}

void FeedExchange::send(uint32_t loop, Message message) {
  if (stopped_) return;
  if (outboxes_.empty()) calls_->soon([this] { flush(); });
  outboxes_[loop].push_back(std::move(message));
}

void FeedExchange::flush() {
  std::vector<Message> own;  // last, so that other loops do not wait for this one's deliveries
  for (auto& [loop, messages] : std::exchange(outboxes_, {})) {
    FeedExchange* receiver = shared_->exchanges[loop];
    if (receiver == this) {
      own = std::move(messages);
    } else {
      post(receiver->loop_, [receiver, batch = std::move(messages)] { receiver->receive(batch); });
    }
  }
  receive(own);
}

void FeedExchange::receive(const std::vector<Message>& messages) {
  if (stopped_) return;
  for (const Message& message : messages) message(this);
}

}  // namespace grey::kv
