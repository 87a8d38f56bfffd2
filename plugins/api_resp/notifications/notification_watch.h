// One watch of a connection, which turns changes into messages for the subscriptions that use it.
#ifndef GREY_PLUGINS_API_RESP_NOTIFICATION_WATCH_H_
#define GREY_PLUGINS_API_RESP_NOTIFICATION_WATCH_H_

#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "grey/common/memory_hold.h"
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
  void close();

  void add(Topic topic, std::string_view name) { subscriptions_.emplace(topic, name); }
  void remove(Topic topic, std::string_view name) {
    subscriptions_.erase({topic, std::string(name)});
  }
  size_t subscription_count() const { return subscriptions_.size(); }

 private:
  using Subscription = std::pair<Topic, std::string>;

  void opened() noexcept override;
  bool events(const KvEventBatch* batch) noexcept override;
  void synced() noexcept override {}
  void ended(KvCode code, const char* message) noexcept override;
  // A step of the pacer. Returns whether messages are left.
  bool send_next();
  // Returns whether the oldest message has been offered to all subscriptions.
  bool offer_oldest();

  Connection* const connection_;
  Owner* const owner_;
  const Ref<KvWatches> service_;  // keeps the identity that opened the watch, even after AUTH
  Ref<KvWatch> watch_;
  // Channels come before patterns, which is the order in which Redis delivers a message.
  std::set<Subscription> subscriptions_;
  std::deque<PublishedMessage> backlog_;
  uint64_t backlog_bytes_ = 0;
  MemoryHold memory_;                      // of the backlog
  std::optional<Subscription> resume_at_;  // for the oldest message
  bool is_paused_ = false;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_NOTIFICATION_WATCH_H_
