#include "admin/relay.h"

#include <algorithm>
#include <utility>

#include "layout/field_codec.h"

namespace grey::kv {
namespace {

constexpr uint64_t kMaxTimeNs = 60'000'000'000;
// The leader responds at the deadline with the job's progress, which is better than a timeout.
constexpr uint64_t kReplyGraceNs = 50'000'000;

constexpr auto kVerbRequestFields = [](auto& codec, Is<uint64_t> auto& time_left_ns,
                                       Is<VerbRequest> auto& request) {
  codec(time_left_ns, request.name, request.body);
};

constexpr auto kVerbReplyFields = [](auto& codec, Is<Document> auto& document) {
  static_assert(sizeof(document.http_status) == sizeof(uint32_t));
  codec(document.http_status, document.json);
};

}  // namespace

Document relay_interrupted(const std::string& why) {
  return error_document(504, "unknown_outcome", why + "; it is safe to retry", false);
}

Async<std::optional<Document>> relay_verb(PeerRpc* rpc, Scope* scope, uint32_t node,
                                          const VerbRequest& request) {
  const uint64_t time_left_ns =
      request.deadline_ns - std::min(request.deadline_ns, scope->now_ns());
  const std::string bytes = rpc_head(MessageType::verb_request) +
                            encode_fields(kVerbRequestFields, time_left_ns, request);
  Document response;
  const auto accept = [&response](uint32_t /*node*/, ByteView reply) {
    return decode_fields(rpc_body(reply), kVerbReplyFields, &response);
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
    uint64_t time_left_ns = 0;
    VerbRequest request;
    if (!decode_fields(body, kVerbRequestFields, &time_left_ns, &request)) return false;
    request.deadline_ns = scope->now_ns() + std::min(time_left_ns, kMaxTimeNs);
    if (scope->stopping()) return true;
    scope->spawn(handler(std::move(request)), [rpc, caller](const Document& document) {
      // If it is lost, the client asks again, which does no harm.
      rpc->reply(caller, MessageType::verb_reply, encode_fields(kVerbReplyFields, document));
    });
    return true;
  });
}

}  // namespace grey::kv
