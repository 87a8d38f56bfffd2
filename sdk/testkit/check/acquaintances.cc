#include "acquaintances.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "grey/glue/sized.h"

namespace grey::testkit {

class Acquaintances::Face final : public Service<Peers> {
 public:
  Face(Acquaintances* all, SimProcess* process)
      : all_(all), process_(process), network_(process->node()->network()) {
    const Identity& identity = process->node()->identity();
    hello_.struct_size = sizeof(hello_);
    hello_.number = identity.number;
    hello_.boot_nonce = process->boot_nonce();
    hello_.level = identity.level;
    std::memcpy(hello_.instance_uuid, identity.instance_uuid, sizeof(hello_.instance_uuid));
    std::memcpy(hello_.cluster_id, identity.cluster_id, sizeof(hello_.cluster_id));
    std::memcpy(hello_.node_id, identity.node_id, sizeof(hello_.node_id));
    std::memcpy(hello_.version, identity.version, sizeof(hello_.version));
    std::memcpy(hello_.raft_address, identity.raft_address, sizeof(hello_.raft_address));
    std::memcpy(hello_.api_address, identity.api_address, sizeof(hello_.api_address));
    std::memcpy(hello_.gossip_address, identity.gossip_address, sizeof(hello_.gossip_address));
  }

  void watch_links() {
    for (const auto& [number, other] : all_->latest_) {
      if (other != this) update_link(number, other);
    }
    process_->world()->after(kSecondNs, process_, [this] { watch_links(); });
  }

  void assign(uint32_t, const char*, const char*, const uint8_t*) noexcept override {}
  void probe(const char*, ProbeDone* done) noexcept override {
    post(process_->loop(0), [done] {
      done->probed(make_status(StatusCode::unreachable), nullptr, "probes are not simulated");
    });
  }
  void set_handler(uint32_t channel, PeerHandler* handler) noexcept override {
    handlers_[channel] = handler;
  }
  void add_observer(Loop* loop, PeerObserver* observer) noexcept override {
    observers_.emplace_back(loop, observer);
    for (const auto& [number, link] : links_) {
      if (link.up) tell_up(observers_.back(), link.to);
    }
  }
  void remove_observer(Loop* loop, PeerObserver* observer) noexcept override {
    std::erase(observers_, Observer{loop, observer});
  }
  Status send(uint32_t number, uint32_t channel, uint32_t route, const ByteView* parts,
              uint32_t count) noexcept override {
    const auto found = links_.find(number);
    if (found == links_.end() || !found->second.up) return make_status(StatusCode::unreachable);
    Link& link = found->second;
    if (!reaches(*link.to) ||
        network_->random().chance(network_->options().datagram_loss_percent)) {
      return ok_status();
    }
    std::string bytes;
    for (uint32_t i = 0; i < count; ++i) bytes += text_of(parts[i]);
    SimWorld* world = process_->world();
    link.last_arrival_ns = std::max(link.last_arrival_ns,
                                    world->now_ns() + network_->latency_ns(hello_.number, number));
    world->at(link.last_arrival_ns, link.to->process_,
              [this, to = link.to, channel, route, payload = Buffer::copy_of(bytes)] {
                to->receive(&hello_, channel, route, payload);
              });
    return ok_status();
  }
  bool info(uint32_t number, PeerInfo* out) noexcept override {
    const auto found = links_.find(number);
    if (found != links_.end()) fill_struct(out, found->second.to->hello_);
    return found != links_.end();
  }
  void reset(uint32_t) noexcept override {}

 private:
  using Observer = std::pair<Loop*, PeerObserver*>;
  struct Link {
    Face* to = nullptr;  // the process that was last reached
    bool up = false;
    uint64_t last_arrival_ns = 0;
  };

  bool reaches(const Face& other) const {
    return other.process_->alive() && !network_->silent(hello_.number, other.hello_.number) &&
           !network_->silent(other.hello_.number, hello_.number);
  }

  void update_link(uint32_t number, Face* other) {
    const bool reached = reaches(*other);
    if (!reached && !links_.contains(number)) return;
    Link& link = links_[number];
    if (link.up && (!reached || link.to != other)) {
      link.up = false;
      const PeerDown reason = reached ? PeerDown::rebooted : PeerDown::unreachable;
      for (const Observer& observer : observers_) {
        tell(observer, [number, reason](PeerObserver* to) { to->on_peer_down(number, reason); });
      }
    }
    if (link.up || !reached) return;
    link = {.to = other, .up = true, .last_arrival_ns = link.last_arrival_ns};
    for (const Observer& observer : observers_) tell_up(observer, other);
  }

  void tell_up(const Observer& observer, const Face* other) {
    tell(observer, [other](PeerObserver* to) { to->on_peer_up(&other->hello_); });
  }

  void tell(const Observer& observer, std::function<void(PeerObserver*)> news) {
    post(observer.first, [this, observer, news = std::move(news)] {
      if (std::count(observers_.begin(), observers_.end(), observer) != 0) news(observer.second);
    });
  }

  void receive(const PeerInfo* from, uint32_t channel, uint32_t route, const Buffer& payload) {
    PeerHandler* handler = handlers_[channel];
    if (!handler) return;
    SimLoop* loop = process_->loop(handler->loop_of(route) % process_->loop_count());
    loop->enqueue_event([this, from, channel, route, payload] {
      const BufferRef bytes = payload.ref();
      PeerHandler* current = handlers_[channel];  // the plugin may have stopped meanwhile
      if (current) current->on_message(from->number, route, &bytes, from);
    });
  }

  Acquaintances* const all_;
  SimProcess* const process_;
  SimNetwork* const network_;
  PeerInfo hello_{};
  std::map<uint32_t, Link> links_;             // by node number
  std::map<uint32_t, PeerHandler*> handlers_;  // by channel
  std::vector<Observer> observers_;
};

Acquaintances::Acquaintances() = default;
Acquaintances::~Acquaintances() = default;

Peers* Acquaintances::join(SimProcess* process) {
  Identity& identity = process->node()->identity();
  identity.number = process->node()->number();
  std::memset(identity.cluster_id, 1, sizeof(identity.cluster_id));
  Face* face = faces_.emplace_back(std::make_unique<Face>(this, process)).get();
  latest_[identity.number] = face;
  face->watch_links();
  return face;
}

}  // namespace grey::testkit
