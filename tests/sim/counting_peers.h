// Counts what a node's plugins send to other nodes.
#ifndef GREY_TESTS_SIM_COUNTING_PEERS_H_
#define GREY_TESTS_SIM_COUNTING_PEERS_H_

#include "grey/glue/plugin.h"
#include "grey/peers.h"
#include "peers/frame.h"

namespace grey::sim {

class CountingPeers final : public InterfaceOf<Peers> {
 public:
  explicit CountingPeers(Peers* real) : InterfaceOf<Peers>(real), real_(real) {}

  uint64_t messages() const { return messages_; }
  uint64_t bytes() const { return bytes_; }  // with frame headers

  Status send(uint32_t number, uint32_t channel, uint32_t route, const ByteView* parts,
              uint32_t count) noexcept override {
    const Status status = real_->send(number, channel, route, parts, count);
    if (!status.ok()) return status;
    ++messages_;
    bytes_ += greyd::kFrameHeaderBytes;
    for (uint32_t i = 0; i < count; ++i) bytes_ += parts[i].size;
    return status;
  }

  void assign(uint32_t number, const char* address, const char* node_id,
              const uint8_t* instance_uuid) noexcept override {
    real_->assign(number, address, node_id, instance_uuid);
  }
  void probe(const char* address, ProbeDone* done) noexcept override {
    real_->probe(address, done);
  }
  void set_handler(uint32_t channel, PeerHandler* handler) noexcept override {
    real_->set_handler(channel, handler);
  }
  void add_observer(Loop* loop, PeerObserver* observer) noexcept override {
    real_->add_observer(loop, observer);
  }
  void remove_observer(Loop* loop, PeerObserver* observer) noexcept override {
    real_->remove_observer(loop, observer);
  }
  bool info(uint32_t number, PeerInfo* out) noexcept override { return real_->info(number, out); }
  void reset(uint32_t number) noexcept override { real_->reset(number); }

 private:
  Peers* real_;
  uint64_t messages_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_COUNTING_PEERS_H_
