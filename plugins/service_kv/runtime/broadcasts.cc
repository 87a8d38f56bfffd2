#include "runtime/broadcasts.h"

#include <utility>

#include "grey/glue/wire.h"

namespace grey::kv {

void Broadcasts::serve(std::function<bool(ByteView, const Reply&)> handler) {
  rpc_->listen(request_type_, [this, handler = std::move(handler)](const PeerMessage& message) {
    WireReader reader(message.bytes);
    reader.raw(1);
    const auto version = reader.number<uint8_t>();
    const auto id = reader.number<uint64_t>();
    if (!reader.ok() || version != kMessageVersion) return false;
    return handler(reader.rest(), [this, from = message.from, id](const std::string& body) {
      rpc_->send(from, rpc_head(reply_type_, id) + body);
    });
  });
}

void Broadcasts::start(const Topology& topology, const std::string& body, uint64_t deadline_ns,
                       Done done) {
  const auto round = rounds_.insert(rounds_.end(), {{}, {}, std::move(done)});
  for (const Member* member : topology.members) {
    const uint32_t node = member->number;
    const auto ended = [this, round, node] {
      round->calls.erase(node);
      end_if_complete(round);
    };
    const auto replied = [round, node, ended](ByteView reply) {
      round->replies[node] = text_of(reply).substr(kRpcHeadBytes);
      ended();
      return true;
    };
    PeerRpc::Call call =
        rpc_->call({node, reply_type_, deadline_ns,
                    [&](uint64_t id) { return rpc_head(request_type_, id) + body; }, replied,
                    [ended](RpcFailure) { ended(); }});
    if (call) round->calls[node] = std::move(call);
  }
  end_if_complete(round);
}

void Broadcasts::end_if_complete(std::list<Round>::iterator round) {
  if (!round->calls.empty()) return;
  const Round complete = std::move(*round);
  rounds_.erase(round);
  complete.done(complete.replies);
}

void Broadcasts::stop() {
  while (!rounds_.empty()) {
    rounds_.front().calls.clear();
    end_if_complete(rounds_.begin());
  }
}

}  // namespace grey::kv
