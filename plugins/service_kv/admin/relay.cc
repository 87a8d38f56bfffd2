#include "admin/relay.h"

#include <algorithm>
#include <utility>

#include "grey/glue/wire.h"

namespace grey::kv {
namespace {

constexpr uint64_t kMaxTimeNs = 60'000'000'000;
// The leader responds at the deadline with the job's progress, which is better than a timeout.
constexpr uint64_t kReplyGraceNs = 50'000'000;

}  // namespace

Document relay_interrupted(const std::string& why) {
  return error_document(504, "unknown_outcome", why + "; it is safe to retry", false);
}

Async<std::optional<Document>> relay_verb(PeerRpc* rpc, Scope* scope, uint32_t node,
                                          const VerbRequest& request) {
  std::string bytes = rpc_head(MessageType::verb_request);
  WireWriter writer(&bytes);
  writer.number(request.deadline_ns - std::min(request.deadline_ns, scope->now_ns()));
  writer.text(request.name);
  writer.text(request.body);
  Document response;
  const auto accept = [&response](uint32_t /*node*/, ByteView reply) {
    WireReader reader(rpc_body(reply));
    response.http_status = reader.number<uint32_t>();
    response.json = reader.text();
    return reader.done();
  };
  const uint64_t deadline_ns = std::max(request.deadline_ns, request.deadline_ns + kReplyGraceNs);
  const RpcOutcome outcome = co_await rpc->ask_peer(scope, node, bytes, deadline_ns, accept);
  if (outcome == RpcOutcome::replied) co_return response;
  if (outcome == RpcOutcome::stopped) co_return std::nullopt;
  if (outcome == RpcOutcome::not_sent) {
    co_return error_document(503, "no_quorum",
                             "cannot reach the control group leader; nothing was changed", true);
  }
  co_return relay_interrupted(outcome == RpcOutcome::timed_out
                                  ? "the control group leader did not respond in time"
                                  : "lost the connection to the control group leader");
}

void serve_relayed_verbs(PeerRpc* rpc, Scope* scope,
                         const std::function<Async<Document>(VerbRequest)>& handler) {
  rpc->serve(MessageType::verb_request, [rpc, scope, handler](PeerCaller caller, ByteView body) {
    WireReader reader(body);
    VerbRequest request;
    request.deadline_ns = scope->now_ns() + std::min(reader.number<uint64_t>(), kMaxTimeNs);
    request.name = reader.text();
    request.body = reader.text();
    if (!reader.done()) return false;
    if (scope->stopping()) return true;
    scope->spawn(handler(std::move(request)), [rpc, caller](const Document& document) {
      std::string bytes;
      WireWriter writer(&bytes);
      writer.number(document.http_status);
      writer.text(document.json);
      // If it is lost, the client asks again, which does no harm.
      rpc->reply(caller, MessageType::verb_reply, bytes);
    });
    return true;
  });
}

}  // namespace grey::kv
