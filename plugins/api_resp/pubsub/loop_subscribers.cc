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
  Names& names = topic == Topic::channel ? channels_ : patterns_;
  const std::lock_guard lock(mutex_);
  names[std::string(name)].emplace(recipient, next_number_);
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
    if (mailbox_bytes_ >= mailbox_limit_bytes_) return false;
    mailbox_bytes_ += bytes;
    mailbox_.push_back({std::move(publication), std::move(patterns), bytes, next_number_++});
    if (std::exchange(is_delivering_, true)) return true;
  }
  post(loop_, [self = shared_from_this()] {
    self->pacer_->repeat([self] { return self->deliver_next(); });
  });
  return true;
}

void LoopSubscribers::run_after_queued(uint64_t max_bytes, std::function<void()> task) {
  {
    const std::lock_guard lock(mutex_);
    if (mailbox_bytes_ + (current_ ? current_->bytes : 0) > max_bytes) {
      mailbox_.emplace_back().task = std::move(task);
      return;
    }
  }
  pacer_->run(std::move(task));
}

bool LoopSubscribers::deliver_next() {
  if (current_) {
    deliver(Topic::pattern, current_->patterns[served_patterns_++], *current_);
    if (served_patterns_ == current_->patterns.size()) current_.reset();
    return true;
  }
  Delivery next;
  {
    const std::lock_guard lock(mutex_);
    is_delivering_ = !mailbox_.empty();
    if (!is_delivering_) return false;
    next = std::move(mailbox_.front());
    mailbox_.pop_front();
    mailbox_bytes_ -= next.bytes;
  }
  next.task ? next.task() : deliver(Topic::channel, next.publication->channel, next);
  served_patterns_ = 0;
  if (!next.patterns.empty()) current_ = std::move(next);
  return true;
}

void LoopSubscribers::deliver(Topic topic, const std::string& name, const Delivery& delivery) {
  const Names& names = topic == Topic::channel ? channels_ : patterns_;
  auto found = names.find(name);
  if (found == names.end()) return;
  Buffer resp2;
  Buffer resp3;
  for (auto next = found->second.begin(); next != found->second.end();) {
    const auto [recipient, first_number] = *next++;
    if (delivery.number < first_number) continue;
    const uint32_t protocol = recipient->protocol();
    Buffer& bytes = protocol == 3 ? resp3 : resp2;
    if (bytes.empty()) bytes = encode_delivery(protocol, topic, name, *delivery.publication);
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
