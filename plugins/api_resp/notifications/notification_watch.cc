#include "notifications/notification_watch.h"

#include <span>

#include "connection.h"

namespace grey::resp {

NotificationWatch::NotificationWatch(Connection* connection, Owner* owner, Ref<KvWatches> service,
                                     const WatchedKeys& keys)
    : connection_(connection), owner_(owner), service_(std::move(service)) {
  KvWatchRequest request{};
  request.struct_size = sizeof(request);
  if (keys.is_prefix) request.flags = kKvWatchPrefix;
  request.key = view_of(keys.key);
  watch_ = Ref<KvWatch>::adopt(service_->open(connection->loop, &request, this));
}

void NotificationWatch::opened() noexcept {
  const auto self = shared_from_this();
  owner_->watch_opened();
}

// A batch is never refused: the session disconnects a subscriber that falls too far behind.
bool NotificationWatch::events(const KvEventBatch* batch) noexcept {
  const auto self = shared_from_this();
  const NotificationFlags flags = connection_->context->settings.notifications;
  for (const KvEvent& event : std::span(batch->events, batch->count)) {
    for (const auto& message : notifications_of(flags, event.type, text_of(event.key))) {
      for (const auto& [topic, name] : subscriptions_) {
        if (!selects_channel(topic, name, message.channel)) continue;
        connection_->subscriber.receive(
            encode_delivery(connection_->protocol, topic, name, message));
        if (!watch_) return true;
      }
    }
  }
  return true;
}

void NotificationWatch::ended(KvCode code, const char* message) noexcept {
  const auto self = shared_from_this();
  owner_->watch_ended(*this, code, message);
}

}  // namespace grey::resp
