// Sends one request to every member, this node included, and collects the replies.
#ifndef GREY_SERVICE_KV_BROADCASTS_H_
#define GREY_SERVICE_KV_BROADCASTS_H_

#include <functional>
#include <list>
#include <map>
#include <string>

#include "layout/topology.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {

// On loop 0.
class Broadcasts {
 public:
  // By node number, without their heads. A member that has not replied is missing.
  using Replies = std::map<uint32_t, std::string>;
  using Done = std::function<void(const Replies&)>;

  Broadcasts(PeerRpc* rpc, MessageType request_type, MessageType reply_type)
      : rpc_(rpc), request_type_(request_type), reply_type_(reply_type) {}

  // Serves the requests. `handler` gets the body, and returns false if it is malformed.
  using Reply = std::function<void(const std::string& body)>;
  void serve(std::function<bool(ByteView body, const Reply&)> handler);

  // Calls `done` once, possibly before it returns.
  void start(const Topology& topology, const std::string& body, uint64_t deadline_ns, Done done);
  // Ends all broadcasts with the replies that they have.
  void stop();

 private:
  struct Round {
    std::map<uint32_t, PeerRpc::Call> calls;
    Replies replies;
    Done done;
  };

  void end_if_complete(std::list<Round>::iterator round);

  PeerRpc* const rpc_;
  const MessageType request_type_;
  const MessageType reply_type_;
  std::list<Round> rounds_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_BROADCASTS_H_
