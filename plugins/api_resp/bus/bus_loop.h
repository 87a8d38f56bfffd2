// One event loop's part of the node bus: its view of the other nodes, and its calls.
#ifndef GREY_PLUGINS_API_RESP_BUS_LOOP_H_
#define GREY_PLUGINS_API_RESP_BUS_LOOP_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "bus/bus_message.h"
#include "grey/glue/plugin.h"
#include "grey/peers.h"

namespace grey::resp {

// On its loop.
class BusLoop final : public PeerObserver {
 public:
  using Replies = std::vector<std::string>;

  static constexpr uint64_t kReplyTimeoutNs = 1'000'000'000;
  // Consensus shares the links, so calls wait here rather than in a link's queue.
  static constexpr uint64_t kWindowBytes = 4 << 20;
  static constexpr uint64_t kMaxBacklogBytes = 256 << 20;

  struct Hooks {
    std::function<bool()> may_send;
    std::function<std::string(uint32_t from, const BusMessage&)> serve;  // returns the reply
    std::function<void(uint32_t node)> node_down;
  };

  // A random `first_id` keeps replies to an earlier process from matching a call.
  BusLoop(Loop* loop, Peers* peers, uint64_t first_id, Hooks hooks);

  // As in NodeBus.
  void broadcast(BusType type, std::string_view body);
  void call(BusType type, std::string_view body, std::function<void(Replies)> done);
  void stop();

  void receive(uint32_t from, uint32_t route, std::string_view bytes);
  void on_peer_up(const PeerInfo* info) noexcept override;
  void on_peer_down(uint32_t number, PeerDown reason) noexcept override;
  void on_self(uint32_t /*number*/) noexcept override {}

 private:
  // Calls also wait for a node that is being probed, so that their results are complete right
  // after a start or a finalize.
  enum class Presence { probing, present, absent };

  struct Node {
    Presence presence = Presence::probing;
    uint32_t hellos = 0;  // sent while probing
    uint64_t heard_ns = 0;
  };
  struct Queued {
    BusType type;
    std::string body;
    std::function<void(Replies)> done;
  };
  struct Pending {
    uint64_t sent_ns = 0;
    uint64_t bytes = 0;
    std::vector<uint32_t> awaited;
    Replies replies;
    std::function<void(Replies)> done;
  };

  bool is_open() const { return !is_stopped_ && !nodes_.empty() && hooks_.may_send(); }
  bool send(uint32_t node, uint32_t route, const BusMessage& message);
  void arm(Ref<Timer>* timer, Task* task, uint64_t deadline_ns);
  void start_call(BusType type, std::string_view body, std::function<void(Replies)> done);
  void start_backlog();
  void take_reply(uint32_t from, const BusMessage& reply);
  void finish(uint64_t id);
  void stop_awaiting(uint32_t node);
  void expire_calls();
  void probe();

  Loop* const loop_;
  Peers* const peers_;
  const Hooks hooks_;
  bool is_stopped_ = false;
  std::map<uint32_t, Node> nodes_;  // those with a link
  uint64_t next_id_;
  std::map<uint64_t, Pending> pending_;  // by id, and so by deadline
  uint64_t pending_bytes_ = 0;
  std::deque<Queued> backlog_;
  uint64_t backlog_bytes_ = 0;
  bool is_starting_backlog_ = false;
  FunctionTask expiry_task_{[this] { expire_calls(); }};
  FunctionTask probe_task_{[this] { probe(); }};
  Ref<Timer> expiry_timer_;
  Ref<Timer> probe_timer_;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_BUS_LOOP_H_
