#include "acquaintances.h"

#include <cstdio>

namespace grey::testkit {

class Acquaintances::Face final : public Service<Peers> {
 public:
  Face(Acquaintances* all, SimProcess* process) : all_(all), process_(process) {}

  PeerInfo info() const {
    SimNode* const node = process_->node();
    PeerInfo info{};
    info.struct_size = sizeof(info);
    info.number = node->number();
    info.boot_nonce = process_->boot_nonce();
    std::snprintf(info.node_id, sizeof(info.node_id), "%s", node->name().c_str());
    std::snprintf(info.gossip_address, sizeof(info.gossip_address), "%s",
                  node->identity().gossip_address);
    return info;
  }
  void meet(const Face& other) {
    if (!observer_ || !process_->alive() || other.process_->node() == process_->node()) return;
    post(loop_, [this, info = other.info()] {
      if (observer_) observer_->on_peer_up(&info);
    });
  }

  void assign(uint32_t, const char*, const char*, const uint8_t*) noexcept override {}
  void probe(const char*, ProbeDone* done) noexcept override {
    post(process_->loop(0), [done] {
      done->probed(make_status(StatusCode::unreachable), nullptr, "peer links are not simulated");
    });
  }
  void set_handler(uint32_t, PeerHandler*) noexcept override {}
  void add_observer(Loop* loop, PeerObserver* observer) noexcept override {
    loop_ = loop;
    observer_ = observer;
    for (const auto& other : all_->faces_) meet(*other);
  }
  void remove_observer(Loop*, PeerObserver*) noexcept override { observer_ = nullptr; }
  Status send(uint32_t, uint32_t, uint32_t, const ByteView*, uint32_t) noexcept override {
    return make_status(StatusCode::unreachable);
  }
  bool info(uint32_t, PeerInfo*) noexcept override { return false; }
  void reset(uint32_t) noexcept override {}

 private:
  Acquaintances* const all_;
  SimProcess* const process_;
  Loop* loop_ = nullptr;
  PeerObserver* observer_ = nullptr;
};

Acquaintances::Acquaintances() = default;
Acquaintances::~Acquaintances() = default;

Peers* Acquaintances::join(SimProcess* process) {
  faces_.push_back(std::make_unique<Face>(this, process));
  for (const auto& other : faces_) other->meet(*faces_.back());
  return faces_.back().get();
}

}  // namespace grey::testkit
