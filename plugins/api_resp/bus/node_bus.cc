#include "bus/node_bus.h"

#include <utility>

#include "bus/bus_loop.h"
#include "pacer.h"

namespace grey::resp {
namespace {

constexpr uint64_t kInboxWarningIntervalNs = 10'000'000'000;

// The cost of these depends on this node's subscriptions, which the sender does not know.
bool needs_pacing(std::string_view bytes) {
  const std::optional<BusMessage> message = decode_bus_message(bytes);
  return message && message->kind != BusKind::reply &&
         (message->type == BusType::publish || message->type == BusType::pubsub_query);
}

}  // namespace

NodeBus::NodeBus(Context* context)
    : context_(context),
      host_(context->host),
      peers_(host_->peers()),
      inboxes_(host_->loop_count()) {
  for (uint32_t index = 0; index < host_->loop_count(); ++index) {
    Loop* loop = host_->loop(index);
    BusLoop::Hooks hooks;
    hooks.may_send = [context, loop] { return context->is_finalized(loop); };
    hooks.serve = [this, loop](uint32_t from, const BusMessage& message) {
      const auto handler = handlers_.find(message.type);
      return handler == handlers_.end() ? "" : handler->second(loop, from, message.body);
    };
    hooks.node_down = [this](uint32_t node) {
      for (const auto& observer : down_observers_) observer(node);
    };
    loops_.push_back(
        std::make_unique<BusLoop>(loop, peers_, host_->random()->next(), std::move(hooks)));
    if (peers_) peers_->add_observer(loop, loops_.back().get());
  }
  // The kernel opens no link before all plugins have started, so handlers can still be added.
  if (peers_) peers_->set_handler(kChannelResp, this);
}

NodeBus::~NodeBus() = default;

void NodeBus::handle(BusType type, Handler handler) {
  handlers_[type] = std::move(handler);
}

void NodeBus::on_node_down(std::function<void(uint32_t)> observer) {
  down_observers_.push_back(std::move(observer));
}

void NodeBus::broadcast(Loop* loop, BusType type, std::string_view body) {
  loops_[loop->index()]->broadcast(type, body);
}

void NodeBus::call(Loop* loop, BusType type, std::string_view body,
                   std::function<void(Replies)> done) {
  loops_[loop->index()]->call(type, body, std::move(done));
}

void NodeBus::stop(std::function<void()> done) {
  if (peers_) peers_->set_handler(kChannelResp, nullptr);
  const auto one_stopped = [left = std::make_shared<size_t>(loops_.size()),
                            done = std::move(done)] {
    if (--*left == 0) done();
  };
  for (uint32_t index = 0; index < loops_.size(); ++index) {
    post(host_->loop(index), [this, index, one_stopped] {
      if (peers_) peers_->remove_observer(host_->loop(index), loops_[index].get());
      loops_[index]->stop();
      post(host_->loop(0), one_stopped);
    });
  }
}

// The route is the index of the loop that sent the request, so its reply returns there.
uint32_t NodeBus::loop_of(uint32_t route) noexcept {
  return route % static_cast<uint32_t>(loops_.size());
}

void NodeBus::on_message(uint32_t from, uint32_t route, const BufferRef* payload,
                         const PeerInfo* /*info*/) noexcept {
  if (from == 0) return;
  const uint32_t loop = loop_of(route);
  const std::string_view bytes = text_of(*payload);
  if (!needs_pacing(bytes)) return loops_[loop]->receive(from, route, bytes);
  Inbox& inbox = inboxes_[loop];
  if (context_->stopping) return;
  const uint64_t limit_bytes = context_->settings.message_queue_bytes;
  if (inbox.bytes >= limit_bytes) {
    const uint64_t now_ns = host_->loop(loop)->now_ns();
    if (now_ns < inbox.next_warning_ns) return;
    inbox.next_warning_ns = now_ns + kInboxWarningIntervalNs;
    return log_line(host_, LogLevel::warning,
                    "dropping pub/sub messages from other nodes: ", limit_bytes >> 20,
                    " MiB are already waiting. Publish less");
  }
  inbox.bytes += sizeof(Received) + bytes.size();
  inbox.messages.push_back({from, route, std::string(bytes)});
  if (inbox.messages.size() > 1) return;
  context_->pacers[loop]->repeat(
      [this, loop, hold = context_->calls->hold()] { return serve_next(loop); });
}

bool NodeBus::serve_next(uint32_t loop) {
  Inbox& inbox = inboxes_[loop];
  const Received& next = inbox.messages.front();
  loops_[loop]->receive(next.from, next.route, next.bytes);
  inbox.bytes -= sizeof(Received) + next.bytes.size();
  inbox.messages.pop_front();
  return !inbox.messages.empty();
}

}  // namespace grey::resp
