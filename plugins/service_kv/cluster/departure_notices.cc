#include "cluster/departure_notices.h"

#include <atomic>
#include <utility>

#include "grey/glue/wire.h"

namespace grey::kv {

DepartureNotices::DepartureNotices(RouterShared* shared, OnEveryLoop on_every_loop)
    : shared_(shared), on_every_loop_(std::move(on_every_loop)) {}

void DepartureNotices::announce(uint64_t deadline_ns, std::function<void(uint64_t)> done) {
  if (!topology_ || topology_->control->cluster.level < kDepartureNoticeLevel) return done(0);
  for (const Member* member : topology_->members) {
    const uint32_t node = member->number;
    if (node == topology_->own_number) continue;
    const auto replied = [this, node](ByteView reply) {
      WireReader reader(reply);
      reader.raw(kRpcHeadBytes);
      const auto writes = reader.number<uint64_t>();
      if (!reader.done()) return false;
      awaited_writes_ += writes;
      end_call(node);
      return true;
    };
    PeerRpc::Call call = shared_->rpc->call(
        {node, MessageType::departure_reply, deadline_ns,
         [](uint64_t id) { return rpc_head(MessageType::departure_request, id); }, replied,
         [this, node](RpcFailure) { end_call(node); }});
    if (call) calls_[node] = std::move(call);
  }
  if (calls_.empty()) return done(0);
  done_ = std::move(done);
}

void DepartureNotices::end_call(uint32_t node) {
  calls_.erase(node);
  if (calls_.empty()) std::exchange(done_, nullptr)(std::exchange(awaited_writes_, 0));
}

void DepartureNotices::listen(PeerRpc* rpc) {
  rpc->listen(MessageType::departure_request,
              [this](const PeerMessage& message) { return on_notice(message); });
}

bool DepartureNotices::on_notice(const PeerMessage& message) {
  WireReader reader(message.bytes);
  reader.raw(1);
  if (reader.number<uint8_t>() != kMessageVersion) return false;
  const auto id = reader.number<uint64_t>();
  if (!reader.done() || !message.info) return false;
  const auto writes = std::make_shared<std::atomic<uint64_t>>(0);
  on_every_loop_([writes, node = message.from, nonce = message.info->boot_nonce](
                     Router* router) { *writes += router->stop_forwarding_to(node, nonce); },
                 [this, writes, node = message.from, id] {
                   std::string reply = rpc_head(MessageType::departure_reply, id);
                   WireWriter(&reply).number(writes->load());
                   shared_->rpc->send(node, std::move(reply));
                 });
  return true;
}

void DepartureNotices::set_topology(const std::shared_ptr<const Topology>& topology) {
  topology_ = topology;
}

void DepartureNotices::stop(Stopped stopped) {
  calls_.clear();
  stopped();
}

}  // namespace grey::kv
