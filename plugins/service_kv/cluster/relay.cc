#include "cluster/relay.h"

#include <algorithm>
#include <utility>

#include "grey/glue/wire.h"

namespace grey::kv {
namespace {

constexpr uint64_t kMaxTimeNs = 60'000'000'000;
// The leader responds at the deadline with the job's progress, which is better than a timeout.
constexpr uint64_t kReplyGraceNs = 50'000'000;

Document relay_interrupted(const std::string& why) {
  return error_document(504, "unknown_outcome", why + "; it is safe to retry", false);
}

}  // namespace

Relay::Relay(Loop* loop, PeerRpc* rpc, Handler handler)
    : loop_(loop), rpc_(rpc), handler_(std::move(handler)) {
  rpc_->listen(MessageType::verb_request,
               [this](const PeerMessage& message) { return on_request(message); });
}

void Relay::pass(uint32_t node, const VerbRequest& request, Done done) {
  const auto passed = passed_.insert(passed_.end(), {nullptr, std::move(done)});
  const auto encode = [&](uint64_t id) {
    std::string bytes = rpc_head(MessageType::verb_request, id);
    WireWriter writer(&bytes);
    writer.number(request.deadline_ns - std::min(request.deadline_ns, loop_->now_ns()));
    writer.text(request.name);
    writer.text(request.body);
    return bytes;
  };
  const auto replied = [this, passed](ByteView reply) {
    WireReader reader(reply);
    reader.raw(kRpcHeadBytes);
    const auto http_status = reader.number<uint32_t>();
    const std::string_view json = reader.text();
    if (reader.done()) end(passed, {http_status, std::string(json)});
    return reader.done();
  };
  const auto failed = [this, passed](RpcFailure failure) {
    end(passed, relay_interrupted(failure == RpcFailure::timed_out
                                      ? "the control group leader did not respond in time"
                                      : "lost the connection to the control group leader"));
  };
  passed->call = rpc_->call({node, MessageType::verb_reply,
                             std::max(request.deadline_ns, request.deadline_ns + kReplyGraceNs),
                             encode, replied, failed});
  if (passed->call) return;
  end(passed, error_document(503, "no_quorum",
                             "cannot reach the control group leader; nothing was changed", true));
}

void Relay::end(std::list<Passed>::iterator passed, Document document) {
  const Done done = std::move(passed->done);
  passed_.erase(passed);
  done(std::move(document));
}

bool Relay::on_request(const PeerMessage& message) {
  WireReader reader(message.bytes);
  reader.raw(1);
  if (reader.number<uint8_t>() != kMessageVersion) return false;
  const auto id = reader.number<uint64_t>();
  VerbRequest request;
  const auto left_ns = reader.number<uint64_t>();
  request.name = std::string(reader.text());
  request.body = std::string(reader.text());
  if (!reader.done()) return false;
  if (stopped_) return true;
  request.deadline_ns = loop_->now_ns() + std::min(left_ns, kMaxTimeNs);
  handler_(std::move(request), [this, from = message.from, id](const Document& document) {
    std::string bytes = rpc_head(MessageType::verb_reply, id);
    WireWriter writer(&bytes);
    writer.number(document.http_status);
    writer.text(document.json);
    rpc_->send(from, bytes);  // lost: the client asks again, which does no harm
  });
  return true;
}

void Relay::fail_all(const char* why) {
  while (!passed_.empty()) end(passed_.begin(), relay_interrupted(why));
}

void Relay::stop() {
  stopped_ = true;
  fail_all("this node is shutting down");
}

}  // namespace grey::kv
