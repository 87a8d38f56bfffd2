#include "cluster/departure_notices.h"

#include <atomic>
#include <utility>

#include "grey/glue/wire.h"

namespace grey::kv {

DepartureNotices::DepartureNotices(RouterShared* shared, OnEveryLoop on_every_loop)
    : shared_(shared), on_every_loop_(std::move(on_every_loop)) {}

void DepartureNotices::choose_recipients(const ClusterView& view) {
  if (!view.topology) return;
  const bool has_level = view.topology->control->cluster.level >= kDepartureNoticeLevel;
  for (const Member* member : view.topology->members) {
    if (member->number == view.topology->own_number) continue;
    const auto report = view.reports.find(member->number);
    if (has_level ||
        (report != view.reports.end() && report->second.highest_level >= kDepartureNoticeLevel)) {
      recipients_.push_back(member->number);
    }
  }
  reaches_all_members_ = recipients_.size() + 1 == view.topology->members.size();
}

void DepartureNotices::announce(uint64_t deadline_ns, std::function<void(bool)> done) {
  all_confirmed_ = true;
  for (const uint32_t node : recipients_) {
    if (shared_->routers[0]->linked_to(node)) notify(node, deadline_ns);
  }
  if (calls_.empty()) return done(all_confirmed_);
  done_ = std::move(done);
}

void DepartureNotices::notify(uint32_t node, uint64_t deadline_ns) {
  const auto replied = [this, node](ByteView reply) {
    WireReader reader(reply);
    reader.raw(kRpcHeadBytes);
    const auto awaited_writes = reader.number<uint64_t>();
    if (!reader.done()) return false;
    end_call(node, awaited_writes == 0);
    return true;
  };
  PeerRpc::Call call =
      shared_->rpc->call({node, MessageType::departure_reply, deadline_ns,
                          [](uint64_t id) { return rpc_head(MessageType::departure_request, id); },
                          replied, [this, node](RpcFailure) { end_call(node, false); }});
  if (call) {
    calls_[node] = std::move(call);
  } else {
    all_confirmed_ = false;
  }
}

void DepartureNotices::end_call(uint32_t node, bool is_confirmed) {
  all_confirmed_ = all_confirmed_ && is_confirmed;
  calls_.erase(node);
  if (calls_.empty()) std::exchange(done_, nullptr)(all_confirmed_);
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

void DepartureNotices::stop(Stopped stopped) {
  calls_.clear();
  stopped();
}

}  // namespace grey::kv
