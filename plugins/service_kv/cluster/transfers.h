// Transfers of leadership on request: looks at the cluster, tells those who lead to hand over, and
// looks again, until what was asked for is so or time is over.
#ifndef GREY_SERVICE_KV_TRANSFERS_H_
#define GREY_SERVICE_KV_TRANSFERS_H_

#include <memory>
#include <vector>

#include "admin/dispatcher.h"
#include "cluster/gatherer.h"
#include "cluster/transfer_plan.h"
#include "request/router.h"
#include "runtime/component.h"
#include "runtime/peer_rpc.h"

namespace grey::kv {

// Everything on loop 0.
class Transfers final : public JobComponent {
 public:
  // `keep_ns`: how long a new leader keeps what it got by request.
  Transfers(RouterShared* shared, Gatherer* gatherer, uint64_t keep_ns);

  void set_topology(const std::shared_ptr<const Topology>& topology) override;

  void add_actions(ActionDispatcher* actions);
  void listen(PeerRpc* rpc) override;

 private:
  struct Progress;

  Async<HandlerResult> decide(const action::Transfer& arguments, const ActionCall& call);
  // Whether transfer() would move a leader now.
  Async<Document> preview(TransferWish wish);
  Async<Document> transfer_unless_busy(TransferWish wish, uint64_t deadline_ns);
  Async<Document> transfer(TransferWish wish, uint64_t deadline_ns);
  // Returns when it is time to look at the cluster again.
  Async<> give_orders(Progress* progress, const TransferPlan& plan, uint64_t deadline_ns);
  Async<> send_orders(Progress* progress, uint32_t node, std::vector<TransferOrder> orders,
                      uint64_t deadline_ns);
  Async<> execute(uint32_t from, TransferOrders message);
  Async<TransferResult> execute_order(TransferOrder order, uint64_t keep_ns);
  Document success(const Progress& progress, const TransferPlan& plan) const;

  RouterShared* shared_;
  Gatherer* gatherer_;
  const uint64_t keep_ns_;
  std::shared_ptr<const Topology> topology_;
  size_t running_ = 0;  // requests
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_TRANSFERS_H_
