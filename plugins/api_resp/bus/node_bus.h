// Messages between the Redis plugins of a cluster's nodes (docs/formats/resp-messages.md).
#ifndef GREY_PLUGINS_API_RESP_NODE_BUS_H_
#define GREY_PLUGINS_API_RESP_NODE_BUS_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "bus/bus_message.h"
#include "context.h"
#include "grey/peers.h"

namespace grey::resp {

class BusLoop;

// Messages go to the other nodes only, and only in a finalized cluster. The calls of one loop
// arrive in order or not at all, and so do its broadcasts. `loop` is always the current one.
class NodeBus final : private PeerHandler {
 public:
  // Runs on any loop. `body` is untrusted and borrowed. The result is the reply to a call.
  using Handler = std::function<std::string(Loop* loop, uint32_t from, std::string_view body)>;
  using Replies = std::vector<std::string>;

  explicit NodeBus(Context* context);
  ~NodeBus();

  // These two only in the constructor of one of the context's components.
  void handle(BusType type, Handler handler);
  // `observer` runs on each loop that loses its link to a node.
  void on_node_down(std::function<void(uint32_t node)> observer);

  void broadcast(Loop* loop, BusType type, std::string_view body);
  // Asks all other nodes. `done` runs once on `loop`, possibly before this returns, with the
  // non-empty replies that arrived within about a second.
  void call(Loop* loop, BusType type, std::string_view body, std::function<void(Replies)> done);
  // Loop 0, where `done` also runs. Ends outstanding calls; later calls end at once.
  void stop(std::function<void()> done);

 private:
  struct Received {
    uint32_t from = 0;
    uint32_t route = 0;
    std::string bytes;
  };
  // Pub/sub requests that wait for a loop's pacer.
  struct Inbox {
    std::deque<Received> messages;
    uint64_t bytes = 0;
    uint64_t next_warning_ns = 0;
  };

  uint32_t loop_of(uint32_t route) noexcept override;
  void on_message(uint32_t from, uint32_t route, const BufferRef* payload,
                  const PeerInfo* info) noexcept override;
  // Returns whether more are waiting.
  bool serve_next(uint32_t loop);

  Context* const context_;
  Host* const host_;
  Peers* const peers_;  // null in tests
  std::map<BusType, Handler> handlers_;
  std::vector<std::function<void(uint32_t)>> down_observers_;
  std::vector<std::unique_ptr<BusLoop>> loops_;
  std::vector<Inbox> inboxes_;  // by loop
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_NODE_BUS_H_
