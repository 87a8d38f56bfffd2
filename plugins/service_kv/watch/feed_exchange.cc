#include "watch/feed_exchange.h"

#include <utility>

#include "layout/placement.h"

namespace grey::kv {

FeedExchange::FeedExchange(Router* router, WatchPageReader* reader, WatchShared* shared)
    : loop_(router->own_loop()),
      calls_(router->calls()),
      reader_(reader),
      shared_(shared),
      leader_polls_(router, reader,
                    [this](const std::vector<IdleShard>& shards) { announce(shards); }) {
  shared->exchanges[loop_->index()] = this;
}

void FeedExchange::poll(const AreaKey& key, FeedPoll poll) {
  if (stopped_) return;
  pending_[key] = {++last_id_, std::move(poll.done), std::move(poll.progress)};
  send(home_of(key), [key, from = loop_->index(), id = last_id_, prefix = std::move(poll.prefix),
                      after = poll.after](FeedExchange* home) {
    home->node_feed(key)->poll(
        from, {prefix, after, home->reply_to(from, key, id), home->progress_to(from, key, id)});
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

uint64_t FeedExchange::current_at_ns(uint32_t shard, HistoryPosition position) const {
  return shard < idle_.size() && idle_[shard].position <= position ? idle_[shard].current_at_ns : 0;
}

void FeedExchange::announce(const std::vector<IdleShard>& shards) {
  for (uint32_t loop = 0; loop < shared_->exchanges.size(); ++loop) {
    send(loop, [shards](FeedExchange* receiver) {
      for (const IdleShard& each : shards) {
        if (receiver->idle_.size() <= each.shard) receiver->idle_.resize(each.shard + 1);
        IdleShard& known = receiver->idle_[each.shard];
        if (known.current_at_ns < each.current_at_ns) known = each;
      }
    });
  }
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
  feed = std::make_shared<NodeFeed>(
      loop_, [this, key](FeedPoll poll) { leader_polls_.ask(key, std::move(poll)); });
  return feed.get();
}

WatchPageReader::Done FeedExchange::reply_to(uint32_t loop, const AreaKey& key, uint64_t id) {
  return [this, loop, key, id](ReceivedPage page) {
    send(loop, [key, id, page = std::move(page)](FeedExchange* origin) mutable {
      origin->replied(key, id, std::move(page));
    });
  };
}

FeedPoll::Progress FeedExchange::progress_to(uint32_t loop, const AreaKey& key, uint64_t id) {
  return [this, loop, key, id](HistoryPosition through, uint64_t current_at_ns) {
    send(loop, [key, id, through, current_at_ns](FeedExchange* origin) {
      const auto found = origin->pending_.find(key);
      if (found == origin->pending_.end() || found->second.id != id) return;
      const FeedPoll::Progress progress = found->second.progress;  // the call may erase it
      progress(through, current_at_ns);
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
