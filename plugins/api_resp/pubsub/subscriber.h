// The subscriptions of one connection.
#ifndef GREY_PLUGINS_API_RESP_SUBSCRIBER_H_
#define GREY_PLUGINS_API_RESP_SUBSCRIBER_H_

#include <cstdint>
#include <functional>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "grey/glue/bytes.h"
#include "login.h"
#include "notifications/notification_watches.h"
#include "pubsub/loop_subscribers.h"
#include "reply.h"

namespace grey::resp {

struct Connection;

// On the connection's loop.
class Subscriber final : private Recipient {
 public:
  explicit Subscriber(Connection* connection) : connection_(connection), watches_(connection) {}
  Subscriber(const Subscriber&) = delete;
  Subscriber& operator=(const Subscriber&) = delete;
  ~Subscriber() { reset(); }

  // Confirms each name, or writes one error and changes nothing. Then calls `done`, possibly before
  // it returns; `done` must keep the connection and the arguments alive.
  void subscribe(Topic topic, std::span<const Buffer> names, Reply* reply,
                 std::function<void()> done);
  // Without names: from all of this kind.
  void unsubscribe(Topic topic, std::span<const Buffer> names, Reply* reply);
  // Drops all subscriptions without a reply. It may be called from inside Connection::push.
  void reset();
  // Whether the connection's role still covers all its subscriptions, by rules that the node can
  // trust. It takes constant time unless the rules or the identity have changed.
  bool is_still_allowed();
  // Pushes a message if is_still_allowed(), and otherwise disconnects the client.
  void receive(const Buffer& bytes) override;

  size_t channel_count() const { return channels_.size(); }
  size_t pattern_count() const { return patterns_.size(); }
  // An estimate of the memory that the subscriptions take on this node.
  uint64_t held_bytes() const;

 private:
  using Names = std::set<std::string, std::less<>>;

  uint32_t protocol() const override;

  Names& names_of(Topic topic) { return topic == Topic::channel ? channels_ : patterns_; }
  size_t count() const { return channels_.size() + patterns_.size(); }
  void add_all(Topic topic, std::span<const Buffer> names, Reply* reply);
  // These two return a Redis error, or nothing.
  std::string check_role(Topic topic, std::string_view name) const;
  std::string add(Topic topic, std::string_view name);
  void remove(Topic topic, std::string_view name);

  Connection* const connection_;
  NotificationWatches watches_;
  Names channels_;
  Names patterns_;
  uint64_t name_bytes_ = 0;
  // The identity, and the generation of its rights, that last allowed all subscriptions.
  Ref<KvCaller> allowed_caller_;
  uint64_t allowed_generation_ = 0;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_SUBSCRIBER_H_
