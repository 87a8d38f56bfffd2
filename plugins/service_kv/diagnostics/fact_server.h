// Replies to requests for this node's facts. Requests that arrive during a collection share it.
#ifndef GREY_SERVICE_KV_DIAGNOSTICS_FACT_SERVER_H_
#define GREY_SERVICE_KV_DIAGNOSTICS_FACT_SERVER_H_

#include <array>
#include <cstdint>
#include <functional>
#include <map>

#include "diagnostics/node_facts.h"
#include "runtime/component.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {

// On loop 0.
class FactServer final : public JobComponent {
 public:
  // Collects one kind of facts. It gets one call at a time.
  using Source = std::function<Async<NodeFacts>()>;

  FactServer(Host* host, const Source& traffic, const Source& health)
      : JobComponent(host->loop(0)),
        clock_(host->clock()),
        started_ms_(clock_->wall_ms()),
        queues_{{{traffic, {}}, {health, {}}}} {}

  void listen(PeerRpc* rpc) override;

 private:
  struct Request {
    uint64_t call_id;
    uint64_t arrived_ns;
  };
  struct Queue {
    Source source;
    // By node. A node asks again only after it has given up on its previous request.
    std::map<uint32_t, Request> waiting;
  };

  Async<> serve(PeerCaller caller, FactsKind kind);

  Clock* const clock_;
  const uint64_t started_ms_;
  PeerRpc* rpc_ = nullptr;
  std::array<Queue, 2> queues_;  // by kind
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_DIAGNOSTICS_FACT_SERVER_H_
