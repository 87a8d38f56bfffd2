#include "peer_links.h"

#include <algorithm>
#include <cstring>

#include "grey/glue/plugin.h"
#include "grey/glue/sized.h"

namespace grey::testkit::consensus {
namespace {
constexpr uint64_t kSuperviseEveryNs = 10 * kMillisecondNs;
constexpr uint64_t kLinkTimeoutNs = 3 * kSecondNs;
constexpr uint64_t kMinDelayNs = 50 * kMicrosecondNs;
}  // namespace

// Shared by both ends.
struct PeerLinks::Connection {
  bool broken = false;
};

class PeerLinks::Endpoint final : public Service<Peers> {
 public:
  struct Link {
    std::shared_ptr<Connection> connection;  // null while the link is down
    Endpoint* peer = nullptr;                // of the last connection
    uint64_t healthy_ns = 0;
    uint64_t last_arrival_ns = 0;
  };

  Endpoint(PeerLinks* links, SimProcess* process) : links_(links), process_(process) {}

  uint32_t number() const { return process_->node()->number(); }
  bool alive() const { return process_->alive(); }
  bool powered() const { return process_->node()->powered(); }
  Link& link(uint32_t number) { return links_by_node_[number]; }

  void link_up(Endpoint* peer, std::shared_ptr<Connection> connection) {
    link(peer->number()) = {std::move(connection), peer, links_->world_->now_ns(), 0};
    for (const Observer& observer : observers_) report_up(observer, peer);
  }
  void link_down(uint32_t number, PeerDown reason) {
    std::exchange(link(number).connection, nullptr)->broken = true;
    for (const Observer& observer : observers_) {
      notify(observer, [=] { observer.second->on_peer_down(number, reason); });
    }
  }

  void assign(uint32_t, const char*, const char*, const uint8_t*) noexcept override {}
  void probe(const char*, ProbeDone* done) noexcept override {
    post(links_->world_->current_loop(), [done] {
      done->probed(make_status(StatusCode::unreachable), nullptr, "probes are not simulated");
    });
  }
  void set_handler(uint32_t channel, PeerHandler* handler) noexcept override {
    handlers_[channel] = handler;
  }
  void add_observer(Loop* loop, PeerObserver* observer) noexcept override {
    observers_.emplace_back(loop, observer);
    for (const auto& [number, link] : links_by_node_) {
      if (link.connection) report_up(observers_.back(), link.peer);
    }
  }
  void remove_observer(Loop* loop, PeerObserver* observer) noexcept override {
    std::erase(observers_, Observer(loop, observer));
  }
  Status send(uint32_t to, uint32_t channel, uint32_t route, const ByteView* parts,
              uint32_t count) noexcept override {
    Link& out = link(to);
    if (!out.connection) return make_status(StatusCode::unreachable);
    if (process_->doomed() || links_->drops(number(), to)) {
      out.connection->broken = true;
      return ok_status();
    }
    std::string bytes;
    for (uint32_t i = 0; i < count; ++i) bytes.append(text_of(parts[i]));
    const uint64_t delay_ns =
        process_->node()->random().between(kMinDelayNs, links_->max_delay_ns_);
    out.last_arrival_ns = std::max(out.last_arrival_ns, links_->world_->now_ns() + delay_ns);
    links_->world_->at(out.last_arrival_ns, out.peer->process_,
                       [this, out, channel, route, payload = Buffer::copy_of(bytes)] {
                         if (out.peer->link(number()).connection != out.connection) return;
                         out.peer->deliver(this, channel, route, payload);
                       });
    return ok_status();
  }
  bool info(uint32_t number, PeerInfo* out) noexcept override {
    const Endpoint* peer = link(number).peer;
    if (peer) fill_struct(out, peer->hello());
    return peer != nullptr;
  }
  void reset(uint32_t number) noexcept override {
    if (link(number).connection) link(number).connection->broken = true;
  }

 private:
  using Observer = std::pair<Loop*, PeerObserver*>;

  PeerInfo hello() const {
    const Identity& identity = process_->node()->identity();
    PeerInfo info{};
    info.struct_size = sizeof(info);
    info.number = number();
    info.boot_nonce = process_->boot_nonce();
    info.level = identity.level;
    std::memcpy(info.instance_uuid, identity.instance_uuid, sizeof(info.instance_uuid));
    std::memcpy(info.cluster_id, identity.cluster_id, sizeof(info.cluster_id));
    std::memcpy(info.node_id, identity.node_id, sizeof(info.node_id));
    std::memcpy(info.version, identity.version, sizeof(info.version));
    std::memcpy(info.raft_address, identity.raft_address, sizeof(info.raft_address));
    return info;
  }
  void notify(const Observer& observer, std::function<void()> call) {
    post(observer.first, [this, observer, call = std::move(call)] {
      if (std::find(observers_.begin(), observers_.end(), observer) != observers_.end()) call();
    });
  }
  void report_up(const Observer& observer, const Endpoint* peer) {
    notify(observer, [=, info = peer->hello()] { observer.second->on_peer_up(&info); });
  }
  void deliver(const Endpoint* from, uint32_t channel, uint32_t route, const Buffer& payload) {
    PeerHandler* handler = handlers_[channel];
    if (!handler) return;
    process_->loop(handler->loop_of(route))->enqueue_event([=, this] {
      if (handlers_[channel] != handler) return;
      const BufferRef bytes = payload.ref();
      const PeerInfo info = from->hello();
      handler->on_message(from->number(), route, &bytes, &info);
    });
  }

  PeerLinks* const links_;
  SimProcess* const process_;
  std::map<uint32_t, Link> links_by_node_;
  std::map<uint32_t, PeerHandler*> handlers_;
  std::vector<Observer> observers_;
};

PeerLinks::PeerLinks() = default;
PeerLinks::~PeerLinks() = default;

Peers* PeerLinks::join(SimProcess* process) {
  if (!std::exchange(world_, process->world())) supervise();
  endpoints_.push_back(std::make_unique<Endpoint>(this, process));
  return latest_[process->node()->number()] = endpoints_.back().get();
}

void PeerLinks::isolate(uint32_t node) {
  isolated_.insert(node);
}

void PeerLinks::heal() {
  blocked_.clear();
  isolated_.clear();
  max_delay_ns_ = kUsualDelayNs;
}

bool PeerLinks::drops(uint32_t from, uint32_t to) const {
  return isolated(from) || isolated(to) || blocked_.contains({from, to});
}

void PeerLinks::supervise() {
  for (const auto& [number, local] : latest_) {
    for (const auto& [other, remote] : latest_) {
      if (number != other && local->alive()) supervise_link(local, remote);
    }
  }
  world_->after(kSuperviseEveryNs, nullptr, [this] { supervise(); });
}

void PeerLinks::supervise_link(Endpoint* local, Endpoint* remote) {
  const uint32_t here = local->number();
  const uint32_t there = remote->number();
  const bool routable = remote->powered() && !drops(here, there) && !drops(there, here);
  Endpoint::Link& link = local->link(there);
  if (!link.connection) {
    if (!routable || !remote->alive() || remote->link(here).connection) return;
    const auto connection = std::make_shared<Connection>();
    local->link_up(remote, connection);
    remote->link_up(local, connection);
  } else if (!routable) {
    if (world_->now_ns() < link.healthy_ns + kLinkTimeoutNs) return;
    local->link_down(there, PeerDown::unreachable);
  } else if (!link.peer->alive()) {
    local->link_down(there, remote->alive() ? PeerDown::rebooted : PeerDown::refused);
  } else if (link.connection->broken) {
    local->link_down(there, PeerDown::closed);
  } else {
    link.healthy_ns = world_->now_ns();
  }
}

}  // namespace grey::testkit::consensus
