// One watch of a connection, which turns changes into messages for the subscriptions that use it.
#ifndef GREY_PLUGINS_API_RESP_NOTIFICATION_WATCH_H_
#define GREY_PLUGINS_API_RESP_NOTIFICATION_WATCH_H_

#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "grey/glue/ref.h"
#include "grey/kv_watch.h"
#include "notifications/notification_channels.h"

namespace grey::resp {

struct Connection;

// On the connection's loop.
class NotificationWatch final : public std::enable_shared_from_this<NotificationWatch>,
                                private KvWatcher {
 public:
  // Both methods may close and drop the watch.
  class Owner {
   public:
    virtual void watch_opened() = 0;
    virtual void watch_ended(const NotificationWatch& watch, KvCode code, const char* message) = 0;

   protected:
    ~Owner() = default;
  };

  NotificationWatch(Connection* connection, Owner* owner, Ref<KvWatches> service,
                    const WatchedKeys& keys);

  // Nothing is sent or reported afterwards. It may be called from inside Connection::push.
  void close() { watch_ = {}; }

  void add(Topic topic, std::string_view name) { subscriptions_.emplace(topic, name); }
  void remove(Topic topic, std::string_view name) {
    subscriptions_.erase({topic, std::string(name)});
  }
  size_t subscription_count() const { return subscriptions_.size(); }

 private:
  void opened() noexcept override;
  bool events(const KvEventBatch* batch) noexcept override;
  void synced() noexcept override {}
  void ended(KvCode code, const char* message) noexcept override;

  Connection* const connection_;
  Owner* const owner_;
  const Ref<KvWatches> service_;  // keeps the identity that opened the watch, even after AUTH
  Ref<KvWatch> watch_;
  // Channels come before patterns, which is the order in which Redis delivers a message.
  std::set<std::pair<Topic, std::string>> subscriptions_;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_NOTIFICATION_WATCH_H_
