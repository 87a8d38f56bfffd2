// Counts what a node's plugins send to other nodes, and lets a fault edit it.
#ifndef GREY_TESTS_SIM_COUNTING_PEERS_H_
#define GREY_TESTS_SIM_COUNTING_PEERS_H_

#include <functional>
#include <string>

#include "grey/glue/bytes.h"
#include "grey/glue/plugin.h"
#include "grey/peers.h"
#include "peers/frame.h"

namespace grey::sim {

class CountingPeers final : public InterfaceOf<Peers> {
 public:
  explicit CountingPeers(Peers* real) : InterfaceOf<Peers>(real), real_(real) {}

  uint64_t messages() const { return messages_; }
  uint64_t bytes() const { return bytes_; }  // with frame headers

  // If set, called before the service sends a message. A message that it leaves empty is lost.
  std::function<void(uint32_t to, std::string* message)> edit_service_message;

  Status send(uint32_t number, uint32_t channel, uint32_t route, const ByteView* parts,
              uint32_t count) noexcept override {
    std::string message;
    ByteView edited{nullptr, 0};
    if (edit_service_message && channel == kChannelService) {
      for (uint32_t i = 0; i < count; ++i) message.append(text_of(parts[i]));
      edit_service_message(number, &message);
      if (message.empty()) return ok_status();
      edited = view_of(message);
      parts = &edited;
      count = 1;
    }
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
