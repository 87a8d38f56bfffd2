#include "versioned/keyspace_feeds.h"

#include <vector>

#include "versioned/keyspace_feed.h"
#include "versioned/keyspace_watch.h"

namespace grey::kv {

// A watcher's callback may end any watch.
void KeyspaceFeeds::stop() {
  std::vector<std::shared_ptr<KeyspaceWatch>> all;
  all.reserve(watches_.size());
  for (const auto& [number, watch] : watches_) all.push_back(watch->shared_from_this());
  for (const auto& watch : all) watch->end(KvCode::starting);
}

uint64_t KeyspaceFeeds::add(KeyspaceWatch* watch) {
  if (shared_->count(1) > shared_->max_watches) {
    shared_->count(-1);
    return 0;
  }
  shared_->watches->add(1);
  watches_.emplace(++last_number_, watch);
  return last_number_;
}

void KeyspaceFeeds::remove(uint64_t number) {
  shared_->count(-1);
  shared_->watches->add(-1);
  watches_.erase(number);
}

std::shared_ptr<KeyspaceFeed> KeyspaceFeeds::find(const std::string& root) const {
  const auto found = feeds_.find(root);
  return found == feeds_.end() ? nullptr : found->second.lock();
}

std::shared_ptr<KeyspaceFeed> KeyspaceFeeds::feed_of(const std::string& root,
                                                     const KeyspaceState& state) {
  std::shared_ptr<KeyspaceFeed> feed = find(root);
  if (!feed || feed->keyspace_id() != state.id) {
    std::erase_if(feeds_, [](const auto& each) { return each.second.expired(); });
    feeds_[root] = feed = std::make_shared<KeyspaceFeed>(router_, root, state.id);
  }
  feed->confirm(state.status);
  return feed;
}

}  // namespace grey::kv
