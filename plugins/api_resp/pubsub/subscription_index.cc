#include "pubsub/subscription_index.h"

#include <algorithm>
#include <mutex>

#include "words.h"

namespace grey::resp {
namespace {

// A listing runs on an event loop. These allow about half a million short names.
constexpr uint64_t kMaxListingSteps = 12 << 20;
constexpr uint64_t kListingStepsPerName = 16;

size_t wildcard_bytes_of(std::string_view pattern) {
  return pattern.size() - std::min(pattern.find('*'), pattern.size());
}

}  // namespace

std::shared_lock<StripedMutex> SubscriptionIndex::lock_to_read() const {
  if (waiting_writers_ == 0) return std::shared_lock(mutex_);
  const std::lock_guard turn(turnstile_);
  return std::shared_lock(mutex_);
}

std::unique_lock<StripedMutex> SubscriptionIndex::lock_to_write() {
  ++waiting_writers_;
  const std::lock_guard turn(turnstile_);
  std::unique_lock lock(mutex_);
  --waiting_writers_;
  return lock;
}

bool SubscriptionIndex::add(Topic topic, std::string_view name, uint32_t loop) {
  const auto lock = lock_to_write();
  if (topic == Topic::pattern && !patterns_.contains(name)) {
    const size_t wildcard_bytes = wildcard_bytes_ + wildcard_bytes_of(name);
    if (patterns_.size() == kMaxPatterns || wildcard_bytes > kMaxWildcardBytes) return false;
    wildcard_bytes_ = wildcard_bytes;
  }
  ++(topic == Topic::channel ? channels_ : patterns_)[std::string(name)][loop];
  return true;
}

void SubscriptionIndex::remove(Topic topic, std::string_view name, uint32_t loop) {
  const auto lock = lock_to_write();
  Names& names = topic == Topic::channel ? channels_ : patterns_;
  const auto found = names.find(name);
  if (--found->second.at(loop) == 0) found->second.erase(loop);
  if (!found->second.empty()) return;
  if (topic == Topic::pattern) wildcard_bytes_ -= wildcard_bytes_of(name);
  names.erase(found);
}

std::map<uint32_t, SubscriptionIndex::Audience> SubscriptionIndex::match(std::string_view channel,
                                                                         uint64_t* steps) const {
  std::map<uint32_t, Audience> audiences;
  const auto lock = lock_to_read();
  if (const auto found = channels_.find(channel); found != channels_.end()) {
    for (const auto& [loop, count] : found->second) audiences[loop].receivers = count;
  }
  for (const auto& [pattern, loops] : patterns_) {
    if (!matches(pattern, channel, steps)) continue;
    for (const auto& [loop, count] : loops) {
      Audience& audience = audiences[loop];
      audience.receivers += count;
      audience.patterns.push_back(pattern);
    }
  }
  return audiences;
}

uint64_t SubscriptionIndex::subscribers(std::string_view channel) const {
  const auto lock = lock_to_read();
  const auto found = channels_.find(channel);
  if (found == channels_.end()) return 0;
  uint64_t total = 0;
  for (const auto& [loop, count] : found->second) total += count;
  return total;
}

uint64_t SubscriptionIndex::count(Topic topic) const {
  const auto lock = lock_to_read();
  return (topic == Topic::channel ? channels_ : patterns_).size();
}

std::optional<std::vector<std::string>> SubscriptionIndex::list(Topic topic,
                                                                std::string_view pattern) const {
  const std::string prefix = literal_prefix(pattern);
  std::vector<std::string> result;
  uint64_t steps = 0;
  uint64_t bytes = 0;
  const auto lock = lock_to_read();
  const Names& names = topic == Topic::channel ? channels_ : patterns_;
  for (auto it = names.lower_bound(prefix); it != names.end(); ++it) {
    const std::string& name = it->first;
    if (!name.starts_with(prefix)) break;
    steps += kListingStepsPerName;
    if (steps > kMaxListingSteps) return std::nullopt;
    if (!matches(pattern, name, &steps)) continue;
    bytes += sizeof(uint32_t) + name.size();
    if (bytes > kMaxChannelListBytes) return std::nullopt;
    result.push_back(name);
  }
  return result;
}

}  // namespace grey::resp
