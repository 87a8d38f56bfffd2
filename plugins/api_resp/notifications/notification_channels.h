// The mapping between stored keys and the channels `__keyspace@N__:KEY` and `__keyevent@N__:EVENT`.
#ifndef GREY_PLUGINS_API_RESP_NOTIFICATION_CHANNELS_H_
#define GREY_PLUGINS_API_RESP_NOTIFICATION_CHANNELS_H_

#include <compare>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "grey/kv_watch.h"
#include "notifications/notification_flags.h"
#include "pubsub/loop_subscribers.h"

namespace grey::resp {

// A stored key, or a prefix of stored keys.
struct WatchedKeys {
  std::string key;
  bool is_prefix = false;

  auto operator<=>(const WatchedKeys&) const = default;
};

// The narrowest key or prefix that includes every key of which the subscription can be notified.
// Nothing if there is no such key.
std::optional<WatchedKeys> keys_to_watch(NotificationFlags flags, Topic topic,
                                         std::string_view name);

// The keyspace message and then the keyevent message of a change, as far as they are enabled.
std::vector<PublishedMessage> notifications_of(NotificationFlags flags, KvEventType type,
                                               std::string_view stored_key);

// Whether every channel with this prefix is one of keyspace notifications.
bool is_notification_prefix(std::string_view prefix);

// Whether the subscription receives the channel's messages.
bool selects_channel(Topic topic, std::string_view name, std::string_view channel);

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_NOTIFICATION_CHANNELS_H_
