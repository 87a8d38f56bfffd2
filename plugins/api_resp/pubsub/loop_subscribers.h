// The subscribers of one event loop, and the messages that wait for them.
#ifndef GREY_PLUGINS_API_RESP_LOOP_SUBSCRIBERS_H_
#define GREY_PLUGINS_API_RESP_LOOP_SUBSCRIBERS_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "grey/glue/bytes.h"
#include "grey/loop.h"
#include "pacer.h"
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
  // The mailbox is full once it holds `mailbox_limit_bytes`.
  LoopSubscribers(Loop* loop, std::shared_ptr<Pacer> pacer, uint64_t mailbox_limit_bytes)
      : loop_(loop), pacer_(std::move(pacer)), mailbox_limit_bytes_(mailbox_limit_bytes) {}

  // The recipient gets none of the messages that are already queued.
  void add(Topic topic, std::string_view name, Recipient* recipient);
  // Undoes one add().
  void remove(Topic topic, std::string_view name, Recipient* recipient);

  // Queues a message for the subscribers of its channel and of `patterns`. False if the mailbox is
  // full. Any thread.
  [[nodiscard]] bool enqueue(std::shared_ptr<const PublishedMessage> publication,
                             std::vector<std::string> patterns);
  // Runs `task` as a step of the pacer, possibly inside this call. If the queued messages exceed
  // `max_bytes`, it waits for all of them.
  void run_after_queued(uint64_t max_bytes, std::function<void()> task);

 private:
  // For each recipient, the number of the first message that it gets.
  using Names = std::map<std::string, std::map<Recipient*, uint64_t>, std::less<>>;
  struct Delivery {
    std::shared_ptr<const PublishedMessage> publication;
    std::vector<std::string> patterns;
    uint64_t bytes = 0;
    uint64_t number = 0;
    std::function<void()> task = {};  // instead of a message
  };

  // Serves one channel or pattern of the oldest message. False if there is no message.
  bool deliver_next();
  void deliver(Topic topic, const std::string& name, const Delivery& delivery);

  Loop* const loop_;
  const std::shared_ptr<Pacer> pacer_;
  const uint64_t mailbox_limit_bytes_;
  Names channels_;
  Names patterns_;
  uint64_t removals_ = 0;
  std::optional<Delivery> current_;  // its channel has been served, but not all of its patterns
  size_t served_patterns_ = 0;

  std::mutex mutex_;  // guards the mailbox
  std::deque<Delivery> mailbox_;
  uint64_t mailbox_bytes_ = 0;
  uint64_t next_number_ = 0;
  bool is_delivering_ = false;  // deliver_next() will be called
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_LOOP_SUBSCRIBERS_H_
