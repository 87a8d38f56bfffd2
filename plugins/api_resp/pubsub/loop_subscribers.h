// The subscribers of one event loop, and the messages that wait for them.
#ifndef GREY_PLUGINS_API_RESP_LOOP_SUBSCRIBERS_H_
#define GREY_PLUGINS_API_RESP_LOOP_SUBSCRIBERS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "grey/glue/bytes.h"
#include "grey/loop.h"
#include "pubsub/pubsub_limits.h"

namespace grey::resp {

class Recipient {
 public:
  virtual uint32_t protocol() const = 0;
  // May remove any recipient before it returns.
  virtual void receive(const Buffer& bytes) = 0;

 protected:
  ~Recipient() = default;
};

struct PublishedMessage {
  std::string channel;
  std::string message;
};

// The message as the subscription `name` receives it.
Buffer encode_delivery(uint32_t protocol, Topic topic, std::string_view name,
                       const PublishedMessage& publication);

// On its loop, except for enqueue(). Messages published on this loop are queued too, so that they
// cannot overtake earlier ones from another loop.
class LoopSubscribers : public std::enable_shared_from_this<LoopSubscribers> {
 public:
  explicit LoopSubscribers(Loop* loop) : loop_(loop) {}

  void add(Topic topic, std::string_view name, Recipient* recipient);
  // Undoes one add().
  void remove(Topic topic, std::string_view name, Recipient* recipient);

  // Queues a message for the subscribers of its channel and of `patterns`. False if the mailbox is
  // full. Any thread.
  [[nodiscard]] bool enqueue(std::shared_ptr<const PublishedMessage> publication,
                             std::vector<std::string> patterns);
  // Delivers the queued messages now.
  void deliver_queued();

 private:
  using Names = std::map<std::string, std::set<Recipient*>, std::less<>>;
  struct Delivery {
    std::shared_ptr<const PublishedMessage> publication;
    std::vector<std::string> patterns;
  };

  void deliver(Topic topic, const std::string& name, const PublishedMessage& publication);

  Loop* const loop_;
  Names channels_;
  Names patterns_;
  uint64_t removals_ = 0;
  bool is_delivering_ = false;

  std::mutex mutex_;  // guards the mailbox
  std::vector<Delivery> mailbox_;
  uint64_t mailbox_bytes_ = 0;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_LOOP_SUBSCRIBERS_H_
