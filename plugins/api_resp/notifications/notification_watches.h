// The watches that feed the keyspace notifications of one connection.
//
// Subscriptions that need the same keys share a watch, so that the `set` and the `del` of a key
// arrive in order even on different channels. Connections share nothing, because the service checks
// each watch against its own identity.
#ifndef GREY_PLUGINS_API_RESP_NOTIFICATION_WATCHES_H_
#define GREY_PLUGINS_API_RESP_NOTIFICATION_WATCHES_H_

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "notifications/notification_watch.h"

namespace grey::resp {

// On the connection's loop. If a watch that is in use ends, the client is disconnected.
class NotificationWatches final : private NotificationWatch::Owner {
 public:
  // Gets a Redis error, or nothing.
  using Opened = std::function<void(const std::string& error)>;

  explicit NotificationWatches(Connection* connection) : connection_(connection) {}

  std::optional<WatchedKeys> keys_of(Topic topic, std::string_view name) const;

  // Opens the watches that these new subscriptions need; one call at a time. `done` runs once,
  // possibly before the call returns, and must keep the connection alive. Watches for which it does
  // not call add() are closed again.
  void open(Topic topic, std::span<const std::string_view> names, Opened done);
  // These two ignore a subscription that gets no notifications.
  void add(Topic topic, std::string_view name);
  void remove(Topic topic, std::string_view name);
  // Makes an open() in progress fail.
  void cancel_opening();

  // An estimate, which includes the service's memory.
  uint64_t held_bytes() const;

 private:
  void watch_opened() override;
  void watch_ended(const NotificationWatch& watch, KvCode code, const char* message) override;
  void open_more();
  void close_unused();

  Connection* const connection_;
  std::map<WatchedKeys, std::shared_ptr<NotificationWatch>> watches_;
  size_t subscription_count_ = 0;
  // These are set while open() is in progress.
  Opened opened_;
  Ref<KvWatches> service_;
  std::list<WatchedKeys> queued_;
  size_t opening_count_ = 0;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_NOTIFICATION_WATCHES_H_
