#include "notifications/notification_channels.h"

#include <algorithm>
#include <array>

#include "databases.h"
#include "words.h"

namespace grey::resp {
namespace {

constexpr std::string_view kKeyspaceStem = "__keyspace@";
constexpr std::string_view kKeyeventStem = "__keyevent@";

struct NotifiedEvent {
  KvEventType type;
  char flag;
  std::string_view name;
};

constexpr std::array<NotifiedEvent, 3> kNotifiedEvents = {{{KvEventType::put, '$', "set"},
                                                           {KvEventType::erase, 'g', "del"},
                                                           {KvEventType::expired, 'x', "expired"}}};

std::string database_label(uint32_t database) {
  return std::to_string(database) + "__:";
}

std::string notification_channel(std::string_view stem, uint32_t database, std::string_view rest) {
  return std::string(stem).append(database_label(database)).append(rest);
}

std::optional<std::string_view> name_after(Topic topic, std::string_view name,
                                           std::string_view prefix) {
  if (topic == Topic::pattern) return pattern_after(name, prefix);
  if (!name.starts_with(prefix)) return std::nullopt;
  return name.substr(prefix.size());
}

// `rest` is what follows `__keyspace@N__:` in the subscription.
std::optional<WatchedKeys> keyspace_keys(Topic topic, std::string_view rest, uint32_t database) {
  const bool is_prefix = topic == Topic::pattern && has_wildcard(rest);
  const std::string key = topic == Topic::pattern ? literal_prefix(rest) : std::string(rest);
  if (key.empty() && !is_prefix) return std::nullopt;
  if (database == 0 && database_of(key) != 0) return std::nullopt;
  return WatchedKeys{database_prefix(database) + key, is_prefix};
}

bool selects_keyevent(NotificationFlags flags, Topic topic, std::string_view name,
                      uint32_t database) {
  return std::ranges::any_of(kNotifiedEvents, [&](const NotifiedEvent& event) {
    return flags.has(event.flag) &&
           selects_channel(topic, name, notification_channel(kKeyeventStem, database, event.name));
  });
}

void widen_keys(std::optional<WatchedKeys>* keys, const std::optional<WatchedKeys>& more) {
  if (!keys->has_value()) *keys = more;
  if (!more || *keys == more) return;
  std::string& key = (*keys)->key;
  key.erase(std::mismatch(key.begin(), key.end(), more->key.begin(), more->key.end()).first,
            key.end());
  (*keys)->is_prefix = true;
}

}  // namespace

std::optional<WatchedKeys> keys_to_watch(NotificationFlags flags, Topic topic,
                                         std::string_view name) {
  if (!flags.is_enabled()) return std::nullopt;
  const auto keyspace = flags.has('K') ? name_after(topic, name, kKeyspaceStem) : std::nullopt;
  const auto keyevent = flags.has('E') ? name_after(topic, name, kKeyeventStem) : std::nullopt;
  if (!keyspace && !keyevent) return std::nullopt;
  std::optional<WatchedKeys> keys;
  for (uint32_t database = 0; database < kDatabases; ++database) {
    const std::string label = database_label(database);
    if (const auto rest = keyspace ? name_after(topic, *keyspace, label) : std::nullopt) {
      widen_keys(&keys, keyspace_keys(topic, *rest, database));
    }
    if (keyevent && name_after(topic, *keyevent, label) &&
        selects_keyevent(flags, topic, name, database)) {
      widen_keys(&keys, WatchedKeys{database_prefix(database), true});
    }
  }
  return keys;
}

std::vector<PublishedMessage> notifications_of(NotificationFlags flags, KvEventType type,
                                               std::string_view stored_key) {
  const auto* event = std::ranges::find(kNotifiedEvents, type, &NotifiedEvent::type);
  if (event == kNotifiedEvents.end() || !flags.has(event->flag)) return {};
  const uint32_t database = database_of(stored_key);
  const std::string_view key = stored_key.substr(database_prefix(database).size());
  if (key.empty()) return {};  // the marker of a database
  std::vector<PublishedMessage> messages;
  if (flags.has('K')) {
    messages.push_back(
        {notification_channel(kKeyspaceStem, database, key), std::string(event->name)});
  }
  if (flags.has('E')) {
    messages.push_back(
        {notification_channel(kKeyeventStem, database, event->name), std::string(key)});
  }
  return messages;
}

bool is_notification_prefix(std::string_view prefix) {
  return prefix.starts_with(kKeyspaceStem) || prefix.starts_with(kKeyeventStem);
}

bool selects_channel(Topic topic, std::string_view name, std::string_view channel) {
  return topic == Topic::pattern ? matches(name, channel) : name == channel;
}

}  // namespace grey::resp
