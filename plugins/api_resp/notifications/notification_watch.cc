#include "notifications/notification_watch.h"

#include <span>

#include "connection.h"
#include "pacer.h"

namespace grey::resp {
namespace {

// With more, the watch pauses, and later reads the stored history.
constexpr uint64_t kNotificationBacklogBytes = 64 << 10;
// Of channels and messages that one step of the pacer matches or encodes.
constexpr uint64_t kNotificationStepBytes = 64 << 10;

uint64_t notification_bytes(const PublishedMessage& message) {
  return sizeof(message) + message.channel.size() + message.message.size();
}

}  // namespace

NotificationWatch::NotificationWatch(Connection* connection, Owner* owner, Ref<KvWatches> service,
                                     const WatchedKeys& keys)
    : connection_(connection), owner_(owner), service_(std::move(service)) {
  KvWatchRequest request{};
  request.struct_size = sizeof(request);
  if (keys.is_prefix) request.flags = kKvWatchPrefix;
  request.key = view_of(keys.key);
  watch_ = Ref<KvWatch>::adopt(service_->open(connection->loop, &request, this));
  memory_.open(connection->memory);
}

void NotificationWatch::close() {
  watch_ = {};
  memory_.close();
}

void NotificationWatch::opened() noexcept {
  const auto self = shared_from_this();
  owner_->watch_opened();
}

// A subscriber that does not read causes no pause: the session disconnects it.
bool NotificationWatch::events(const KvEventBatch* batch) noexcept {
  if (backlog_bytes_ > kNotificationBacklogBytes) {
    is_paused_ = true;
    return false;
  }
  const auto self = shared_from_this();
  Context* context = connection_->context;
  const bool was_idle = backlog_.empty();
  for (const KvEvent& event : std::span(batch->events, batch->count)) {
    for (PublishedMessage& message :
         notifications_of(context->settings.notifications, event.type, text_of(event.key))) {
      backlog_bytes_ += notification_bytes(message);
      backlog_.push_back(std::move(message));
    }
  }
  if (was_idle && !backlog_.empty()) {
    context->pacers[connection_->loop->index()]->repeat(
        [self, hold = context->calls->hold()] { return self->send_next(); });
  }
  if (!watch_) return true;
  memory_.resize(backlog_bytes_);
  if (backlog_bytes_ > kNotificationBacklogBytes && connection_->memory->may_buffer() == 0) {
    connection_->disconnect("its keyspace notifications exceed buffer_limit");
    close();
    backlog_.clear();
  }
  return true;
}

bool NotificationWatch::send_next() {
  if (watch_ && offer_oldest()) {
    backlog_bytes_ -= notification_bytes(backlog_.front());
    backlog_.pop_front();
    if (memory_.bytes() > backlog_bytes_) memory_.resize(backlog_bytes_);
    if (backlog_.empty() && std::exchange(is_paused_, false)) watch_->resume();
  }
  return watch_ && !backlog_.empty();
}

bool NotificationWatch::offer_oldest() {
  const PublishedMessage& message = backlog_.front();
  auto next = resume_at_ ? subscriptions_.lower_bound(*resume_at_) : subscriptions_.begin();
  resume_at_.reset();
  for (uint64_t bytes = 0; next != subscriptions_.end(); ++next) {
    if (bytes > kNotificationStepBytes) {
      resume_at_ = *next;
      return false;
    }
    bytes += notification_bytes(message);
    const auto& [topic, name] = *next;
    if (!selects_channel(topic, name, message.channel)) continue;
    connection_->subscriber.receive(encode_delivery(connection_->protocol, topic, name, message));
    if (!watch_) return false;
  }
  return true;
}

void NotificationWatch::ended(KvCode code, const char* message) noexcept {
  const auto self = shared_from_this();
  owner_->watch_ended(*this, code, message);
}

}  // namespace grey::resp
