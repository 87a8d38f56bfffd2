#include "pubsub/loop_subscribers.h"

#include <utility>

#include "grey/glue/plugin.h"
#include "grey/glue/string_buffer.h"
#include "reply.h"

namespace grey::resp {
namespace {

constexpr uint64_t kDeliveryOverheadBytes = 192;

}  // namespace

Buffer encode_delivery(uint32_t protocol, Topic topic, std::string_view name,
                       const PublishedMessage& publication) {
  Reply reply(protocol);
  reply.push(topic == Topic::pattern ? 4 : 3);
  reply.bulk(topic == Topic::pattern ? "pmessage" : "message");
  if (topic == Topic::pattern) reply.bulk(name);
  reply.bulk(publication.channel);
  reply.bulk(publication.message);
  return StringOwner::wrap(std::move(reply.bytes()));
}

void LoopSubscribers::add(Topic topic, std::string_view name, Recipient* recipient) {
  (topic == Topic::channel ? channels_ : patterns_)[std::string(name)].insert(recipient);
}

void LoopSubscribers::remove(Topic topic, std::string_view name, Recipient* recipient) {
  Names& names = topic == Topic::channel ? channels_ : patterns_;
  const auto found = names.find(name);
  found->second.erase(recipient);
  if (found->second.empty()) names.erase(found);
  ++removals_;
}

bool LoopSubscribers::enqueue(std::shared_ptr<const PublishedMessage> publication,
                              std::vector<std::string> patterns) {
  uint64_t bytes =
      kDeliveryOverheadBytes + publication->channel.size() + publication->message.size();
  for (const std::string& pattern : patterns) bytes += sizeof(std::string) + pattern.size();
  {
    const std::lock_guard lock(mutex_);
    if (mailbox_bytes_ + bytes > kMaxMailboxBytes) return false;
    mailbox_bytes_ += bytes;
    mailbox_.push_back({std::move(publication), std::move(patterns)});
    if (mailbox_.size() > 1) return true;
  }
  post(loop_, [self = shared_from_this()] { self->deliver_queued(); });
  return true;
}

void LoopSubscribers::deliver_queued() {
  if (std::exchange(is_delivering_, true)) return;
  std::vector<Delivery> deliveries;
  {
    const std::lock_guard lock(mutex_);
    deliveries.swap(mailbox_);
    mailbox_bytes_ = 0;
  }
  for (const auto& [publication, patterns] : deliveries) {
    deliver(Topic::channel, publication->channel, *publication);
    for (const std::string& pattern : patterns) deliver(Topic::pattern, pattern, *publication);
  }
  is_delivering_ = false;
}

void LoopSubscribers::deliver(Topic topic, const std::string& name,
                              const PublishedMessage& publication) {
  const Names& names = topic == Topic::channel ? channels_ : patterns_;
  auto found = names.find(name);
  if (found == names.end()) return;
  Buffer resp2;
  Buffer resp3;
  for (auto next = found->second.begin(); next != found->second.end();) {
    Recipient* recipient = *next++;
    const uint32_t protocol = recipient->protocol();
    Buffer& bytes = protocol == 3 ? resp3 : resp2;
    if (bytes.empty()) bytes = encode_delivery(protocol, topic, name, publication);
    const uint64_t removals = removals_;
    recipient->receive(bytes);
    if (removals == removals_) continue;
    // A client was disconnected, which may have invalidated both iterators.
    found = names.find(name);
    if (found == names.end()) return;
    next = found->second.upper_bound(recipient);
  }
}

}  // namespace grey::resp
