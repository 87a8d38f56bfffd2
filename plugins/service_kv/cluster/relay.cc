#include "cluster/relay.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "grey/glue/wire.h"
#include "layout/message.h"

namespace grey::kv {
namespace {

constexpr uint64_t kRelayLookNs = 100'000'000;
constexpr uint64_t kMaxTimeNs = 60'000'000'000;

std::vector<uint8_t> head_of(MessageType type, uint64_t id) {
  std::vector<uint8_t> bytes;
  WireWriter writer(&bytes);
  writer.number(static_cast<uint8_t>(type));
  writer.number(kMessageVersion);
  writer.number(id);
  return bytes;
}

}  // namespace

Relay::Relay(Host* host, Handler handler)
    : host_(host),
      loop_(host->loop(0)),
      handler_(std::move(handler)),
      // Random, so that an answer to an earlier run of this process fits nothing.
      next_id_(host->random()->next()),
      timer_(Ref<Timer>::adopt(loop_->make_timer(this))) {
  host_->peers()->add_observer(loop_, this);
}

void Relay::pass(uint32_t node, VerbRequest request, Done done) {
  const uint64_t now_ns = loop_->now_ns();
  const uint64_t id = next_id_++;
  std::vector<uint8_t> bytes = head_of(MessageType::verb_request, id);
  WireWriter writer(&bytes);
  writer.number(request.deadline_ns > now_ns ? request.deadline_ns - now_ns : uint64_t{0});
  writer.text(request.name);
  writer.text(request.body);
  const ByteView part{bytes.data(), bytes.size()};
  if (!host_->peers()->send(node, kChannelService, 0, &part, 1).ok()) {
    return done(error_document(503, "no_quorum",
                               "cannot reach the control group leader; nothing was changed", true));
  }
  passed_[id] = {node, request.deadline_ns, std::move(done)};
  timer_->arm(now_ns + kRelayLookNs);
}

bool Relay::on_message(uint32_t from, ByteView payload) {
  WireReader reader(payload);
  const auto type = static_cast<MessageType>(reader.number<uint8_t>());
  if (reader.number<uint8_t>() != kMessageVersion) return false;
  const auto id = reader.number<uint64_t>();
  if (type == MessageType::verb_reply) {
    const auto http_status = reader.number<uint32_t>();
    const std::string json(reader.text());
    if (!reader.done()) return false;
    const auto found = passed_.find(id);
    if (found == passed_.end() || found->second.node != from) return true;  // too late
    const Done done = std::move(found->second.done);
    passed_.erase(found);
    done({http_status, json});
    return true;
  }
  VerbRequest request;
  const auto left_ns = reader.number<uint64_t>();
  request.name = std::string(reader.text());
  request.body = std::string(reader.text());
  if (!reader.done()) return false;
  if (!timer_) return true;
  request.deadline_ns = loop_->now_ns() + std::min(left_ns, kMaxTimeNs);
  handler_(std::move(request), [this, from, id](const Document& document) {
    std::vector<uint8_t> bytes = head_of(MessageType::verb_reply, id);
    WireWriter writer(&bytes);
    writer.number(document.http_status);
    writer.text(document.json);
    const ByteView part{bytes.data(), bytes.size()};
    // Lost: the client asks again, which does no harm.
    (void)host_->peers()->send(from, kChannelService, 0, &part, 1);
  });
  return true;
}

void Relay::on_peer_down(uint32_t number, PeerDown) noexcept {
  give_up([number](const Passed& each) { return each.node == number; },
          "lost the connection to the control group leader");
}

void Relay::run() noexcept {
  const uint64_t now_ns = loop_->now_ns();
  give_up([now_ns](const Passed& each) { return each.deadline_ns <= now_ns; },
          "the control group leader did not respond in time");
  if (!passed_.empty()) timer_->arm(now_ns + kRelayLookNs);
}

void Relay::give_up(const std::function<bool(const Passed&)>& which, const char* why) {
  std::vector<Done> over;
  for (auto next = passed_.begin(); next != passed_.end();) {
    if (!which(next->second)) {
      ++next;
      continue;
    }
    over.push_back(std::move(next->second.done));
    next = passed_.erase(next);
  }
  for (const Done& done : over) {
    done(error_document(504, "unknown_outcome", std::string(why) + "; it is safe to retry", false));
  }
}

void Relay::fail_all(const char* why) {
  give_up([](const Passed&) { return true; }, why);
}

void Relay::stop() {
  host_->peers()->remove_observer(loop_, this);
  timer_ = {};
  fail_all("this node is shutting down");
}

}  // namespace grey::kv
